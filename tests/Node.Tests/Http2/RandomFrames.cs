using System.Buffers.Binary;
using Google.Protobuf;
using WebEtcd.Http2;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Protos;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Http2;

/// <summary>Generates the frames of one connection: interleaved requests, with resets and window changes between them.</summary>
internal sealed class RandomFrames(Random random, bool isEncrypted)
{
    /// <summary>The key whose value is larger than the initial windows.</summary>
    public static readonly ByteString LargeKey = ByteString.CopyFromUtf8("large");

    private static readonly ByteString WrittenKey = ByteString.CopyFromUtf8("written");
    private static readonly uint[] Windows = [0, 1, 100, 20_000, 65_535, 1 << 20];

    private readonly List<SentFrame> _frames = [];
    private readonly List<Queue<SentFrame>> _bodies = [];
    private int _lastId = -1;
    private bool _hasIndexedType;

    /// <summary>The frames are well-formed, but may exceed a window or follow the reset of their stream.</summary>
    public IReadOnlyList<SentFrame> Generate()
    {
        Open();
        for (int steps = random.Next(5, 60); steps > 0; steps--)
        {
            int anyId = (2 * random.Next((_lastId + 1) / 2)) + 1;
            switch (random.Next(20))
            {
                case < 4: Open(); break;
                case 4: _frames.Add(SentFrame.Reset(anyId)); break;
                case 5: _frames.Add(SentFrame.Widen(anyId, 1 + Pick(Windows))); break;
                case 6: _frames.Add(SentFrame.Widen(0, 1 + Pick(Windows))); break;
                case 7: _frames.Add(SentFrame.Setting((ushort)Http2Setting.InitialWindowSize, Pick(Windows))); break;
                case 8: _frames.Add(RareFrame(anyId)); break;
                case 9 or 10: _frames.Add(new SentFrame(Http2FrameType.Ping, Http2Flags.None, 0, new byte[8])); break;
                default: ContinueBody(); break;
            }
        }

        return _frames;
    }

    public static byte[] Encode(SentFrame frame) => RawHttp2Client.Frame((byte)frame.Type, frame.Flags, frame.StreamId, frame.Payload);

    /// <summary>Encodes a frame with one fault.</summary>
    public byte[] Damage(SentFrame frame)
    {
        byte[] bytes = Encode(frame);
        return random.Next(10) switch
        {
            0 => [],
            1 => [.. bytes, .. bytes],
            2 => bytes[..random.Next(bytes.Length)],
            3 => Encode(frame with { Type = (Http2FrameType)random.Next(11) }),
            4 => Encode(frame with { Flags = (byte)random.Next(256) }),
            5 => Encode(frame with { StreamId = Pick(0, 1, 2, frame.StreamId + 2, int.MaxValue) }),
            6 => Encode(frame with { Payload = RandomBytes(Pick(0, frame.Payload.Length, random.Next(40), Http2Frame.MaxPayload + 1)) }),
            7 => Encode(SentFrame.Widen(frame.StreamId, Pick<uint>(0, int.MaxValue))),
            _ => FlipBit(bytes),
        };
    }

    /// <summary>Prefers the first bytes, which have the lengths of the frame and of a message.</summary>
    private byte[] FlipBit(byte[] bytes)
    {
        bytes[random.Next(Math.Min(bytes.Length, Pick(16, 200)))] ^= (byte)(1 << random.Next(8));
        return bytes;
    }

    private SentFrame RareFrame(int streamId) => random.Next(10) switch
    {
        0 => new SentFrame(Http2FrameType.GoAway, Http2Flags.None, 0, new byte[8]),
        1 or 2 => new SentFrame((Http2FrameType)random.Next(10, 256), (byte)random.Next(256), streamId, RandomBytes(random.Next(20))),
        3 or 4 => SentFrame.Priority(streamId, parent: 0),
        5 or 6 => SentFrame.Setting((ushort)Http2Setting.MaxFrameSize, Pick<uint>(Http2Frame.MaxPayload, 1 << 20)),
        _ => new SentFrame(Http2FrameType.Settings, Http2Flags.Ack, 0),
    };

