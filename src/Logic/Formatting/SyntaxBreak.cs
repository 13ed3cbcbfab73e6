using System.Text;

namespace WebEtcd.Logic.Formatting;

/// <summary>Finds changes that make a valid value invalid, so that its readers may fail.</summary>
internal static class SyntaxBreak
{
    /// <summary>Returns the format in which the first text is valid and the second is not; null if no such format exists.</summary>
    public static ValueFormat? Of(string before, string after)
    {
        ValueFormat format = ValueText.Suggest(Encoding.UTF8.GetBytes(before));
        return DraftCheck.Of(after.TrimStart('\uFEFF'), format) is not null && DraftCheck.Of(before.TrimStart('\uFEFF'), format) is null ? format : null;
    }
}
