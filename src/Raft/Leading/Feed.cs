namespace WebEtcd.Raft;

/// <summary>
/// What a leader knows about one member, and how responses and reports change that (rules 22 to 27). It sends nothing
/// itself. The leader has a feed for itself too, which gets the acknowledgements of its own disk.
/// </summary>
internal sealed class Feed(RaftConfig config, ulong id, ulong match, ulong next)
{
    /// <summary>The commit index that the member is assumed to have (rule 25).</summary>
    private ulong _toldCommit;
    private bool _wasActiveInLastPeriod;

    public ulong Id => id;

    public bool IsOwn => id == config.Id;

    public ulong Match { get; private set; } = match;

    public ulong Next { get; private set; } = next;

    public FeedState State { get; private set; } = id == config.Id ? new Replicating(config) : new Probing(config);

    /// <summary>Whether the member counts for the next check of the quorum (rule 14).</summary>
    public bool IsActive { get => field || IsOwn; private set; }

    public ulong Predecessor => Next - 1;

    public bool IsPaused => State is not Appending { IsPaused: false };

    public int WindowCount => State is Replicating replicating ? replicating.WindowCount : 0;

    /// <summary>The member's log may differ from the leader's after its match (rule 18).</summary>
    public ulong SafeCommit(ulong commit) => Math.Min(Match, commit);

    /// <summary>Whether an empty append would let the member commit more (rule 25).</summary>
    public bool CanUse(ulong commit) => _toldCommit < Math.Min(commit, Predecessor);

    public void MarkActive() => IsActive = true;

    public void BeginPeriod()
    {
        _wasActiveInLastPeriod = IsActive;
        IsActive = false;
    }

    public void Resume() => (State as Appending)?.Resume();

    public void OnHeartbeatSent(ulong commit) => _toldCommit = commit;

    public void OnAppendSent(IReadOnlyList<Entry> entries, ulong commit)
    {
        _toldCommit = commit;
        ((Appending)State).OnSent(entries);
        if (State is Replicating)
        {
            Next += (ulong)entries.Count;
        }
    }

    public void OnSnapshotSent(ulong index)
    {
        _toldCommit = index;
        Next = index + 1;
        State = new AwaitingSnapshot(index);
    }

    /// <summary>Rules 24, 25 and 27. Returns whether the acknowledgement counts.</summary>
    /// <param name="compacted">The index before the leader's first entry.</param>
    public bool OnAcknowledged(ulong index, ulong compacted)
    {
        MarkActive();
        if (index > Match)
        {
            Match = index;
            Resume();
        }
        else if (!AnswersProbeAtMatch(index))
        {
            return false;
        }

        switch (State)
        {
            case Replicating replicating:
                replicating.OnAcknowledged(index);
                break;
            case Probing { IsLargeProbeOpen: true } probing when index == Predecessor:
                probing.OnLargeProbeLost();
                break;
            case Probing:
            case AwaitingSnapshot when index >= compacted:
                Next = Match + 1;
                State = new Replicating(config);
                break;
        }

        Next = Math.Max(Next, Match + 1);
        return true;
    }

    /// <summary>Rule 26. Returns whether the rejection counts.</summary>
    /// <param name="hint">The last index at which the logs may agree.</param>
    public bool OnRejected(ulong index, ulong hint)
    {
        MarkActive();
        bool counts = State is Replicating ? index > Match : index == Predecessor && (index > Match || Match == 0);
        if (!counts)
        {
            return false;
        }

        MoveNextTo(State is Replicating ? Match + 1 : Math.Min(index, hint + 1));
        if (State is not AwaitingSnapshot)
        {
            State = new Probing(config);
        }

        return true;
    }

    /// <summary>Rule 26. Returns whether the report counts.</summary>
    public bool OnUnreachable()
    {
        if (State is not Replicating)
        {
            return false;
        }

        MoveNextTo(Match + 1);
        State = new Probing(config);
        return true;
    }

    /// <summary>Rule 27. Returns whether the report counts.</summary>
    public bool OnSnapshotReported(bool isDelivered)
    {
        if (State is not AwaitingSnapshot snapshot)
        {
            return false;
        }

        MoveNextTo((isDelivered ? snapshot.Index : Match) + 1);
        State = new Probing(config, isPaused: true);
        return true;
    }

    public MemberProgress Describe(bool isLearner)
    {
        return new MemberProgress(id, State.Kind, Match, Next, isLearner, IsActive || _wasActiveInLastPeriod, WindowCount)
        {
            IsPaused = IsPaused,
            PendingSnapshot = State is AwaitingSnapshot snapshot ? snapshot.Index : 0,
        };
    }

    /// <summary>Index 0 may also answer a message of an earlier term (rules 2 and 24).</summary>
    private bool AnswersProbeAtMatch(ulong index) =>
        State is Probing && index == Match && (index > 0 || Predecessor == 0);

    private void MoveNextTo(ulong index)
    {
        Next = Math.Max(index, Match + 1);
        _toldCommit = Math.Min(_toldCommit, Predecessor);
    }
}
