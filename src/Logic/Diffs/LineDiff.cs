using System.Text;
using WebEtcd.Logic.Values;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Diffs;

/// <summary>Compares two whole texts line by line. Only the result is limited, and a <see cref="DiffKind.Skipped"/> line says what it leaves out.</summary>
internal sealed class LineDiff
{
    /// <summary>Equal lines shown around a change.</summary>
    private const int Context = 3;

    /// <summary>Removed or added lines in a row. The limit keeps room for the other side, and for later changes.</summary>
    private const int MaxRunLines = 400;
    private const int MaxRunCharacters = 32 * 1024;

    /// <summary>No further change is shown beyond these.</summary>
    private const int MaxLines = 2000;
    private const int MaxCharacters = 128 * 1024;

    private readonly List<DiffLine> _lines = [];
    private int _characters;
    private int _omittedChanges;

    private bool IsFull => _lines.Count >= MaxLines || _characters >= MaxCharacters;

    /// <param name="before">Null for a key that did not exist.</param>
    /// <param name="after">Null for a key that was deleted.</param>
    public static IReadOnlyList<DiffLine> Of(string? before, string? after) => Interpretation.Run<IReadOnlyList<DiffLine>>(
        () => Of(LineMatches.LinesOf(before), LineMatches.LinesOf(after)),
        static reason => [new DiffLine(DiffKind.Skipped, reason.Text)]);

    private static List<DiffLine> Of(TextLines left, TextLines right)
    {
        int[] matches = LineMatches.Of(left, right, out _);
        LineDiff diff = new();
        for (int i = 0, j = 0; i < left.Count || j < right.Count;)
        {
            int start = i;
            for (; i < left.Count && matches[i] == j; i++)
            {
                j++;
            }

            diff.AddEqual(left[start..i], keepsFirst: start > 0, keepsLast: i < left.Count || j < right.Count);
            start = i;
            while (i < left.Count && matches[i] < 0)
            {
                i++;
            }

            int end = i < left.Count ? matches[i] : right.Count;
            diff.AddChange(left[start..i], right[j..end]);
            j = end;
        }

        diff.AddNote(diff._omittedChanges, "more line differs", "more lines differ");
        return diff._lines;
    }

    private void AddEqual(TextLines lines, bool keepsFirst, bool keepsLast)
    {
        if (IsFull)
        {
            return;
        }

        int first = keepsFirst ? Context : 0;
        int last = keepsLast ? Context : 0;
        if (lines.Count > first + last + 1)
        {
            AddEqual(lines[..first]);
            AddNote(lines.Count - first - last, "line is the same", "lines are the same");
            lines = lines[^last..];
        }

        AddEqual(lines);
    }

    private void AddEqual(TextLines lines)
    {
        for (int i = 0; i < lines.Count; i++)
        {
            Add(ChangedText.Alone(DiffKind.Same, lines[i].ToString()));
        }
    }

    private void AddChange(TextLines removed, TextLines added)
    {
        if (IsFull)
        {
            _omittedChanges += removed.Count + added.Count;
            return;
        }

        AddRun(DiffKind.Removed, removed, added);
        AddRun(DiffKind.Added, added, removed);
    }

    /// <param name="others">The other side of the change. Each line is compared with the line at its position there.</param>
    private void AddRun(DiffKind kind, TextLines lines, TextLines others)
    {
        int limit = _characters + MaxRunCharacters;
        int i = 0;
        for (; i < Math.Min(lines.Count, MaxRunLines) && _characters < limit; i++)
        {
            string line = lines[i].ToString();
            Add(i >= others.Count ? ChangedText.Alone(kind, line)
                : kind == DiffKind.Removed ? ChangedText.Pair(line, others[i].ToString()).Removed
                : ChangedText.Pair(others[i].ToString(), line).Added);
        }

        string verb = kind == DiffKind.Removed ? "removed" : "added";
        AddNote(lines.Count - i, $"more line is {verb}", $"more lines are {verb}");
    }

    private void AddNote(int count, string one, string many)
    {
        if (count > 0)
        {
            Add(new DiffLine(DiffKind.Skipped, Units.Plural(count, one, many)));
        }
    }

    private void Add(DiffLine line)
    {
        _lines.Add(line);
        _characters += line.Text.Length;
    }
}

/// <summary>One line of a comparison, as it is shown.</summary>
/// <param name="Text">For <see cref="DiffKind.Skipped"/>, says what is left out.</param>
public sealed record DiffLine(DiffKind Kind, string Text)
{
    /// <summary>The part of the text that differs from the line on the other side; empty if the lines have nothing in common.</summary>
    public Range Changed { get; init; }
}

public enum DiffKind
{
    Same,
    Removed,
    Added,
    Skipped,
}

/// <summary>Three-way merge of a text, line by line.</summary>
internal static class LineMerge
{
    /// <summary>Returns the merged text; null if both sides changed the same lines differently, or if the texts differ too much to compare.</summary>
    public static string? Of(string before, string mine, string theirs) =>
        Interpretation.Run(() => Of(LineMatches.LinesOf(before), LineMatches.LinesOf(mine), LineMatches.LinesOf(theirs)), static _ => null);

    private static string? Of(TextLines old, TextLines left, TextLines right)
    {
        int[] myMatches = LineMatches.Of(old, left, out bool isMineComplete);
        int[] theirMatches = LineMatches.Of(old, right, out bool isTheirsComplete);
        if (!isMineComplete || !isTheirsComplete)
        {
            return null;
        }

        StringBuilder merged = new();
        (int oldStart, int myStart, int theirStart) = (0, 0, 0);
        for (int next = 0; next <= old.Count; next++)
        {
            // Between two lines that all three texts have, only one side may differ from the old text, or both in the same way.
            bool isEnd = next == old.Count;
            if (!isEnd && (myMatches[next] < 0 || theirMatches[next] < 0))
            {
                continue;
            }

            (int myEnd, int theirEnd) = isEnd ? (left.Count, right.Count) : (myMatches[next], theirMatches[next]);
            TextLines myPart = left[myStart..myEnd];
            TextLines theirPart = right[theirStart..theirEnd];
            TextLines oldPart = old[oldStart..next];
            if (!myPart.HasSameLines(oldPart) && !theirPart.HasSameLines(oldPart) && !myPart.HasSameLines(theirPart))
            {
                return null;
            }

            TextLines chosen = myPart.HasSameLines(oldPart) ? theirPart : myPart;
            merged.Append(chosen.Text).Append('\n', chosen.Count > 0 ? 1 : 0);
            if (!isEnd)
            {
                merged.Append(old[next]).Append('\n');
            }

            (oldStart, myStart, theirStart) = (next + 1, myEnd + 1, theirEnd + 1);
        }

        return merged.ToString(0, Math.Max(0, merged.Length - 1));
    }
}
