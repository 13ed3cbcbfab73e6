using WebEtcd.Node.Consensus;
using WebEtcd.Node.Joining;
using WebEtcd.Node.Services;
using WebEtcd.Raft;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Monitors;

/// <summary>
/// After every compaction the leader compares the stores of all members, and raises the CORRUPT alarm for members whose store differs. With --join, a lone
/// one is replaced instead. Any member repeats a comparison that has left out a store, also that of its start.
/// </summary>
internal sealed partial class DivergenceMonitor(
    EtcdStateMachine stateMachine,
    DivergenceCheck check,
    Proposer proposer,
    ConsensusState state,
    ResponseHeaders headers,
    MonotonicClock clock,
    ILogger<DivergenceMonitor> logger,
    MembershipKeeper? keeper = null) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    // The pause doubles while a comparison stays due, since each one reads all stores.
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(10);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        long comparedRevision = stateMachine.Kv.CompactedRevision;
        TimeSpan pause = FirstPause;
        long pauseBegan = clock.Time.GetTimestamp();
        using var timer = new PeriodicTimer(Interval, clock.Time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            if (!check.IsDue)
            {
                pause = FirstPause;
                pauseBegan = clock.Time.GetTimestamp();
            }

            // The comparison waits for the end of the compaction, so that both do not take the processors from clients at once.
            long finishedRevision = stateMachine.Kv.FinishedCompactRevision;
            bool hasCompacted = finishedRevision > comparedRevision && state.Role == RaftRole.Leader && stateMachine.Membership.Members.Count > 1;
            comparedRevision = Math.Max(comparedRevision, finishedRevision);
            if (hasCompacted || clock.Time.GetElapsedTime(pauseBegan) >= pause)
            {
                // Hashing a large store takes long, and would delay the other periodic jobs.
                await Task.Run(() => CompareStoresAsync(stoppingToken), stoppingToken);
                pause = 2 * pause < LongestPause ? 2 * pause : LongestPause;
                pauseBegan = clock.Time.GetTimestamp();
            }
        }
    }

    private async Task CompareStoresAsync(CancellationToken cancellation)
    {
        try
        {
            StoreHashes hashes = await check.HashStoresAsync(cancellation);
            if (await hashes.StopLoneDifferingAsync(keeper, headers.MemberId, cancellation) is not 0 and var lone)
            {
                Diverges(lone);
                return;
            }

            foreach (ulong member in FindDivergingMembers(stateMachine, headers.MemberId, hashes.Own.Hash, hashes.Others))
            {
                Diverges(member);
                await RaiseAlarmAsync(proposer, member, cancellation);
            }
        }
        catch (EtcdException error)
        {
            NotCompared(error.Message);
        }
    }

    /// <summary>Compares this member's hash with those of the other members. The result is empty if all are equal.</summary>
    internal static IEnumerable<ulong> FindDivergingMembers(EtcdStateMachine machine, ulong ownId, uint ownHash, IReadOnlyDictionary<ulong, uint> otherHashes)
    {
        int voters = machine.Membership.Members.Count(member => !member.IsLearner);
        return otherHashes.Values.All(hash => hash == ownHash)
            ? []
            : FindDivergingMembers(new Dictionary<ulong, uint>(otherHashes) { [ownId] = ownHash }, quorum: (voters / 2) + 1);
    }

    /// <summary>
    /// Returns the members whose hash differs from the hash of a quorum. If no quorum has the same hash, returns 0, which stands for the whole cluster.
    /// </summary>
    internal static IEnumerable<ulong> FindDivergingMembers(IReadOnlyDictionary<ulong, uint> hashes, int quorum)
    {
        IGrouping<uint, KeyValuePair<ulong, uint>>? majority = hashes.GroupBy(pair => pair.Value).FirstOrDefault(group => group.Count() >= quorum);
        return majority is null ? [0UL] : hashes.Where(pair => pair.Value != majority.Key).Select(pair => pair.Key);
    }

    internal static async Task RaiseAlarmAsync(Proposer proposer, ulong member, CancellationToken cancellation)
    {
        var raise = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, MemberID = member, Alarm = AlarmType.Corrupt };
        await proposer.ProposeAsNodeAsync<AlarmResponse>(new InternalRaftRequest { Alarm = raise }, cancellation);
    }

    [LoggerMessage(Level = LogLevel.Critical, Message = "The store of member {MemberId:x} differs from that of a quorum at the same revision (0: no quorum agrees)")]
    private partial void Diverges(ulong memberId);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The members' stores could not be compared: {Reason}")]
    private partial void NotCompared(string reason);
}
