namespace WebEtcd.Logic.Formatting;

/// <summary>
/// Finds the parts of each name that tell it from the other names of a list, so that a narrow column can cut the rest.
/// Generated names often differ only in the middle or at the end, like the pods of a deployment.
/// </summary>
internal sealed class SimilarNames(IEnumerable<string> names)
{
    /// <summary>The narrowest column shows this many characters of a name that is cut at its end.</summary>
    public const int VisibleLength = 10;

    /// <summary>The characters that are kept on each side of a difference, within its word. The first choice that fits is used.</summary>
    private static readonly int[] Margins = [4, 2, 0];

    private const int MaxKeptLength = 14;

    private readonly string[] _sorted = [.. names.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];
    private int[]? _sharedWithNext;

    /// <summary>Splits a name of the list. It stays in one piece if its beginning is enough to recognize it.</summary>
    public IReadOnlyList<NamePiece> Split(string name)
    {
        int[] differences = name.Length > VisibleLength ? DifferencesOf(name) : [];
        if (differences is [] or [.., < VisibleLength])
        {
            return [new NamePiece(name, IsKept: false)];
        }

        List<NamePiece> pieces = [];
        foreach (int margin in Margins)
        {
            pieces = Split(name, differences, margin);
            if (pieces.Sum(piece => piece.IsKept ? piece.Text.Length : 0) <= MaxKeptLength)
            {
                break;
            }
        }

        return pieces;
    }

    private static List<NamePiece> Split(string name, int[] differences, int margin)
    {
        bool[] isKept = new bool[name.Length];
        foreach (int difference in differences)
        {
            (int start, int end) = (difference, difference + 1);
            while (start > Math.Max(0, difference - margin) && char.IsLetterOrDigit(name[start - 1]))
            {
                start--;
            }

            while (end < Math.Min(name.Length, difference + 1 + margin) && char.IsLetterOrDigit(name[end]))
            {
                end++;
            }

            isKept.AsSpan(start..end).Fill(true);
        }

        List<NamePiece> pieces = [];
        int from = 0;
        for (int i = 1; i <= name.Length; i++)
        {
            if (i < name.Length && char.IsLowSurrogate(name[i]))
            {
                continue;
            }

            if (i == name.Length || IsKept(i) != IsKept(from))
            {
                // An ellipsis would be no shorter than a tiny piece.
                pieces.Add(new NamePiece(name[from..i], IsKept(from) || i - from <= 2));
                from = i;
            }
        }

        return pieces;

        bool IsKept(int index) => isKept[index] || (char.IsSurrogatePair(name, index) && isKept[index + 1]);
    }

    /// <summary>The positions at which other names first differ from this one, ascending. For a name that others continue, its end counts.</summary>
    private int[] DifferencesOf(string name)
    {
        int index = Array.BinarySearch(_sorted, name, StringComparer.Ordinal);
        if (index < 0)
        {
            return [];
        }

        // Two sorted names share as much as the least similar neighbours between them.
        _sharedWithNext ??= [.. _sorted.Zip(_sorted.Skip(1), static (one, next) => one.AsSpan().CommonPrefixLength(next))];
        SortedSet<int> positions = [];
        AddMinima(_sharedWithNext.Skip(index));
        AddMinima(_sharedWithNext.Take(index).Reverse());
        return [.. positions];

        void AddMinima(IEnumerable<int> lengths)
        {
            int least = int.MaxValue;
            foreach (int length in lengths.Where(length => length < least))
            {
                least = length;
                positions.Add(Math.Min(length, name.Length - 1));
            }
        }
    }
}

/// <summary>A part of a name.</summary>
/// <param name="IsKept">The part must stay visible when the name is cut.</param>
public readonly record struct NamePiece(string Text, bool IsKept);
