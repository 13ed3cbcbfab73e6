using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace WebEtcd.Logic.Formatting;

/// <summary>Reads the escapes of JSON in text that no parser decodes.</summary>
internal static partial class JsonEscapes
{
    /// <summary>
    /// Decodes the characters beyond the basic plane, such as emoji, which the JSON writer escapes whatever its encoder allows.
    /// Invisible characters stay escaped.
    /// </summary>
    public static string Readable(string json) => EscapedPair().Replace(json, Unescape);

    /// <summary>
    /// Decodes the escapes of JSON and of properties files in place, and returns the result. JSON in a string repeats its backslashes, so
    /// a run of them counts as one. The result is therefore only good for recognizing text.
    /// </summary>
    public static Span<char> Decode(Span<char> text)
    {
        int length = 0;
        for (int at = 0; at < text.Length; at++)
        {
            char letter = text[at];
            if (length > 0 && text[length - 1] == '\\' && MeaningOf(text[at..]) is (char meaning, int size))
            {
                length = text[..length].TrimEnd('\\').Length;
                letter = meaning;
                at += size - 1;
            }

            text[length++] = letter;
        }

        return text[..length];
    }

    /// <summary>Whether the stored text has an optional escape that its layout lacks.</summary>
    public static bool AreDecodedIn(string layout, string stored)
    {
        HashSet<string> kept = [@"\\"];
        HashSet<string>.AlternateLookup<ReadOnlySpan<char>> lookup = kept.GetAlternateLookup<ReadOnlySpan<char>>();
        foreach (ValueMatch escape in OptionalEscape().EnumerateMatches(layout))
        {
            lookup.Add(layout.AsSpan(escape.Index, escape.Length));
        }

        foreach (ValueMatch escape in OptionalEscape().EnumerateMatches(stored))
        {
            if (!lookup.Contains(stored.AsSpan(escape.Index, escape.Length)))
            {
                return true;
            }
        }

        return false;
    }

    /// <param name="rest">The text after a backslash.</param>
    private static (char Meaning, int Size)? MeaningOf(ReadOnlySpan<char> rest) => rest[0] switch
    {
        '/' or '"' or ':' or '=' => (rest[0], 1),
        'n' => ('\n', 1),
        'r' => ('\r', 1),
        't' => ('\t', 1),
        'u' when rest.Length >= 5 && ushort.TryParse(rest[1..5], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ushort code) =>
            ((char)code, 5),
        _ => null,
    };

    private static string Unescape(Match escape)
    {
        if (!escape.Groups["high"].Success)
        {
            return escape.Value;
        }

        Rune character = new(CharacterOf(escape.Groups["high"]), CharacterOf(escape.Groups["low"]));
        return Rune.GetUnicodeCategory(character) is UnicodeCategory.Format or UnicodeCategory.PrivateUse ? escape.Value : character.ToString();
    }

    private static char CharacterOf(Group hex) => (char)int.Parse(hex.ValueSpan, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);

    // Matches escaped backslashes too, so that the text after one is not taken for an escape.
    [GeneratedRegex(@"\\\\|\\u(?<high>D[89AB][0-9A-F]{2})\\u(?<low>D[C-F][0-9A-F]{2})")]
    private static partial Regex EscapedPair();

    [GeneratedRegex(@"\\\\|\\/|\\u[0-9A-Fa-f]{4}")]
    private static partial Regex OptionalEscape();
}
