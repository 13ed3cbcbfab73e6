using WebEtcd.Http2;
using static WebEtcd.Node.Tests.Http2.SentFrame;

namespace WebEtcd.Node.Tests.Http2;

/// <summary>RFC 9113, sections 4 to 7: frames, streams, settings and flow control.</summary>
internal static class ConnectionRules
{
    private const byte End = Http2Flags.EndStream;
    private const byte EndHeaders = Http2Flags.EndHeaders;
    private const string Accepted = "";

    public static readonly ProtocolRule[] All =
    [
        new("4.1 frames of all unknown types", Accepted, [Call(1), .. UnknownFrames()]),
        new("4.2 a frame above the largest size", "connection: FrameSize", Call(1), Data(1, length: (16 * 1024) + 1)),
        new("4.2 a frame of the largest size", Accepted, Call(1), Data(1, length: 16 * 1024)),

        new("5.1 idle stream: DATA", "connection: Protocol", Data(1)),
        new("5.1 idle stream: RST_STREAM", "connection: Protocol", Reset(1)),
        new("5.1 idle stream: WINDOW_UPDATE", "connection: Protocol", Widen(1, 1)),
        new("5.1 idle stream: PRIORITY", Accepted, Priority(1, 0)),
        new("5.1 half-closed stream: DATA", "stream 1: StreamClosed", [.. Whole(1), Data(1)]),
        new("5.1 half-closed stream: HEADERS", "stream 1: StreamClosed", [.. Whole(1), Call(1, End)]),
        new("5.1 half-closed stream: WINDOW_UPDATE, PRIORITY, RST_STREAM", Accepted, [.. Whole(1), Widen(1, 1), Priority(1, 0), Reset(1)]),
        new("5.1 stream that the client has reset: DATA", "stream 1: StreamClosed", Call(1), Reset(1), Data(1, End)),
        new("5.1 stream that the client has reset: HEADERS", "connection: StreamClosed", Call(1), Reset(1), Call(1, End)),
        new("5.1 stream that the client has reset: WINDOW_UPDATE, PRIORITY, RST_STREAM", Accepted, Call(1), Reset(1), Widen(1, 1), Priority(1, 0), Reset(1)),
        new("5.1 stream that the server has reset: frames that were under way", "stream 1: Protocol", Call(1, 0, ("te", "gzip")), Data(1), Header(1, End, ("a", "b"))),
        new("5.1.1 an even stream identifier", "connection: Protocol", Call(2)),
        new("5.1.1 an identifier below that of the newest stream", "connection: Protocol", Call(3), Call(1)),
        new("5.1.1 an identifier far below that of the newest stream", "connection: Protocol", Call(1), Call(1001), Call(1)),
        new("5.1.1 a late trailer of a stream far below the newest", Accepted, Call(1), Call(1001), Header(1, End, ("a", "b"))),

        new("5.3.1 a PRIORITY frame that makes a stream depend on itself", "connection: Protocol", Priority(1, 1)),
        new("5.3.1 a HEADERS frame that makes a stream depend on itself", "connection: Protocol", new SentFrame(Http2FrameType.Headers, EndHeaders | Http2Flags.Priority, 1, 0, 0, 0, 1, 15, 0x82)),

        new("6.1 DATA for the connection", "connection: Protocol", Data(0)),
        new("6.1 more padding than payload", "connection: Protocol", Call(1), new SentFrame(Http2FrameType.Data, Http2Flags.Padded, 1, 5)),
        new("6.2 HEADERS for the connection", "connection: Protocol", Call(0)),
        new("6.2 more padding than header", "connection: Protocol", new SentFrame(Http2FrameType.Headers, EndHeaders | Http2Flags.Padded, 1, 5, 0x82)),
        new("6.3 PRIORITY for the connection", "connection: Protocol", Priority(0, 1)),
        new("6.3 PRIORITY of a wrong size", "connection: FrameSize", new SentFrame(Http2FrameType.Priority, 0, 1, 0, 0, 0, 0)),
        new("6.4 RST_STREAM for the connection", "connection: Protocol", Reset(0)),
        new("6.4 RST_STREAM of a wrong size", "connection: FrameSize", Call(1), new SentFrame(Http2FrameType.ResetStream, 0, 1, 0, 0, 8)),
        new("6.5 SETTINGS for a stream", "connection: Protocol", new SentFrame(Http2FrameType.Settings, 0, 1)),
        new("6.5 SETTINGS of a wrong size", "connection: FrameSize", new SentFrame(Http2FrameType.Settings, 0, 0, 0, 4, 0)),
        new("6.5 an acknowledgement with settings", "connection: FrameSize", new SentFrame(Http2FrameType.Settings, Http2Flags.Ack, 0, 0, 4, 0, 0, 0, 1)),
        new("6.5.2 SETTINGS_ENABLE_PUSH other than 0 or 1", "connection: Protocol", Setting(2, 2)),
        new("6.5.2 SETTINGS_INITIAL_WINDOW_SIZE above 2^31-1", "connection: FlowControl", Setting(4, 1u << 31)),
        new("6.5.2 SETTINGS_MAX_FRAME_SIZE below 2^14", "connection: Protocol", Setting(5, (1 << 14) - 1)),
        new("6.5.2 SETTINGS_MAX_FRAME_SIZE above 2^24-1", "connection: Protocol", Setting(5, 1 << 24)),
        new("6.5.2 settings at their limits", Accepted, Setting(2, 1), Setting(4, int.MaxValue), Setting(5, 1 << 14), Setting(5, (1 << 24) - 1)),
        new("6.5.2 unknown settings", Accepted, [.. UnknownNumbers(bits: 16).Select(id => Setting((ushort)id, uint.MaxValue))]),
        new("6.6 PUSH_PROMISE", "connection: Protocol", Call(1), new SentFrame(Http2FrameType.PushPromise, EndHeaders, 1, 0, 0, 0, 2)),
        new("6.7 PING for a stream", "connection: Protocol", new SentFrame(Http2FrameType.Ping, 0, 1, new byte[8])),
        new("6.7 PING of a wrong size", "connection: FrameSize", new SentFrame(Http2FrameType.Ping, 0, 0, new byte[7])),
        new("6.8 GOAWAY for a stream", "connection: Protocol", new SentFrame(Http2FrameType.GoAway, 0, 1, new byte[8])),
        new("6.8 GOAWAY of a wrong size", "connection: FrameSize", new SentFrame(Http2FrameType.GoAway, 0, 0, new byte[7])),
        new("6.8 GOAWAY with unknown error codes", Accepted, [.. UnknownNumbers(bits: 32).Select(GoAway)]),

        new("6.9 WINDOW_UPDATE by 0", "connection: Protocol", Widen(0, 0)),
        new("6.9 WINDOW_UPDATE of a wrong size", "connection: FrameSize", new SentFrame(Http2FrameType.WindowUpdate, 0, 0, 0, 0, 1)),
        new("6.9.1 a window of the connection above 2^31-1", "connection: FlowControl", Widen(0, int.MaxValue)),
        new("6.9.1 a window of a stream above 2^31-1", "stream 1: FlowControl", Call(1), Widen(1, int.MaxValue)),
        new("6.9.2 an initial window that brings a stream above 2^31-1", "connection: FlowControl", Call(1), Widen(1, 1000), Setting(4, int.MaxValue - 999)),
        new("6.9.2 an initial window that brings a stream to 2^31-1", Accepted, Call(1), Widen(1, 1000), Setting(4, int.MaxValue - 1000)),
        new("6.9.2 the same when the stream is closed", Accepted, Call(1), Widen(1, 1000), Reset(1), Setting(4, int.MaxValue)),

        new("6.10 CONTINUATION without a header", "connection: Protocol", Call(1), new SentFrame(Http2FrameType.Continuation, EndHeaders, 1, 0x82)),
        new("6.10 another frame within a header", "connection: Protocol", new SentFrame(Http2FrameType.Headers, 0, 1, 0x82), Priority(1, 0)),
        new("6.10 CONTINUATION of another stream", "connection: Protocol", new SentFrame(Http2FrameType.Headers, 0, 1, 0x82), new SentFrame(Http2FrameType.Continuation, EndHeaders, 3, 0x82)),
        new("7 RST_STREAM with unknown error codes", Accepted, [.. UnknownNumbers(bits: 32).SelectMany(ResetCall)]),
    ];

