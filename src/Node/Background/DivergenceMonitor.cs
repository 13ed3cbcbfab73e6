using Google.Protobuf;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Services;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.Peers;
using WebEtcd.Raft;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Background;

/// <summary>After every compaction the leader compares the stores of all members, and raises the CORRUPT alarm for members whose store differs.</summary>
internal sealed partial class DivergenceMonitor(
    EtcdStateMachine stateMachine,
    DivergenceCheck check,
    Proposer proposer,
    ConsensusState state,
    ResponseHeaders headers,
    MonotonicClock clock,
    ILogger<DivergenceMonitor> logger) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        long comparedRevision = stateMachine.Kv.CompactedRevision;
        using var timer = new PeriodicTimer(Interval, clock.Time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            // The comparison waits for the end of the compaction, so that both do not take the processors from clients at once.
            long finishedRevision = stateMachine.Kv.FinishedCompactRevision;
            if (finishedRevision <= comparedRevision)
            {
                continue;
            }

            comparedRevision = finishedRevision;
            if (state.Role == RaftRole.Leader && stateMachine.Membership.Members.Count > 1)
            {
                // Hashing a large store takes long, and would delay the other periodic jobs.
                await Task.Run(() => CompareStoresAsync(stoppingToken), stoppingToken);
            }
        }
    }

    private async Task CompareStoresAsync(CancellationToken cancellation)
    {
        try
        {
            (HashKVResponse ownHash, IReadOnlyDictionary<ulong, uint> otherHashes) = await check.HashStoresAsync(cancellation);
            foreach (ulong member in FindDivergingMembers(stateMachine, headers.MemberId, ownHash.Hash, otherHashes))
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

    [LoggerMessage(Level = LogLevel.Warning, Message = "The members' stores could not be compared after a compaction: {Reason}")]
    private partial void NotCompared(string reason);
}

/// <summary>Computes etcd's hash over all revisions that are not compacted, on all members, so that their stores can be compared.</summary>
internal sealed class DivergenceCheck(StateReader reader, IPeerTransport peers, TimeProvider time)
{
    private const int MaxAttempts = 20;
    private const int MaxCompactions = 3;

    /// <summary>Enough for hundreds of gigabytes on a busy disk. A call to a member that is gone ends much earlier, with its connection.</summary>
    private static readonly TimeSpan CallTimeout = TimeSpan.FromHours(2);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// Returns the hashes of this member's store and of the other members' stores at the current revision. All members compute their hashes at the same time,
    /// which takes seconds with 30 GB.
    /// </summary>
    public async Task<(HashKVResponse Own, IReadOnlyDictionary<ulong, uint> Others)> HashStoresAsync(CancellationToken cancellation)
    {
        for (int compactions = 0; ; compactions++)
        {
            long revision = reader.Revision;
            Task<HashKVResponse> ownHash = reader.HashKeptAsync(revision, cancellation);
            Task<IReadOnlyDictionary<ulong, uint>> otherHashes = HashOthersAsync(revision, ownHash, cancellation);
            try
            {
                return (await ownHash, await otherHashes);
            }
            catch (EtcdException error) when (error.Error == EtcdErrors.Compacted && compactions < MaxCompactions)
            {
                // The revision was compacted meanwhile.
                await ((Task)otherHashes).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>Returns the hashes of the other members that answer and have the same compacted revision as <paramref name="ownHash"/>, by member.</summary>
    public async Task<IReadOnlyDictionary<ulong, uint>> HashOthersAsync(long revision, Task<HashKVResponse> ownHash, CancellationToken cancellation)
    {
        Task<(ulong Member, HashKVResponse? Answer)>[] calls = [.. peers.Links.Select(link => HashMemberAsync(link.MemberId, revision, cancellation))];
        (ulong Member, HashKVResponse? Answer)[] answers = await Task.WhenAll(calls);

        // Compacted revisions are not part of the hash, so a member with another compacted revision has another hash.
        long compactedRevision = (await ownHash).CompactRevision;
        return answers.Where(answer => answer.Answer?.CompactRevision == compactedRevision).ToDictionary(answer => answer.Member, answer => answer.Answer!.Hash);
    }

    private async Task<(ulong Member, HashKVResponse? Answer)> HashMemberAsync(ulong member, long revision, CancellationToken cancellation)
    {
        byte[] request = new HashKVRequest { Revision = revision }.ToByteArray();
        for (int attempt = 0; attempt < MaxAttempts; attempt++)
        {
            try
            {
                using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
                timeout.CancelAfter(CallTimeout);
                return (member, HashKVResponse.Parser.ParseFrom((await peers.CallAsync(member, PeerMethod.HashKv, request, timeout.Token)).Span));
            }
            catch (EtcdException error) when (error.Error == EtcdErrors.FutureRevision)
            {
                await Task.Delay(RetryInterval, time, cancellation);
            }
            catch (Exception error) when (error is EtcdException or InvalidProtocolBufferException || (error is OperationCanceledException && !cancellation.IsCancellationRequested))
            {
                return (member, null);
            }
        }

        return (member, null);
    }
}
