using System.Buffers;
using System.Text.Json;
using System.Text.Json.Nodes;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Values;

/// <summary>Writes JSON with little memory. To escape a text, the library takes up to 24 bytes for each character, and keeps them in a pool.</summary>
internal static class JsonPieces
{
    private const int PieceCharacters = 8192;
    private const int BytesPerEscapedCharacter = 24;

    public static byte[] Of(JsonNode node)
    {
        ArrayBufferWriter<byte> json = new();
        using (Utf8JsonWriter writer = new(json, JsonText.OneLine))
        {
            Write(writer, node);
        }

        return json.WrittenSpan.ToArray();
    }

    public static void WriteText(Utf8JsonWriter writer, ReadOnlySpan<char> text)
    {
        if (text.Length <= PieceCharacters)
        {
            writer.WriteStringValue(text);
            return;
        }

        for (int start = 0; start < text.Length; start += PieceCharacters)
        {
            int end = Math.Min(start + PieceCharacters, text.Length);
            writer.WriteStringValueSegment(text[start..end], isFinalSegment: end == text.Length);
            Charge(writer);
        }
    }

    /// <summary>A name cannot be written in pieces, so a long one is charged.</summary>
    public static void WriteName(Utf8JsonWriter writer, string name)
    {
        if (name.Length > PieceCharacters && ValueBudget.IsOpen)
        {
            ValueBudget.Build((long)name.Length * BytesPerEscapedCharacter);
        }

        writer.WritePropertyName(name);
    }

    public static void Write(Utf8JsonWriter writer, JsonNode? node)
    {
        Charge(writer);
        switch (node)
        {
            case null:
                writer.WriteNullValue();
                break;
            case JsonObject fields:
                writer.WriteStartObject();
                foreach ((string name, JsonNode? field) in fields)
                {
                    WriteName(writer, name);
                    Write(writer, field);
                }

                writer.WriteEndObject();
                break;
            case JsonArray items:
                writer.WriteStartArray();
                foreach (JsonNode? item in items)
                {
                    Write(writer, item);
                }

                writer.WriteEndArray();
                break;
            case JsonValue value when value.TryGetValue(out string? text):
                WriteText(writer, text);
                break;
            default:
                node.WriteTo(writer);
                break;
        }
    }

    // An export has a limit of its own.
    private static void Charge(Utf8JsonWriter writer)
    {
        if (ValueBudget.IsOpen)
        {
            ValueBudget.Write(writer.BytesCommitted + writer.BytesPending);
        }
    }
}
