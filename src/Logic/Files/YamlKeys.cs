using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.RegularExpressions;
using WebEtcd.Logic.Formatting.Kubernetes;

namespace WebEtcd.Logic.Files;

/// <summary>Keys as a YAML mapping.</summary>
internal sealed partial class YamlKeys(int mostBytes)
{
    // YAML limits names in this form to 1024 characters.
    private const int MaxNameLength = 900;

    private readonly KeyFile _file = new(mostBytes);
    private int _visitedNodes;

    /// <exception cref="InvalidDataException">A name is too long for YAML.</exception>
    public static byte[] Write(IReadOnlyList<NamedValue> values) =>
        values.Any(value => value.Name.Length > MaxNameLength)
            ? throw new InvalidDataException($"A name is longer than {MaxNameLength} bytes, which YAML does not allow. Choose another format.")
            : Encoding.UTF8.GetBytes(values.Count == 0 ? "{}\n" : YamlWriter.Write(KeyTree.Of(values)));

    /// <exception cref="InvalidDataException">The text is not YAML, or has no mapping.</exception>
    public static KeyFile Read(string text, int mostBytes)
    {
        YamlKeys keys = new(mostBytes);
        foreach (YamlValue document in new YamlReader(text, mostBytes).Read())
        {
            if (document.Entries is null && !IsNull(document))
            {
                throw new InvalidDataException("This file has no names and values. Use JSON, YAML or lines of NAME=value.");
            }

            keys.Add([], document.Entries ?? []);
        }

        return keys._file;
    }

    private void Add(byte[] folder, IEnumerable<YamlEntry> entries)
    {
        foreach (YamlEntry entry in entries)
        {
            CountVisitedNode();
            byte[] name = [.. folder, .. entry.Name];
            if (entry.Value.Entries is { } inner)
            {
                Add([.. name, (byte)'/'], inner);
            }
            else
            {
                _file.Add(name, entry.Value.Items is null ? IsNull(entry.Value) ? [] : entry.Value.Bytes! : SerializeList(entry.Value));
            }
        }
    }

    /// <summary>Lists are stored as one value, so they are serialized as JSON.</summary>
    private byte[] SerializeList(YamlValue list)
    {
        using MemoryStream text = new();
        using (Utf8JsonWriter writer = new(text, new JsonWriterOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
        {
            Write(writer, list);
        }

        return text.ToArray();
    }

    private void Write(Utf8JsonWriter writer, YamlValue value)
    {
        CountVisitedNode();
        if (value.Items is { } items)
        {
            writer.WriteStartArray();
            foreach (YamlValue item in items)
            {
                Write(writer, item);
            }

            writer.WriteEndArray();
        }
        else if (value.Entries is { } entries)
        {
            writer.WriteStartObject();
            foreach (YamlEntry entry in entries)
            {
                writer.WritePropertyName(BinaryText.Of(entry.Name));
                Write(writer, entry.Value);
            }

            writer.WriteEndObject();
        }
        else if (IsNull(value))
        {
            writer.WriteNullValue();
        }
        else if (value.IsPlain && JsonWord().IsMatch(Encoding.UTF8.GetString(value.Bytes!)))
        {
            writer.WriteRawValue(value.Bytes);
        }
        else
        {
            writer.WriteStringValue(BinaryText.Of(value.Bytes));
        }

        if (writer.BytesCommitted + writer.BytesPending > _file.MostBytes)
        {
            throw YamlReader.TooLarge();
        }
    }

    private void CountVisitedNode()
    {
        if (++_visitedNodes > YamlReader.MaxVisits)
        {
            throw YamlReader.TooLarge();
        }
    }

    private static bool IsNull(YamlValue value) => value is { IsPlain: true, Bytes: { } bytes } && Encoding.UTF8.GetString(bytes) is "" or "~" or "null" or "Null" or "NULL";

    [GeneratedRegex(@"^(true|false|-?(0|[1-9][0-9]*)(\.[0-9]+)?([eE][-+]?[0-9]+)?)\z", RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex JsonWord();
}
