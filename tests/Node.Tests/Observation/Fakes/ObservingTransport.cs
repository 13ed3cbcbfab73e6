using WebEtcd.Peers;
using WebEtcd.Raft;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Node.Tests.Observation.Fakes;

/// <summary>Passes requests to members of the same process, unless these are disconnected or silent.</summary>
internal sealed class ObservingTransport : IPeerTransport
{
    private readonly Lock _gate = new();
    private readonly Dictionary<ulong, TaskCompletionSource<ReadOnlyMemory<byte>>> _held = [];

    public Dictionary<ulong, ObservedMember> Members { get; } = [];

    /// <summary>Members that cannot be reached.</summary>
    public HashSet<ulong> Down { get; } = [];

    /// <summary>Members that accept requests and do not respond.</summary>
    public HashSet<ulong> Silent { get; } = [];

    public int Calls { get; private set; }

    public IReadOnlyList<PeerLinkView> Links => [];

    public bool IsConnected(ulong memberId) => !Down.Contains(memberId);

    public Task<ReadOnlyMemory<byte>> CallAsync(ulong memberId, PeerMethod method, ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        Assert.Equal(PeerMethod.Observe, method);
        lock (_gate)
        {
            Calls++;
            if (Silent.Contains(memberId))
            {
                var held = new TaskCompletionSource<ReadOnlyMemory<byte>>(TaskCreationOptions.RunContinuationsAsynchronously);
                cancellation.Register(() => held.TrySetCanceled(cancellation));
                _held[memberId] = held;
                return held.Task;
            }
        }

        return Down.Contains(memberId)
            ? Task.FromException<ReadOnlyMemory<byte>>(new EtcdException(StatusCode.Unavailable, "no route"))
            : Task.FromResult(Members[memberId].Server.Answer(request));
    }

    /// <summary>Fails the pending request to a silent member.</summary>
    public void Fail(ulong memberId)
    {
        lock (_gate)
        {
            _held[memberId].SetException(new EtcdException(StatusCode.Unavailable, "silence"));
        }
    }

    public void Start()
    {
    }

    public void SetPeers(IReadOnlyList<PeerAddress> peers)
    {
    }

    public void Send(IReadOnlyList<Message> messages)
    {
    }

    public void DiscardUnsent(string reason) => throw new NotSupportedException();

    public void SetBlocked(ulong memberId, bool inbound, bool outbound)
    {
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
