using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Text;
using Google.Protobuf;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Http2;
using WebEtcd.Node.Api.Grpc;
using WebEtcd.Node.Clients;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Metrics;
using WebEtcd.Node.Options;
using WebEtcd.Node.Services;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.Node.Services.Watches;
using WebEtcd.Raft;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Pacing;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.StateMachine.Watch;

namespace WebEtcd.Node.Hosting;

/// <summary>
/// Makes the calls with which clients begin while the node starts. .NET compiles a method when it first runs, so the first client would otherwise wait several
/// times as long as the next. The calls pass the same code as those of a client, from the HTTP/2 connection to the state machine, but all objects with state are
/// separate ones in memory. So the store, metrics, logs and the list of clients of the node do not change.
/// </summary>
internal sealed class WarmUp : IDisposable
{
    private const ulong MemberId = 1;
    private const ulong Term = 1;
    private const int MaxBytes = 1 << 20;
    private const long TimeoutMs = 5000;

    private static readonly ByteString Key = ByteString.CopyFromUtf8("key");

    private readonly MonotonicClock _clock = new(TimeProvider.System);
    private readonly DriverInbox _inbox = new();
    private readonly ApplyLoop _apply;
    private readonly CoreServices _services;
    private readonly GrpcMethodTable _methods;
    private ulong _lastIndex;

    private WarmUp(NodeRuntime node)
    {
        CoreParts parts = CreateParts();
        _apply = parts.Apply;
        var security = new SecurityOptions { KeepsOriginAddresses = true };
        _services = new CoreServices(node, parts, security, new LimitOptions { MaxTxnOps = 128 });
        _methods = new GrpcMethodTable(BindServices(parts));
    }

    /// <summary>
    /// Runs on a thread of its own, so that the start does not wait for it. Does nothing in native code, which has nothing to compile, nor
    /// on a single processor, which the start needs itself.
    /// </summary>
    public static void Begin(NodeRuntime node)
    {
        if (!RuntimeFeature.IsDynamicCodeCompiled || Environment.ProcessorCount == 1)
        {
            return;
        }

        var thread = new Thread(() =>
        {
            try
            {
                Run(node);
            }
#pragma warning disable CA1031 // Without the warm-up, the first calls are slower. That is no reason to end the process.
            catch (Exception)
#pragma warning restore CA1031
            {
            }
        })
        {
            Name = "warm-up",
            IsBackground = true,
        };
        thread.Start();
    }

    /// <summary>Returns the methods, whose statistics show the calls.</summary>
    internal static GrpcMethodTable Run(NodeRuntime node)
    {
        using var warmUp = new WarmUp(node);
        warmUp.MakeCalls();
        return warmUp._methods;
    }

    public void Dispose()
    {
        _services.Dispose();
        _apply.Dispose();
    }

    /// <summary>The parts of a sole voter that has no threads.</summary>
    private CoreParts CreateParts()
    {
        var state = new ConsensusState(_clock, electionTimeoutMs: 0, new WritePressure(_clock.Time)) { LeaderId = MemberId, Term = Term };
        state.SoleVoter.Establish();
        state.ClusterState.OnReadRound();
        var machine = new EtcdStateMachine(StateMachineOptions.CreateOffline(), new MemoryRevisions());
        var tracker = new ProposalTracker(MemberId, DateTimeOffset.UnixEpoch, _clock, MaxBytes, TimeoutMs);
        var apply = new ApplyLoop(machine, tracker, _clock, state, static _ => { })
        {
            AppliesInline = true,
            Meters = new NodeMeters(),
            Memory = null,
            ResponseMeter = null,
            AfterBatch = static _ => { },
            TermBegan = static _ => { },
            OverQuota = static () => { },
        };
        var reads = new ReadIndexCoordinator(_inbox, state, _clock, TimeoutMs, firstContext: 0, isSingleThreaded: false)
        {
            ElectionTimeoutMs = TimeoutMs,
            Divergence = null,
            Rules = new ReadRules(),
            IsLeaderLost = static () => false,
        };
        var failStop = new FailStop(new ApplicationLifetime(NullLogger<ApplicationLifetime>.Instance), NullLogger<FailStop>.Instance);
        return new CoreParts(machine, state, tracker, _inbox, apply, reads, new ResponseHeaders(MemberId, MemberId, state), _clock, failStop);
    }

