using System.Runtime.ExceptionServices;

namespace WebEtcd.Shared.Connections;

/// <summary>One direction of a simulated link. The default is a link that holds nothing back.</summary>
/// <param name="Delay">The time that each byte travels.</param>
/// <param name="BytesPerSecond">The most bytes a second that a connection carries; 0 for no limit.</param>
public readonly record struct LinkSpeed(TimeSpan Delay, int BytesPerSecond = 0);

/// <summary>
/// Reads a stream as if its bytes, and its end, came over a distant or thin link. The playground, the tests and the benchmark slow their links with it.
/// It supports one reader at a time. It does not own the source: closing the source ends it, after the bytes that are under way.
/// </summary>
/// <param name="speed">Asked at each read, so a change also applies to the bytes that are under way.</param>
public sealed class DelayedStream(Stream source, Func<LinkSpeed> speed, TimeProvider time) : Stream
{
    /// <summary>No more is read from the source while this much is under way, so TCP stops the sender.</summary>
    public const int MaxBytesUnderWay = 1 << 20;

    private const int ChunkBytes = 64 << 10;

    /// <summary>The memory of a chunk besides its bytes. It counts too, because a chunk can have a single byte.</summary>
    private const int ChunkOverheadBytes = 64;

    /// <summary>A thin link delivers a large chunk in parts, so that the reader sees steady progress.</summary>
    private const int PartsPerSecond = 100;

    private readonly long _createdAt = time.GetTimestamp();
    private readonly Lock _gate = new();
    private readonly Queue<Chunk> _chunks = new();
    private int _bytesUnderWay;
    private int _takenOfFirst;
    private TimeSpan _busyUntil;
    private TaskCompletionSource? _arrival;
    private TaskCompletionSource? _room;

    /// <summary>False until the link is slow for the first time. Until then, reads go straight to the source.</summary>
    private bool _readsAhead;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    private TimeSpan Now => time.GetElapsedTime(_createdAt);

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override int Read(Span<byte> buffer)
    {
        if (!_readsAhead && source.Read(buffer) is var direct && !TryHoldBack(buffer[..direct]))
        {
            return direct;
        }

        while (true)
        {
            Taken taken = Take(buffer);
            if (taken.Arrival is { } arrival)
            {
                arrival.Wait();
            }
            else if (taken.Wait > TimeSpan.Zero)
            {
                Thread.Sleep(taken.Wait);
            }
            else
            {
                return taken.Bytes;
            }
        }
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (!_readsAhead && await source.ReadAsync(buffer, cancellationToken) is var direct && !TryHoldBack(buffer.Span[..direct]))
        {
            return direct;
        }

        while (true)
        {
            Taken taken = Take(buffer.Span);
            if (taken.Arrival is { } arrival)
            {
                await arrival.WaitAsync(cancellationToken);
            }
            else if (taken.Wait > TimeSpan.Zero)
            {
                await Task.Delay(taken.Wait, time, cancellationToken);
            }
            else
            {
                return taken.Bytes;
            }
        }
    }

    public override void Flush()
    {
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private static void Raise(ref TaskCompletionSource? signal)
    {
        signal?.SetResult();
        signal = null;
    }

    /// <summary>If the link is slow, queues these bytes and begins to read ahead, because the delay of later bytes counts from their arrival.</summary>
    private bool TryHoldBack(ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty || speed() == default)
        {
            return false;
        }

        _readsAhead = true;
        Task room = Add(new Chunk(bytes.ToArray(), Now));
        _ = Task.Run(() => ReadAheadAsync(room));
        return true;
    }

    private async Task ReadAheadAsync(Task room)
    {
        byte[] buffer = new byte[ChunkBytes];
        try
        {
            int count;
            do
            {
                await room;
                count = await source.ReadAsync(buffer);
                room = Add(new Chunk(buffer[..count], Now));
            }
            while (count > 0);
        }
#pragma warning disable CA1031 // The reader gets the exception, after the bytes before it.
        catch (Exception error)
#pragma warning restore CA1031
        {
            _ = Add(new Chunk([], Now, ExceptionDispatchInfo.Capture(error)));
        }
    }

    /// <summary>The task completes when there is room for another chunk.</summary>
    private Task Add(Chunk chunk)
    {
        lock (_gate)
        {
            _chunks.Enqueue(chunk);
            _bytesUnderWay += chunk.Bytes.Length + ChunkOverheadBytes;
            Raise(ref _arrival);
            return _bytesUnderWay < MaxBytesUnderWay ? Task.CompletedTask : (_room = NewSignal()).Task;
        }
    }

    private Taken Take(Span<byte> buffer)
    {
        lock (_gate)
        {
            if (!_chunks.TryPeek(out Chunk chunk))
            {
                return new Taken(Arrival: (_arrival ??= NewSignal()).Task);
            }

            (TimeSpan delay, int rate) = speed();
            int count = Math.Min(buffer.Length, chunk.Bytes.Length - _takenOfFirst);
            TimeSpan due = chunk.ArrivedAt + delay;
            if (rate > 0)
            {
                count = Math.Min(count, Math.Max(1, rate / PartsPerSecond));
                due = (due > _busyUntil ? due : _busyUntil) + TimeSpan.FromSeconds((double)count / rate);
            }

            TimeSpan wait = due - Now;
            if (wait > TimeSpan.Zero)
            {
                // Timers count whole milliseconds, and a wait of less than one would spin.
                return new Taken(Wait: TimeSpan.FromMilliseconds(Math.Ceiling(wait.TotalMilliseconds)));
            }

            chunk.Failure?.Throw();
            chunk.Bytes.AsSpan(_takenOfFirst, count).CopyTo(buffer);
            _busyUntil = due;
            _takenOfFirst += count;
            if (count > 0 && _takenOfFirst == chunk.Bytes.Length)
            {
                RemoveFirst();
            }

            return new Taken(count);
        }
    }

    private void RemoveFirst()
    {
        _bytesUnderWay -= _chunks.Dequeue().Bytes.Length + ChunkOverheadBytes;
        _takenOfFirst = 0;
        if (_bytesUnderWay < MaxBytesUnderWay)
        {
            Raise(ref _room);
        }
    }

    /// <summary>A chunk without bytes is the end of the source, and stays in the queue.</summary>
    private readonly record struct Chunk(byte[] Bytes, TimeSpan ArrivedAt, ExceptionDispatchInfo? Failure = null);

    /// <summary>The number of bytes that were read, or what the reader must wait for.</summary>
    private readonly record struct Taken(int Bytes = 0, TimeSpan Wait = default, Task? Arrival = null);
}
