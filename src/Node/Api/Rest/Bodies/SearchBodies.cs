using WebEtcd.Logic.Runs;
using WebEtcd.Logic.Search;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Api.Rest.Bodies;

/// <param name="Searched">The number of keys that were read.</param>
/// <param name="More">The search has ended at its limit, and further keys match.</param>
internal sealed record SearchResultBody(long Revision, long Searched, bool More, IEnumerable<FoundKeyBody> Keys)
{
    /// <inheritdoc cref="KeyListBody.Partial"/>
    public bool? Partial { get; init; }

    /// <summary>Why keys were not searched, for people; null if the folder has keys and all were searched.</summary>
    public string? Hint { get; init; }
}

internal readonly struct FoundKeyBody(FindHit hit)
{
    public Utf8Text? Key => Utf8Text.Of(hit.Key);

    public byte[]? Key64 => Utf8Text.Otherwise(hit.Key);

    public long Revision => hit.ModRevision;

    public string In => hit.Excerpt is null ? "name" : "value";

    /// <summary>The first match in the value, with the text around it; null for a name, and for a match in a secret.</summary>
    public string? Excerpt => hit.Excerpt is { } excerpt && excerpt != FindExcerpt.Hidden ? excerpt.Before + excerpt.Match + excerpt.After : null;
}

internal sealed record NewReplacementBody(string Find, string With, bool? Regex, bool? MatchCase, bool? WholeWord);

/// <param name="Revision">The revision that was searched.</param>
/// <param name="Run">The ID of the run, for its undo; null if nothing was written.</param>
/// <param name="Skipped">Keys that were not written, because they changed meanwhile.</param>
/// <param name="Invalid">Keys whose values are valid now, and not after the replacement.</param>
/// <param name="Binary">Keys that are left alone because their values are not text.</param>
internal sealed record ReplaceResultBody(
    bool DryRun, long Revision, string? Run, int Written, int Skipped, int Invalid, int Binary, IEnumerable<ReplacedKeyBody> Keys)
    : RunAnswerBody
{
    /// <summary>Each different change of a word, without secrets; null outside a dry run.</summary>
    public IEnumerable<WordChangeBody>? Changes { get; init; }

    /// <summary>The number of keys that were read.</summary>
    public long Searched { get; init; }
}

/// <param name="Values">The number of values with this change.</param>
/// <param name="PartOfWord">The match is only a part of the word.</param>
internal sealed record WordChangeBody(string From, string To, int Values, bool PartOfWord)
{
    public static IEnumerable<WordChangeBody> Of(BulkPlan plan) => WordChanges.Count(plan.Keys.SelectMany(static key => key.Words))
        .Select(static count => new WordChangeBody(count.Change.Before, count.Change.After, count.Values, count.Change.IsPartial));
}

internal readonly struct ReplacedKeyBody(ImportedKey key, string? breaks, bool isUnchecked)
{
    public Utf8Text? Key => Utf8Text.Of(key.Key);

    public byte[]? Key64 => Utf8Text.Otherwise(key.Key);

    public string Action => key.Action;

    /// <summary>The format that the new value no longer has, such as "json"; null if it stays valid.</summary>
    public string? Breaks => breaks;

    /// <summary>The new value is too long to check, so it may still have that format; null if it was checked.</summary>
    public bool? Unchecked => isUnchecked ? true : null;

    public IReadOnlyList<string>? Diff => key.Diff;
}
