using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Observation;
using WebEtcd.Node.Observation.Peers;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Node.Tests.Observation.Fakes;

/// <summary>A member that serves its observations and requests those of others.</summary>
internal sealed class ObservedMember
{
    private readonly TimeProvider _time;
    private readonly ulong _id;

    public ObservedMember(ulong id, TimeProvider time, Func<MemberView, MemberView>? change = null)
    {
        _id = id;
        _time = time;
        Consensus = TestParts.State(term: 3);
        Ledger = new EventLedger(100);
        Start(change ?? (view => view));
    }

    public ConsensusState Consensus { get; }

    public EventLedger Ledger { get; }

    public NodeEvents Events { get; private set; } = null!;

    public ObservationServer Server { get; private set; } = null!;

    public PeerViews Board { get; private set; } = null!;

    /// <summary>Starts or restarts the member with a new epoch and new event numbers.</summary>
    public void Start(Func<MemberView, MemberView> change)
    {
        Events = new NodeEvents(_id, Consensus, _time, NullLogger<NodeEvents>.Instance);
        Board = new PeerViews(Ledger, Events);
        Server = new ObservationServer(new SelfObservation(() => change(ObservedViews.Member(_id, _time.GetUtcNow())), _time), Events, Board, _time);
    }
}
