using System.Threading.Channels;
using WebEtcd.Shared.Connections;
using WebEtcd.Testing;

namespace WebEtcd.Shared.Tests.Connections;

public sealed class DelayedStreamTests
{
    private static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(100);
    private readonly JumpingTime _time = new();

    [Fact]
    public async Task A_link_without_delay_reads_nothing_ahead()
    {
        using var source = new MemoryStream([1, 2, 3]);
        await using var stream = new DelayedStream(source, () => default, _time);
        Assert.Equal(1, stream.ReadByte());
        Assert.Equal(1, await stream.ReadAsync(new byte[1]));
        Assert.Equal((2, TimeSpan.Zero), (source.Position, _time.Elapsed));
    }

    [Fact]
    public async Task Bytes_that_are_under_way_together_share_one_delay()
    {
        await using var source = new Source();
        await using var stream = new DelayedStream(source, () => new LinkSpeed(Delay), _time);
        source.Send([1], [2], [3]);
        _time.JumpsAfter = source.Drained;
        byte[] read = new byte[3];
        await stream.ReadExactlyAsync(read).AsTask().WaitAsync(Patience.Long);
        Assert.Equal([1, 2, 3], read);
        Assert.Equal(Delay, _time.Elapsed);
    }

    [Fact]
    public async Task A_thin_link_delivers_a_large_chunk_in_parts_at_its_rate()
    {
        await using var source = new Source();
        await using var stream = new DelayedStream(source, () => new LinkSpeed(Delay, BytesPerSecond: 10_000), _time);
        source.Send(new byte[20_000]);
        byte[] read = new byte[20_000];
        Assert.Equal(100, await stream.ReadAsync(read));
        await stream.ReadExactlyAsync(read.AsMemory(100)).AsTask().WaitAsync(Patience.Long);
        Assert.Equal(Delay.TotalSeconds + 2, _time.Elapsed.TotalSeconds, tolerance: 0.002);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Bytes_keep_their_order_while_the_link_changes_and_few_are_read_ahead(bool isBlocking)
    {
        var random = new Random(1);
        byte[] sent = new byte[3 * DelayedStream.MaxBytesUnderWay];
        random.NextBytes(sent);
        LinkSpeed[] speeds = [default, new(TimeSpan.FromMilliseconds(2)), new(TimeSpan.Zero, 100_000_000)];
        using var source = new MemoryStream(sent);
        await using var stream = new DelayedStream(source, () => speeds[random.Next(speeds.Length)], TimeProvider.System);
        byte[] read = new byte[sent.Length + 1];
        int total = 0;
        int count;
        do
        {
            Memory<byte> part = read.AsMemory(total, Math.Min(random.Next(1, 100_000), read.Length - total));
            count = isBlocking ? stream.Read(part.Span) : await stream.ReadAsync(part);
            total += count;
            Assert.InRange(source.Position - total, 0, DelayedStream.MaxBytesUnderWay + 100_000);
        }
        while (count > 0);

        Assert.True(sent.AsSpan().SequenceEqual(read.AsSpan(0, total)));
        Assert.Equal(0, stream.Read(read));
    }

    [Fact]
    public async Task A_failure_of_the_source_comes_after_the_bytes_before_it()
    {
        await using var source = new Source();
        await using var stream = new DelayedStream(source, () => new LinkSpeed(Delay), _time);
        source.Send([1], [2]);
        source.Fail(new IOException("reset"));
        await stream.ReadExactlyAsync(new byte[2]).AsTask().WaitAsync(Patience.Long);
        IOException failure = await Assert.ThrowsAsync<IOException>(() => stream.ReadExactlyAsync(new byte[1]).AsTask().WaitAsync(Patience.Long));
        Assert.Equal("reset", failure.Message);
    }

    /// <summary>Returns one chunk for each read, and waits when it has none.</summary>
    private sealed class Source : MemoryStream
    {
        private readonly Channel<byte[]> _chunks = Channel.CreateUnbounded<byte[]>();
        private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>Completes with the first read that has to wait.</summary>
        public Task Drained => _drained.Task;

        public void Send(params byte[][] chunks) => Array.ForEach(chunks, chunk => _chunks.Writer.TryWrite(chunk));

        public void Fail(Exception failure) => _chunks.Writer.Complete(failure);

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (_chunks.Reader.Count == 0)
            {
                _drained.TrySetResult();
            }

            await _chunks.Reader.WaitToReadAsync(cancellationToken);
            byte[] chunk = await _chunks.Reader.ReadAsync(cancellationToken);
            chunk.CopyTo(buffer);
            return chunk.Length;
        }
    }

    /// <summary>A clock that stands still, except that it jumps to the end of each wait.</summary>
    private sealed class JumpingTime : TimeProvider
    {
        private long _ticks;

        public Task JumpsAfter { get; set; } = Task.CompletedTask;

        public TimeSpan Elapsed => TimeSpan.FromTicks(GetTimestamp());

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Interlocked.Read(ref _ticks);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            _ = Task.Run(async () =>
            {
                await JumpsAfter;
                Interlocked.Add(ref _ticks, dueTime.Ticks);
                callback(state);
            });
            return System.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }
    }
}
