using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace WebEtcd.Shared.Values;

/// <summary>Writes JSON without reflection, which native code supports only in part. Letters outside of ASCII are not escaped.</summary>
public static class JsonText
{
    public static JsonWriterOptions OneLine { get; } = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Writes parsed JSON on one line.</summary>
    public static byte[] Of(JsonElement element) => Write(element.WriteTo, OneLine);

    public static byte[] Of(JsonNode node) => Write(writer => node.WriteTo(writer), OneLine);

    private static byte[] Write(Action<Utf8JsonWriter> write, JsonWriterOptions options)
    {
        ArrayBufferWriter<byte> text = new();
        using (Utf8JsonWriter writer = new(text, options))
        {
            write(writer);
        }

        return text.WrittenSpan.ToArray();
    }
}
