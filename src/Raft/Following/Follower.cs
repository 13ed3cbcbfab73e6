namespace WebEtcd.Raft;

/// <summary>What a follower does with the messages of its term's leader (rules 15 to 20).</summary>
internal sealed class Follower(LocalMember member, MemberLog log, Outbox outbox)
{
    public RaftResult OnAppend(Message append)
    {
        var predecessor = LogPosition.In(append);
        bool isOld = predecessor.Index < log.Commit;
        if (!isOld && log.Has(predecessor))
        {
            Accept(append);
        }
        else if (CommittedHistory.Excludes(log, predecessor)
            || (isOld && CommittedHistory.ExcludesAny(log, append.Entries)))
        {
            return RaftResult.HistoryConflict;
        }
        else if (isOld)
        {
            // Rule 15. The predecessor may be compacted, but committed entries equal those of the leader.
            Acknowledge(append, log.Commit);
        }
        else
        {
            Reject(append);
        }

        return RaftResult.Ok;
    }

    /// <summary>Rule 18. The leader has limited the commit index to the entries that this member has acknowledged.</summary>
    public void OnHeartbeat(Message heartbeat)
    {
        log.RaiseCommit(heartbeat.Commit);
        outbox.Send(heartbeat.From, member.Term, new Message
        {
            Type = MessageType.HeartbeatResponse,
            Context = heartbeat.Context,
        });
    }

    /// <summary>Rule 19. A log with the last entry of the snapshot stays, because its later entries may be acknowledged.</summary>
    public RaftResult OnSnapshot(Message message)
    {
        Snapshot snapshot = message.Snapshot!;
        var last = new LogPosition(snapshot.Metadata.Index, snapshot.Metadata.Term);
        if (CommittedHistory.Excludes(log, last))
        {
            return RaftResult.HistoryConflict;
        }

        ConfState members = snapshot.Metadata.ConfState;
        bool isListed = members.Voters.Contains(member.Id) || members.Learners.Contains(member.Id);
        bool isUseful = last.Index > log.Commit && (isListed || log.LastIndex == 0);
        if (isUseful && log.Has(last))
        {
            log.RaiseCommit(last.Index);
        }
        else if (isUseful)
        {
            member.Reconfigure(Roster.From(members));
            log.ReplaceBy(snapshot);
        }

        Acknowledge(message, log.Commit);
        return RaftResult.Ok;
    }

    /// <summary>Rules 18 and 34. The read index has the leader's term, because of rule 33.</summary>
    public RaftResult OnReadResponse(Message response)
    {
        if (CommittedHistory.Excludes(log, new LogPosition(response.Index, response.Term)))
        {
            return RaftResult.HistoryConflict;
        }

        if (response.Entries is [Entry request])
        {
            log.RaiseCommit(response.Commit);
            outbox.Confirm(new ReadState(response.Index, request.Data));
        }

        return RaftResult.Ok;
    }

    /// <summary>Rule 16. Entries after the end of the append may still differ from the leader's.</summary>
    private void Accept(Message append)
    {
        ulong end = append.Index + (ulong)append.Entries.Count;
        log.Merge(append.Entries);
        log.RaiseCommit(Math.Min(append.Commit, end));
        Acknowledge(append, end);
    }

    /// <summary>Rule 17. The hint lets the leader skip entries that cannot match.</summary>
    private void Reject(Message append)
    {
        LogPosition hint = log.LastWithin(LogPosition.In(append));
        outbox.Send(append.From, member.Term, new Message
        {
            Type = MessageType.AppendResponse,
            Reject = true,
            Index = append.Index,
            RejectHint = hint.Index,
            LogTerm = hint.Term,
        });
    }

    private void Acknowledge(Message request, ulong index) => outbox.Acknowledge(request.From, member.Term, index);
}
