using System.Text.RegularExpressions;
using WebEtcd.Logic.Search;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Fakes;

internal sealed class FakeKeyBrowserService(FakeStore store) : IKeyBrowserService
{
    private const int CountBound = 1000;

    /// <summary>When set, all calls throw it.</summary>
    public EtcdError? Failure { get; set; }

    /// <summary>When set, lists of folders wait for it.</summary>
    public TaskCompletionSource? HoldsFolders { get; set; }

    public async ValueTask<FolderPage> ListFolderAsync(FolderQuery query, CallContext context)
    {
        await (HoldsFolders?.Task.WaitAsync(context.Cancellation) ?? Task.CompletedTask);
        if (Failure is not null)
        {
            throw new EtcdException(Failure);
        }

        lock (store.Gate)
        {
            Check(query.Revision);
            byte[] prefix = query.Prefix.ToArray();
            FolderEntry[] rest = [.. Entries(prefix, query).Where(entry => query.Cursor is null || entry.Name.AsSpan().SequenceCompareTo(query.Cursor) >= 0).Take(query.Limit + 1)];
            byte[]? next = rest.Length > query.Limit ? rest[query.Limit].Name : null;
            return new FolderPage([.. rest.Take(query.Limit)], next, query.Revision > 0 ? query.Revision : store.Revision);
        }
    }

    /// <summary>When set, lists of versions wait for it.</summary>
    public TaskCompletionSource? HoldsRevisions { get; set; }

    public async ValueTask<KeyRevisionsPage> ListRevisionsAsync(KeyRevisionsQuery query, CallContext context)
    {
        await (HoldsRevisions?.Task.WaitAsync(context.Cancellation) ?? Task.CompletedTask);
        if (Failure is not null)
        {
            throw new EtcdException(Failure);
        }

        lock (store.Gate)
        {
            KeyRevision[] all = [.. store.Since(0)
                .Where(item => item.Kv.Key.Span.SequenceEqual(query.Key.Span) && item.Kv.ModRevision >= store.CompactRevision && (query.Before == 0 || item.Kv.ModRevision < query.Before))
                .Select(item => new KeyRevision(item.Kv.ModRevision, item.Type == Event.Types.EventType.Delete, item.Kv.CalculateSize()) { Origin = new FakeChangeLogService(store).OriginOf(item.Kv.ModRevision) })
                .Reverse()];
            KeyRevision[] page = [.. all.Take(query.Limit)];
            return new KeyRevisionsPage(page, all.Length > page.Length ? page[^1].Revision : 0, store.CompactRevision, store.Revision);
        }
    }

    public ValueTask<RevisionDiffPage> CompareAsync(RevisionDiffQuery query, CallContext context)
    {
        if (Failure is not null)
        {
            throw new EtcdException(Failure);
        }

        lock (store.Gate)
        {
            long to = query.To > 0 ? query.To : store.Revision;
            Check(query.From);
            Check(to);
            KeyChange[] all =
            [
                .. store.Since(0).Select(item => item.Kv.Key.ToByteArray()).Distinct(ByteArrayEquality.Instance)
                    .Where(key => key.AsSpan().StartsWith(query.Prefix.Span) && (query.Cursor is null || key.AsSpan().SequenceCompareTo(query.Cursor) >= 0))
                    .Order(KeyOrder.Instance)
                    .Select(key => Change(key, store.At(key, [], query.From).FirstOrDefault(), store.At(key, [], to).FirstOrDefault()))
                    .OfType<KeyChange>(),
            ];
            return ValueTask.FromResult(new RevisionDiffPage([.. all.Take(query.Limit)], all.Length > query.Limit ? all[query.Limit].Key : null, query.From, to));
        }
    }

    /// <summary>Entries for each page of measured space. Small, so that tests need several pages.</summary>
    public int SpacePageSize { get; set; } = 100;