    /// <summary>Their flags and lengths vary, and they alternate between the connection and stream 1.</summary>
    private static IEnumerable<SentFrame> UnknownFrames() => Enumerable.Range(0, 256)
        .Where(type => !Enum.IsDefined((Http2FrameType)type))
        .Select(type => new SentFrame((Http2FrameType)type, (byte)~type, type % 2, new byte[type % 11]));

    /// <summary>Each has one high bit. A server that loses this bit reads the known setting or error code 4.</summary>
    private static IEnumerable<uint> UnknownNumbers(int bits) => Enumerable.Range(4, bits - 4).Select(bit => (1u << bit) | 4);

    private static SentFrame GoAway(uint code) => new(Http2FrameType.GoAway, 0, 0, [0, 0, 0, 0, .. BytesOf(code)]);

    private static SentFrame[] ResetCall(uint code, int place) =>
        [Call((2 * place) + 1), new(Http2FrameType.ResetStream, 0, (2 * place) + 1, BytesOf(code))];

    private static byte[] BytesOf(uint code) => [(byte)(code >> 24), (byte)(code >> 16), (byte)(code >> 8), (byte)code];

    /// <summary>A whole call of a key, whose answer the test server holds back.</summary>
    private static SentFrame[] Whole(int streamId) => [Call(streamId), new SentFrame(Http2FrameType.Data, End, streamId, 0, 0, 0, 0, 3, 10, 1, 97)];
}
