using WebEtcd.Node.Hosting;
using WebEtcd.Node.Leadership;
using WebEtcd.Node.Observation;
using WebEtcd.Node.Observation.Peers;
using WebEtcd.Peers;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Simulation.Tests.World;

/// <summary>The product's own classes that exchange measurements between members and hand leadership over because of them.</summary>
internal sealed class MemberObservation
{
    private const int EventsKept = 500;

    private readonly EventLedger _ledger = new(EventsKept);
    private readonly SelfObservation _self;
    private readonly ClusterViews _views;

    public MemberObservation(NodeRuntime runtime, TimeProvider time, HandoverRules rules, ResignationRules resignationRules)
    {
        ulong id = runtime.Identity.MemberId;
        var self = new SelfObservation(
            () => Complete(new MemberView
            {
                MemberId = id,
                Name = $"n{id}",
                Reachable = true,
                ObservedAt = time.GetUtcNow(),
                Raft = RaftSampler.Sample(runtime.Consensus.State, []),
                Storage = runtime.State.Storage.View(),
            }),
            time);
        _self = self;
        var board = new PeerViews(_ledger, runtime.Events);
        Others = new PeerObservation(runtime.Peers.Transport, board, () => runtime.State.Machine.Membership.OthersThan(id).ToHashSet(), static () => false, time);
        var server = new ObservationServer(self, runtime.Events, board, time);
        runtime.Peers.Calls.Add(PeerMethod.Observe, (request, _) => Task.FromResult(server.Answer(request)));
        _views = new ClusterViews(self, board, _ledger, runtime.State.Machine, runtime.MemberNames, runtime.Headers, runtime.Clock);
        Handover = new LeaderHandover(
            rules, resignationRules, runtime.Consensus.Resignation, runtime.Consensus.State, runtime.Consensus.Inbox,
            runtime.Clock, runtime.Events, () => self.View(TimeSpan.Zero), board.Find);
        Events = runtime.Events.Ring;
    }

    /// <summary>Its timer is not started: the simulation makes it ask the peers.</summary>
    private PeerObservation Others { get; }

    /// <summary>Its timer is not started: the simulation makes it apply the rules.</summary>
    public LeaderHandover Handover { get; }

    /// <summary>Adds what a run needs to the view that the member has of itself.</summary>
    public Func<MemberView, MemberView> Complete { get; set; } = static view => view;

    /// <summary>The events of this member.</summary>
    public EventRing Events { get; }

    /// <summary>What the pages of this member get.</summary>
    public ClusterView View()
    {
        _ledger.Add(Events.After(0));
        _self.View(TimeSpan.Zero);
        return _views.Build();
    }

    /// <summary>Adds events that an earlier life has written to disk.</summary>
    public void Restore(IEnumerable<ClusterEvent> events) => _ledger.Add([.. events.OrderBy(item => item.Epoch).ThenBy(item => item.Sequence)]);

    public Task AskOthersAsync() => Others.RequestAllAsync(CancellationToken.None);
}
