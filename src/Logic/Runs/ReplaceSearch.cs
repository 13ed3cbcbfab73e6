using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Search;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos.Runs;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Runs;

/// <summary>What a replacement has searched, and the values that it cannot change.</summary>
/// <param name="SearchedKeys">The number of keys in the scope that the user may read.</param>
/// <param name="MaskedKeys">How many of them are masked. The number of those with a match would reveal their content.</param>
/// <param name="Binary">The keys that are left alone because their values are not text.</param>
public sealed record SearchExtent(long SearchedKeys, int MaskedKeys, IReadOnlyList<byte[]> Binary);

/// <summary>The first step of a replacement. It may take long, so it runs as a search, and not with the grant of the plan.</summary>
/// <param name="Names">The keys that may have a match, in key order.</param>
/// <param name="Revision">0 if nothing was searched, because the scope has only single keys.</param>
/// <param name="IsPartial">The user may read only some keys of the scope.</param>
internal sealed record ReplaceSearch(ReplaceAction Action, IReadOnlyList<byte[]> Names, long Revision, bool IsPartial, SearchExtent Extent)
{
    /// <exception cref="EtcdException">The pattern is invalid or too slow, too many values match, or a folder is not readable.</exception>
    public static async Task<ReplaceSearch> RunAsync(ReplaceAction action, PlanSources sources, CallContext call)
    {
        KeyScope scope = RunIntents.ScopeOf(action.Scope);
        List<byte[]> names = [.. scope.Parts.Where(part => !part.IsPrefix).Select(part => part.Name)];
        long revision = 0;
        long searchedKeys = names.Count;
        bool isPartial = false;
        foreach ((byte[] prefix, _) in scope.Parts.Where(part => part.IsPrefix))
        {
            FindQuery query = new(prefix, action.Find, FindQuery.MaxLimit)
            {
                IsPattern = action.IsPattern,
                MatchesCase = action.MatchesCase,
                MatchesWholeWords = action.WholeWords,
                InNames = false,
                InValues = true,
                Revision = revision,
                NeedsPermission = prefix.Length > 0,
            };
            long searchedBefore = searchedKeys;
            await foreach (FindProgress progress in sources.Browser.FindAsync(query, call))
            {
                names.AddRange(progress.Hits.Select(hit => hit.Key));
                revision = progress.Revision;
                searchedKeys = searchedBefore + progress.SearchedKeys;
                isPartial |= progress.IsPartial;
            }

            if (names.Count >= FindQuery.MaxLimit)
            {
                throw SearchPattern.Invalid($"{Units.Count(FindQuery.MaxLimit)} or more values have this text. Replace it folder by folder.");
            }
        }

        names.RemoveAll(name => sources.IsMasked(name) || name.AsSpan().IndexOf(scope.Contains) < 0);
        names.Sort(static (left, right) => left.AsSpan().SequenceCompareTo(right));
        SearchExtent extent = new(searchedKeys, await CountMaskedAsync(scope, sources, call), []);
        return new ReplaceSearch(action, names, revision, isPartial, extent);
    }

    private static async Task<int> CountMaskedAsync(KeyScope scope, PlanSources sources, CallContext call)
    {
        List<byte[]> masked = [.. scope.Parts.Where(part => !part.IsPrefix && sources.IsMasked(part.Name)).Select(part => part.Name)];
        IEnumerable<byte[]> prefixes = scope.Parts.Where(part => part.IsPrefix).SelectMany(part =>
            sources.IsMasked(part.Name) ? [part.Name] : sources.MaskedPrefixes.Where(prefix => prefix.AsSpan().StartsWith(part.Name)));
        foreach (byte[] prefix in prefixes)
        {
            FindQuery all = new(prefix, "^", FindQuery.MaxLimit) { IsPattern = true };
            await foreach (FindProgress progress in sources.Browser.FindAsync(all, call))
            {
                masked.AddRange(progress.Hits.Select(hit => hit.Key));
            }
        }

        return masked.Where(name => name.AsSpan().IndexOf(scope.Contains) >= 0).DistinctBy(name => KeyText.Format(name)).Count();
    }
}
