using System.Text.RegularExpressions;
using Google.Protobuf;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Formatting.Kubernetes;
using WebEtcd.Logic.Values;

namespace WebEtcd.Logic.Diffs;

/// <summary>The differences of two values, line by line. Values that differ always have a line that shows it.</summary>
/// <param name="Lines">The lines of both values, marked as equal, removed or added; empty if both values are equal.</param>
internal sealed record ValueDiff(IReadOnlyList<DiffLine> Lines)
{
    /// <param name="before">The old value; null if the key did not exist.</param>
    /// <param name="after">The new value; null if the key was deleted.</param>
    /// <param name="format">The format that the user has chosen; null for the best one.</param>
    public static ValueDiff Of(ByteString? before, ByteString? after, ValueFormat? format = null) => Equals(before, after)
        ? new ValueDiff([])
        : Comparison.Run(before, after, () => ComparedTexts.Of(before, after, format), Compare, static note => new ValueDiff([.. Notes(note)]));

    private static ValueDiff Compare(ComparedTexts texts) => new([.. LineDiff.Of(texts.Old, texts.Now), .. Notes(texts.Note, texts.PlainNote)]);

    private static IEnumerable<DiffLine> Notes(params string?[] notes) =>
        notes.OfType<string>().Select(static note => new DiffLine(DiffKind.Skipped, note));
}

/// <summary>The first difference of two values, in one line.</summary>
/// <param name="Before">The old text there; null when text was only added.</param>
/// <param name="After">The new text there; null when text was only removed.</param>
/// <param name="HasMore">Other lines differ too.</param>
public sealed partial record DiffBrief(string? Before, string? After, bool HasMore)
{
    private const int MaxCharacters = 48;

    /// <summary>Characters before the difference that are shown as context.</summary>
    private const int ContextCharacters = 20;
    private const string EmptyLine = "(empty line)";

    /// <summary>Two texts that together are longer than this lose the words with which both begin.</summary>
    private const int MaxShortCharacters = 40;

    /// <summary>Why the values are compared as they are stored; null if they are laid out.</summary>
    public string? PlainNote { get; init; }

    /// <summary>The field whose values <see cref="Before"/> and <see cref="After"/> are; null if they are whole lines.</summary>
    public string? Field { get; private init; }

    /// <summary>Whether the end of a line is left out.</summary>
    internal bool IsCut => Before?.EndsWith('…') == true || After?.EndsWith('…') == true;

    /// <param name="before">The old value; null if the key did not exist.</param>
    /// <param name="after">The new value; null if the key was deleted.</param>
    /// <returns>The first difference; null if both values are equal.</returns>
    internal static DiffBrief? Of(ByteString? before, ByteString? after) => Equals(before, after)
        ? null
        : Comparison.Run(before, after, () => ComparedTexts.ForBrief(before, after), texts => Of(before, after, texts), OfNote);

    /// <summary>For a row of one line: names a changed field once, and begins long texts at the word that differs.</summary>
    internal DiffBrief Shorten()
    {
        if (Before is not { } before || After is not { } after)
        {
            return this;
        }

        string name = FieldName().Match(before).Value;
        bool hasField = name.Length > 0 && after.StartsWith(name, StringComparison.Ordinal);
        (before, after) = hasField ? (before[name.Length..], after[name.Length..]) : (before, after);
        int start = before.Length + after.Length > MaxShortCharacters ? before.AsSpan().CommonPrefixLength(after) : 0;
        while (start > 0 && (char.IsLetterOrDigit(before[start - 1]) || char.IsSurrogate(before[start - 1])))
        {
            start--;
        }

        // A text that is the beginning of the other one would become empty.
        bool isCut = start > 1 && start < Math.Min(before.Length, after.Length);
        return this with
        {
            Field = hasField ? name.TrimEnd(' ', ':', '=').Trim('"') : null,
            Before = isCut ? $"…{before[start..]}" : before,
            After = isCut ? $"…{after[start..]}" : after,
        };
    }

    internal static DiffBrief OfNote(string note) => new(null, note, HasMore: false);

    internal static DiffBrief Of(ByteString? before, ByteString? after, ComparedTexts texts) =>
        Compare(before, after, texts) with { PlainNote = texts.PlainNote };

