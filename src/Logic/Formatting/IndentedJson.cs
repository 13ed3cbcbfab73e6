using System.Buffers;
using System.Text;
using System.Text.Json;
using WebEtcd.Logic.Values;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Formatting;

/// <summary>Indents JSON for reading. Deep nesting multiplies the size, so only the part that will be shown is written.</summary>
internal static class IndentedJson
{
    /// <summary>An escaped emoji takes twelve bytes, and becomes two characters.</summary>
    private const int MaxBytesPerCharacter = 6;

    /// <summary>Returns the whole text, or a start that is longer than <paramref name="neededCharacters"/>.</summary>
    public static string Of(JsonElement document, int neededCharacters)
    {
        ArrayBufferWriter<byte> text = new();
        using (Utf8JsonWriter writer = new(text, JsonText.OneLine with { Indented = true, NewLine = "\n" }))
        {
            TryWrite(writer, document, (long)neededCharacters * MaxBytesPerCharacter);
        }

        ValueBudget.Write(text.WrittenCount);
        return JsonEscapes.Readable(Encoding.UTF8.GetString(text.WrittenSpan));
    }

    /// <summary>Returns false if it has stopped, because enough is written.</summary>
    private static bool TryWrite(Utf8JsonWriter writer, JsonElement value, long neededBytes)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.Object:
                writer.WriteStartObject();
                foreach (JsonProperty field in value.EnumerateObject())
                {
                    JsonPieces.WriteName(writer, field.Name);
                    if (!TryWrite(writer, field.Value, neededBytes))
                    {
                        return false;
                    }
                }

                writer.WriteEndObject();
                break;
            case JsonValueKind.Array:
                writer.WriteStartArray();
                foreach (JsonElement item in value.EnumerateArray())
                {
                    if (!TryWrite(writer, item, neededBytes))
                    {
                        return false;
                    }
                }

                writer.WriteEndArray();
                break;
            case JsonValueKind.String:
                JsonPieces.WriteText(writer, value.GetString());
                break;
            default:
                value.WriteTo(writer);
                break;
        }

        long bytes = writer.BytesCommitted + writer.BytesPending;
        ValueBudget.Step(1);
        ValueBudget.Write(bytes);
        return bytes <= neededBytes;
    }
}
