using System.Globalization;

namespace WebEtcd.Logic.Formatting;

/// <summary>
/// Finds the parts of each name that tell it from the other names of a list, so that a narrow column can cut the rest.
/// Generated names often differ only in the middle or at the end, like the pods of a deployment.
/// </summary>
internal sealed class SimilarNames(IEnumerable<string> names)
{
    /// <summary>The narrowest column shows this much of a name that is cut at its end. Widths count Latin letters.</summary>
    private const int VisibleWidth = 10;

    /// <summary>The most that a name may need when all its shared pieces are cut.</summary>
    private const int MaxCutWidth = 20;

    /// <summary>A cut piece still shows a letter and an ellipsis.</summary>
    private const int CutPieceWidth = 2;

    /// <summary>How far before a difference its word may begin to be kept, and how many letters after it are kept. The first that fits is used.</summary>
    private static readonly (int Before, int After)[] Margins = [(15, 4), (15, 0), (4, 4), (4, 0), (0, 0)];

    private readonly string[] _sorted = [.. names.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];
    private int[]? _sharedWithNext;

    /// <summary>Splits a name of the list. It stays in one piece if its beginning is enough to recognize it.</summary>
    public IReadOnlyList<NamePiece> Split(string name)
    {
        // Pieces stand from left to right.
        int[] differences = WidthOf(name) > VisibleWidth && !name.Any(IsRightToLeft) ? DifferencesOf(name) : [];
        if (differences is [] || WidthOf(name[..(differences[^1] + 1)]) <= VisibleWidth)
        {
            return [new NamePiece(name, IsKept: false)];
        }

        List<NamePiece> pieces = [];
        foreach ((int before, int after) in Margins)
        {
            pieces = Split(name, differences, before, after);
            if (pieces.Sum(piece => piece.IsKept ? WidthOf(piece.Text) : CutPieceWidth) <= MaxCutWidth)
            {
                break;
            }
        }

        return pieces;
    }

    /// <summary>An estimate: the scripts of East Asia are twice as wide, and an emoji has two surrogates.</summary>
    private static int WidthOf(string text) => text.Length + text.Count(letter => letter >= '\u2e80' && !char.IsSurrogate(letter));

    private static bool IsRightToLeft(char letter) => letter is (>= '\u0590' and <= '\u08ff') or (>= '\ufb1d' and <= '\ufefc');

    private static List<NamePiece> Split(string name, int[] differences, int before, int after)
    {
        bool[] isKept = new bool[name.Length];
        foreach (int difference in differences)
        {
            (int start, int end) = (difference, difference + 1);
            while (start > 0 && difference - start <= before && char.IsLetterOrDigit(name[start - 1]))
            {
                start--;
            }

            // A word without its first letters is hard to read.
            start = difference - start <= before ? start : difference;
            while (end < Math.Min(name.Length, difference + 1 + after) && char.IsLetterOrDigit(name[end]))
            {
                end++;
            }

            isKept.AsSpan(start..end).Fill(true);
        }

        return Join(name, isKept);
    }

    /// <summary>Makes a piece of each run of kept or other characters. A letter stays with its marks.</summary>
    private static List<NamePiece> Join(string name, bool[] isKept)
    {
        List<NamePiece> pieces = [];
        for (int start = 0; start < name.Length;)
        {
            bool keeps = KeepsAt(start);
            int end = NextOf(start);
            while (end < name.Length && KeepsAt(end) == keeps)
            {
                end = NextOf(end);
            }

            // An ellipsis would be no shorter than a tiny piece.
            pieces.Add(new NamePiece(name[start..end], keeps || end - start <= CutPieceWidth));
            start = end;
        }

        return pieces;

        int NextOf(int index) => index + StringInfo.GetNextTextElementLength(name, index);

        bool KeepsAt(int index) => isKept.AsSpan(index..NextOf(index)).Contains(true);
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
