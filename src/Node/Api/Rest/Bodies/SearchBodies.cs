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

internal sealed record NewReplacementBody(
    [property: Described("The text or the regular expression to find.")] string Find,
    [property: Described("The replacement. With 'regex', $1 stands for the first group.")] string With,
    [property: Described("'find' is a regular expression, without backreferences and lookarounds.")] bool? Regex,
    [property: Described("Distinguishes upper and lower case; default true.")] bool? MatchCase,
    [property: Described("Replaces only whole words.")] bool? WholeWord);

internal sealed record ReplaceResultBody(
    [property: Described(DescribedAttribute.DryRun)] bool DryRun,
    [property: Described(DescribedAttribute.Revision)] long Revision,
    [property: Described(DescribedAttribute.Written)] int Written,
    [property: Described(DescribedAttribute.Skipped)] int Skipped,
    [property: Described("The number of values that are valid now, and not after the replacement.")] int Invalid,
    [property: Described("The number of keys that are left alone because their values are not text.")] int Binary,
    [property: Described("The keys with a match.")] IEnumerable<RunKeyBody> Keys)
    : RunAnswerBody
{
    [Described("In a dry run, each different change of a word, without secrets.")]
    public IEnumerable<WordChangeBody>? Changes { get; init; }

    [Described("The number of keys that were read.")]
    public long Searched { get; init; }
}

internal sealed record WordChangeBody(
    [property: Described("The word before the replacement.")] string From,
    [property: Described("The word after the replacement.")] string To,
    [property: Described("The number of values with this change.")] int Values,
    [property: Described("True if the match is only a part of the word.")] bool PartOfWord)
{
    public static IEnumerable<WordChangeBody> Of(BulkPlan plan) => WordChanges.Count(plan.Keys.SelectMany(static key => key.Words))
        .Select(static count => new WordChangeBody(count.Change.Before, count.Change.After, count.Values, count.Change.IsPartial));
}
