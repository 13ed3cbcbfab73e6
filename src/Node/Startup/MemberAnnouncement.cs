using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Membership;
using WebEtcd.StateMachine.Membership;

namespace WebEtcd.Node.Startup;

/// <summary>Name, client URLs and heap limit, which a member announces to the cluster when it starts.</summary>
/// <param name="Memory">Null to announce no limit.</param>
internal sealed record MemberAnnouncement(string Name, IReadOnlyList<string> ClientUrls, MemoryBudget? Memory = null)
{
    private long HeapLimitBytes => Memory?.HeapBytes ?? 0;

    /// <summary>Whether this member's row in the member table is missing, or differs from the announcement.</summary>
    public bool DiffersFrom(MemberRecord? row, ulong directoryId) =>
        row is null || row.Name != Name || !row.ClientUrls.SequenceEqual(ClientUrls) || row.DirectoryId != directoryId || HasOtherLimit(row);

    /// <summary>The limit is the only part that can change while the member runs.</summary>
    public bool HasOtherLimit(MemberRecord? row) => row is not null && row.HeapLimitBytes != HeapLimitBytes;

    public InternalRaftRequest ToRequest(ulong memberId, ulong directoryId)
    {
        var attributes = new Attributes { Name = Name };
        attributes.ClientUrls.AddRange(ClientUrls);
        return new InternalRaftRequest
        {
            ClusterMemberAttrSet = new ClusterMemberAttrSetRequest
            {
                MemberID = memberId,
                MemberAttributes = attributes,
                DirectoryId = directoryId,
                HeapLimitBytes = HeapLimitBytes,
            },
        };
    }
}
