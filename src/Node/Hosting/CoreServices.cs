using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Metrics;
using WebEtcd.Node.Options;
using WebEtcd.Node.Security;
using WebEtcd.Node.Services;
using WebEtcd.Node.Services.Keys;
using WebEtcd.Node.Services.Leases;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.Shared.Foundation;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Hosting;

/// <summary>The parts with state that <see cref="CoreServices"/> use. The warm-up replaces those of its node.</summary>
internal sealed record CoreParts(
    EtcdStateMachine Machine,
    ConsensusState State,
    ProposalTracker Tracker,
    DriverInbox Inbox,
    ApplyLoop Apply,
    ReadIndexCoordinator Reads,
    ResponseHeaders Headers,
    MonotonicClock Clock,
    FailStop FailStop)
{
    public static CoreParts Of(NodeRuntime node) => new(
        node.State.Machine,
        node.Consensus.State,
        node.Consensus.Tracker,
        node.Consensus.Inbox,
        node.Consensus.Apply,
        node.Consensus.Reads,
        node.Headers,
        node.Clock,
        node.FailStop);
}

/// <summary>
/// The services for keys and leases without a container, for the warm-up and the simulation. They lack the fair queue, folder limits,
/// memory limits and the audit log. A server gets its services from <see cref="NodeServices"/>.
/// </summary>
internal sealed class CoreServices : IDisposable
{
    public CoreServices(NodeRuntime node, CoreParts parts, SecurityOptions security, LimitOptions limits)
    {
        (EtcdStateMachine machine, ReadIndexCoordinator reads, TimeProvider time) = (parts.Machine, parts.Reads, parts.Clock.Time);
        var passwords = new PasswordChecker(security.BcryptCost, time);
        var state = new StateBarrier(parts.State, reads);
        Authorizer = new Authorizer(
            machine.Auth,
            node.Tokens,
            new LocalSessions(reads.IsLeaderLost, time, security),
            new NamedTokens(machine, reads, time, security),
            new Logins(machine.Auth, reads, passwords, new FailedLogins(time, NullLogger<FailedLogins>.Instance)),
            new SignOutList(time),
            state,
            reads);
        var standby = StandbyGuard.WithoutSource(machine);
        Proposer = new Proposer(
            parts.Tracker, parts.Inbox, parts.Apply, parts.State, state, Authorizer, machine.Auth, standby,
            slowRequests: null, admission: null, limits: null, security);
        Quota = new QuotaCheck(machine, node.State.Storage, Proposer, parts.Headers, limits: null, memory: null);
        LearnerGuard = new LearnerGuard(machine, parts.Headers.MemberId, state, standby);
        Keys = new KeyValueService(
            new StateReader(machine, parts.FailStop, memory: null, time),
            Proposer,
            new KeyReadBarrier(reads, state, standby),
            parts.Headers,
            Quota,
            node.State.Compaction,
            new TrafficMeter(),
            LearnerGuard,
            Authorizer,
            new LargeReadLimiter(parts.State.Pressure, ClientMemory.CreateDefault().Responses),
            limits,
            slowRequests: null,
            gate: null);

        var identity = new Storage.NodeIdentity(parts.Headers.ClusterId, parts.Headers.MemberId);
        var leaderCalls = new LeaderCalls(node.Peers.Transport, parts.State, parts.Clock, identity);
        var renewer = new LeaseRenewer(machine, Proposer, reads, parts.Clock);
        var retries = new LeaderRetries(reads, parts.Clock);
        Renewals = new RenewalRouter(renewer, leaderCalls, retries);
        Leases = new LeaseService(
            machine, Proposer, renewer, Renewals, retries, reads, state, parts.Headers, leaderCalls, LearnerGuard, Authorizer, parts.Clock,
            memory: null, budget: null);
    }

    public Authorizer Authorizer { get; }

    public Proposer Proposer { get; }

    public QuotaCheck Quota { get; }

    public LearnerGuard LearnerGuard { get; }

    public KeyValueService Keys { get; }

    public RenewalRouter Renewals { get; }

    public LeaseService Leases { get; }

    public void Dispose() => Leases.Dispose();
}
