using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Damage;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Leases;
using WebEtcd.Node.Options;
using WebEtcd.Node.Security;
using WebEtcd.Node.Services;
using WebEtcd.Node.Services.Keys;
using WebEtcd.Node.Services.Leases;
using WebEtcd.Node.Services.Members;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.Peers;
using WebEtcd.StateMachine;

namespace WebEtcd.Simulation.Tests;

/// <summary>The product's own services, connected as a server connects them.</summary>
[SuppressMessage("Design", "CA1001", Justification = "A simulated process ends without a shutdown, and its services hold no handles.")]
internal sealed class MemberServices
{
    private readonly CoreServices _core;

    public MemberServices(NodeRuntime runtime, NodeOptions options)
    {
        EtcdStateMachine stateMachine = runtime.State.Machine;
        _core = new CoreServices(runtime, CoreParts.Of(runtime), options.Security, options.Limits);
        Expirer = new ExpiredLeaseRevoker(
            stateMachine, Proposer, runtime.Consensus.Reads, runtime.Consensus.State, runtime.Clock, runtime.Events, runtime.Meters, NullLogger<ExpiredLeaseRevoker>.Instance);
        Checkpointer = new LeaseCheckpointer(stateMachine, Proposer, runtime.Consensus.State, runtime.Clock, NullLogger<LeaseCheckpointer>.Instance);
        Learners = new LearnerProgress(runtime.Consensus.Inbox);

        var reader = new StateReader(stateMachine, runtime.FailStop, memory: null, runtime.Clock.Time) { HashesInline = true };
        Hashes = new DivergenceCheck(reader, stateMachine, runtime.Peers.Transport, runtime.Clock.Time);
        Comparison = DivergenceServices.MonitorOf(runtime, Hashes, Proposer, NullLogger<DivergenceMonitor>.Instance);
        Reports = DivergenceServices.ReportsOf(runtime, Proposer);
        ConsensusParts consensus = runtime.Consensus;
        Updater = new MemberUpdater(
            consensus.Tracker, consensus.Inbox, consensus.State, consensus.Reads, consensus.Updates,
            runtime.Peers.Transport, runtime.Clock, runtime.Identity);
        PeerCalls =
        [
            new(PeerMethod.LeaseKeepAlive, Leases.AnswerKeepAliveAsync),
            new(PeerMethod.LeaseTimeToLive, Leases.AnswerTimeToLiveAsync),
            new(PeerMethod.MemberUpdate, Updater.AnswerAsync),
            new(PeerMethod.Divergence, Reports.AnswerAsync),
            new(PeerMethod.RemovalHandover, PeerCallServices.DecideRemovalHandover(runtime)),
            new(PeerMethod.HashKv, PeerCallServices.Hash(reader)),
        ];
    }

    public IReadOnlyList<PeerCall> PeerCalls { get; }

    public Authorizer Callers => _core.Authorizer;

    public Proposer Proposer => _core.Proposer;

    public QuotaCheck Quota => _core.Quota;

    public LearnerGuard Gate => _core.LearnerGuard;

    public KeyValueService Keys => _core.Keys;

    public LeaseService Leases => _core.Leases;

    public int UsedForwardingSlots => _core.Renewals.UsedSlots;

    public ExpiredLeaseRevoker Expirer { get; }

    public LeaseCheckpointer Checkpointer { get; }

    public LearnerProgress Learners { get; }

    public MemberUpdater Updater { get; }

    public DivergenceCheck Hashes { get; }

    /// <summary>It runs only when the simulation steps it.</summary>
    public DivergenceMonitor Comparison { get; }

    /// <inheritdoc cref="Comparison"/>
    public DivergenceReports Reports { get; }
}
