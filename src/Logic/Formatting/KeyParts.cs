namespace WebEtcd.Logic.Formatting;

/// <summary>Divides a long key for a row of one line. The browser cuts the parts as far as it must, but not those that tell keys apart.</summary>
internal static class KeyParts
{
    /// <summary>The narrowest row has room for this many characters.</summary>
    private const int MaxWholeLength = 36;

    // How much of the word around a difference is kept.
    private const int MaxKeptBefore = 6;
    private const int MaxKeptAfter = 8;

    /// <summary>An ellipsis would not make a part of this length shorter.</summary>
    private const int MaxUncutLength = 2;

    /// <param name="shown">The names of all rows.</param>
    /// <returns>The parts, which together are the name; none for a name that is never cut.</returns>
    public static IReadOnlyList<KeyPart> Of(string name, IEnumerable<string> shown)
    {
        if (name.Length <= MaxWholeLength)
        {
            return [];
        }

        var kinds = new KeyPartKind[name.Length];
        kinds.AsSpan(Math.Max(0, name.LastIndexOf('/'))).Fill(KeyPartKind.Name);
        foreach (string other in shown.Where(other => other.Length > MaxWholeLength && other != name))
        {
            kinds.AsSpan(WordAt(name, Math.Min(name.AsSpan().CommonPrefixLength(other), name.Length - 1))).Fill(KeyPartKind.Kept);
        }

        List<KeyPart> parts = [];
        for (int start = 0, end = 1; end <= name.Length; end++)
        {
            if (end == name.Length || (kinds[end] != kinds[start] && !char.IsLowSurrogate(name[end])))
            {
                parts.Add(new KeyPart(name[start..end], end - start <= MaxUncutLength ? KeyPartKind.Kept : kinds[start]));
                start = end;
            }
        }

        return parts;
    }

    private static Range WordAt(string name, int difference)
    {
        int start = char.IsLowSurrogate(name[difference]) ? difference - 1 : difference;
        while (start > Math.Max(0, difference - MaxKeptBefore) && char.IsLetterOrDigit(name[start - 1]))
        {
            start--;
        }

        int end = difference + 1;
        while (end < Math.Min(name.Length, difference + MaxKeptAfter) && char.IsLetterOrDigit(name[end]))
        {
            end++;
        }

        return start..end;
    }
}

internal readonly record struct KeyPart(string Text, KeyPartKind Kind);

internal enum KeyPartKind
{
    /// <summary>Text before the last slash, which is cut most.</summary>
    Folder,

    /// <summary>Text from the last slash on.</summary>
    Name,

    /// <summary>The first difference from another long key.</summary>
    Kept,
}
