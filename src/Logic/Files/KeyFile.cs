using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json.Nodes;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Files;

/// <summary>The keys of an imported file.</summary>
/// <param name="mostBytes">Maximum size of all names and values.</param>
internal sealed class KeyFile(int mostBytes)
{
    /// <summary>Maximum number of keys in a file, and in every other bulk action.</summary>
    public const int MostKeys = 10_000;

    /// <summary>Maximum size of a file, and of its uncompressed content, if memory allows.</summary>
    public const int LargestBytes = 32 << 20;

    /// <summary>Maximum depth of nested folders.</summary>
    public const int MaxDepth = 64;

    /// <summary>Ends each refusal of a file in another format.</summary>
    public const string Formats = "An import reads an object in JSON or YAML, .env, .properties and zip.";

    private readonly Dictionary<string, NamedValue> _values = new(StringComparer.Ordinal);
    private readonly List<byte[]> _emptyObjects = [];

    // All levels share one path, because a copy for each would multiply a long name by the depth.
    private readonly List<byte> _folder = [];
    private readonly Stack<int> _outerLengths = [];
    private long _bytes;

    public int Count => _values.Count;

    /// <summary>Whether the file says the value of at least one name. That value may be empty.</summary>
    public bool HasValues { get; private set; }

    /// <summary>The file is marked as an export whose names lack their folder.</summary>
    public bool IsRelative { get; set; }

    public int MostBytes => mostBytes;

    /// <summary>The keys and their values, in key order.</summary>
    public IReadOnlyList<NamedValue> Values => [.. _values.Values.OrderBy(value => value.Name, Comparer<byte[]>.Create((left, right) => left.AsSpan().SequenceCompareTo(right)))];

    /// <summary>Number of repeated names. The last value counts.</summary>
    public int Repeated { get; private set; }

    /// <summary>The names whose value is an empty object. A folder exists only by its keys, so they give no key.</summary>
    public IReadOnlyList<byte[]> EmptyObjects => _emptyObjects;

    public static InvalidDataException JoinedFiles(int line) =>
        new($"Line {line} begins with a byte order mark, as after joining two files. Remove that invisible character.");

    public static InvalidDataException NoKeys() => new($"This file has no names and values. {Formats}");

    public static InvalidDataException IsList() => new($"This file is a list, not an object with names and values. {Formats}");

    public static InvalidDataException NoValues() => new(
        "This file has only names, so its import would empty their values. Read the keys again without --keys-only, or write an empty value as \"\".");

    /// <summary>The names that are added until <see cref="LeaveFolder"/> lie in this subfolder.</summary>
    public void EnterFolder(byte[] name)
    {
        _outerLengths.Push(_folder.Count);
        _folder.AddRange(name);
        _folder.Add((byte)'/');
    }

    public void LeaveFolder() => CollectionsMarshal.SetCount(_folder, _outerLengths.Pop());

    /// <summary>Adds or replaces a key.</summary>
    /// <param name="value">Null if the file has only the name. Beside names with values, that means an empty value.</param>
    /// <exception cref="InvalidDataException">The file has too many keys or bytes.</exception>
    public void Add(byte[] name, byte[]? value)
    {
        name = [.. _folder, .. name];
        string text = Encoding.Latin1.GetString(name);
        Repeated += _values.ContainsKey(text) ? 1 : 0;
        HasValues |= value is not null;
        _values[text] = new NamedValue(name, value ?? []);
        Charge(name.Length + (value?.Length ?? 0));
    }

    /// <exception cref="InvalidDataException">The file has too many names or bytes.</exception>
    public void AddEmptyObject(byte[] name)
    {
        _emptyObjects.Add([.. _folder, .. name]);
        Charge(_emptyObjects[^1].Length);
    }

    private void Charge(int bytes)
    {
        _bytes += bytes;
        if (Math.Max(_values.Count, _emptyObjects.Count) > MostKeys || _bytes > mostBytes)
        {
            throw new InvalidDataException($"This file holds more than {MostKeys} keys or {Units.Bytes(mostBytes)}: import it in parts.");
        }
    }
}

/// <summary>A key in a file.</summary>
/// <param name="Name">The whole key, or the part after its folder, for a file that can be imported into any folder.</param>
internal sealed record NamedValue(byte[] Name, byte[] Value);

/// <summary>
/// Bytes in text files. Text stays as it is. Other bytes are written as base64 after YAML's binary tag, and so is text that starts with that tag: every value is read back
/// unchanged.
/// </summary>
internal static class BinaryText
{
    public const string Mark = "!!binary ";

    public static string Of(ReadOnlySpan<byte> bytes) =>
        KeyText.IsText(bytes) && Encoding.UTF8.GetString(bytes) is var text && !text.StartsWith(Mark, StringComparison.Ordinal) ? text : Mark + Convert.ToBase64String(bytes);

    /// <summary>Converts the text of a file to bytes. A tag without valid base64 after it is normal text.</summary>
    public static byte[] Parse(string text) =>
        (text.StartsWith(Mark, StringComparison.Ordinal) ? Base64Text.Decode(text.AsSpan(Mark.Length)) : null) ?? Encoding.UTF8.GetBytes(text);
}

/// <summary>Keys as nested objects, one for each folder. A leading slash is part of the first name. If a key has the same name as a folder, the keys of that folder keep their whole names.</summary>
internal static class KeyTree
{
    // Deeper folders are not nested but stay in the names.
    private const int MaxDepth = 32;

    public static JsonObject Of(IReadOnlyList<NamedValue> values) => Of(new ArraySegment<NamedValue>([.. values]), 0, 0);

    private static JsonObject Of(ArraySegment<NamedValue> values, int from, int depth)
    {
        HashSet<string> keys = [.. values.Where(value => IndexOfSlash(value.Name.AsSpan(from)) < 0).Select(value => BinaryText.Of(value.Name.AsSpan(from)))];
        JsonObject folder = [];
        for (int i = 0; i < values.Count;)
        {
            ReadOnlySpan<byte> name = values[i].Name.AsSpan(from);
            int slash = IndexOfSlash(name);
            if (slash < 0 || depth == MaxDepth || keys.Contains(BinaryText.Of(name[..slash])))
            {
                folder[BinaryText.Of(name)] = BinaryText.Of(values[i].Value);
                i++;
                continue;
            }

            int end = i + 1;
            while (end < values.Count && values[end].Name.AsSpan(from).StartsWith(name[..(slash + 1)]))
            {
                end++;
            }

            folder[BinaryText.Of(name[..slash])] = Of(values[i..end], from + slash + 1, depth + 1);
            i = end;
        }

        return folder;
    }

    private static int IndexOfSlash(ReadOnlySpan<byte> name) => name.Length > 1 && name[1..].IndexOf((byte)'/') is var at and >= 0 ? at + 1 : -1;
}
