using System.Text.Json;
using WebEtcd.Logic.Values;

namespace WebEtcd.Logic.Formatting.Kubernetes;

/// <summary>Recognizes the objects that Kubernetes stores as JSON. It builds no tree, so its answer is exact for every value.</summary>
/// <param name="IsSecret">The object is a Secret. If it repeats its kind or its version, any of them counts.</param>
internal readonly record struct CustomResource(bool IsSecret)
{
    /// <summary>Returns null for any other value. Other JSON files can have the same fields, but have no UID.</summary>
    public static CustomResource? Of(ReadOnlySpan<byte> value)
    {
        if (value is not [(byte)'{', ..] || value.IndexOf("\"apiVersion\""u8) < 0 || value.IndexOf("\"uid\""u8) < 0)
        {
            return null;
        }

        try
        {
            return Read(new Utf8JsonReader(value, new JsonReaderOptions { MaxDepth = int.MaxValue }));
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static CustomResource? Read(Utf8JsonReader reader)
    {
        bool hasKind = false;
        bool hasUid = false;
        bool isCore = false;
        bool isSecretKind = false;
        bool isInMetadata = false;
        while (reader.Read())
        {
            if (reader.TokenType != JsonTokenType.PropertyName || reader.CurrentDepth > 2)
            {
                continue;
            }

            if (reader.CurrentDepth == 2)
            {
                hasUid |= isInMetadata && Is(reader, "uid"u8) && IsFilled(Next(reader));
                continue;
            }

            isInMetadata = Is(reader, "metadata"u8);
            isCore |= Is(reader, "apiVersion"u8) && Is(Next(reader), "v1"u8);
            hasKind |= Is(reader, "kind"u8) && IsFilled(Next(reader));
            isSecretKind |= Is(reader, "kind"u8) && Is(Next(reader), "Secret"u8);
        }

        return hasKind && hasUid ? new CustomResource(isCore && isSecretKind) : null;
    }

    /// <summary>Returns a copy of the reader at its next token.</summary>
    private static Utf8JsonReader Next(Utf8JsonReader reader)
    {
        reader.Read();
        return reader;
    }

    private static bool IsFilled(in Utf8JsonReader reader) => reader is { TokenType: JsonTokenType.String, ValueSpan.Length: > 0 };

    private static bool Is(in Utf8JsonReader reader, ReadOnlySpan<byte> text) =>
        reader.TokenType is JsonTokenType.String or JsonTokenType.PropertyName
        && ValueTrees.HasWholeCharacters(reader)
        && reader.ValueTextEquals(text);
}
