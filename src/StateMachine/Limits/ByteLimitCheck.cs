using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.StateMachine.Limits;

/// <summary>
/// Checks before the first write of a request whether it would grow a folder beyond its limit. A request that does not grow a folder
/// always passes, also when the folder is above its limit. It reads only replicated state, so all members decide alike. Apply thread only.
/// </summary>
internal sealed class ByteLimitCheck(MvccStore store)
{
    private readonly List<(FolderUsage Folder, long Bytes)> _growth = [];

    public EtcdError? Check(PutRequest put)
    {
        _growth.Clear();
        AddGrowth(put, deleted: null);
        return Decide(deleted: null);
    }

    /// <param name="operations">The operations that the transaction will execute, also those of nested transactions.</param>
    public EtcdError? Check(IReadOnlyList<RequestOp> operations)
    {
        IntervalSet? deleted = null;
        foreach (RequestOp operation in operations)
        {
            if (operation.RequestDeleteRange is { } deletion)
            {
                deleted ??= new IntervalSet();
                deleted.Add(deletion.Key, deletion.RangeEnd);
            }
        }

        _growth.Clear();
        foreach (RequestOp operation in operations)
        {
            if (operation.RequestPut is { } put)
            {
                AddGrowth(put, deleted);
            }
        }

        return Decide(deleted);
    }

    private void AddGrowth(PutRequest put, IntervalSet? deleted)
    {
        long? bytes = null;
        foreach (FolderUsage folder in store.LimitedFolders.Around(put.Key.Span))
        {
            if (folder.Limit.MaxBytes > 0)
            {
                bytes ??= GrowthOf(put, deleted);
                AddGrowth(folder, bytes.Value);
            }
        }
    }

    private void AddGrowth(FolderUsage folder, long bytes)
    {
        for (int i = 0; i < _growth.Count; i++)
        {
            if (_growth[i].Folder == folder)
            {
                _growth[i] = (folder, _growth[i].Bytes + bytes);
                return;
            }
        }

        _growth.Add((folder, bytes));
    }

    private long GrowthOf(PutRequest put, IntervalSet? deleted)
    {
        int oldBytes;
        using (store.Gate.Enter())
        {
            oldBytes = store.Index.TryGet(put.Key.Span, out KeyState state) && state.IsLive ? state.Newest.Size : 0;
        }

        int newBytes = put.IgnoreValue ? oldBytes : WriteTransaction.RecordBytes(put.Key.Length, put.Value.Length);

        // The old value of a key that is also deleted counts with the deletions.
        return deleted?.Contains(put.Key.Span) == true ? newBytes : newBytes - oldBytes;
    }

    private EtcdError? Decide(IntervalSet? deleted)
    {
        EtcdError? refusal = null;
        foreach ((FolderUsage folder, long bytes) in _growth)
        {
            // Deletions are measured only when they decide, because that visits their keys.
            if (Fits(folder, bytes) || (deleted is not null && Fits(folder, bytes - DeletedBytes(folder.Limit.Folder, deleted))))
            {
                continue;
            }

            folder.CountRequestBeyondBytes();
            refusal ??= folder.Limit.ReportsOnly ? null : LimitErrors.Full(folder.Limit, folder.LiveBytes, bytes);
        }

        return refusal;
    }

    private static bool Fits(FolderUsage folder, long growth) => growth <= 0 || folder.LiveBytes + growth <= folder.Limit.MaxBytes;

    private long DeletedBytes(ByteString folder, IntervalSet deleted) =>
        deleted.Intervals.Sum(interval => FolderBytes.Live(store, folder, interval.Begin, interval.End));
}
