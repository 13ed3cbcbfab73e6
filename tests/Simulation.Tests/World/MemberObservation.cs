using WebEtcd.Node.Hosting;
using WebEtcd.Node.Monitors;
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
    private readonly PeerViews _peers;

    public MemberObservation(NodeRuntime runtime, TimeProvider time)
    {
        ulong id = runtime.Identity.MemberId;
        var self = new SelfObservation(
            () => new MemberView
            {
                MemberId = id,
                Name = $"n{id}",
                Reachable = true,
                ObservedAt = time.GetUtcNow(),
                Raft = RaftSampler.Sample(runtime.Consensus.State, []),
                Storage = runtime.State.Storage.View(),
            },
            time);
        _self = self;
        PeerViews board = _peers = new PeerViews(_ledger, runtime.Events);
        Others = new PeerObservation(runtime.Peers.Transport, board, () => runtime.State.Machine.Membership.OthersThan(id).ToHashSet(), static () => false, time);
        runtime.Peers.Calls.Add(PeerMethod.Observe, (request, _) => Task.FromResult(new ObservationServer(self, runtime.Events, time).Answer(request)));
        Handover = new SlowDiskHandover(runtime.Consensus.State, runtime.Consensus.Inbox, runtime.Clock, runtime.Events, () => self.View(TimeSpan.Zero), board.Find);
        Events = runtime.Events.Ring;
    }

    /// <summary>Its timer is not started: the simulation makes it ask the peers.</summary>
    private PeerObservation Others { get; }

    /// <summary>Its timer is not started: the simulation makes it compare the disks.</summary>
    public SlowDiskHandover Handover { get; }

    /// <summary>The events of this member.</summary>
    public EventRing Events { get; }

    /// <summary>What the pages of this member get: the last views of these members, and the events that it has received.</summary>
    public ClusterView ViewOf(IEnumerable<ulong> members)
    {
        _ledger.Add(Events.After(0));
        MemberView own = _self.View(TimeSpan.Zero);
        MemberView[] views = [.. members.Select(id => id == own.MemberId ? own : _peers.Find(id) ?? new MemberView { MemberId = id })];
        return new ClusterView(1, own.MemberId, views, _ledger.Recent, []);
    }

    public Task AskOthersAsync() => Others.RequestAllAsync(CancellationToken.None);
}
