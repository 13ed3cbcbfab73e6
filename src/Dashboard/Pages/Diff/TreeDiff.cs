using Google.Protobuf;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Dashboard.Formatting;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Pages.Diff;

/// <summary>One page of the keys that differ between two revisions.</summary>
internal sealed class TreeDiff(IKeyBrowserService browser, IKeyValueService keys, TimeProvider time)
{
    public const int PageSize = 20;

    private static readonly TimeSpan MaxSearchTime = TimeSpan.FromMilliseconds(250);

    /// <summary>The keys that differ; null before the first response and after an error.</summary>
    public IReadOnlyList<KeyDiff>? Keys { get; private set; }

    public string? NextCursor { get; private set; }

    /// <summary>Last compared key when the search ended after <see cref="MaxSearchTime"/>, before the page was full; else null.</summary>
    public string? SearchedTo { get; private set; }

    /// <summary>The later revision. When the address has none, the revision that was current at the comparison.</summary>
    public long To { get; private set; }

    public EtcdError? Error { get; private set; }

    public async Task LoadAsync(DiffAddress address, CallContext call)
    {
        long started = time.GetTimestamp();
        try
        {
            List<KeyChange> changes = [];
            byte[]? cursor = PageCursor.Decode(address.Cursor);
            To = address.To;
            do
            {
                RevisionDiffQuery query = new(address.Prefix, address.From, To, cursor, PageSize - changes.Count);
                RevisionDiffPage page = await browser.CompareAsync(query, call);
                changes.AddRange(page.Changes);
                cursor = page.NextCursor;
                To = page.To;
            }
            while (cursor is not null && changes.Count < PageSize && time.GetElapsedTime(started) < MaxSearchTime);
            List<KeyDiff> keyDiffs = [];
            foreach (KeyChange change in changes)
            {
                ByteString? before = await ReadAsync(change.Key, change.FromRevision > 0 ? address.From : 0, call);
                ByteString? after = await ReadAsync(change.Key, change.ToRevision > 0 ? To : 0, call);
                keyDiffs.Add(KeyDiff.Of(change, before, after));
            }

            Keys = keyDiffs;
            NextCursor = PageCursor.Encode(cursor);
            SearchedTo = cursor is not null && changes.Count < PageSize ? KeyText.Format(cursor) : null;
            Error = null;
        }
        catch (EtcdException e)
        {
            Keys = null;
            NextCursor = null;
            Error = e.Error;
        }
    }

    // Serializable: this node has applied the revision already, so the leader need not confirm it.
    private async Task<ByteString?> ReadAsync(byte[] key, long revision, CallContext call)
    {
        if (revision == 0)
        {
            return null;
        }

        RangeRequest range = new() { Key = ByteString.CopyFrom(key), Revision = revision, Serializable = true };
        return (await keys.RangeAsync(range, call)).Kvs.FirstOrDefault()?.Value;
    }
}

/// <summary>A key that differs between two revisions.</summary>
/// <param name="Lines">Removed and added lines; empty when both values are the same.</param>
public sealed record KeyDiff(KeyChange Change, IReadOnlyList<DiffLine> Lines)
{
    internal static KeyDiff Of(KeyChange change, ByteString? before, ByteString? after)
    {
        var difference = ValueDiff.Of(before, after);
        return new KeyDiff(change, difference.Lines);
    }
}
