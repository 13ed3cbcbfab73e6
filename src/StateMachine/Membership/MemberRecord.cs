using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.Shared.Values;

namespace WebEtcd.StateMachine.Membership;

/// <summary>A member of the cluster.</summary>
/// <param name="Id">Not 0. The id of a removed member is never used again.</param>
/// <param name="Name">Empty until the member has started.</param>
/// <param name="ClientUrls">Empty until the member has started.</param>
public sealed record MemberRecord(ulong Id, string Name, IReadOnlyList<string> PeerUrls, IReadOnlyList<string> ClientUrls, bool IsLearner)
{
    /// <summary>Id of the member's data directory; 0 if unknown. The member may not take part with another data directory.</summary>
    public ulong DirectoryId { get; init; }

    /// <summary>The heap limit that the member has last published; 0 if unknown. No entry is applied by it, so releases without it do not diverge.</summary>
    public long HeapLimitBytes { get; init; }

    /// <summary>True after the member has published its name, which it does when it starts.</summary>
    public bool IsStarted => Name.Length > 0;

    public string NameOrId() => MemberText.NameOrId(Name, Id);

    public Member ToMessage()
    {
        var member = new Member { ID = Id, Name = Name, IsLearner = IsLearner };
        member.PeerURLs.AddRange(PeerUrls);
        member.ClientURLs.AddRange(ClientUrls);
        return member;
    }

    internal MemberRow ToRow()
    {
        var row = new MemberRow { Id = Id, Name = Name, IsLearner = IsLearner, DirectoryId = DirectoryId, HeapLimitBytes = HeapLimitBytes };
        row.PeerUrls.AddRange(PeerUrls);
        row.ClientUrls.AddRange(ClientUrls);
        return row;
    }

    internal static MemberRecord FromRow(MemberRow row) => new(row.Id, row.Name, [.. row.PeerUrls], [.. row.ClientUrls], row.IsLearner)
    {
        DirectoryId = row.DirectoryId,
        HeapLimitBytes = row.HeapLimitBytes,
    };
}

/// <summary>A change of one member, stored in the context of Raft's configuration change.</summary>
/// <param name="Member">For <see cref="MembershipChangeKind.Promote"/> and <see cref="MembershipChangeKind.Remove"/> only the id is used, for
/// <see cref="MembershipChangeKind.Update"/> id and peer URLs.</param>
/// <param name="RequestId">Id of the request that waits for the result; 0 if no request waits.</param>
public sealed record MembershipChange(MembershipChangeKind Kind, MemberRecord Member, ulong RequestId = 0)
{
    /// <summary>The request that waits on the member which has passed this update to the leader; 0 for any other change.</summary>
    public ulong CallerRequestId { get; init; }

    /// <summary>No entry up to this index has the update of <see cref="CallerRequestId"/>.</summary>
    public ulong CallerIndex { get; init; }

    /// <summary>A change that only needs the member's id.</summary>
    public static MembershipChange OfId(MembershipChangeKind kind, ulong memberId, ulong requestId = 0) =>
        new(kind, new MemberRecord(memberId, string.Empty, [], [], IsLearner: false), requestId);

    public byte[] Encode() => new MembershipChangeRow
    {
        Kind = (MembershipChangeRow.Types.Kind)Kind,
        Member = Member.ToRow(),
        RequestId = RequestId,
        CallerRequestId = CallerRequestId,
        CallerIndex = CallerIndex,
    }.ToByteArray();

    /// <summary>Throws <see cref="InvalidProtocolBufferException"/> for invalid bytes.</summary>
    public static MembershipChange Decode(ReadOnlySpan<byte> context)
    {
        MembershipChangeRow row = MembershipChangeRow.Parser.ParseFrom(context);
        return new MembershipChange((MembershipChangeKind)row.Kind, MemberRecord.FromRow(row.Member ?? new MemberRow()), row.RequestId)
        {
            CallerRequestId = row.CallerRequestId,
            CallerIndex = row.CallerIndex,
        };
    }
}

public enum MembershipChangeKind
{
    /// <summary>Adds a voter or learner.</summary>
    Add = 0,

    /// <summary>Makes a learner a voter.</summary>
    Promote = 1,

    /// <summary>Removes a member. Its id cannot be used again.</summary>
    Remove = 2,

    /// <summary>Changes the peer URLs of a member.</summary>
    Update = 3,
}
