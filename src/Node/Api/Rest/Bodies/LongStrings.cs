using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace WebEtcd.Node.Api.Rest.Bodies;

/// <summary>
/// Keeps long strings out of the serializer. It cannot pause within a string, and would rent a buffer of six times its length. So it
/// writes an empty string, and the response encodes the real one in segments.
/// </summary>
internal static class LongStrings
{
    /// <summary>Escaped, a string of this length fills half of a response's piece.</summary>
    public const int MaxWholeBytes = 20 * 1024;

    private static readonly AsyncLocal<Action<TextPart>?> Output = new();

    /// <summary>Applies until the calling async method returns.</summary>
    /// <param name="fill">Called when the empty string has reached the output.</param>
    public static void DivertTo(Action<TextPart> fill) => Output.Value = fill;

    public static void WriteText(Utf8JsonWriter writer, ReadOnlyMemory<byte> text)
    {
        if (!TryDivert(writer, new TextPart(text, PartEncoding.Escaped)))
        {
            writer.WriteStringValue(text.Span);
        }
    }

    public static void WriteBase64(Utf8JsonWriter writer, ReadOnlyMemory<byte> bytes)
    {
        if (!TryDivert(writer, new TextPart(bytes, PartEncoding.Base64)))
        {
            writer.WriteBase64StringValue(bytes.Span);
        }
    }

    private static bool TryDivert(Utf8JsonWriter writer, TextPart text)
    {
        if (text.Bytes.Length <= MaxWholeBytes || Output.Value is not { } fill)
        {
            return false;
        }

        writer.WriteStringValue(""u8);
        writer.Flush();
        fill(text);
        return true;
    }
}

internal sealed class LongBytesConverter : JsonConverter<byte[]>
{
    public override byte[] Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => reader.GetBytesFromBase64();

    public override void Write(Utf8JsonWriter writer, byte[] value, JsonSerializerOptions options) => LongStrings.WriteBase64(writer, value);
}

internal sealed class LongTextConverter : JsonConverter<string>
{
    public override string? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => reader.GetString();

    public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options)
    {
        if (value.Length > LongStrings.MaxWholeBytes)
        {
            LongStrings.WriteText(writer, Encoding.UTF8.GetBytes(value));
        }
        else
        {
            writer.WriteStringValue(value);
        }
    }
}
