using Google.Protobuf;
using WebEtcd.Fuzz.Tests.Engine;
using WebEtcd.Node.Observation.Peers;
using WebEtcd.Peers.Protocol;
using WebEtcd.Raft;
using WebEtcd.Shared.Observation;
using static WebEtcd.Testing.Fakes.StoredObject;

namespace WebEtcd.Fuzz.Tests.Targets;

/// <summary>Messages between members.</summary>
internal static class PeerTargets
{
    public static Target[] List { get; } =
    [
        new("raft-message", RaftMessage, MessageSeeds),
        new("hello", Hello, HelloSeeds),
        new("member-view", Record, () => [[.. Enumerable.Range(1, 40).SelectMany(field => Message(field, Number(1, 5), Text(2, "a")).Concat(Number(field, 7)))]]),
    ];

    public static void RaftMessage(byte[] data)
    {
        if (MessageCodec.TryDecode(data, out Message? message, out _))
        {
            byte[] encoded = MessageCodec.Encode(message!);
            Assert.Equal(encoded, MessageCodec.Encode(MessageCodec.Decode(encoded)));
        }
    }

    public static void Hello(byte[] body)
    {
        Target.Accepts<PeerProtocolException>(() => PeerHello.Read(new Frame(FrameKind.Hello, body)));
        Target.Accepts<PeerProtocolException>(() => HelloAnswer.Read(new Frame(FrameKind.HelloAnswer, body)));
    }

    public static void Record(byte[] message)
    {
        ReadRecord<MemberView>(message);
        ReadRecord<SlowRequest>(message);
    }

    private static void ReadRecord<T>(byte[] message)
        where T : class, new()
    {
        try
        {
            Target.Accepts<InvalidProtocolBufferException>(() => RecordMessage<T>.Read(ByteString.CopyFrom(message), TimeSpan.FromSeconds(1)));
        }
        catch (ArgumentOutOfRangeException)
        {
            // The documented refusal of a time that is out of range.
        }
    }

    private static IEnumerable<byte[]> MessageSeeds() =>
    [
        MessageCodec.Encode(new Message { Type = (MessageType)3, To = 1, From = 2, Term = 3, Entries = [new Entry(3, 4, default, new byte[] { 5 })] }),
        [.. Number(1, 7), .. Message(9, Text(1, "a"), Message(2, Message(1, Number(1, 1), Number(2, 2)), Number(2, 5), Number(3, 6)))],
    ];

    private static IEnumerable<byte[]> HelloSeeds()
    {
        (FrameBuffer hello, FrameBuffer answer) = (new(), new());
        new PeerHello(1, default, 2, 3, 4, "0.1") { Urls = [new Uri("https://a.test:1")], Restore = "b", Origin = new(System.Net.IPAddress.Loopback, ["c"]) }
            .Write(hello);
        new HelloAnswer(default, 1, 2, 3, "0.1") { Restore = "a", Copy = "b" }.Write(answer);
        return new[] { hello, answer }.Select(frame => frame.Written[(FrameHeader.Size + 1)..].ToArray());
    }
}
