using Google.Protobuf;
using WebEtcd.Logic.Work;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Logic.Repeats;

/// <summary>Finds out what keeps changing in a key, by comparing its last versions. It reads them with the rights of the caller.</summary>
public sealed class RepeatReader(IKeyValueService keys, IKeyBrowserService browser, Ledger ledger, TimeProvider time)
{
    /// <summary>Values are read and decoded on request, so only for the first keys of a list.</summary>
    private const int MaxKeys = 10;

    private const int MaxVersions = 8;
    private const int MinVersions = 2;

    /// <summary>More than <see cref="MinVersions"/> versions are read only up to this size.</summary>
    private const int MaxBytes = 512 << 10;

    /// <summary>Each key may wait for the admission, and the counts are useful without the repeats.</summary>
    private static readonly TimeSpan MaxTime = TimeSpan.FromSeconds(5);

    /// <summary>The first keys of a list. It ends early if the caller's reads of them take too long.</summary>
    public IEnumerable<BusyKey> FirstOf(IEnumerable<BusyKey> busiest)
    {
        long startedAt = time.GetTimestamp();
        return busiest.Take(MaxKeys).TakeWhile(_ => time.GetElapsedTime(startedAt) < MaxTime);
    }

    /// <summary>Returns null if no value of the key is left to read, or the caller may not read it.</summary>
    /// <exception cref="EtcdException">The cluster does not answer.</exception>
    public async Task<Repeat?> ReadAsync(ReadOnlyMemory<byte> key, CallContext context)
    {
        try
        {
            // On the thread pool, because the caller may be the circuit of a page.
            return await Task.Run(() => ledger.ReadAsync(() => CompareVersionsAsync(key, context), context), context.Cancellation);
        }
        catch (EtcdException error) when (error.Error.Code is StatusCode.OutOfRange or StatusCode.PermissionDenied)
        {
            return null;
        }
    }

    private async Task<Repeat?> CompareVersionsAsync(ReadOnlyMemory<byte> key, CallContext context)
    {
        List<ReadOnlyMemory<byte>> values = await ReadVersionsAsync(key, context);
        return values.Count == 0 ? null : await ledger.InterpretAsync(() => Repeat.Of(values), context);
    }

    /// <summary>Returns the newest values with no deletion between them, newest first.</summary>
    private async Task<List<ReadOnlyMemory<byte>>> ReadVersionsAsync(ReadOnlyMemory<byte> key, CallContext context)
    {
        KeyRevisionsPage page = await browser.ListRevisionsAsync(new KeyRevisionsQuery(key, Before: 0, MaxVersions), context);
        List<ReadOnlyMemory<byte>> values = [];
        long bytes = 0;
        foreach (KeyRevision version in page.Changes.SkipWhile(static change => change.IsDelete).TakeWhile(static change => !change.IsDelete))
        {
            bytes += version.RecordBytes;
            if (values.Count >= MinVersions && bytes > MaxBytes)
            {
                break;
            }

            Grant.Expect(bytes);
            var request = new RangeRequest
            {
                Key = ByteString.CopyFrom(key.Span),
                Revision = Math.Max(version.Revision, page.CompactRevision),
                Serializable = true,
            };
            values.AddRange((await keys.RangeAsync(request, context)).Kvs.Select(static found => found.Value.Memory));
        }

        return values;
    }
}
