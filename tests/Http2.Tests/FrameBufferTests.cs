using System.Buffers;

namespace WebEtcd.Http2.Tests;

public sealed class FrameBufferTests
{
    private const int Stream = 3;

    [Fact]
    public void A_ping_alone_takes_a_small_buffer()
    {
        var frames = new FrameBuffer();
        frames.Add(8, Http2FrameType.Ping, Http2Flags.None, 0);
        Assert.InRange(frames.Take().SingleBuffer.Length, 17, 64);
    }

    [Fact]
    public void Frames_before_and_after_a_ping_stay_whole()
    {
        var frames = new FrameBuffer();
        frames.Add(8, Http2FrameType.Ping, Http2Flags.None, 0).Fill(1);
        frames.Add(100, Http2FrameType.Data, Http2Flags.None, 1).Fill(2);
        frames.Add(8, Http2FrameType.Ping, Http2Flags.None, 0).Fill(3);

        FrameBatch batch = frames.Take();
        Assert.Equal(Enumerable.Repeat((byte)1, 8), batch.SingleBuffer[9..17]);
        Assert.Equal(Enumerable.Repeat((byte)2, 100), batch.SingleBuffer[26..126]);
        Assert.Equal(Enumerable.Repeat((byte)3, 8), batch.SingleBuffer[135..batch.Length]);
    }

    /// <summary>Small and large payloads, with other frames between them, arrive unchanged.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Frames_are_sent_in_order_and_complete(int seed)
    {
        var random = new Random(seed);
        var buffer = new FrameBuffer();
        var unsent = new UnsentBytes();
        var expected = new List<byte>();
        for (int answer = 0; answer < 40; answer++)
        {
            byte[] body = new byte[random.Next(1, 70_000)];
            random.NextBytes(body);
            byte[] pooled = ArrayPool<byte>.Shared.Rent(body.Length);
            body.CopyTo(pooled, 0);
            unsent.Add(new Chunk(pooled, body.Length));
            for (int at = 0; at < body.Length;)
            {
                int size = Math.Min(random.Next(1, Http2Frame.MaxPayload + 1), body.Length - at);
                buffer.AddData(Stream, unsent, size);
                Expect(Http2FrameType.Data, body.AsSpan(at, size));
                at += size;
            }

            byte[] ping = new byte[random.Next(0, 9_000)];
            ping.CopyTo(buffer.Add(ping.Length, Http2FrameType.Ping, Http2Flags.None, 0));
            Expect(Http2FrameType.Ping, ping);
        }

        Assert.Equal((0, expected.Count), (unsent.Length, buffer.Length));
        FrameBatch batch = buffer.Take();
        Assert.Equal(expected, batch.Parts!.SelectMany(static part => part));
        Assert.Equal(batch.PooledBuffers!.Count, batch.PooledBuffers.Distinct().Count());
        Assert.Equal(batch.Parts!.Select(static part => part.Array).Distinct().Count(), batch.PooledBuffers.Count);
        Assert.Equal(0, buffer.Length);

        void Expect(Http2FrameType type, ReadOnlySpan<byte> payload)
        {
            Span<byte> header = stackalloc byte[Http2Frame.HeaderSize];
            Http2Frame.Write(header, payload.Length, type, Http2Flags.None, type == Http2FrameType.Data ? Stream : 0);
            expected.AddRange(header);
            expected.AddRange(payload);
        }
    }

    [Fact]
    public void Memory_is_freed_only_after_its_last_byte_was_sent()
    {
        var buffer = new FrameBuffer();
        var unsent = new UnsentBytes();
        byte[] body = ArrayPool<byte>.Shared.Rent(Http2Frame.MaxPayload + 1);
        unsent.Add(new Chunk(body, Http2Frame.MaxPayload + 1));
        buffer.AddData(Stream, unsent, Http2Frame.MaxPayload);
        Assert.DoesNotContain(body, buffer.Take().PooledBuffers!);
        buffer.AddData(Stream, unsent, 1);
        Assert.Contains(body, buffer.Take().PooledBuffers!);
    }

    [Fact]
    public void Small_frames_are_sent_in_one_piece()
    {
        var buffer = new FrameBuffer();
        buffer.Add(8, Http2FrameType.Ping, Http2Flags.None, 0).Fill(1);
        buffer.Add(8, Http2FrameType.Ping, Http2Flags.None, 0).Fill(2);
        FrameBatch batch = buffer.Take();
        Assert.Null(batch.Parts);
        Assert.Equal(2 * (Http2Frame.HeaderSize + 8), batch.Length);
        Assert.Equal(2, batch.SingleBuffer[batch.Length - 1]);
    }
}
