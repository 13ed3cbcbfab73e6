using System.Globalization;
using System.Text.RegularExpressions;

namespace WebEtcd.Logic.Formatting;

/// <summary>Prepares a part of a value for a list or a difference.</summary>
internal static partial class ShownText
{
    /// <summary>Shows secrets as dots, and names the characters that would reorder the text after them.</summary>
    public static string Of(string text) => DirectionOverride().Replace(HiddenValue.WithoutHashes(text), Name);

    private static string Name(Match character) => string.Create(CultureInfo.InvariantCulture, $"<U+{(int)character.ValueSpan[0]:X4}>");

    [GeneratedRegex(@"[\u202A-\u202E\u2066-\u2069]")]
    private static partial Regex DirectionOverride();
}
