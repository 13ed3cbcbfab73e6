using System.Text.Json;

namespace WebEtcd.Logic.Formatting;

/// <summary>Recognizes JSON with comments or trailing commas, as settings files often have them.</summary>
internal static class CommentedJson
{
    public const int MaxDepth = 256;

    /// <summary>Whether the value is an object or an array that is valid only if comments and trailing commas are allowed.</summary>
    public static bool Is(ReadOnlySpan<byte> value) => IsValid(value, allowsComments: true) && !IsValid(value, allowsComments: false);

    /// <summary>Whether the value is a valid object or array.</summary>
    public static bool IsValid(ReadOnlySpan<byte> value, bool allowsComments)
    {
        // Most other texts are rejected here, without an exception.
        if (value.TrimStart(" \r\n\t"u8) is not [(byte)'{' or (byte)'[' or (byte)'/', ..] || !value.ContainsAny("}]"u8))
        {
            return false;
        }

        Utf8JsonReader reader = new(value, new JsonReaderOptions
        {
            MaxDepth = MaxDepth,
            AllowTrailingCommas = allowsComments,
            CommentHandling = allowsComments ? JsonCommentHandling.Skip : JsonCommentHandling.Disallow,
        });
        try
        {
            bool isContainer = reader.Read() && reader.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray;
            return isContainer && reader.TrySkip() && !reader.Read();
        }
        catch (JsonException)
        {
            return false;
        }
    }
}
