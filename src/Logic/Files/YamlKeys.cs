using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Formatting.Kubernetes;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Files;

/// <summary>Keys as a YAML mapping.</summary>
internal static partial class YamlKeys
{
    // YAML limits a name to 1024 characters, with its quotes and escapes.
    private const int MaxNameCharacters = 1024;
    private const int MaxNameBytes = 1000;

    /// <summary>The other half is for the indentation of the folders.</summary>
    private const int MaxSpacesOfBlock = ExactYamlScanner.MaxLeadingSpaces / 2;

    /// <exception cref="InvalidDataException">A name is too long for YAML.</exception>
    public static Action<ExportText> WriterOf(IReadOnlyList<NamedValue> values)
    {
        if (values.Any(value => value.Name.Length > MaxNameBytes || Encoding.UTF8.GetByteCount(YamlScalar.Of(BinaryText.Of(value.Name))) > MaxNameBytes))
        {
            throw NameTooLong();
        }

        JsonObject tree = KeyTree.Of(values);
        string firstName = tree.Select(entry => entry.Key).Min(NaturalOrder.Instance) ?? "";
        bool isMistakable = EnvKeys.LooksLike(FormatName(firstName, isFirst: true)) || StartOfOtherFormat().IsMatch(firstName);
        return text =>
        {
            text.Append(isMistakable ? "---\n" : "");
            YamlWriter.Write(tree, text.Append, new YamlStyle(FormatName, IsBlock));
        };
    }

    /// <exception cref="InvalidDataException">The text is not YAML, or has no mapping.</exception>
    public static KeyFile Read(string text, int mostBytes)
    {
        if (!YamlReader.TryRead(text, mostBytes, out List<YamlValue> documents, out TextProblem? problem))
        {
            throw new InvalidDataException($"Line {problem.Line} {(problem.MayBeValid ? "cannot be read" : "is not valid YAML")}: {problem.Message}");
        }

        KeyFile file = new(mostBytes);
        foreach (YamlValue document in documents.Where(document => !document.IsNull))
        {
            Add(file, Known(document).Entries ?? throw (document.Items is null ? KeyFile.NoKeys() : KeyFile.IsList()));
        }

        if (documents.Count(document => !document.IsNull) > 1)
        {
            SpringProfiles.Refuse(file, "---");
        }

        return file;
    }

    /// <summary>In the first name of a mapping, YamlDotNet overlooks the colon after a word that begins with a star.</summary>
    private static string FormatName(string name, bool isFirst)
    {
        string written = YamlScalar.Of(name, isQuoted: isFirst && name.AsSpan(name.LastIndexOf(' ') + 1) is ['*', ..]);

        // A part of a key can need more quotes and escapes than the whole key.
        return written.Length <= MaxNameCharacters ? written : throw NameTooLong();
    }

    /// <summary>YamlDotNet refuses a block that begins with a line of two or more spaces, and misreads one that begins with very many.</summary>
    private static bool IsBlock(string text)
    {
        int spaces = text.AsSpan().IndexOfAnyExcept(' ');
        return YamlScalar.IsBlock(text) && spaces <= MaxSpacesOfBlock && !(spaces >= 2 && text[spaces] == '\n');
    }

    private static InvalidDataException NameTooLong() =>
        new($"A name takes more than {MaxNameBytes} bytes, which YAML does not allow. Choose another format.");

    private static void Add(KeyFile file, IEnumerable<YamlEntry> entries)
    {
        foreach (YamlEntry entry in entries)
        {
            byte[] name = BytesOf(entry.Name);
            if (entry.Name is { IsPlain: true, Text: ['\uFEFF', ..] })
            {
                throw KeyFile.JoinedFiles(entry.Name.Line);
            }

            if (Known(entry.Value).Entries is [])
            {
                file.AddEmptyObject(name);
            }
            else if (entry.Value.Entries is { } inner)
            {
                file.EnterFolder(name);
                Add(file, inner);
                file.LeaveFolder();
            }
            else
            {
                file.Add(name, entry.Value.Items is not null ? SerializeList(entry.Value) : entry.Value.IsNull ? null : BytesOf(entry.Value));
            }
        }
    }

    /// <summary>Refuses a tag such as <c>!vault</c> or <c>!include</c>, because only its own program knows the value that it stands for.</summary>
    private static YamlValue Known(YamlValue value) =>
        value.Tag is null || value.Tag.StartsWith(YamlValue.StandardTags, StringComparison.Ordinal)
            ? value
            : throw new InvalidDataException($"Line {value.Line} has a tag that YAML does not define. Put a value that begins with ! in quotes.");

    private static string TextOf(YamlValue scalar) => Known(scalar).Text ?? throw new InvalidDataException($"The name in line {scalar.Line} is not text.");

    private static byte[] BytesOf(YamlValue scalar)
    {
        string text = TextOf(scalar);
        return scalar.Tag == YamlValue.BinaryTag
            ? Base64Text.Decode(text) ?? throw new InvalidDataException($"Line {scalar.Line} has no valid base64 after !!binary.")
            : BinaryText.Parse(text);
    }

    /// <summary>Lists are stored as one value, so they are serialized as JSON.</summary>
    private static byte[] SerializeList(YamlValue list)
    {
        using MemoryStream text = new();
        using (Utf8JsonWriter writer = new(text, new JsonWriterOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
        {
            Write(writer, list);
        }

        return text.ToArray();
    }

    private static void Write(Utf8JsonWriter writer, YamlValue value)
    {
        if (Known(value).Items is { } items)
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
                writer.WritePropertyName(TextInList(entry.Name));
                Write(writer, entry.Value);
            }

            writer.WriteEndObject();
        }
        else if (value.IsNull)
        {
            writer.WriteNullValue();
        }
        else if (BooleanOf(value) is { } boolean)
        {
            writer.WriteBooleanValue(boolean);
        }
        else if (value.IsPlain && JsonNumber().IsMatch(value.Text!))
        {
            writer.WriteRawValue(value.Text!);
        }
        else
        {
            writer.WriteStringValue(TextInList(value));
        }
    }

    /// <summary>JSON has escapes for control characters, so only real binary data needs base64.</summary>
    private static byte[] TextInList(YamlValue scalar) =>
        Encoding.UTF8.GetBytes(scalar.Tag == YamlValue.BinaryTag ? BinaryText.Of(BytesOf(scalar)) : TextOf(scalar));

    /// <summary>Words such as <c>no</c> are booleans in YAML 1.1 and texts in 1.2, so they count only after <c>!!bool</c>.</summary>
    private static bool? BooleanOf(YamlValue scalar)
    {
        bool isBoolean = scalar.Tag == YamlValue.StandardTags + "bool"
            || scalar is { IsPlain: true, Text: "true" or "True" or "TRUE" or "false" or "False" or "FALSE" };
        return !isBoolean ? null : scalar.Text?.ToUpperInvariant() switch
        {
            "TRUE" or "YES" or "Y" or "ON" => true,
            "FALSE" or "NO" or "N" or "OFF" => false,
            _ => null,
        };
    }

    // A tag of XML, a comment of JSON, white space that the tests for other formats skip, or an exported variable.
    [GeneratedRegex(@"^(<|/[/*]|\s|(export|declare)\s)", RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture)]
    private static partial Regex StartOfOtherFormat();

    [GeneratedRegex(@"^-?(0|[1-9][0-9]*)(\.[0-9]+)?([eE][-+]?[0-9]+)?\z", RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture)]
    private static partial Regex JsonNumber();
}
