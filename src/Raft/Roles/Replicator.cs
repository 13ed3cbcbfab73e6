// Parts of this file were translated from raft.go of etcd-io/raft, and changed.
// Copyright The etcd Authors, Apache License 2.0. See NOTICE.

namespace WebEtcd.Raft;

/// <summary>Sends a leader's entries, snapshots and heartbeats to the followers, within the limits of their <see cref="Progress"/>.</summary>
internal sealed class Replicator(RaftCore core)
{
    /// <summary>Sends append messages to all other members that can receive them now.</summary>
    /// <param name="sendIfEmpty">Also send messages without entries, for the commit index.</param>
    public void BroadcastAppend(bool sendIfEmpty)
    {
        ProgressMap members = core.Tracker.Progress;
        for (int i = 0; i < members.Count; i++)
        {
            if (members[i].Id != core.Id)
            {
                TrySendAppend(members[i], sendIfEmpty);
            }
        }
    }

    public void BroadcastHeartbeat(ReadOnlyMemory<byte> context)
    {
        ProgressMap members = core.Tracker.Progress;
        for (int i = 0; i < members.Count; i++)
        {
            if (members[i].Id != core.Id)
            {
                SendHeartbeat(members[i], context);
            }
        }
    }

    /// <summary>
    /// Sends one append message, or a snapshot if the log no longer has the next entry. Returns false if it sent no message. An empty message
    /// (<paramref name="sendIfEmpty"/>) contains only the commit index. If the window is full, the response to it also shows whether the messages in flight
    /// were lost.
    /// </summary>
    public bool TrySendAppend(Progress member, bool sendIfEmpty)
    {
        if (member.IsPaused)
        {
            return false;
        }

        RaftLog log = core.Log;
        ulong previous = member.Next - 1;
        if (log.Term(previous, out ulong previousTerm) != LogReadError.None)
        {
            return TrySendSnapshot(member);
        }

        IReadOnlyList<Entry> entries = [];
        LogReadError error = LogReadError.None;
        if (member.HasRoomForEntries)
        {
            error = log.EntriesFrom(member.Next, core.Config.MaxSizePerMessage, out entries);
        }

        if (entries.Count == 0 && !sendIfEmpty)
        {
            return false;
        }

        if (error != LogReadError.None)
        {
            return TrySendSnapshot(member);
        }

        core.Send(new Message
        {
            Type = MessageType.Append,
            To = member.Id,
            Index = previous,
            LogTerm = previousTerm,
            Entries = entries,
            Commit = log.Committed,
        });
        member.RecordSentEntries(entries.Count, EntrySize.PayloadBytes(entries));
        member.RecordSentCommit(log.Committed);
        return true;
    }

    private bool TrySendSnapshot(Progress member)
    {
        // An inactive follower would not receive the snapshot.
        if (!member.RecentActive)
        {
            return false;
        }

        LogReadError error = core.Log.ReadSnapshot(out Snapshot? snapshot);
        if (error == LogReadError.SnapshotTemporarilyUnavailable)
        {
            return false;
        }

        if (error != LogReadError.None || snapshot is null || snapshot.Metadata.Index == 0)
        {
            throw new RaftInvariantException($"{member.Id:x} needs entry {member.Next}, which the log no longer has, and there is no snapshot: {error}");
        }

        ProgressState before = member.State;
        member.BecomeSnapshot(snapshot.Metadata.Index);
        core.Trace?.ProgressChanged(member, before, RaftTraceReason.LogCompacted);
        core.Send(new Message { Type = MessageType.Snapshot, To = member.Id, Snapshot = snapshot });
        return true;
    }

    /// <summary>
    /// Sends a heartbeat. Its commit index is at most the last entry that the follower is known to have, because after that entry the logs may differ.
    /// </summary>
    public void SendHeartbeat(Progress member, ReadOnlyMemory<byte> context)
    {
        ulong commit = Math.Min(member.Match, core.Log.Committed);
        core.Send(new Message { Type = MessageType.Heartbeat, To = member.Id, Commit = commit, Context = context });
        member.RecordSentCommit(commit);
    }
}
