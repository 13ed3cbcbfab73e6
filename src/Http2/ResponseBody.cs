using System.IO.Pipelines;
using System.Threading.Tasks.Sources;

namespace WebEtcd.Http2;

/// <summary>
/// The body of a response. A flush hands the written bytes over to <see cref="Http2Output"/> and waits while the client's windows are closed. An empty body holds no
/// memory. Only one thread may write at a time.
/// </summary>
internal sealed class ResponseBody(Http2Stream stream, Http2Output output) : PipeWriter, IValueTaskSource<FlushResult>
{
    private const int FirstBufferBytes = 1024;
    private const int NextBufferBytes = 64 * 1024;

    private readonly List<Chunk> _fullChunks = [];
    private ManualResetValueTaskSourceCore<FlushResult> _pendingFlush = new() { RunContinuationsAsynchronously = true };
    private CancellationTokenRegistration _cancellation;
    private byte[] _buffer = [];
    private int _length;
    private long _unflushedBytes;

    public override bool CanGetUnflushedBytes => true;

    public override long UnflushedBytes => _unflushedBytes;

    /// <summary>Flushed bytes that still wait for the client. Approximate: read without a lock.</summary>
    public long UnsentLength => stream.Unsent.Length;

    public override void Advance(int bytes)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(bytes, _buffer.Length - _length);
        _length += bytes;
        _unflushedBytes += bytes;
    }

    public override Memory<byte> GetMemory(int sizeHint = 0)
    {
        EnsureRoom(sizeHint);
        return _buffer.AsMemory(_length);
    }

    public override Span<byte> GetSpan(int sizeHint = 0)
    {
        EnsureRoom(sizeHint);
        return _buffer.AsSpan(_length);
    }

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (output.TryFlush(stream, out bool isAborted))
        {
            return new ValueTask<FlushResult>(new FlushResult(isCanceled: false, isCompleted: isAborted));
        }

        var task = new ValueTask<FlushResult>(this, _pendingFlush.Version);
        if (cancellationToken.CanBeCanceled)
        {
            _cancellation = cancellationToken.UnsafeRegister(static (state, token) => ((ResponseBody)state!).CancelWait(token), this);
        }

        return task;
    }

    public override void CancelPendingFlush()
    {
    }

    public override void Complete(Exception? exception = null)
    {
    }

    /// <summary>Moves the written bytes to the unsent bytes of the response. Call under the lock of <see cref="Http2Output"/>.</summary>
    public void MoveTo(UnsentBytes unsent)
    {
        foreach (Chunk chunk in _fullChunks)
        {
            unsent.Add(chunk);
        }

        if (_length > 0)
        {
            unsent.Add(new Chunk(_buffer, _length));
            _buffer = [];
            _length = 0;
        }

        _fullChunks.Clear();
        _unflushedBytes = 0;
    }

    /// <summary>Starts a wait of the writer. Call this and <see cref="EndWait"/> under the lock of <see cref="Http2Output"/>.</summary>
    public void BeginWait() => _pendingFlush.Reset();

    public void EndWait(bool isAborted) => _pendingFlush.SetResult(new FlushResult(isCanceled: false, isCompleted: isAborted));

    /// <summary>Discards bytes that have not been flushed.</summary>
    public void Reset()
    {
        _fullChunks.ForEach(static chunk => Http2Buffers.Pool.Return(chunk.Buffer));
        _fullChunks.Clear();
        if (_buffer.Length > 0)
        {
            Http2Buffers.Pool.Return(_buffer);
        }

        _buffer = [];
        _length = 0;
        _unflushedBytes = 0;
    }

    FlushResult IValueTaskSource<FlushResult>.GetResult(short token)
    {
        _cancellation.Dispose();
        return _pendingFlush.GetResult(token);
    }

    ValueTaskSourceStatus IValueTaskSource<FlushResult>.GetStatus(short token) => _pendingFlush.GetStatus(token);

    void IValueTaskSource<FlushResult>.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _pendingFlush.OnCompleted(continuation, state, token, flags);

    private void CancelWait(CancellationToken token)
    {
        if (output.TryCancelWait(stream))
        {
            _pendingFlush.SetException(new OperationCanceledException(token));
        }
    }

    private void EnsureRoom(int sizeHint)
    {
        int minBytes = Math.Max(sizeHint, 1);
        if (_buffer.Length - _length >= minBytes)
        {
            return;
        }

        if (_length > 0)
        {
            _fullChunks.Add(new Chunk(_buffer, _length));
        }
        else if (_buffer.Length > 0)
        {
            Http2Buffers.Pool.Return(_buffer);
        }

        _buffer = Http2Buffers.Pool.Rent(Math.Max(minBytes, _fullChunks.Count == 0 ? FirstBufferBytes : NextBufferBytes));
        _length = 0;
    }
}
