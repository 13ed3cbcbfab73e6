using Google.Protobuf;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Dashboard.Streams;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Pages.Keys.Detail;

/// <summary>The versions of a key that are not compacted, and the two versions that are compared.</summary>
internal sealed class KeyVersions(IKeyBrowserService browser, IKeyValueService keys)
{
    public const int PageSize = 50;

    // Maximum number of versions that are read to find the version in the address.
    private const int MaxSearchedVersions = 1000;

    private readonly RequestSequence _valueReads = new();
    private VersionChoice _choice = VersionChoice.Newest;
    private List<KeyRevision> _changes = [];
    private long _nextBefore;

    /// <summary>The versions that were read, newest first; null before the first response.</summary>
    public IReadOnlyList<KeyRevision>? Changes { get; private set; }

    /// <summary>Whether there are older versions to read.</summary>
    public bool HasMore => _nextBefore > 0;

    /// <summary>The compacted revision, before which versions are missing; 0 if no revision is compacted.</summary>
    public long CompactRevision { get; private set; }

    public EtcdError? Error { get; private set; }

    /// <summary>The version that is shown; null if it is not in the list of versions.</summary>
    public KeyRevision? Selected { get; private set; }

    /// <summary>The version that <see cref="Selected"/> is compared with; null if there is no earlier version, or if it is not in the list.</summary>
    public KeyRevision? Base { get; private set; }

    /// <summary>The key at <see cref="Selected"/>; null when that version is a deletion.</summary>
    public KeyValue? Value { get; private set; }

    public KeyValue? BaseValue { get; private set; }

    /// <summary>Reads the newest versions, and the values of the two chosen versions. The page can render meanwhile, so the old list stays until the new one is complete.</summary>
    public Task LoadAsync(byte[] key, VersionChoice choice, CallContext call) => CatchErrorAsync(async () =>
    {
        _choice = choice;
        int minCount = Math.Max(PageSize, _changes.Count);
        List<KeyRevision> changes = [];
        long nextBefore = 0;
        do
        {
            nextBefore = await ReadPageAsync(key, nextBefore, changes, call);
        }
        while (nextBefore > 0 && (changes.Count < minCount || LacksChoice(changes)));
        (Changes, _changes, _nextBefore) = (changes, changes, nextBefore);

        // The user may have chosen other versions meanwhile.
        await ChooseAsync(key, _choice, call);
    });

    /// <summary>Whether the key has newer versions than the list, or a compaction has deleted versions. Most changes of the store are to other keys.</summary>
    public async Task<bool> IsOutdatedAsync(byte[] key, CallContext call)
    {
        try
        {
            KeyRevisionsPage newest = await browser.ListRevisionsAsync(new KeyRevisionsQuery(key, 0, 1), call);
            return Error is not null || newest.CompactRevision != CompactRevision
                || newest.Changes.Select(change => change.Revision).FirstOrDefault() != _changes.Select(change => change.Revision).FirstOrDefault();
        }
        catch (EtcdException)
        {
            // Loading the list again then shows the error.
            return true;
        }
    }

    public Task LoadMoreAsync(byte[] key, CallContext call) => CatchErrorAsync(async () => _nextBefore = await ReadPageAsync(key, _nextBefore, _changes, call));

    /// <summary>Reads the values of the chosen versions, without reading the list again.</summary>
    public Task ChooseAsync(byte[] key, VersionChoice choice, CallContext call) => CatchErrorAsync(async () =>
    {
        _choice = choice;
        RequestSequence.Request request = _valueReads.Begin();
        KeyRevision? selected = choice.Revision == 0 ? _changes.FirstOrDefault() : Find(choice.Revision);
        KeyRevision? other = choice.Against > 0 ? Find(choice.Against)
            : selected is null ? null
            : _changes.FirstOrDefault(change => change.Revision < selected.Revision);
        try
        {
            (KeyValue?, KeyValue?) values = (await ReadAsync(key, selected, call), await ReadAsync(key, other, call));
            if (request.IsLatest)
            {
                (Value, BaseValue) = values;
                (Selected, Base) = (selected, other);
            }
        }
        catch (EtcdException) when (!request.IsLatest)
        {
            // The error is about versions that are no longer chosen.
        }
    });

    private static long OldestRevisionOf(VersionChoice choice) => choice.Against > 0 ? Math.Min(choice.Revision, choice.Against) : choice.Revision;

    private bool LacksChoice(List<KeyRevision> changes) =>
        _choice.Revision > 0 && changes.Count < MaxSearchedVersions && changes[^1].Revision > OldestRevisionOf(_choice);

    private KeyRevision? Find(long revision) => _changes.FirstOrDefault(change => change.Revision == revision);

    /// <summary>Adds one page to a list. Returns where the next page begins; 0 after the last one.</summary>
    private async Task<long> ReadPageAsync(byte[] key, long before, List<KeyRevision> changes, CallContext call)
    {
        KeyRevisionsPage page = await browser.ListRevisionsAsync(new KeyRevisionsQuery(key, before, PageSize), call);
        changes.AddRange(page.Changes);
        CompactRevision = page.CompactRevision;
        return page.NextBefore;
    }

    private async Task<KeyValue?> ReadAsync(byte[] key, KeyRevision? change, CallContext call)
    {
        if (change is null or { IsDelete: true })
        {
            return null;
        }

        // The oldest version may have a revision below the compaction. It can only be read at the revision of the compaction.
        RangeRequest range = new() { Key = ByteString.CopyFrom(key), Revision = Math.Max(change.Revision, CompactRevision) };
        return (await keys.RangeAsync(range, call)).Kvs.FirstOrDefault();
    }

    private async Task CatchErrorAsync(Func<Task> work)
    {
        try
        {
            Error = null;
            await work();
        }
        catch (EtcdException e)
        {
            Error = e.Error;
            if (Error == EtcdErrors.PermissionDenied)
            {
                (Changes, _changes, _nextBefore) = (null, [], 0);
                (Selected, Base, Value, BaseValue) = (null, null, null, null);
            }
        }
    }
}
