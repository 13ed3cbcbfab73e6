using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using WebEtcd.Logic.Values;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Files;

/// <summary>Keys as a JSON object. Comments and trailing commas are allowed when reading.</summary>
internal static class JsonKeys
{
    /// <summary>Starts an export with relative names. Only white space leaves the content as it is for other readers.</summary>
    public const string RelativeMark = " \t";

    /// <summary>Starts an export with whole names that would otherwise pass for an answer of etcd.</summary>
    private const string ExportMark = "\t ";

    /// <summary>A parsed document takes 12 bytes for each token, however short that is.</summary>
    private const int FileBytesPerToken = 16;

    private static readonly JsonWriterOptions WriteOptions = new() { Indented = true, NewLine = "\n", Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };
    private static readonly JsonDocumentOptions ReadOptions = new() { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip, MaxDepth = KeyFile.MaxDepth };

    public static Action<ExportText> WriterOf(IReadOnlyList<NamedValue> values, bool isRelative)
    {
        JsonObject tree = KeyTree.Of(values);
        return text =>
        {
            text.Append(isRelative ? RelativeMark : SavedAnswers.CouldPassForAnswer(tree) ? ExportMark : "");
            using (Utf8JsonWriter writer = new(text, WriteOptions))
            {
                JsonPieces.Write(writer, tree);
            }

            text.Append("\n");
        };
    }

    /// <summary>Whether an object begins after white space and comments.</summary>
    public static bool LooksLike(ReadOnlySpan<char> text)
    {
        while ((text = text.TrimStart()) is ['/', '/' or '*', ..])
        {
            string close = text[1] == '/' ? "\n" : "*/";
            int length = text[2..].IndexOf(close);
            text = length < 0 ? [] : text[(2 + length + close.Length)..];
        }

        return text is ['{', ..];
    }

    /// <summary>Whether the text is JSON, and one of the <see cref="SavedAnswers"/>.</summary>
    public static bool IsAnswer(string text, int mostBytes)
    {
        try
        {
            using JsonDocument document = Parse(text, mostBytes);
            return IsAnswer(text, document);
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return false;
        }
    }

    /// <exception cref="InvalidDataException">The text is not a JSON object.</exception>
    public static KeyFile Read(string text, int mostBytes)
    {
        try
        {
            using JsonDocument document = Parse(text, mostBytes);
            if (document.RootElement.ValueKind != JsonValueKind.Object)
            {
                throw document.RootElement.ValueKind == JsonValueKind.Array ? KeyFile.IsList() : KeyFile.NoKeys();
            }

            KeyFile file = new(mostBytes);
            if (IsAnswer(text, document))
            {
                SavedAnswers.Read(document.RootElement, file);
            }
            else
            {
                AddEntries(file, document.RootElement);
            }

            return file;
        }
        catch (JsonException error)
        {
            throw new InvalidDataException($"Line {error.LineNumber + 1} is not valid JSON: {error.Message.Split(" LineNumber", 2)[0]}");
        }
        catch (InvalidOperationException)
        {
            throw new InvalidDataException("A name or value in this file contains an incomplete character.");
        }
    }

    private static bool IsAnswer(string text, JsonDocument document) =>
        !text.StartsWith(RelativeMark + '{', StringComparison.Ordinal)
        && !text.StartsWith(ExportMark + '{', StringComparison.Ordinal)
        && SavedAnswers.IsAnswer(document.RootElement);

    private static JsonDocument Parse(string text, int mostBytes)
    {
        byte[] json = Encoding.UTF8.GetBytes(text);
        JsonReaderOptions options = new() { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip, MaxDepth = KeyFile.MaxDepth };
        Utf8JsonReader reader = new(json, options);
        for (int left = mostBytes / FileBytesPerToken; reader.Read(); left--)
        {
            if (left == 0)
            {
                throw new InvalidDataException("This file has too many names and list items: import it in parts.");
            }
        }

#pragma warning disable RS0030 // An imported file has limits of its own, which were just checked.
        return JsonDocument.Parse(json, ReadOptions);
#pragma warning restore RS0030
    }

    private static void AddEntries(KeyFile file, JsonElement element)
    {
        foreach (JsonProperty property in element.EnumerateObject())
        {
            byte[] name = BinaryText.Parse(property.Name);
            switch (property.Value.ValueKind)
            {
                case JsonValueKind.Object when property.Value.GetPropertyCount() == 0: file.AddEmptyObject(name); break;
                case JsonValueKind.Object:
                    file.EnterFolder(name);
                    AddEntries(file, property.Value);
                    file.LeaveFolder();
                    break;
                case JsonValueKind.String: file.Add(name, BinaryText.Parse(property.Value.GetString()!)); break;
                case JsonValueKind.Null: file.Add(name, null); break;
                // Lists are stored as one value, in JSON.
                case JsonValueKind.Array: file.Add(name, JsonText.Of(property.Value)); break;
                default: file.Add(name, Encoding.UTF8.GetBytes(property.Value.GetRawText())); break;
            }
        }
    }
}
