using System.Text.Json.Nodes;

namespace WebEtcd.Logic.Repeats;

/// <summary>The names on the way to a field. An item of a list has the name <see cref="Item"/>, whatever its position.</summary>
internal sealed record FieldPath(FieldPath? Parent, string Name)
{
    public const string Item = "[]";

    /// <summary>The names from the outermost to the innermost.</summary>
    public IEnumerable<string> Names => (Parent?.Names ?? []).Append(Name);

    /// <summary>For example <c>status.conditions[].lastHeartbeatTime</c>.</summary>
    public override string ToString() => Parent is null ? Name : Name == Item ? $"{Parent}{Item}" : $"{Parent}.{Name}";
}

/// <summary>Finds the fields in which versions of a JSON object differ.</summary>
internal static class ChangedFields
{
    /// <summary>Kubernetes changes these as a result of other changes.</summary>
    private static readonly string[] Bookkeeping = ["managedFields", "resourceVersion", "generation"];

    /// <summary>Returns each field that differs between two neighbouring versions once.</summary>
    public static IReadOnlyList<FieldPath> Of(IReadOnlyList<JsonObject> versions)
    {
        List<FieldPath> changed = [];
        for (int i = 1; i < versions.Count; i++)
        {
            Compare(versions[i - 1], versions[i], null, changed);
        }

        FieldPath[] fields = [.. changed.Distinct()];
        FieldPath[] causes = [.. fields.Where(static field => !IsBookkeeping(field))];
        return causes.Length > 0 && versions[0].ContainsKey("apiVersion") ? causes : fields;
    }

    private static bool IsBookkeeping(FieldPath field) => field.Names.Take(2).ToArray() is ["metadata", var name] && Bookkeeping.Contains(name);

    private static void Compare(JsonNode? left, JsonNode? right, FieldPath? path, List<FieldPath> changed)
    {
        if (left is JsonObject leftFields && right is JsonObject rightFields)
        {
            foreach (string name in leftFields.Concat(rightFields).Select(static field => field.Key).Distinct(StringComparer.Ordinal))
            {
                Compare(leftFields[name], rightFields[name], new FieldPath(path, name), changed);
            }
        }
        else if (left is JsonArray leftItems && right is JsonArray rightItems && leftItems.Count == rightItems.Count)
        {
            for (int i = 0; i < leftItems.Count; i++)
            {
                Compare(leftItems[i], rightItems[i], new FieldPath(path, FieldPath.Item), changed);
            }
        }
        else if (!AreEqual(left, right))
        {
            changed.Add(path!);
        }
    }

    /// <summary>Lists of different lengths, and nodes of different kinds, always differ.</summary>
    private static bool AreEqual(JsonNode? left, JsonNode? right) => left is JsonValue && right is JsonValue
        ? left.GetValueKind() == right.GetValueKind() && left.ToString() == right.ToString()
        : left is null && right is null;
}

/// <summary>Reads <c>metadata.managedFields</c>, in which the API server notes which client has set which fields, and when.</summary>
internal static class ManagedFields
{
    /// <summary>
    /// Returns the manager of the changed fields that wrote last, or else the manager that wrote last. That is only probable: times have
    /// whole seconds, and removing a field changes no time.
    /// </summary>
    public static string? ProbableManager(JsonObject content, IReadOnlyList<FieldPath> changed)
    {
        IEnumerable<JsonObject> entries = ((content["metadata"] as JsonObject)?["managedFields"] as JsonArray)?.OfType<JsonObject>() ?? [];
        return entries
            .OrderByDescending(entry => changed.Any(field => Owns(entry, field)))
            .ThenByDescending(static entry => TextOf(entry["time"]), StringComparer.Ordinal)
            .Select(static entry => TextOf(entry["manager"]))
            .FirstOrDefault(static manager => manager.Length > 0);
    }

    /// <summary>Items of lists are listed by their keys, so the owner of a part of a list counts as the owner of each item.</summary>
    private static bool Owns(JsonObject entry, FieldPath field)
    {
        JsonNode? owned = entry["fieldsV1"];
        foreach (string name in field.Names.TakeWhile(static name => name != FieldPath.Item))
        {
            owned = (owned as JsonObject)?["f:" + name];
        }

        return owned is not null;
    }

    private static string TextOf(JsonNode? node) => node is JsonValue value && value.TryGetValue(out string? text) ? text : "";
}
