using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Limits;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine.Auth;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.StateMachine.Limits;

/// <summary>The limits of folders, which are replicated state. Changed on the apply thread, read on any thread.</summary>
public sealed class LimitStore
{
    private readonly MvccStore _store;
    private readonly AuthStore _auth;

    internal LimitStore(MvccStore store, AuthStore auth)
    {
        _store = store;
        _auth = auth;
    }

    public LimitedFolders Folders => _store.LimitedFolders;

    /// <summary>Whether a limit decides which writes are applied.</summary>
    internal bool RefusesWrites => Folders.All.Any(static folder => folder.Limit is { MaxBytes: > 0, ReportsOnly: false });

    /// <summary>Bytes of the older versions of a folder's keys, which a compaction would delete. Visits every key of the folder.</summary>
    public long MeasureHistory(ByteString folder) => FolderBytes.History(_store, folder);

    /// <summary>Replaces or removes the limit of a folder. Alarms do not prevent it.</summary>
    /// <param name="caller">Must have the role root at this index of the log.</param>
    internal EtcdError? Apply(LimitRow limit, RequestHeader? caller)
    {
        if (_auth.State.CheckRoot(AuthIdentity.Of(caller)) is { } denial)
        {
            return denial;
        }

        FolderUsage? previous = Folders.All.FirstOrDefault(folder => folder.Limit.Folder.Equals(limit.Folder));
        List<FolderUsage> folders = [.. Folders.All.Where(folder => folder != previous)];
        if (limit is { MaxBytes: <= 0, MaxWritesPerSecond: <= 0 })
        {
            _store.LimitedFolders = new LimitedFolders(folders);
            return previous is null ? LimitErrors.NotFound : null;
        }

        if (folders.Count >= FolderLimit.MaxCount)
        {
            return LimitErrors.TooMany;
        }

        folders.Add(new FolderUsage(limit, previous?.LiveBytes ?? FolderBytes.Live(_store, limit.Folder)));
        _store.LimitedFolders = new LimitedFolders(folders);
        return null;
    }

    /// <summary>Call after the key index is restored: the tables contain only the limits, and the used bytes are measured.</summary>
    internal void Restore(IEnumerable<LimitRow> limits) =>
        _store.LimitedFolders = new LimitedFolders(limits.Select(limit => new FolderUsage(limit, FolderBytes.Live(_store, limit.Folder))));
}

/// <summary>Adds up sizes from the key index, without reading a record. The lock is released between leaves.</summary>
internal static class FolderBytes
{
    private delegate long Measure(in KeyState state);

    public static long Live(MvccStore store, ByteString folder) => Live(store, folder, folder.Memory, null);

    /// <summary>Live bytes of the keys that are in a folder and also in a range.</summary>
    /// <param name="end">The first key after the range; null for no end.</param>
    public static long Live(MvccStore store, ByteString folder, ReadOnlyMemory<byte> begin, ReadOnlyMemory<byte>? end) =>
        Sum(store, folder, begin, end, static (in KeyState state) => state.IsLive ? state.Newest.Size : 0);

    public static long History(MvccStore store, ByteString folder) => Sum(store, folder, folder.Memory, null, HistoryOf);

    private static long HistoryOf(in KeyState state)
    {
        long bytes = state.IsLive ? 0 : state.Newest.Size;
        for (int i = 0; i < state.Past.Count; i++)
        {
            bytes += state.Past[i].Size;
        }

        return bytes;
    }

    private static long Sum(MvccStore store, ByteString folder, ReadOnlyMemory<byte> begin, ReadOnlyMemory<byte>? end, Measure measure)
    {
        long bytes = 0;
        byte[]? cursor = begin.Span.SequenceCompareTo(folder.Span) > 0 ? begin.ToArray() : folder.ToByteArray();
        while (cursor is not null)
        {
            using (store.Gate.EnterAfterOthers())
            {
                LeafNode leaf = store.Index.SeekLeaf(cursor, out int slot, out _, out cursor);
                for (; slot < leaf.Count; slot++)
                {
                    ReadOnlySpan<byte> key = leaf.Keys[slot];
                    if (!key.StartsWith(folder.Span) || (end is { } bound && key.SequenceCompareTo(bound.Span) >= 0))
                    {
                        return bytes;
                    }

                    bytes += measure(leaf.States[slot]);
                }
            }
        }

        return bytes;
    }
}
