using System.Runtime.InteropServices;
using System.Text.Json;
using WebEtcd.Logic.Values;

namespace WebEtcd.Logic.Repeats;

/// <summary>
/// The names on the way to a field. An item of a list has the name <see cref="Item"/>, whatever its position. Each path exists once below
/// its root, so paths are compared by reference.
/// </summary>
internal sealed class FieldPath
{
    public const string Item = "[]";

    private const int BytesPerPath = 300;

    private readonly FieldPath? _parent;
    private Dictionary<string, FieldPath>? _children;

    /// <summary>Creates a root, which has no name.</summary>
    public FieldPath() => (Name, BeforeItems) = ("", this);

    private FieldPath(FieldPath parent, string name)
    {
        (_parent, Name) = (parent, name);
        BeforeItems = name == Item || parent.BeforeItems != parent ? parent.BeforeItems : this;
    }

    public string Name { get; }

    /// <summary>The part of the path before its first item of a list.</summary>
    public FieldPath BeforeItems { get; }

    /// <summary>The names from the outermost to the innermost.</summary>
    public IEnumerable<string> Names => _parent is null ? [] : _parent.Names.Append(Name);

    public FieldPath? Find(string name) => _children?.GetValueOrDefault(name);

    public FieldPath Below(string name)
    {
        if (Find(name) is not { } child)
        {
            ValueBudget.Build(BytesPerPath);
            (_children ??= []).Add(name, child = new FieldPath(this, name));
        }

        return child;
    }

    /// <summary>For example <c>status.conditions[].lastHeartbeatTime</c>. Names that no page shows whole are cut.</summary>
    public override string ToString() =>
        string.Concat(Names.Select(static (name, i) => (i == 0 || name == Item ? "" : ".") + CutText.Of(name, Repeat.MaxNameLength + 1)));
}

/// <summary>Finds the fields in which versions of a JSON object differ.</summary>
internal sealed class ChangedFields
{
    private const int BytesPerName = 100;

    /// <summary>Kubernetes changes these as a result of other changes.</summary>
    private static readonly string[] Bookkeeping = ["managedFields", "resourceVersion", "generation"];

    private readonly HashSet<FieldPath> _seen = [];
    private readonly List<FieldPath> _changed = [];
    private readonly List<FieldPath> _causes = [];
    private readonly FieldPath _root = new();

    /// <summary>Returns each field that differs between two neighbouring versions once.</summary>
    public static IReadOnlyList<FieldPath> Of(IReadOnlyList<JsonElement> versions, out FieldPath root)
    {
        ChangedFields fields = new();
        for (int i = 1; i < versions.Count; i++)
        {
            fields.Compare(versions[i - 1], versions[i], fields._root, isBookkeeping: false);
        }

        root = fields._root;
        return fields._causes.Count > 0 && versions[0].TryGetProperty("apiVersion"u8, out _) ? fields._causes : fields._changed;
    }

    /// <summary>A missing field equals null.</summary>
    private static JsonValueKind KindOf(JsonElement value) => value.ValueKind == JsonValueKind.Undefined ? JsonValueKind.Null : value.ValueKind;

    /// <summary>Objects and lists count as equal only if they have the same bytes.</summary>
    private static bool AreEqual(JsonElement left, JsonElement right)
    {
        ValueBudget.Step(1);
        return KindOf(left) == KindOf(right)
            && (KindOf(left) == JsonValueKind.Null
                || JsonMarshal.GetRawUtf8Value(left).SequenceEqual(JsonMarshal.GetRawUtf8Value(right))
                || (left.ValueKind == JsonValueKind.String && left.ValueEquals(right.GetString())));
    }

    private void Compare(JsonElement left, JsonElement right, FieldPath path, bool isBookkeeping)
    {
        if (left.ValueKind == JsonValueKind.Object && right.ValueKind == JsonValueKind.Object)
        {
            CompareFields(left, right, path, isBookkeeping);
        }
        else if (left.ValueKind == JsonValueKind.Array && right.ValueKind == JsonValueKind.Array && left.GetArrayLength() == right.GetArrayLength())
        {
            foreach ((JsonElement leftItem, JsonElement rightItem) in left.EnumerateArray().Zip(right.EnumerateArray()))
            {
                CompareBelow(leftItem, rightItem, path, FieldPath.Item, isBookkeeping);
            }
        }
        else if (_seen.Add(path))
        {
            _changed.Add(path);
            if (!isBookkeeping)
            {
                _causes.Add(path);
            }
        }
    }

    private void CompareFields(JsonElement left, JsonElement right, FieldPath path, bool isBookkeeping)
    {
        // The table is dropped after each object, so it only needs a grant.
        ValueBudget.Hold((long)right.GetPropertyCount() * BytesPerName);
        var others = right.EnumerateObject().ToDictionary(static field => field.Name, static field => field.Value);
        foreach (JsonProperty field in left.EnumerateObject())
        {
            string name = field.Name;
            others.Remove(name, out JsonElement other);
            CompareBelow(field.Value, other, path, name, isBookkeeping);
        }

        foreach ((string name, JsonElement added) in others)
        {
            CompareBelow(default, added, path, name, isBookkeeping);
        }
    }

    private void CompareBelow(JsonElement left, JsonElement right, FieldPath parent, string name, bool isBookkeeping)
    {
        if (!AreEqual(left, right))
        {
            Compare(left, right, parent.Below(name), isBookkeeping || (parent == _root.Find("metadata") && Bookkeeping.Contains(name)));
        }
    }
}
