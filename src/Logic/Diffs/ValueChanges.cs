using Google.Protobuf;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Search;
using WebEtcd.Logic.Values;

namespace WebEtcd.Logic.Diffs;

/// <summary>The different changes of a value, each in one line, for a row of a dry run.</summary>
/// <param name="Repeats">Further places where the same words change as in one of the lines.</param>
/// <param name="HasOthers">The value has changes that no line shows.</param>
internal sealed record ValueChanges(IReadOnlyList<DiffBrief> Lines, int Repeats = 0, bool HasOthers = false)
{
    private const int MaxLines = 8;

    /// <summary>Limits the work for one value.</summary>
    private const int MaxPlaces = 1000;

    /// <param name="before">The old value; null if the key did not exist.</param>
    /// <param name="after">The new value; null if the key is deleted.</param>
    /// <returns>Null if both values are equal.</returns>
    public static ValueChanges? Of(ByteString? before, ByteString? after) => Equals(before, after)
        ? null
        : Comparison.Run(
            before,
            after,
            () => ComparedTexts.ForBrief(before, after),
            texts => Compare(before, after, texts),
            static note => new ValueChanges([DiffBrief.OfNote(note)], HasOthers: true));

    private static ValueChanges Compare(ByteString? before, ByteString? after, ComparedTexts texts)
    {
        if (texts is not { Old: { } old, Now: { } now } || old == now)
        {
            return new ValueChanges([DiffBrief.Of(before, after, texts)]);
        }

        // The search for all places may be what has exceeded the budget.
        if (texts.PlainNote is not null)
        {
            return new ValueChanges([DiffBrief.Of(before, after, texts)], HasOthers: true);
        }

        // A change of other words than before always gets a line. Repeats take the lines that are left.
        HashSet<(string?, string?)> seen = [];
        List<(DiffBrief Line, bool IsRepeat)> places = [];
        foreach (Place place in PlacesOf(old, now))
        {
            bool isRepeat = !seen.Add(place.Words);
            if (seen.Count > MaxLines || places.Count == MaxPlaces)
            {
                return Choose(places, hasOthers: true);
            }

            places.Add((place.Line, isRepeat));
        }

        return Choose(places, hasOthers: texts.Note is not null);
    }

    private static ValueChanges Choose(List<(DiffBrief Line, bool IsRepeat)> places, bool hasOthers)
    {
        HashSet<DiffBrief> chosen = [.. places.OrderBy(place => place.IsRepeat).Select(place => place.Line).Distinct().Take(MaxLines)];
        DiffBrief[] lines = [.. places.Select(place => place.Line).Where(chosen.Contains).Distinct()];
        return new ValueChanges(lines, places.Count - lines.Length, hasOthers);
    }

    private static IEnumerable<Place> PlacesOf(string old, string now)
    {
        foreach ((TextLines left, TextLines right) in Hunks(TextLines.Of(old), TextLines.Of(now)))
        {
            (TextLines removed, TextLines added) = DiffBrief.WithoutSideEffects(left, right, old, now);
            for (int i = 0; i < Math.Max(removed.Count, added.Count); i++)
            {
                TextLines from = i < removed.Count ? removed.Slice(i, 1) : removed[..0];
                TextLines to = i < added.Count ? added.Slice(i, 1) : added[..0];

                // In JSON, the line before a new last entry gets a comma.
                if (removed.Count != added.Count && from.Count == to.Count && from[0].TrimEnd(',').SequenceEqual(to[0].TrimEnd(',')))
                {
                    continue;
                }

                var line = DiffBrief.OfFirstLines(from, to, old, now);
                List<Place> words = from.Count == to.Count ? WordsOf(from[0].ToString(), to[0].ToString()) : [];
                foreach (Place place in words.Count > 1 && line.IsCut ? words : [WholeLine(line, words)])
                {
                    yield return place;
                }
            }
        }
    }

    private static Place WholeLine(DiffBrief line, List<Place> words) => new(line, words is [var only] ? only.Words : (line.Before, line.After));

    /// <summary>Compares two lines word by word.</summary>
    private static List<Place> WordsOf(string oldLine, string newLine)
    {
        ValueBudget.Step(oldLine.Length + newLine.Length);
        string before = ShownText.Of(oldLine.Trim());
        string after = ShownText.Of(newLine.Trim());
        List<int> left = BoundsOf(before);
        List<int> right = BoundsOf(after);
        List<Place> places = [];
        foreach ((TextLines removed, TextLines added) in Hunks(AsLines(before, left), AsLines(after, right)).Take(MaxPlaces + 1))
        {
            int oldStart = left[removed.Offset];
            int newStart = right[added.Offset];
            string from = before[oldStart..left[removed.Offset + removed.Count]];
            string to = after[newStart..right[added.Offset + added.Count]];
            int shared = from.AsSpan().CommonPrefixLength(to);
            places.Add(new Place(DiffBrief.At(before, oldStart + shared, after, newStart + shared), (from, to)));
        }

        return places;
    }

    private static List<int> BoundsOf(string line)
    {
        List<int> bounds = [0];
        while (bounds[^1] < line.Length)
        {
            bounds.Add(WordBounds.Next(line, bounds[^1]));
        }

        return bounds;
    }

    private static TextLines AsLines(string line, List<int> bounds) =>
        TextLines.Of(line.Length == 0 ? null : string.Join('\n', bounds.Skip(1).Select((end, i) => line[bounds[i]..end])));

    /// <summary>Returns each run of lines that differ.</summary>
    private static IEnumerable<(TextLines Removed, TextLines Added)> Hunks(TextLines left, TextLines right)
    {
        int[] matches = LineMatches.Of(left, right, out _);
        int leftStart = 0;
        int rightStart = 0;
        for (int i = 0; i <= left.Count; i++)
        {
            int match = i < left.Count ? matches[i] : right.Count;
            if (match < 0)
            {
                continue;
            }

            if (i > leftStart || match > rightStart)
            {
                yield return (left[leftStart..i], right[rightStart..match]);
            }

            leftStart = i + 1;
            rightStart = match + 1;
        }
    }

    /// <param name="Words">The old and the new words, without the text around them.</param>
    private sealed record Place(DiffBrief Line, (string? Before, string? After) Words);
}
