using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Damage;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Leases;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Metrics;
using WebEtcd.Node.Options;
using WebEtcd.Node.Security;
using WebEtcd.Node.Services;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.Peers;
using WebEtcd.Shared.Protos;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.StateMachine;

namespace WebEtcd.Simulation.Tests;

/// <summary>The product's own services, connected as a server connects them.</summary>
internal sealed class MemberServices
{
    public MemberServices(NodeRuntime runtime, FailStop failStop)
    {
        EtcdStateMachine stateMachine = runtime.State.Machine;
        var callers = new Authorizer(stateMachine.Auth, runtime.Tokens);
        Proposer = new Proposer(
            runtime.Consensus.Tracker, runtime.Consensus.Inbox, runtime.Consensus.Apply, runtime.Consensus.State, callers, stateMachine.Auth,
            slowRequests: null, admission: null, limits: null, new SecurityOptions { KeepsOriginAddresses = true });
        Quota = new QuotaCheck(stateMachine, runtime.State.Storage, Proposer, runtime.Headers, limits: null, memory: null);
        Gate = new LearnerGuard(stateMachine, runtime.Identity.MemberId);
        var largeReads = new LargeReadLimiter(runtime.Consensus.State.Pressure, ClientMemory.CreateDefault().Responses);
        Keys = new KeyValueService(
            new StateReader(stateMachine, failStop), Proposer, runtime.Consensus.Reads, runtime.Headers, Quota, runtime.State.Compaction,
            new TrafficMeter(), Gate, callers, largeReads, new LimitOptions { MaxTxnOps = 128 });
        var leader = new LeaderCalls(runtime.Peers.Transport, runtime.Consensus.State, runtime.Clock, runtime.Identity);
        Leases = new LeaseService(stateMachine, Proposer, runtime.Consensus.Reads, runtime.Headers, leader, Gate, callers, runtime.Clock);
        Expirer = new ExpiredLeaseRevoker(
            stateMachine, Proposer, runtime.Consensus.Reads, runtime.Consensus.State, runtime.Clock, runtime.Events, runtime.Meters, NullLogger<ExpiredLeaseRevoker>.Instance);
        Checkpointer = new LeaseCheckpointer(stateMachine, Proposer, runtime.Consensus.State, runtime.Clock, NullLogger<LeaseCheckpointer>.Instance);
        Learners = new LearnerProgress(runtime.Consensus.Inbox);
        runtime.Peers.Calls.Add(PeerMethod.LeaseKeepAlive, Leases.AnswerKeepAliveAsync);
        runtime.Peers.Calls.Add(PeerMethod.LeaseTimeToLive, Leases.AnswerTimeToLiveAsync);

        var reader = new StateReader(stateMachine, failStop) { HashesInline = true };
        Hashes = new DivergenceCheck(reader, stateMachine, runtime.Peers.Transport, runtime.Clock.Time);
        Comparison = DivergenceServices.MonitorOf(runtime, Hashes, Proposer, NullLogger<DivergenceMonitor>.Instance);
        Reports = DivergenceServices.ReportsOf(runtime, Proposer, NodeSizes.DataDirectory);
        runtime.Peers.Calls.Add(PeerMethod.Divergence, Reports.AnswerAsync);
        runtime.Peers.Calls.Add(PeerMethod.HashKv, async (request, cancellation) =>
            (await reader.HashKeptAsync(HashKVRequest.Parser.ParseFrom(request.Span).Revision, cancellation)).ToByteArray());
    }

    public Proposer Proposer { get; }

    public QuotaCheck Quota { get; }

    public LearnerGuard Gate { get; }

    public KeyValueService Keys { get; }

    public LeaseService Leases { get; }

    public ExpiredLeaseRevoker Expirer { get; }

    public LeaseCheckpointer Checkpointer { get; }

    public LearnerProgress Learners { get; }

    public DivergenceCheck Hashes { get; }

    /// <summary>It runs only when the simulation steps it.</summary>
    public DivergenceMonitor Comparison { get; }

    /// <inheritdoc cref="Comparison"/>
    public DivergenceReports Reports { get; }
}
