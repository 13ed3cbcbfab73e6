using System.Collections.Concurrent;
using System.Threading.Channels;
using WebEtcd.Raft;
using WebEtcd.Shared.Errors;
using WebEtcd.Testing;

namespace WebEtcd.Peers.Tests.Fakes;

/// <summary>A node that records the calls of its transport.</summary>
internal sealed class FakePeerHandler : IPeerHandler
{
    private readonly Channel<Message> _received = Channel.CreateUnbounded<Message>();
    private readonly Channel<ulong> _connected = Channel.CreateUnbounded<ulong>();
    private readonly Channel<ulong> _unreachable = Channel.CreateUnbounded<ulong>();
    private readonly Channel<ulong> _ended = Channel.CreateUnbounded<ulong>();
    private readonly Channel<(ulong Member, bool Delivered)> _snapshots = Channel.CreateUnbounded<(ulong, bool)>();
    private volatile byte[] _addresses = [];

    public ConcurrentDictionary<ulong, bool> Removed { get; } = new();

    public UrlClaim? OwnUrls { get; set; }

    public ulong AppliedIndex { get; set; }

    public string Restore { get; set; } = "";

    public TaskCompletionSource<ulong> ToldRemoved { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Func<ulong, PeerMethod, ReadOnlyMemory<byte>, CancellationToken, Task<ReadOnlyMemory<byte>>> Serve { get; set; } =
        (_, _, request, _) => Task.FromResult(request);

    public Func<ulong, ISnapshotSource?> Open { get; set; } = _ => null;

    public Func<SnapshotHeader, ISnapshotSink> Begin { get; set; } = _ => throw new EtcdException(EtcdErrors.NotCapable);

    /// <summary>Called on the network thread with each message, before it is kept.</summary>
    public Action<Message> OnReceive { get; set; } = _ => { };

    public int UnreachableWaiting => _unreachable.Reader.Count;

    public int MessagesWaiting => _received.Reader.Count;

    /// <summary>Members that introduced themselves.</summary>
    public Channel<PeerAddress> Introduced { get; } = Channel.CreateUnbounded<PeerAddress>();

    public DirectoryClaim Directory { get; set; }

    /// <summary>The accepted directory of a member. Members that are not listed are accepted with any.</summary>
    public ConcurrentDictionary<ulong, ulong> Directories { get; } = new();

    public TaskCompletionSource ToldOfLostData { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task<Message> NextMessageAsync() => _received.Reader.ReadAsync().AsTask().Soon();

    public Task<ulong> NextEndedAsync() => _ended.Reader.ReadAsync().AsTask().Soon();

    public Task<ulong> NextConnectedAsync() => _connected.Reader.ReadAsync().AsTask().Soon();

    public Task<ulong> NextUnreachableAsync() => _unreachable.Reader.ReadAsync().AsTask().Soon();

    public Task<(ulong Member, bool Delivered)> NextSnapshotReportAsync() => _snapshots.Reader.ReadAsync().AsTask().Soon();

    public bool Admit(ulong memberId, DirectoryClaim directory) => !Directories.TryGetValue(memberId, out ulong known) || known == directory.Id;

    public void DirectoryRejected(ulong peerId, string peerCopy) => ToldOfLostData.TrySetResult();

    public byte[] ReadAddresses() => _addresses;

    public void WriteAddresses(byte[] content) => _addresses = content;

    public void Receive(Message message)
    {
        OnReceive(message);
        _received.Writer.TryWrite(message);
    }

    public void Introduce(PeerAddress member) => Introduced.Writer.TryWrite(member);

    public void ReportConnected(ulong memberId) => _connected.Writer.TryWrite(memberId);

    public void ReportUnreachable(ulong memberId) => _unreachable.Writer.TryWrite(memberId);

    public void ReportEnded(ulong memberId) => _ended.Writer.TryWrite(memberId);

    public void ReportSnapshot(ulong memberId, bool delivered) => _snapshots.Writer.TryWrite((memberId, delivered));

    public bool IsRemoved(ulong memberId) => Removed.ContainsKey(memberId);

    public void RemovedFromCluster(ulong peerId) => ToldRemoved.TrySetResult(peerId);

    public Task RefreshSnapshotAsync() => Task.CompletedTask;

    public Task<ReadOnlyMemory<byte>> ServeAsync(ulong fromMemberId, PeerMethod method, ReadOnlyMemory<byte> request, CancellationToken cancellation) =>
        Serve(fromMemberId, method, request, cancellation);

    public ISnapshotSource? OpenSnapshot(ulong index) => Open(index);

    public ISnapshotSink BeginReceive(SnapshotHeader header) => Begin(header);
}
