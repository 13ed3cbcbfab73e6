using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace WebEtcd.Logic.Formatting;

/// <summary>The JSON writer escapes every character beyond the basic plane, such as emoji, whatever its encoder allows.</summary>
internal static partial class JsonEscapes
{
    /// <summary>Replaces these escapes with their characters. Invisible characters stay escaped.</summary>
    public static string Readable(string json) => EscapedPair().Replace(json, Unescape);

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
}
