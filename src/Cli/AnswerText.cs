using System.Text;
using System.Text.Json;

namespace WebEtcd.Cli;

/// <summary>Reads the optional members of the REST API's answers, and makes their texts safe for a terminal.</summary>
internal static class AnswerText
{
    public const string Red = "31";
    public const string Green = "32";
    public const string Bold = "1";

    /// <summary>Returns an empty text for a missing member.</summary>
    public static string TextOf(this JsonElement answer, string name) =>
        answer.TryGetProperty(name, out JsonElement value) ? Escape(value.ToString()) : "";

    public static long? NumberOf(this JsonElement answer, string name) =>
        answer.TryGetProperty(name, out JsonElement value) ? value.GetInt64() : null;

    public static bool IsSet(this JsonElement answer, string name) => answer.TryGetProperty(name, out JsonElement value) && value.GetBoolean();

    public static IEnumerable<JsonElement> ItemsOf(this JsonElement answer, string name) =>
        answer.TryGetProperty(name, out JsonElement items) ? items.EnumerateArray() : [];

    public static byte[] KeyOf(this JsonElement entry) => entry.TryGetProperty("key64", out JsonElement bytes)
        ? bytes.GetBytesFromBase64()
        : Encoding.UTF8.GetBytes(entry.GetProperty("key").ToString());

    /// <summary>The indented lines of a key's difference.</summary>
    public static IEnumerable<string> DiffLinesOf(this JsonElement entry, bool hasColors) => entry.TryGetProperty("diff", out JsonElement lines)
        ? lines.EnumerateArray().Select(line => "  " + PaintBySign(Escape(line.ToString(), keepsTabs: true), hasColors))
        : ["  (the values are not shown)"];

    public static string Paint(string text, string color, bool hasColors) => hasColors ? $"\e[{color}m{text}\e[0m" : text;

    /// <summary>Escapes control characters, since a name or a value could otherwise send commands to the terminal.</summary>
    public static string Escape(string text, bool keepsTabs = false) => text.Any(char.IsControl)
        ? string.Concat(text.Select(letter => char.IsControl(letter) && !(keepsTabs && letter == '\t') ? $"\\u{(int)letter:x4}" : $"{letter}"))
        : text;

    private static string PaintBySign(string line, bool hasColors) => line switch
    {
        ['-', ..] => Paint(line, Red, hasColors),
        ['+', ..] => Paint(line, Green, hasColors),
        _ => line,
    };
}
