using System.Buffers.Binary;
using WebEtcd.Raft;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Peers;

/// <summary>
/// The peer port of a process that is not a member yet. It answers only <see cref="PeerMethod.Join"/>. The transport has no cluster id, so it
/// refuses the hello of every member, and no raft message or snapshot arrives.
/// </summary>
/// <param name="answerJoin">Null for a process without --join.</param>
internal sealed class NonMemberHandler(Func<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>? answerJoin) : IPeerHandler
{
    public UrlClaim? OwnUrls => null;

    public ulong AppliedIndex => 0;

    private const int SoughtBytes = 2 * sizeof(ulong);

    public DirectoryClaim Directory => default;

    /// <summary>Gets each member that a caller has expected at this address.</summary>
    public Action<PeerIdentity>? Sought { get; init; }

    /// <summary>A request of <see cref="PeerMethod.Members"/> that names the member whose URL was dialed. Members ignore it.</summary>
    public static byte[] EncodeSought(PeerIdentity member)
    {
        byte[] request = new byte[SoughtBytes];
        BinaryPrimitives.WriteUInt64LittleEndian(request, member.ClusterId);
        BinaryPrimitives.WriteUInt64LittleEndian(request.AsSpan(sizeof(ulong)), member.MemberId);
        return request;
    }

    public Task<ReadOnlyMemory<byte>> ServeAsync(ulong fromMemberId, PeerMethod method, ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        if (method == PeerMethod.Members && request.Length >= SoughtBytes)
        {
            ulong clusterId = BinaryPrimitives.ReadUInt64LittleEndian(request.Span);
            ReportSought(new PeerIdentity(clusterId, BinaryPrimitives.ReadUInt64LittleEndian(request.Span[sizeof(ulong)..])));
        }

        return method == PeerMethod.Join && answerJoin is not null ? Task.FromResult(answerJoin(request)) : throw NotMember();
    }

    public void ReportSought(PeerIdentity member) => Sought?.Invoke(member);

    public bool Admit(ulong memberId, DirectoryClaim directory) => false;

    public bool IsRemoved(ulong memberId) => false;

    public Task RefreshSnapshotAsync() => Task.CompletedTask;

    public ISnapshotSource? OpenSnapshot(ulong index) => null;

    public ISnapshotSink BeginReceive(SnapshotHeader header) => throw NotMember();

    public void DirectoryRejected(ulong peerId, string peerCopy)
    {
    }

    public void Receive(Message message)
    {
    }

    public void ReportConnected(ulong memberId)
    {
    }

    public void ReportUnreachable(ulong memberId)
    {
    }

    public void ReportEnded(ulong memberId)
    {
    }

    public void ReportSnapshot(ulong memberId, bool delivered)
    {
    }

    public void Introduce(PeerAddress member)
    {
    }

    public void RemovedFromCluster(ulong peerId)
    {
    }

    private static EtcdException NotMember() => new(StatusCode.Unavailable, "etcdserver: this process waits to join a cluster");
}