    public ValueTask<SpacePage> MeasureSpaceAsync(SpaceQuery query, CallContext context)
    {
        if (Failure is not null)
        {
            throw new EtcdException(Failure);
        }

        context.Cancellation.ThrowIfCancellationRequested();
        lock (store.Gate)
        {
            byte[] prefix = query.Prefix.ToArray();
            IGrouping<byte[], Event>[] keys = [.. store.Since(0).GroupBy(item => item.Kv.Key.ToByteArray(), ByteArrayEquality.Instance)
                .Where(key => key.Key.AsSpan().StartsWith(prefix) && (query.Cursor is null || key.Key.AsSpan().SequenceCompareTo(query.Cursor) >= 0))
                .OrderBy(key => key.Key, KeyOrder.Instance)];
            SpaceEntry[] entries = [.. keys.Take(SpacePageSize)
                .Select(key => (Name: FolderOf(key.First().Kv, prefix.Length, query.Delimiter), Changes: key))
                .GroupBy(key => key.Name.Length > 0 ? key.Name : key.Changes.Key, ByteArrayEquality.Instance)
                .Select(folder => Space(folder.Key, folder.First().Name.Length > 0, [.. folder.Select(key => key.Changes.ToArray())]))];
            return ValueTask.FromResult(new SpacePage(entries, keys.Length > SpacePageSize ? keys[SpacePageSize].Key : null, store.Revision));
        }
    }

    /// <summary>Number of keys whose values were read for previews.</summary>
    public int PreviewedKeys { get; private set; }

    public ValueTask<IReadOnlyList<KeyPreview>> PreviewAsync(PreviewQuery query, CallContext context)
    {
        if (Failure is not null)
        {
            throw new EtcdException(Failure);
        }

        lock (store.Gate)
        {
            PreviewedKeys += query.Keys.Count;
            FakeChangeLogService changes = new(store);
            return ValueTask.FromResult<IReadOnlyList<KeyPreview>>(
            [
                .. query.Keys.SelectMany(key => query.Revision > 0 ? store.At(key, [], query.Revision) : store.Between(key, []))
                    .Select(kv => new KeyPreview(kv.Key.ToByteArray(), kv.Value.Span[..Math.Min(query.MaxBytes, kv.Value.Length)].ToArray(), kv.Value.Length, kv.ModRevision) { Origin = changes.OriginOf(kv.ModRevision) }),
            ]);
        }
    }

    /// <summary>When set, a search waits for it after its first hit.</summary>
    public TaskCompletionSource? HoldsSearches { get; set; }

    public async IAsyncEnumerable<FindProgress> FindAsync(FindQuery query, CallContext context)
    {
        if (Failure is not null)
        {
            throw new EtcdException(Failure);
        }

        KeyValue[] keys = [.. store.All().Where(kv => kv.Key.Span.StartsWith(query.Prefix.Span))];
        Regex pattern = PatternOf(query);
        int found = 0;
        foreach (FindHit hit in keys.Select(kv => InName(kv, query, pattern)).Concat(keys.Select(kv => InValue(kv, query, pattern))).OfType<FindHit>().Take(query.Limit))
        {
            yield return new FindProgress([hit], ++found, store.Revision);
            await (HoldsSearches?.Task.WaitAsync(context.Cancellation) ?? Task.CompletedTask);
        }

        yield return new FindProgress([], keys.Length, store.Revision);
    }

    private static Regex PatternOf(FindQuery query)
    {
        try
        {
            return new Regex(query.IsPattern ? query.Text : Regex.Escape(query.Text), RegexOptions.IgnoreCase);
        }
        catch (RegexParseException error)
        {
            throw new EtcdException(StatusCode.InvalidArgument, $"This is not a valid regular expression: {error.Message}");
        }
    }

    private static Match? FirstMatch(Regex pattern, string text, FindQuery query) =>
        pattern.Matches(text).FirstOrDefault(match => !query.MatchesWholeWords || WordBounds.IsWhole(text, match.Index, match.Length));

    private static FindHit? InName(KeyValue kv, FindQuery query, Regex pattern)
    {
        IEnumerable<Regex> parts = query is { MatchesFragments: true, IsPattern: false }
            ? SearchPattern.FragmentsOf(query.Text).Select(fragment => PatternOf(query with { Text = fragment }))
            : [pattern];
        Match?[] matches = [.. parts.Select(part => FirstMatch(part, kv.Key.ToStringUtf8(), query))];
        return query.InNames && !matches.Contains(null)
            ? new FindHit(kv.Key.ToByteArray(), kv.ModRevision, [.. matches.Select(match => (match!.Index, match.Length))], null)
            : null;
    }

