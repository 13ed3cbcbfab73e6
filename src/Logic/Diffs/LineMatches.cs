using WebEtcd.Logic.Values;

namespace WebEtcd.Logic.Diffs;

/// <summary>
/// Finds a longest common subsequence of two lists of lines by Myers' algorithm. Its cost grows with the number of differences, so a few changes in a
/// long text are cheap.
/// </summary>
internal static class LineMatches
{
    // These limit memory, which is the square of the edits, and time.
    private const int MaxEdits = 2000;
    private const int MaxComparisons = 20_000_000;

    /// <summary>Returns for each line of <paramref name="before"/> its index in <paramref name="after"/>, or -1.</summary>
    /// <param name="isComplete">False if the texts have too many differences. Then only their common start and end are matched.</param>
    public static int[] Of(TextLines before, TextLines after, out bool isComplete)
    {
        int[] matches = OfCommonEnds(before, after, out TextLines left, out TextLines right);
        isComplete = left.Count == 0 || right.Count == 0 || TryMatch(left, right, matches);
        return matches;
    }

    /// <summary>Matches only the common start and end, and gives the rest of both texts.</summary>
    public static int[] OfCommonEnds(TextLines before, TextLines after, out TextLines left, out TextLines right)
    {
        (left, right) = TextLines.WithoutCommonEnds(before, after);
        int[] matches = new int[before.Count];
        for (int i = 0; i < matches.Length; i++)
        {
            matches[i] = i < left.Offset ? i : i < left.Offset + left.Count ? -1 : i + after.Count - before.Count;
        }

        return matches;
    }

    /// <summary>Splits a text for a comparison, which copies its lines and has two numbers for each.</summary>
    public static TextLines LinesOf(string? text)
    {
        ValueBudget.Hold(4L * (text?.Length ?? 0));
        return TextLines.Of(text);
    }

    private static bool TryMatch(TextLines left, TextLines right, int[] matches)
    {
        // rounds[edits][removals] is the number of left lines that are passed with that many edits, of which that many are removals.
        List<int[]> rounds = [];
        long comparisons = 0;
        long counted = 0;
        for (int edits = 0; edits <= MaxEdits && comparisons <= MaxComparisons; edits++)
        {
            ValueBudget.Step(edits + comparisons - counted);
            counted = comparisons;
            rounds.Add(new int[edits + 1]);
            for (int removals = edits; removals >= 0; removals--)
            {
                int x = StartOf(rounds, edits, removals, out _);
                int y = x + edits - (2 * removals);
                for (; x < left.Count && y < right.Count && left[x].SequenceEqual(right[y]); x++, y++)
                {
                    comparisons++;
                }

                rounds[edits][removals] = x;
                if (x == left.Count && y == right.Count)
                {
                    WalkBack(rounds, removals, left.Offset, matches);
                    return true;
                }
            }
        }

        return false;
    }

    /// <summary>Returns the left line after the last edit of the furthest path.</summary>
    private static int StartOf(List<int[]> rounds, int edits, int removals, out bool isRemoval)
    {
        isRemoval = removals > 0 && (removals == edits || rounds[edits - 1][removals - 1] >= rounds[edits - 1][removals]);
        return edits == 0 ? 0 : isRemoval ? rounds[edits - 1][removals - 1] + 1 : rounds[edits - 1][removals];
    }

    private static void WalkBack(List<int[]> rounds, int removals, int offset, int[] matches)
    {
        for (int edits = rounds.Count - 1; edits >= 0; edits--)
        {
            int start = StartOf(rounds, edits, removals, out bool isRemoval);
            for (int x = start; x < rounds[edits][removals]; x++)
            {
                matches[offset + x] = offset + x + edits - (2 * removals);
            }

            removals -= isRemoval ? 1 : 0;
        }
    }
}
