namespace WebEtcd.Logic.Values;

internal static class CutText
{
    /// <summary>Cuts a longer text between two characters, and ends it with an ellipsis.</summary>
    public static string Of(string text, int maxLength) =>
        text.Length <= maxLength ? text : text[..(char.IsLowSurrogate(text[maxLength]) ? maxLength - 1 : maxLength)] + "…";
}
