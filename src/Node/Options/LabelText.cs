using System.Globalization;
using System.Text;
using WebEtcd.Cli;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Options;

/// <summary>Reads --cluster-name and --cluster-color, for a node and for a console.</summary>
internal static class LabelText
{
    public static readonly string ColorHelp = $"Colour of that name: {string.Join(", ", ClusterLabel.Colors)}.";

    // The length of a label in DNS and in Kubernetes, from which such names often come.
    private const int MaxCharacters = 63;

    public static string ParseName(string text)
    {
        string name = text.Trim();
        Rune[] characters = [.. name.EnumerateRunes()];
        if (characters.Length > MaxCharacters)
        {
            throw new FlagFormatException($"must have at most {MaxCharacters} characters");
        }

        return characters.Any(IsInvisible) ? throw new FlagFormatException("must be one line, without invisible characters") : name;
    }

    public static string ParseColor(string text) =>
        FlagText.ParseChoice(text.Trim().ToLowerInvariant().Replace("grey", "gray", StringComparison.Ordinal), ClusterLabel.Colors);

    /// <summary>A colour is shown only behind the name, because not everybody can tell colours apart.</summary>
    public static IEnumerable<string> Check(ClusterLabel label) =>
        label.HasName || label.Color == ClusterLabel.DefaultColor ? [] : ["--cluster-color needs --cluster-name."];

    // Persian, Indic scripts and emoji need the two joiners. Other format characters can reverse the text around the name.
    private static bool IsInvisible(Rune character) => character.Value is not (0x200C or 0x200D) && Rune.GetUnicodeCategory(character)
        is UnicodeCategory.Control or UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator;
}
