using WebEtcd.Node.Consensus;
using WebEtcd.Node.Services;
using WebEtcd.Raft;
using WebEtcd.Shared.Errors;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Damage;

/// <summary>
/// Compares the stores of all members: after the start of this one, on the leader after each compaction, and again while a store was left out.
/// A member that differs stops itself. For another one this member raises the CORRUPT alarm, and that member then compares too.
/// </summary>
internal sealed partial class DivergenceMonitor(
    EtcdStateMachine stateMachine,
    DivergenceCheck check,
    Divergence divergence,
    ReadIndexCoordinator reads,
    SnapshotInstaller snapshots,
    Proposer proposer,
    ConsensusState state,
    TimeProvider time,
    ulong memberId,
    ILogger<DivergenceMonitor> logger) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxWaitAtStart = TimeSpan.FromSeconds(2);

    // The pause doubles while a comparison stays due, since each one reads all stores.
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(10);

    private readonly TaskCompletionSource _firstStep = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _comparedCompaction = stateMachine.Kv.CompactedRevision;
    private long _pauseBegan = time.GetTimestamp();
    private TimeSpan _pause = FirstPause;
    private bool _isDue = true;
    private bool _hadAlarm;

    /// <summary>
    /// Keeps the client port closed for the first comparison, but not for that of a large store. A member that has just received its store does not
    /// wait, because it has already been away for long.
    /// </summary>
    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        await base.StartAsync(cancellationToken);
        if (!snapshots.HasInstalled)
        {
            await Task.WhenAny(_firstStep.Task, Task.Delay(MaxWaitAtStart, time, cancellationToken));
        }
    }

    /// <summary>Compares the stores if that is due. One step runs at a time.</summary>
    public async Task StepAsync(CancellationToken cancellation)
    {
        if (divergence.IsDeclared)
        {
            check.ForgetFailures();
            return;
        }

        NoteOccasions();
        bool isRepeated = time.GetElapsedTime(_pauseBegan) >= _pause;
        if (!(_isDue || isRepeated) || state.LeaderId == 0)
        {
            return;
        }

        try
        {
            // A member that has not caught up would compare an old revision, and might not know all members.
            await reads.WaitAsync(cancellation);
        }
        catch (EtcdException)
        {
            return;
        }

        _isDue = false;
        if (stateMachine.Membership.Members.Count > 1)
        {
            await CompareAsync(cancellation);
        }

        _pause = isRepeated ? TimeSpan.FromTicks(Math.Min(2 * _pause.Ticks, LongestPause.Ticks)) : _pause;
        _pauseBegan = time.GetTimestamp();
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval, time);
        do
        {
            await StepAsync(stoppingToken);
            _firstStep.TrySetResult();
        }
        while (await timer.WaitForNextTickAsync(stoppingToken));
    }

    private void NoteOccasions()
    {
        if (!check.IsDue)
        {
            _pause = FirstPause;
            _pauseBegan = time.GetTimestamp();
        }

        // The comparison waits for the end of the compaction, so that both do not take the processors from clients at once.
        long finished = stateMachine.Kv.FinishedCompactRevision;
        _isDue |= finished > _comparedCompaction && state.Role == RaftRole.Leader;
        _comparedCompaction = Math.Max(_comparedCompaction, finished);

        // Clients can raise the alarm too, so it is no proof.
        bool hasAlarm = DivergenceReports.HasAlarm(stateMachine, memberId) || DivergenceReports.HasAlarm(stateMachine, DivergenceRules.AnyMember);
        _isDue |= hasAlarm && !_hadAlarm;
        _hadAlarm = hasAlarm;
    }

    private async Task CompareAsync(CancellationToken cancellation)
    {
        StoreHashes hashes;
        try
        {
            hashes = await check.HashStoresAsync(cancellation);
        }
        catch (EtcdException error)
        {
            NotCompared(error.Message);
            return;
        }

        ulong[] voters = [.. stateMachine.Membership.Members.Where(member => !member.IsLearner).Select(member => member.Id)];
        var all = new Dictionary<ulong, uint>(hashes.Others) { [memberId] = hashes.Own.Hash };
        ulong[] differing = DivergenceRules.FindDiffering(all, voters, state.LeaderId);
        long revision = hashes.Own.HashRevision;
        string reason = $"{Divergence.StoreReason} from that of the others at revision {revision}";
        if (differing.Contains(memberId) && divergence.Declare(DivergenceProof.Store, reason))
        {
            return;
        }

        foreach (ulong member in differing)
        {
            Differs(member, revision);
            _isDue |= !await DivergenceReports.TryRaiseAlarmAsync(stateMachine, proposer, member, cancellation);
        }
    }

    [LoggerMessage(Level = LogLevel.Critical, Message = "The store of member {MemberId:x} differs at revision {Revision} (0: no quorum agrees)")]
    private partial void Differs(ulong memberId, long revision);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The members' stores could not be compared: {Reason}")]
    private partial void NotCompared(string reason);
}
