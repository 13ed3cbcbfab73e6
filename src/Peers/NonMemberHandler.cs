using WebEtcd.Raft;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Peers;

/// <summary>
/// The peer port of a process that is not a member yet. It answers only <see cref="PeerMethod.Join"/>. The transport has no cluster id, so it
/// refuses the hello of every member, and no raft message or snapshot arrives.
/// </summary>
internal sealed class NonMemberHandler(Func<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> answerJoin) : IPeerHandler
{
    public DirectoryClaim Directory => default;

    public Task<ReadOnlyMemory<byte>> ServeAsync(ulong fromMemberId, PeerMethod method, ReadOnlyMemory<byte> request, CancellationToken cancellation) =>
        method == PeerMethod.Join ? Task.FromResult(answerJoin(request)) : throw NotMember();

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

    public void RemovedFromCluster()
    {
    }

    private static EtcdException NotMember() => new(StatusCode.Unavailable, "etcdserver: this process waits to join a cluster");
}