    private void Open()
    {
        int id = _lastId += 2;
        (string path, byte[] body, bool endsStream) = NextRequest();
        (string, string)[] timeout = random.Next(8) == 0 ? [("grpc-timeout", Pick("1n", "2m", "1H"))] : [];
        byte[] block =
        [
            .. FrameClient.Header((":method", "POST"), (":scheme", isEncrypted ? "https" : "http"), (":path", path)),
            .. FrameClient.Header((":authority", "localhost")),
            .. path.StartsWith("/v3/", StringComparison.Ordinal) ? [] : GrpcContentType(),
            .. FrameClient.Header(timeout),
        ];
        byte[][] parts = [.. block.Chunk(Pick(block.Length, random.Next(10, block.Length)))];
        for (int i = 0; i < parts.Length; i++)
        {
            byte flags = i == parts.Length - 1 ? Http2Flags.EndHeaders : Http2Flags.None;
            var frame = new SentFrame(i == 0 ? Http2FrameType.Headers : Http2FrameType.Continuation, flags, id, parts[i]);
            _frames.Add(i == 0 ? SometimesPadded(frame) : frame);
        }

        // The largest size leaves room for padding.
        byte[][] pieces = [.. body.Chunk(Math.Min(random.Next(body.Length / 3, 2 * body.Length) + 1, Http2Frame.MaxPayload - 256))];
        _bodies.Add(new Queue<SentFrame>(pieces.Select((piece, i) =>
        {
            byte flags = endsStream && i == pieces.Length - 1 ? Http2Flags.EndStream : Http2Flags.None;
            return SometimesPadded(new SentFrame(Http2FrameType.Data, flags, id, piece));
        })));
    }

    /// <summary>The first use adds the field to HPACK's dynamic table, where it gets index 62.</summary>
    private byte[] GrpcContentType()
    {
        byte[] field = _hasIndexedType ? [0x80 | 62] : [0x40, .. FrameClient.Header(("content-type", "application/grpc"))[1..]];
        _hasIndexedType = true;
        return field;
    }

    private (string Path, byte[] Body, bool EndsStream) NextRequest()
    {
        const string Put = "/etcdserverpb.KV/Put";
        bool isStreamEnded = random.Next(4) == 0;
        return random.Next(10) switch
        {
            0 or 1 => (Put, GrpcTestClient.Frame(PutOf(Pick(10, 5000, 40_000))), true),
            2 => (Put, Announce(Pick(100_000, 1_400_000), sentBytes: Pick(10, 30_000, 70_000)), isStreamEnded),
            3 or 4 => ("/etcdserverpb.KV/Range", GrpcTestClient.Frame(new RangeRequest { Key = Pick(LargeKey, WrittenKey) }), true),
            5 => ("/etcdserverpb.KV/Txn", GrpcTestClient.Frame(TxnOf(new RangeRequest { Key = LargeKey })), true),
            6 or 7 => ("/etcdserverpb.Watch/Watch", Repeat(NextWatch(), random.Next(1, 4)), isStreamEnded),
            8 => ("/etcdserverpb.Lease/LeaseKeepAlive", Repeat(new LeaseKeepAliveRequest { ID = 1 }, random.Next(1, 30)), isStreamEnded),

            // Not gRPC. With TLS, it is forwarded to the gateway. The range request reads the large key.
            _ => (Pick("/v3/kv/range", "/v3/watch"), """{"key":"bGFyZ2U="}"""u8.ToArray(), !isStreamEnded),
        };
    }

    private WatchRequest NextWatch() => new()
    {
        CreateRequest = Pick(new WatchCreateRequest { Key = WrittenKey }, new WatchCreateRequest { Key = LargeKey, StartRevision = 1 }),
    };

    private static PutRequest PutOf(int valueBytes) => new() { Key = WrittenKey, Value = ByteString.CopyFrom(new byte[valueBytes]) };

    private static TxnRequest TxnOf(RangeRequest range) => new() { Success = { new RequestOp { RequestRange = range } } };

    private static byte[] Repeat(IMessage message, int count) =>
        [.. Enumerable.Repeat(GrpcTestClient.Frame(message), count).SelectMany(bytes => bytes)];

    /// <summary>The beginning of a message whose rest never comes.</summary>
    private static byte[] Announce(int messageBytes, int sentBytes)
    {
        byte[] start = new byte[sentBytes];
        BinaryPrimitives.WriteInt32BigEndian(start.AsSpan(1), messageBytes);
        return start;
    }

    private void ContinueBody()
    {
        _bodies.RemoveAll(body => body.Count == 0);
        if (_bodies.Count > 0)
        {
            _frames.Add(_bodies[random.Next(_bodies.Count)].Dequeue());
        }
    }

    private SentFrame SometimesPadded(SentFrame frame)
    {
        byte padding = (byte)random.Next(256);
        return random.Next(5) > 0
            ? frame
            : frame with { Flags = (byte)(frame.Flags | Http2Flags.Padded), Payload = [padding, .. frame.Payload, .. new byte[padding]] };
    }

    private byte[] RandomBytes(int count)
    {
        byte[] bytes = new byte[count];
        random.NextBytes(bytes);
        return bytes;
    }

    private T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];
}
