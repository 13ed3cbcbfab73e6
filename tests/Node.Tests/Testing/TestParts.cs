using WebEtcd.Node.Consensus;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Metrics;
using WebEtcd.Node.Security;
using WebEtcd.Raft;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Pacing;
using WebEtcd.Shared.Protos.Tokens;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Tests.Testing;

/// <summary>Builds single parts of a node for tests. The parts themselves have no defaults.</summary>
internal static class TestParts
{
    /// <summary>For a node whose services neither answer peers nor react to it.</summary>
    public static ServiceHooks NoHooks { get; } = new([], static () => { }, static () => { });

    public static ConsensusState State(ulong term = 0, ulong leaderId = 0, ulong appliedIndex = 0, RaftRole role = default) =>
        new(new MonotonicClock(TimeProvider.System), electionTimeoutMs: 0, new WritePressure(TimeProvider.System))
        {
            Term = term,
            LeaderId = leaderId,
            AppliedIndex = appliedIndex,
            Role = role,
        };

    public static ReadIndexCoordinator Reads(
        DriverInbox inbox, ConsensusState state, MonotonicClock clock, long timeoutMs, Func<bool>? isLeaderLost = null) =>
        new(inbox, state, clock, timeoutMs, firstContext: 0, isSingleThreaded: false)
        {
            ElectionTimeoutMs = 1000,
            Divergence = null,
            Rules = new ReadRules(),
            IsLeaderLost = isLeaderLost ?? (() => state.LeaderId == 0),
        };

    /// <summary>It applies each batch on the caller's thread.</summary>
    public static ApplyLoop Apply(EtcdStateMachine machine, MonotonicClock clock)
    {
        var tracker = new ProposalTracker(1, DateTimeOffset.UnixEpoch, clock, 1 << 20, 5000);
        return new ApplyLoop(machine, tracker, clock, State(), static _ => { })
        {
            AppliesInline = true,
            Meters = new NodeMeters(),
            Memory = null,
            ResponseMeter = null,
            AfterBatch = static _ => { },
            TermBegan = static _ => { },
            OverQuota = static () => { },
        };
    }

    public static SimpleTokens Tokens(
        ConsensusState state, MonotonicClock clock, TimeSpan timeToLive, ulong lastReplayedIndex,
        IPeerTokenLookup? peers = null, Func<Task>? catchUp = null) => new(state, clock, timeToLive, lastReplayedIndex)
        {
            PeerLookup = peers ?? new NoPeers(),
            CatchUp = catchUp ?? (static () => new TaskCompletionSource().Task),
        };

    private sealed class NoPeers : IPeerTokenLookup
    {
        public Task<FindTokenResponse?> FindAsync(FindTokenRequest request, CancellationToken cancellation) =>
            Task.FromResult<FindTokenResponse?>(null);
    }
}
