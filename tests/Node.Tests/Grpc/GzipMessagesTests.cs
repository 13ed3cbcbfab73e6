using System.Buffers;
using System.IO.Compression;
using WebEtcd.Node.Api.Grpc;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Node.Tests.Grpc;

public sealed class GzipMessagesTests
{
    private const int Limit = 100_000;

    /// <summary>Zeros look like the checksum and the length of an empty message.</summary>
    private static readonly byte[] Content = [.. new byte[12], .. "key"u8, 15, 0, 0, 0, .. "value value value"u8];

    [Theory]
    [InlineData(CompressionLevel.NoCompression)]
    [InlineData(CompressionLevel.Optimal)]
    public void A_stream_that_is_cut_anywhere_is_refused(CompressionLevel level)
    {
        byte[] whole = Compress(Content, level);

        Assert.All(Enumerable.Range(0, whole.Length), length => AssertRefused(whole[..length]));
        Assert.Equal(Content, Decompress(whole));
    }

    [Fact]
    public void Only_another_whole_stream_may_follow()
    {
        byte[] whole = Compress(Content, CompressionLevel.Optimal);

        Assert.All(Enumerable.Range(1, whole.Length - 1), length => AssertRefused([.. whole, .. whole[..length]]));
        AssertRefused([.. whole, 0, 0, 0, 0]);
        Assert.Equal([.. Content, .. Content], Decompress([.. whole, .. whole]));
    }

    /// <summary>The node takes the output in blocks of 16 KiB.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(8100)]
    [InlineData(16_300)]
    public void A_whole_stream_is_read_wherever_it_ends(int firstLength) => Assert.All(
        Enumerable.Range(firstLength, 120),
        length => Assert.Equal(length, Decompress(Compress(new byte[length], CompressionLevel.NoCompression)).Length));

    [Fact]
    public void A_changed_bit_of_the_checksum_is_refused()
    {
        byte[] message = Compress(Content, CompressionLevel.Optimal);
        message[^5] ^= 1;
        AssertRefused(message);
    }

    [Fact]
    public void A_message_is_read_wherever_the_buffers_split_it()
    {
        byte[] whole = Compress(Content, CompressionLevel.Optimal);
        byte[] two = [.. whole, .. whole];
        for (int split = 0; split <= two.Length; split++)
        {
            Segment last = new(two.AsMemory(split), split, null);
            ReadOnlySequence<byte> message = new(new Segment(two.AsMemory(0, split), 0, last), 0, last, last.Memory.Length);
            Assert.Equal([.. Content, .. Content], GzipMessages.Decompress(message, Limit).ToArray());
        }
    }

    [Fact]
    public void The_limit_counts_only_the_message()
    {
        Assert.Equal(Limit, Decompress(Compress(new byte[Limit], CompressionLevel.Fastest)).Length);

        EtcdException error = Assert.Throws<EtcdException>(() => Decompress(Compress(new byte[Limit + 1], CompressionLevel.Fastest)));
        Assert.Equal(GrpcProtocolErrors.TooLargeDecompressed(Limit), error.Error);
    }

    private static void AssertRefused(byte[] message) =>
        Assert.Contains("is not a whole gzip stream", Assert.Throws<EtcdException>(() => Decompress(message)).Message, StringComparison.Ordinal);

    private static byte[] Decompress(byte[] message) => GzipMessages.Decompress(new ReadOnlySequence<byte>(message), Limit).ToArray();

    private static byte[] Compress(byte[] content, CompressionLevel level)
    {
        using var output = new MemoryStream();
        using (var gzip = new GZipStream(output, level))
        {
            gzip.Write(content);
        }

        return output.ToArray();
    }

    private sealed class Segment : ReadOnlySequenceSegment<byte>
    {
        public Segment(ReadOnlyMemory<byte> bytes, long start, Segment? next) => (Memory, RunningIndex, Next) = (bytes, start, next);
    }
}