    private static DiffBrief Compare(ByteString? before, ByteString? after, ComparedTexts texts)
    {
        if (texts is not { Old: { } old, Now: { } now })
        {
            // Joins the lines, since the first line can be just a bracket.
            string text = (texts.PlainNote is null ? KubernetesYaml.Of((before ?? after)!.Memory)?.Title : null)
                ?? string.Join(' ', (texts.Old ?? texts.Now)!.Split('\n', MaxCharacters + 2).Take(MaxCharacters + 1).Select(line => line.Trim()));
            string? excerpt = Excerpt(ShownText.Of(text), 0);
            return before is null ? new DiffBrief(null, excerpt, HasMore: false) : new DiffBrief(excerpt, null, HasMore: false);
        }

        if (old == now)
        {
            return new DiffBrief(null, texts.Note, HasMore: false);
        }

        (TextLines removed, TextLines added) = TextLines.WithoutCommonEnds(TextLines.Of(old), TextLines.Of(now));
        (removed, added) = WithoutSideEffects(removed, added, old, now);
        return OfFirstLines(removed, added, old, now);
    }

    /// <summary>Leaves out the lines that differ only because other lines were added or removed.</summary>
    internal static (TextLines Removed, TextLines Added) WithoutSideEffects(TextLines removed, TextLines added, string old, string now)
    {
        // In JSON, the line before a new last entry gets a comma.
        if (removed.Count != added.Count && removed is [var last, ..] && added is [var continued, ..]
            && last.TrimEnd(',').SequenceEqual(continued.TrimEnd(',')))
        {
            (removed, added) = (removed[1..], added[1..]);
        }

        // A line break at the end of a value is followed by an empty line. Text there is added, and replaces nothing.
        removed = added.Count > 0 && IsEmptyLine(removed, old) ? removed[1..] : removed;
        added = removed.Count > 0 && IsEmptyLine(added, now) ? added[1..] : added;
        return (removed, added);
    }

    internal static DiffBrief OfFirstLines(TextLines removed, TextLines added, string old, string now)
    {
        (string? from, string? to) = FirstLinesOf(removed, added);
        (from, to) = (from is "" && old.Length > 0 ? EmptyLine : from, to is "" && now.Length > 0 ? EmptyLine : to);
        int shared = from is null || to is null ? 0 : from.AsSpan().CommonPrefixLength(to);
        int start = shared <= ContextCharacters ? 0 : shared - (ContextCharacters / 2);
        return new DiffBrief(WithName(from, start), WithName(to, start), removed.Count > 1 || added.Count > 1);
    }

    /// <summary>The excerpts of two lines whose difference begins at these positions.</summary>
    internal static DiffBrief At(string before, int oldPosition, string after, int newPosition) => new(
        Excerpt(before, Math.Max(0, oldPosition - ContextCharacters)),
        Excerpt(after, Math.Max(0, newPosition - ContextCharacters)),
        HasMore: false);

    private static bool IsEmptyLine(TextLines lines, string value) => lines.Count == 1 && lines[0].IsEmpty && value.Length > 0;

    /// <summary>An excerpt of a line. A line with a field keeps its name, because the end of a value does not say what has changed.</summary>
    private static string? WithName(string? line, int start)
    {
        if (line is null || FieldName().Match(line) is not { Success: true } name)
        {
            return Excerpt(line, start);
        }

        string value = line[name.Length..];
        return name.Value + Excerpt(value, value.Length <= MaxCharacters ? 0 : Math.Max(0, start - name.Length));
    }

    // As in JSON and YAML, or before the only equals sign of a line.
    [GeneratedRegex(@"^(- )?[^\s=;]{1,80}: |^[\w.-]{1,80} ?= ?(?=[^=]*$)")]
    private static partial Regex FieldName();

    private static (string? From, string? To) FirstLinesOf(TextLines removed, TextLines added)
    {
        string? from = removed.Count == 0 ? null : Trim(removed[0]);
        string? to = added.Count == 0 ? null : Trim(added[0]);
        if (from is null || to is null)
        {
            return (from is null ? null : ShownText.Of(from), to is null ? null : ShownText.Of(to));
        }

        // The lines may differ only in what was trimmed.
        (DiffLine before, DiffLine after) = from == to ? ChangedText.Pair(removed[0].ToString(), added[0].ToString()) : ChangedText.Pair(from, to);
        return (before.Text, after.Text);
    }

    // A comma at the end belongs to the surrounding JSON list.
    private static string Trim(ReadOnlySpan<char> line) => line.Trim().TrimEnd(',').ToString();

    private static string? Excerpt(string? line, int start)
    {
        if (line is null)
        {
            return null;
        }

        // Do not split surrogate pairs.
        start -= start > 0 && start < line.Length && char.IsLowSurrogate(line[start]) ? 1 : 0;
        int end = Math.Min(line.Length, start + MaxCharacters);
        end -= end < line.Length && char.IsLowSurrogate(line[end]) ? 1 : 0;
        return $"{(start > 0 ? "…" : "")}{line[start..end]}{(end < line.Length ? "…" : "")}";
    }
}
