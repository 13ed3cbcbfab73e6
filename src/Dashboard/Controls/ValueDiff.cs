using System.Text.RegularExpressions;
using Google.Protobuf;
using WebEtcd.Dashboard.Formatting;
using WebEtcd.Dashboard.Formatting.Kubernetes;

namespace WebEtcd.Dashboard.Controls;

/// <summary>The differences of two values, line by line.</summary>
/// <param name="Lines">The lines of both values, marked as equal, removed or added; empty if both values are equal.</param>
/// <param name="IsCut">The values are long, and only their beginnings were compared.</param>
internal sealed record ValueDiff(IReadOnlyList<DiffLine> Lines, bool IsCut)
{
    private const int MaxComparedBytes = 16 * 1024;

    /// <param name="before">The old value; null if the key did not exist.</param>
    /// <param name="after">The new value; null if the key was deleted.</param>
    public static ValueDiff Of(ByteString? before, ByteString? after)
    {
        (ValueText old, ValueText now) = TextsOf(before, after);
        IReadOnlyList<DiffLine> lines = (before, after) switch
        {
            (null, _) => [.. now.Shown.Split('\n').Select(line => new DiffLine(DiffKind.Added, line))],
            (_, null) => [.. old.Shown.Split('\n').Select(line => new DiffLine(DiffKind.Removed, line))],
            _ => before.Equals(after) ? [] : LineDiff.Of(old.Shown, now.Shown),
        };
        return new ValueDiff(lines, old.OmittedBytes > 0 || now.OmittedBytes > 0);
    }

    /// <summary>Both values in the format in which they are compared.</summary>
    public static (ValueText Old, ValueText Now) TextsOf(ByteString? before, ByteString? after)
    {
        ValueFormat format = ValueText.SuggestForDiff((after ?? before ?? ByteString.Empty).Memory);
        return (ValueText.Of(before?.Memory ?? default, format, MaxComparedBytes), ValueText.Of(after?.Memory ?? default, format, MaxComparedBytes));
    }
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

    /// <param name="before">The old value; null if the key did not exist.</param>
    /// <param name="after">The new value; null if the key was deleted.</param>
    /// <returns>The first difference; null if both values are equal.</returns>
    internal static DiffBrief? Of(ByteString? before, ByteString? after)
    {
        if (Equals(before, after))
        {
            return null;
        }

        (ValueText old, ValueText now) = ValueDiff.TextsOf(before, after);
        if (before is null || after is null)
        {
            // Joins the lines, since the first line can be just a bracket.
            string text = KubernetesYaml.Of((before ?? after)!.Memory)?.Title
                ?? string.Join(' ', (before is null ? now : old).Shown.Split('\n').Select(line => line.Trim()));
            string? excerpt = Excerpt(ShownText.Of(text), 0);
            return before is null ? new DiffBrief(null, excerpt, HasMore: false) : new DiffBrief(excerpt, null, HasMore: false);
        }

        (ArraySegment<string> removed, ArraySegment<string> added) = LineDiff.WithoutCommonEnds(old.Shown.Split('\n'), now.Shown.Split('\n'));
        string? from = FirstLineOf(removed);
        string? to = FirstLineOf(added);
        int shared = from is null || to is null ? 0 : from.AsSpan().CommonPrefixLength(to);
        int start = shared <= ContextCharacters ? 0 : shared - (ContextCharacters / 2);
        return new DiffBrief(WithName(from, start), WithName(to, start), removed.Count > 1 || added.Count > 1);
    }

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

    // A comma at the end belongs to the surrounding JSON list.
    private static string? FirstLineOf(ArraySegment<string> lines) => lines.Count == 0 ? null : ShownText.Of(lines[0].Trim().TrimEnd(','));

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
