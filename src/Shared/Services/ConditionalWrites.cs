using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Shared.Services;

/// <summary>
/// Writes many keys in transactions of bounded size. Each transaction compares the revisions of its keys with those of a dry run, so that changes by others in between are
/// not overwritten.
/// </summary>
public static class ConditionalWrites
{
    // A key needs up to two comparisons and two operations; --max-txn-ops allows 128 of each by default.
    private const int MaxKeysPerTxn = 32;
    private const int MaxBytesPerTxn = 512 * 1024;

    /// <summary>Splits items into groups of one transaction each.</summary>
    public static IEnumerable<ArraySegment<T>> Batches<T>(T[] items, Func<T, int> bytesOf)
    {
        for (int start = 0, end = 0; start < items.Length; start = end)
        {
            for (long bytes = 0; end < items.Length && end - start < MaxKeysPerTxn && (end == start || bytes + bytesOf(items[end]) <= MaxBytesPerTxn); end++)
            {
                bytes += bytesOf(items[end]);
            }

            yield return new ArraySegment<T>(items, start, end - start);
        }
    }

    /// <summary>Writes a batch. If a key of the batch has changed, writes each half separately, so that only the changed key stays unwritten.</summary>
    /// <param name="tryWrite">Writes all items, or none and returns false when a key has changed.</param>
    /// <param name="report">Called with the number of items that were written or skipped, and whether they were written.</param>
    /// <param name="cancellation">Checked before each transaction.</param>
    public static async Task WriteAsync<T>(ArraySegment<T> batch, Func<ArraySegment<T>, Task<bool>> tryWrite, Action<int, bool> report, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        bool isWritten = await tryWrite(batch);
        if (isWritten || batch.Count == 1)
        {
            report(batch.Count, isWritten);
            return;
        }

        int half = batch.Count / 2;
        await WriteAsync(batch[..half], tryWrite, report, cancellation);
        await WriteAsync(batch[half..], tryWrite, report, cancellation);
    }

    /// <summary>Runs a transaction. Returns false if it wrote nothing, because a key has changed or a lease has ended since the dry run.</summary>
    public static async Task<bool> TryCommitAsync(IKeyValueService keys, TxnRequest txn, CallContext context) =>
        await CommitAsync(keys, txn, context) is not null;

    /// <summary>Like <see cref="TryCommitAsync"/>, but returns the revision of the transaction, or null if it wrote nothing.</summary>
    public static async Task<long?> CommitAsync(IKeyValueService keys, TxnRequest txn, CallContext context)
    {
        try
        {
            return await keys.TxnAsync(txn, context) is { Succeeded: true } answer ? answer.Header.Revision : null;
        }
        catch (EtcdException error) when (error.Error == EtcdErrors.LeaseNotFound)
        {
            return null;
        }
    }

    /// <summary>Returns a comparison that succeeds if the key was last written at this revision. With revision 0, it succeeds if the key does not exist.</summary>
    public static Compare CompareRevision(ByteString key, long revision) =>
        new() { Key = key, Target = Compare.Types.CompareTarget.Mod, Result = Compare.Types.CompareResult.Equal, ModRevision = revision };
}
