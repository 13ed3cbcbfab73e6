using WebEtcd.Raft;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Pacing;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// The state of consensus, which other threads read for every request. The raft thread writes it, except for the applied index and the delay of writes, which
/// the thread that applies entries writes.
/// </summary>
internal sealed class ConsensusState(MonotonicClock clock, int electionTimeoutMs, WritePressure pressure)
{
    private ulong _term;
    private ulong _leaderId;
    private long _leaderChanges;
    private long _lateHeartbeats;
    private ulong _commitIndex;
    private ulong _appliedIndex;
    private ulong _snapshotIndex;
    private ulong _durableIndex;
    private ulong _unsyncedEntries;
    private ulong _transferTerm;
    private int _role;
    private bool _isDiverged;
    private bool _isRemoved;
    private volatile Pulse _pulse;
    private volatile TraceRecording? _trace;
    private volatile SlowLeaderView? _slowLeader;
    private volatile LateCommitsView? _lateCommits;
    private volatile ResignationView? _resignation;
    private long _commitDelayTicks;
    private RaftStatus? _status;

    public ulong Term { get => Volatile.Read(ref _term); set => Volatile.Write(ref _term, value); }

    /// <summary>0 if no leader is known.</summary>
    public ulong LeaderId
    {
        get => Volatile.Read(ref _leaderId);
        set
        {
            if (value != 0 && value != _leaderId)
            {
                Volatile.Write(ref _leaderChanges, _leaderChanges + 1);
            }

            Volatile.Write(ref _leaderId, value);
            Leader.Observe(isLeaderKnown: value != 0);
        }
    }

    /// <summary>Decides the answer "no leader". <see cref="LeaderId"/> cannot, because it is 0 in each handover too.</summary>
    public LeaderPresence Leader { get; } = new(clock.Time, TimeSpan.FromMilliseconds(electionTimeoutMs));

    public long LeaderChanges => Volatile.Read(ref _leaderChanges);

    /// <summary>How often this member, as the leader, sent heartbeats so late that at least one was skipped.</summary>
    public long LateHeartbeats { get => Volatile.Read(ref _lateHeartbeats); set => Volatile.Write(ref _lateHeartbeats, value); }

    public ulong CommitIndex { get => Volatile.Read(ref _commitIndex); set => Volatile.Write(ref _commitIndex, value); }

    public ulong AppliedIndex { get => Volatile.Read(ref _appliedIndex); set => Volatile.Write(ref _appliedIndex, value); }

    /// <summary>The index of the last snapshot that this process has installed. It is set before <see cref="AppliedIndex"/>.</summary>
    public ulong SnapshotIndex { get => Volatile.Read(ref _snapshotIndex); set => Volatile.Write(ref _snapshotIndex, value); }

    /// <summary>The last entry on this member's own disk. It can be below the applied index, because the disks of a quorum suffice.</summary>
    public ulong DurableIndex { get => Volatile.Read(ref _durableIndex); set => Volatile.Write(ref _durableIndex, value); }

    /// <summary>The entries after <see cref="DurableIndex"/>.</summary>
    public ulong UnsyncedEntries { get => Volatile.Read(ref _unsyncedEntries); set => Volatile.Write(ref _unsyncedEntries, value); }

    public DiskHold DiskHold { get; } = new(clock, electionTimeoutMs);

    /// <summary>Set by a monitor, because the raft thread may be the one that hangs.</summary>
    public Pulse Pulse { get => _pulse; set => _pulse = value; }

    /// <summary>The last term in which this member campaigned because a leader handed over to it; 0 for none.</summary>
    public ulong TransferTerm { get => Volatile.Read(ref _transferTerm); set => Volatile.Write(ref _transferTerm, value); }

    /// <summary>Set by the monitor that hands leadership over.</summary>
    public SlowLeaderView? SlowLeader { get => _slowLeader; set => _slowLeader = value; }

    /// <summary>Set by the monitor that hands leadership over.</summary>
    public LateCommitsView? LateCommits { get => _lateCommits; set => _lateCommits = value; }

    /// <inheritdoc cref="RaftView.Resignation"/>
    public ResignationView? Resignation { get => _resignation; set => _resignation = value; }

    /// <summary>How long the oldest uncommitted entry of this leader had waited at the last tick.</summary>
    public TimeSpan CommitDelay
    {
        get => new(Volatile.Read(ref _commitDelayTicks));
        set => Volatile.Write(ref _commitDelayTicks, value.Ticks);
    }

    /// <summary>Raft's full state at the last tick, for metrics and the dashboard; null before the first tick.</summary>
    public RaftStatus? Status { get => Volatile.Read(ref _status); set => Volatile.Write(ref _status, value); }

    public RaftRole Role { get => (RaftRole)Volatile.Read(ref _role); set => Volatile.Write(ref _role, (int)value); }

    /// <summary>Null unless a request is being traced. Any thread may set it.</summary>
    public TraceRecording? Trace { get => _trace; set => _trace = value; }

    /// <summary>While this proof is valid, reads need no confirmation by a quorum.</summary>
    public SoleVoterProof SoleVoter { get; } = new();

    public ClusterStateProof ClusterState { get; } = new();

    public WritePressure Pressure { get; } = pressure;

    /// <summary>Set by <see cref="Divergence"/>, on any thread, and never reset.</summary>
    public bool IsDiverged { get => Volatile.Read(ref _isDiverged); set => Volatile.Write(ref _isDiverged, value); }

    /// <summary>Whether this member has learned that it was removed from the cluster. Any thread may set it.</summary>
    public bool IsRemoved { get => Volatile.Read(ref _isRemoved); set => Volatile.Write(ref _isRemoved, value); }

    /// <summary>Counts the requests that were refused because too many committed entries waited to be applied. Any thread.</summary>
    public Counter BacklogRefusals { get; } = new();

    /// <summary>A member that has diverged shows its data only to pages, which say that it has no leader.</summary>
    /// <exception cref="EtcdException">This member has diverged, and the caller is no page.</exception>
    public void RequireServing(CallContext context)
    {
        if (IsDiverged && !context.AcceptsLocalState)
        {
            throw new EtcdException(EtcdErrors.Corrupt);
        }
    }
}

/// <summary>Whether a member takes work and applies what is committed.</summary>
internal enum Pulse
{
    Working,

    /// <summary>It has stopped working, and waits for its disk.</summary>
    Stalled,

    /// <summary>It has not worked for as long as the watchdog allows, whatever the cause.</summary>
    Dead,
}

/// <summary>
/// Proof that this member is the leader and the only voter, and has committed an entry in its term. While the proof is valid, no other member can have
/// acknowledged a write, and every acknowledged write is applied here, so a local read is linearizable. Only the raft thread changes it; all threads can read
/// it.
/// </summary>
internal sealed class SoleVoterProof
{
    private bool _isValid;

    public bool IsValid => Volatile.Read(ref _isValid);

    /// <summary>Whether the commit of this entry completes the proof. False if the proof is already valid.</summary>
    public bool CanProve(RaftNode node, Entry lastCommitted) =>
        !_isValid && node.IsSoleVoter && node.SoftState.Role == RaftRole.Leader && lastCommitted.Term == node.HardState.Term;

    /// <summary>Makes the proof valid. Call when all entries committed before this member became leader are applied.</summary>
    public void Establish() => Volatile.Write(ref _isValid, true);

    /// <summary>Call before a change of the configuration, the role or the whole state takes effect, and thus before there can be another leader.</summary>
    public void Invalidate() => Volatile.Write(ref _isValid, false);
}