    private IEnumerable<GrpcService> BindServices(CoreParts parts)
    {
        var sessions = new WatchSessions(ClientMemory.CreateDefault());
        var streams = new LeaderlessStreams(parts.State, sessions, _clock, new RaftOptions { ElectionTimeoutMs = (int)TimeoutMs });
        var watches = new WatchService(
            parts.Machine, parts.Headers, parts.State, _services.LearnerGuard, _services.Authorizer, streams, sessions,
            new WatchStreamOptions(), TimeProvider.System);
        using ServiceProvider services = new ServiceCollection()
            .AddSingleton<IKeyValueService>(_services.Keys)
            .AddSingleton<IRangeSource>(_services.Keys)
            .AddSingleton<ILeaseService>(_services.Leases)
            .AddSingleton<IWatchService>(watches)
            .BuildServiceProvider();
        return [KeyValueBinding.Bind(services)!, LeaseBinding.Bind(services)!, WatchBinding.Bind(services)!];
    }

    private void MakeCalls()
    {
        var middleware = new GrpcMiddleware(static _ => Task.CompletedTask, _methods, new GrpcApiOptions(), NullLogger.Instance, CancellationToken.None);
        var options = new Http2Options(MaxStreams: 100, MaxBytes, MaxBytes, MaxBytes, TimeSpan.MaxValue, TimeSpan.MaxValue, TimeSpan.MaxValue);
        using var client = new MemoryClient();
        Task connection = new Http2Connection(client.Connection, options, middleware.InvokeAsync, NullLogger.Instance).RunAsync();

        // The watch stays open, so that it gets the event of the put.
        Call(client, "/etcdserverpb.Watch/Watch", new WatchRequest { CreateRequest = new WatchCreateRequest { Key = Key } });
        Call(client, "/etcdserverpb.KV/Put", new PutRequest { Key = Key, Value = Key });
        Call(client, "/etcdserverpb.KV/Range", new RangeRequest { Key = Key });
        Call(client, "/etcdserverpb.KV/Txn", new TxnRequest
        {
            Compare = { new Compare { Key = Key, Target = Compare.Types.CompareTarget.Mod, ModRevision = 2 } },
            Success = { new RequestOp { RequestPut = new PutRequest { Key = Key, Value = Key } } },
            Failure = { new RequestOp { RequestRange = new RangeRequest { Key = Key } } },
        });
        Call(client, "/etcdserverpb.Lease/LeaseGrant", new LeaseGrantRequest { TTL = 60 });
        Call(client, "/etcdserverpb.KV/Compact", new CompactionRequest { Revision = 2 });
        client.Close();
        connection.Wait();
    }

    /// <summary>Makes a call, and applies its proposal in the place of the raft thread. Returns when the call has ended, or a stream has its first response.</summary>
    private void Call(MemoryClient client, string path, IMessage request)
    {
        GrpcMethod method = _methods.Methods.Single(method => method.Path == path);
        bool isUnary = method.Kind == GrpcMethodKind.Unary;
        client.Send(path, request, isLast: isUnary);
        while ((isUnary ? method.Statistics.Handled(StatusCode.Ok) : method.Statistics.MessagesSent) == 0 && _clock.NowMs < TimeoutMs)
        {
            foreach (Proposal proposal in _inbox.WaitAndTake(timeoutMs: 1).Proposals)
            {
                _apply.Submit([new Entry(Term, ++_lastIndex, EntryType.Normal, proposal.Payload)]);
            }
        }
    }

