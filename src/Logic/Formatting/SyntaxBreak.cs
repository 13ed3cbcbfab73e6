using System.Text;
using WebEtcd.Logic.Values;

namespace WebEtcd.Logic.Formatting;

/// <summary>Finds changes that make a valid value invalid, so that its readers may fail.</summary>
internal static class SyntaxBreak
{
    /// <summary>Returns the format in which the first text is valid and the second is not; null if no such format exists.</summary>
    /// <remarks>If the first text passes only a lenient check, its readers are lenient. The second text then gets that check too.</remarks>
    public static ValueFormat? Of(string before, string after) => Of(before, after, ValueText.Suggest(Encoding.UTF8.GetBytes(before)));

    /// <summary>Returns this format if the first text is valid in it and the second is not; otherwise null.</summary>
    /// <remarks>Nothing is known after a check that throws, so the change then counts as breaking.</remarks>
    public static ValueFormat? Of(string before, string after, ValueFormat format) => Interpretation.Run(() => Find(before, after, format), _ => format);

    /// <summary>Whether a text that <see cref="Of"/> counts as broken was only not checked.</summary>
    public static bool IsUnchecked(string after, ValueFormat format) => DraftCheck.Of(after.TrimStart('\uFEFF'), format) is { IsUnchecked: true };

    private static ValueFormat? Find(string before, string after, ValueFormat format)
    {
        bool IsValid(string text, bool isLenient) => DraftCheck.Of(text.TrimStart('\uFEFF'), format, isLenient) is null;
        if (IsValid(after, isLenient: false))
        {
            return null;
        }

        bool breaks = IsValid(before, isLenient: false) || (!IsValid(after, isLenient: true) && IsValid(before, isLenient: true));
        return breaks ? format : null;
    }
}
