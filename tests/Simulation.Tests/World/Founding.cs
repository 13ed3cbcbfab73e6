using WebEtcd.Node.Startup;
using WebEtcd.Peers;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Storage;
using WebEtcd.Storage.Checkpoints;

namespace WebEtcd.Simulation.Tests.World;

/// <summary>The founding members of a cluster, and the start parameters of each member.</summary>
internal sealed class Founding(int founders)
{
    private const ulong ClusterId = 0xC1;

    private readonly Dictionary<ulong, IReadOnlyList<ulong>> _known = [];

    public IReadOnlyList<MemberRecord> Members { get; } = [.. Enumerable.Range(1, founders).Select(id => RecordOf((ulong)id, isLearner: false))];

    public static MemberRecord RecordOf(ulong id, bool isLearner) => new(id, "", [UrlOf(id)], [], isLearner);

    /// <summary>Returns the start parameters, as a member's options and the answer of the running cluster would give them.</summary>
    public ClusterStart StartOf(SimulatedMember member, RecoveredState recovered)
    {
        var identity = new NodeIdentity(ClusterId, member.Id);
        bool isEmpty = !Recovery.HasLog(recovered);
        IReadOnlyList<PeerAddress> peers = [.. (_known.GetValueOrDefault(member.Id) ?? [.. Members.Select(founder => founder.Id)]).Where(id => id != member.Id).Select(id => new PeerAddress(id, [new Uri(UrlOf(id))]))];
        return new ClusterStart(identity, isEmpty && member.IsFounder ? Members : [], peers);
    }

    /// <summary>Stores the member list that a joining member gets.</summary>
    public void Join(ulong id, IEnumerable<ulong> others) => _known[id] = [.. others];

    private static string UrlOf(ulong id) => HostAddresses.UrlOf(HostAddresses.FirstAddressOf(id));
}