    private sealed class MemoryRevisions : IRevisionStore
    {
        private readonly Dictionary<Revision, RevisionRecord> _records = [];

        public long SizeBytes => 0;

        public void Append(in RevisionRecord record) => _records[record.Revision] = record;

        public bool TryRead(Revision revision, out RevisionRecord record) => _records.TryGetValue(revision, out record);

        public void Scan(IRevisionVisitor visitor)
        {
            foreach (RevisionRecord record in _records.Values)
            {
                visitor.Visit(RevisionRecordView.Of(record));
            }
        }

        public CompactionResult Compact(Func<Revision, bool> isObsolete, Func<bool> shouldStop, bool isLazy) => default;
    }

    /// <summary>The client's side of an HTTP/2 connection without a port. It does not read the responses.</summary>
    private sealed class MemoryClient : IDisposable
    {
        private readonly Pipe _requests = new();

        // The server writes its responses to a socket. A datagram socket that is connected to itself needs no other side.
        private readonly Socket _responses = new(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        private int _lastStream = -1;

        public MemoryClient()
        {
            _responses.Bind(new IPEndPoint(IPAddress.Loopback, 0));
            _responses.Connect(_responses.LocalEndPoint!);
            Connection = new DefaultConnectionContext { Transport = new DuplexPipe(_requests.Reader, PipeWriter.Create(Stream.Null)) };
            Connection.Features.Set<IConnectionSocketFeature>(new SocketFeature(_responses));
            Connection.Features.Set<IClientPeerFeature>(new ClientConnection(0, "127.0.0.1:1", DateTimeOffset.UnixEpoch));
            _requests.Writer.Write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8);
            Write(Http2FrameType.Settings, Http2Flags.None, 0, []);
        }

        public ConnectionContext Connection { get; }

        // The text www.example.com with Huffman codes, from RFC 7541, C.4.1. Clients use these codes.
        private static ReadOnlySpan<byte> Authority => [0x41, 0x8C, 0xF1, 0xE3, 0xC2, 0xE5, 0xF2, 0x3A, 0x6B, 0xA0, 0xAB, 0x90, 0xF4, 0xFF];

        /// <summary>Begins a call with its first message.</summary>
        public void Send(string path, IMessage request, bool isLast)
        {
            _lastStream += 2;
            byte[] header = [.. Field(":method", "POST"), .. Field(":scheme", "http"), .. Field(":path", path), .. Authority, .. Field("content-type", GrpcContentType.Plain), .. Field("user-agent", "webetcd")];
            Write(Http2FrameType.Headers, Http2Flags.EndHeaders, _lastStream, header);
            byte[] message = new byte[FrameHeader.Size + request.CalculateSize()];
            FrameHeader.Write(message, compressed: false, message.Length - FrameHeader.Size);
            request.WriteTo(message.AsSpan(FrameHeader.Size));
            Write(Http2FrameType.Data, isLast ? Http2Flags.EndStream : Http2Flags.None, _lastStream, message);
            _requests.Writer.FlushAsync().AsTask().Wait();
        }

        public void Close() => _requests.Writer.Complete();

        public void Dispose() => _responses.Dispose();

        private static byte[] Field(string name, string value) => [0, (byte)name.Length, .. Encoding.ASCII.GetBytes(name), (byte)value.Length, .. Encoding.ASCII.GetBytes(value)];

        private void Write(Http2FrameType type, byte flags, int stream, ReadOnlySpan<byte> payload)
        {
            Http2Frame.Write(_requests.Writer.GetSpan(Http2Frame.HeaderSize), payload.Length, type, flags, stream);
            _requests.Writer.Advance(Http2Frame.HeaderSize);
            _requests.Writer.Write(payload);
        }

        private sealed record SocketFeature(Socket Socket) : IConnectionSocketFeature;
    }
}