    private static FindHit? InValue(KeyValue kv, FindQuery query, Regex pattern)
    {
        string value = kv.Value.ToStringUtf8();
        bool isSeen = query.InValues && InName(kv, query, pattern) is null && !query.HiddenValues.Any(prefix => kv.Key.Span.StartsWith(prefix));
        if (!isSeen || FirstMatch(pattern, value, query) is null)
        {
            return null;
        }

        value = query.ExcerptSource?.Invoke(kv.Key.Span, kv.Value.Span) is { } source ? System.Text.Encoding.UTF8.GetString(source) : value;
        FindExcerpt excerpt = FirstMatch(pattern, value, query) is { } match
            ? new FindExcerpt(value[..match.Index], match.Value, value[(match.Index + match.Length)..])
            : FindExcerpt.Hidden;
        return new FindHit(kv.Key.ToByteArray(), kv.ModRevision, [], excerpt);
    }

    private static SpaceEntry Space(byte[] name, bool isFolder, Event[][] keys)
    {
        Event[] live = [.. keys.Select(changes => changes[^1]).Where(last => last.Type == Event.Types.EventType.Put)];
        Event[] past = [.. keys.SelectMany(changes => changes).Except(live)];
        return new SpaceEntry(name, isFolder, live.Length, live.Sum(change => (long)change.Kv.CalculateSize()), past.Length, past.Sum(change => (long)change.Kv.CalculateSize()));
    }

    private void Check(long revision)
    {
        if (revision > store.Revision || (revision > 0 && revision < store.CompactRevision))
        {
            throw new EtcdException(revision > store.Revision ? EtcdErrors.FutureRevision : EtcdErrors.Compacted);
        }
    }

    private static KeyChange? Change(byte[] key, KeyValue? before, KeyValue? after) => (before, after) switch
    {
        (null, null) => null,
        (null, _) => new KeyChange(key, KeyChangeKind.Added, 0, after.ModRevision),
        (_, null) => new KeyChange(key, KeyChangeKind.Removed, before.ModRevision, 0),
        _ => before.ModRevision == after.ModRevision ? null : new KeyChange(key, KeyChangeKind.Changed, before.ModRevision, after.ModRevision),
    };

    private IReadOnlyList<KeyValue> All(FolderQuery query) => query.Revision == 0 ? store.All() : [.. store.At([], [0], query.Revision)];

    private IEnumerable<FolderEntry> Entries(byte[] prefix, FolderQuery query)
    {
        KeyValue[] below = [.. All(query).Where(kv => kv.Key.Span.StartsWith(prefix) && kv.Key.Span.IndexOf(query.Contains.Span) >= 0)];
        byte[] NameOf(KeyValue kv) => FolderOf(kv, query.AsPaths && prefix.Length == 0 && kv.Key.Span.StartsWith([query.Delimiter]) ? 1 : prefix.Length, query.Delimiter);
        IEnumerable<FolderEntry> folders = below.GroupBy(NameOf, ByteArrayEquality.Instance).Where(group => group.Key.Length > 0)
            .Select(group => Folder(query.AsPaths ? Common([.. group.Select(kv => kv.Key.ToByteArray())], query.Delimiter) : group.Key, group.Count()));
        IEnumerable<FolderEntry> keys = below.Where(kv => NameOf(kv).Length == 0)
            .Select(kv => new FolderEntry(kv.Key.ToByteArray(), false, 1, false, kv.ModRevision, kv.CreateRevision, kv.Version) { ValueBytes = kv.Value.Length, Lease = kv.Lease });
        return folders.Concat(query.FoldersOnly ? [] : keys).OrderBy(entry => entry.Name, KeyOrder.Instance);
    }

    private static FolderEntry Folder(byte[] name, int count) => new(name, true, Math.Min(count, CountBound), count > CountBound, 0, 0, 0) { MayHoldFolders = true };

    // The innermost folder that contains all keys.
    private static byte[] Common(byte[][] keys, byte delimiter)
    {
        int length = keys.Min(key => key.AsSpan().CommonPrefixLength(keys[0]));
        return keys[0][..(keys[0].AsSpan(0, length).LastIndexOf(delimiter) + 1)];
    }

    private static byte[] FolderOf(KeyValue kv, int from, byte delimiter)
    {
        int at = kv.Key.Span[from..].IndexOf(delimiter);
        return at < 0 ? [] : kv.Key.Span[..(from + at + 1)].ToArray();
    }
}
