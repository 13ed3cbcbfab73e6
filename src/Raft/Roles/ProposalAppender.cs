// Parts of this file were translated from raft.go of etcd-io/raft, and changed.
// Copyright The etcd Authors, Apache License 2.0. See NOTICE.

namespace WebEtcd.Raft;

/// <summary>
/// Appends proposals to a leader's log. It limits the unapplied bytes, and allows one configuration change at a time. A change that is not allowed now
/// becomes an empty entry, so that the positions of the other proposals stay the same.
/// </summary>
internal sealed class ProposalAppender(RaftCore core, LeaderTransfer transfer, ulong pendingConfIndex)
{
    private readonly ulong _maxUnappliedBytes = core.Config.MaxUncommittedSize == 0 ? EntrySize.NoLimit : core.Config.MaxUncommittedSize;

    /// <summary>The last configuration change is at this index or before it.</summary>
    private ulong _pendingConfIndex = pendingConfIndex;

    /// <summary>
    /// Estimated payload bytes of unapplied entries. A new leader starts at 0 and does not count entries that it inherited, so the estimate may be too low.
    /// </summary>
    private ulong _unappliedBytes;

    /// <summary>True if another configuration change must be applied before the next change is allowed.</summary>
    public bool IsConfChangePending => _pendingConfIndex > core.Log.Applied;

    public RaftResult Propose(EntryType type, IReadOnlyList<ReadOnlyMemory<byte>> payloads)
    {
        if (!CanPropose(payloads.Count) || !TryReserve(PayloadBytes(payloads)))
        {
            return RaftResult.ProposalDropped;
        }

        ulong next = core.Log.LastIndex + 1;
        for (int i = 0; i < payloads.Count; i++, next++)
        {
            AppendProposal(next, type, payloads[i]);
        }

        return Replicate(next - 1);
    }

    public RaftResult ProposeForwarded(IReadOnlyList<Entry> entries)
    {
        if (!CanPropose(entries.Count) || !TryReserve(EntrySize.PayloadBytes(entries)))
        {
            return RaftResult.ProposalDropped;
        }

        ulong next = core.Log.LastIndex + 1;
        for (int i = 0; i < entries.Count; i++, next++)
        {
            AppendProposal(next, entries[i].Type, entries[i].Data);
        }

        return Replicate(next - 1);
    }

    /// <summary>Appends the first entry of a new leader. Committing it commits all entries before it.</summary>
    public void AppendEmpty()
    {
        ulong index = core.Log.LastIndex + 1;
        core.Log.AppendOwn(new Entry(core.Term, index, EntryType.Normal, default));
        AcknowledgeSelf(index);
    }

    /// <summary>Subtracts the payload of applied entries from the unapplied bytes.</summary>
    public void Release(ulong payloadBytes) => _unappliedBytes -= Math.Min(_unappliedBytes, payloadBytes);

    private static ulong PayloadBytes(IReadOnlyList<ReadOnlyMemory<byte>> payloads)
    {
        ulong size = 0UL;
        for (int i = 0; i < payloads.Count; i++)
        {
            size += (ulong)payloads[i].Length;
        }

        return size;
    }

    private bool CanPropose(int count) => count > 0 && !transfer.IsInProgress;

    /// <summary>
    /// Adds the payload to the unapplied bytes, unless that would exceed the limit. An empty proposal always fits.
    /// If no bytes are unapplied, a proposal of any size fits.
    /// </summary>
    private bool TryReserve(ulong payloadBytes)
    {
        if (_unappliedBytes > 0 && payloadBytes > 0 && _unappliedBytes + payloadBytes > _maxUnappliedBytes)
        {
            return false;
        }

        _unappliedBytes += payloadBytes;
        return true;
    }

    private void AppendProposal(ulong index, EntryType type, ReadOnlyMemory<byte> data)
    {
        if (type != EntryType.Normal)
        {
            if (IsChangeAllowed(type, data))
            {
                _pendingConfIndex = index;
            }
            else
            {
                type = EntryType.Normal;
                data = default;
            }
        }

        core.Log.AppendOwn(new Entry(core.Term, index, type, data));
    }

    private bool IsChangeAllowed(EntryType type, ReadOnlyMemory<byte> data)
    {
        if (!ConfChangeCodec.TryDecode(type, data.Span, out ConfChange? change, out _))
        {
            return false;
        }

        // If no change is pending, the active configuration is also the latest, so an invalid change is found here, not when it is applied.
        return !IsConfChangePending && core.Tracker.Configuration.After(change!).Voters.Count > 0;
    }

    private RaftResult Replicate(ulong last)
    {
        AcknowledgeSelf(last);
        core.Replicator.BroadcastAppend(sendIfEmpty: true);
        return RaftResult.Ok;
    }

    /// <summary>Counts the leader's own storage like a follower's: this message to itself is delivered after the entries are stored.</summary>
    private void AcknowledgeSelf(ulong index) =>
        core.Send(new Message { Type = MessageType.AppendResponse, To = core.Id, Index = index });
}
