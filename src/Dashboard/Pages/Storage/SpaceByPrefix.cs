using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Pages.Storage;

/// <summary>Measures the space of the folders below a prefix. Keeps only the largest folders, so that its memory does not grow with their number.</summary>
internal sealed class SpaceByPrefix(IKeyBrowserService browser, TimeProvider time)
{
    /// <summary>Maximum number of listed entries.</summary>
    public const int MaxEntries = 50;

    private const int MaxAttempts = 5;
    private static readonly TimeSpan ReportInterval = TimeSpan.FromMilliseconds(250);

    private readonly PriorityQueue<SpaceEntry, long> _largest = new();
    private SpaceEntry? _unfinished;

    /// <summary>The largest folders and keys, largest first.</summary>
    public IReadOnlyList<SpaceEntry> Entries { get; private set; } = [];

    /// <summary>The sum of everything below the prefix, also of entries that are not listed.</summary>
    public SpaceEntry Total { get; private set; } = EmptyEntry([]);

    /// <summary>The folder whose entries are listed: the measured one, or the first below it that has more than one entry.</summary>
    public byte[] Folder => Total.Name;

    /// <summary>Number of entries that are not listed.</summary>
    public long UnlistedEntries { get; private set; }

    public bool IsComplete { get; private set; }

    public EtcdError? Error { get; private set; }

    /// <summary>
    /// Measures everything at one revision. Starts again when that revision is compacted in the meantime, and in the folder below when everything is in one:
    /// a single row "/" would say nothing. The measurement reads only the key index, so repeating it costs little.
    /// </summary>
    /// <param name="report">Called with partial results, at most four times a second.</param>
    public async Task MeasureAsync(byte[] prefix, Action report, CallContext call)
    {
        await MeasureBelowAsync(prefix, report, call);
        if (IsComplete && prefix.Length == 0 && Entries.Any(IsSlash))
        {
            await ReplaceSlashAsync(report, call);
        }
    }

    private static bool IsSlash(SpaceEntry entry) => entry is { IsFolder: true, Name: [(byte)'/'] };

    /// <summary>Lists the content of the folder "/" in its place, when there are keys beside it, such as <c>compact_rev_key</c> of Kubernetes.</summary>
    private async Task ReplaceSlashAsync(Action report, CallContext call)
    {
        SpaceByPrefix below = new(browser, time);
        IsComplete = false;
        await below.MeasureBelowAsync([(byte)'/'], report, call);
        IsComplete = true;
        if (below.IsComplete)
        {
            SpaceEntry[] entries = [.. Entries.Where(entry => !IsSlash(entry)).Concat(below.Entries).OrderByDescending(entry => entry.Bytes)];
            UnlistedEntries += below.UnlistedEntries + Math.Max(0, entries.Length - MaxEntries);
            Entries = [.. entries.Take(MaxEntries)];
        }
    }

    private async Task MeasureBelowAsync(byte[] prefix, Action report, CallContext call)
    {
        int attempts = 0;
        while (true)
        {
            await MeasureOnceAsync(prefix, report, call);
            if (IsComplete && UnlistedEntries == 0 && Entries is [{ IsFolder: true } folder])
            {
                prefix = folder.Name;
            }
            else if (Error != EtcdErrors.Compacted || ++attempts == MaxAttempts)
            {
                return;
            }
        }
    }

    private async Task MeasureOnceAsync(byte[] prefix, Action report, CallContext call)
    {
        _largest.Clear();
        _unfinished = null;
        (Entries, Total, UnlistedEntries, IsComplete, Error) = ([], EmptyEntry(prefix), 0, false, null);
        long reported = time.GetTimestamp();
        try
        {
            byte[]? cursor = null;
            long revision = 0;
            do
            {
                SpacePage page = await browser.MeasureSpaceAsync(new SpaceQuery(prefix, (byte)'/', cursor) { Revision = revision }, call);
                foreach (SpaceEntry entry in page.Entries)
                {
                    AddEntry(entry);
                }

                (cursor, revision) = (page.NextCursor, page.Revision);
                if (cursor is not null && time.GetElapsedTime(reported) >= ReportInterval)
                {
                    reported = time.GetTimestamp();
                    UpdateEntries();
                    report();
                }
            }
            while (cursor is not null);
            FinishEntry();
            UpdateEntries();
            IsComplete = true;
        }
        catch (EtcdException e)
        {
            Error = e.Error;
        }
    }

    private static SpaceEntry EmptyEntry(byte[] prefix) => new(prefix, IsFolder: true, 0, 0, 0, 0);

    private static SpaceEntry Sum(SpaceEntry left, SpaceEntry right) => left with
    {
        Keys = left.Keys + right.Keys,
        LiveBytes = left.LiveBytes + right.LiveBytes,
        PastRevisions = left.PastRevisions + right.PastRevisions,
        PastBytes = left.PastBytes + right.PastBytes,
    };

    private void AddEntry(SpaceEntry entry)
    {
        Total = Sum(Total, entry);

        // A folder can continue on the next page, so it is complete only when another name follows.
        if (_unfinished is not null && _unfinished.Name.AsSpan().SequenceEqual(entry.Name))
        {
            _unfinished = Sum(_unfinished, entry);
            return;
        }

        FinishEntry();
        _unfinished = entry;
    }

    private void FinishEntry()
    {
        if (_unfinished is null)
        {
            return;
        }

        if (_largest.Count < MaxEntries)
        {
            _largest.Enqueue(_unfinished, _unfinished.Bytes);
        }
        else
        {
            _largest.EnqueueDequeue(_unfinished, _unfinished.Bytes);
            UnlistedEntries++;
        }

        _unfinished = null;
    }

    private void UpdateEntries()
    {
        IEnumerable<SpaceEntry> entries = _largest.UnorderedItems.Select(item => item.Element);
        Entries = [.. (_unfinished is null ? entries : entries.Append(_unfinished)).OrderByDescending(entry => entry.Bytes).Take(MaxEntries)];
    }
}
