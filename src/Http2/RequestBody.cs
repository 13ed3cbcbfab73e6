using System.Buffers;
using System.IO.Pipelines;
using System.Threading.Tasks.Sources;

namespace WebEtcd.Http2;

/// <summary>
/// The body of a request. The connection adds data, and the handler reads it. The stream's flow-control window limits the unread bytes. An empty body holds no
/// memory.
/// </summary>
internal sealed class RequestBody(Action<int> onExamined) : PipeReader, IValueTaskSource<ReadResult>, IValueTaskSource
{
    private const int MinBufferBytes = 512;

    private readonly Lock _gate = new();
    private ManualResetValueTaskSourceCore<ReadResult> _pendingRead = new() { RunContinuationsAsynchronously = true };
    private CancellationTokenRegistration _cancellation;
    private byte[] _buffer = [];
    private byte[]? _oldBuffer;
    private ReadOnlySequence<byte> _currentRead;
    private int _start;
    private int _end;
    private int _examinedBytes;
    private int _reportedBytes;
    private bool _isReading;
    private bool _hasPendingRead;

    /// <summary>Whether the pending read is a call of <see cref="WaitAsync"/>.</summary>
    private bool _isOnlyWaiting;
    private bool _isEnded;
    private bool _isCanceled;
    private bool _isReaderDone;
    private Exception? _failure;

    /// <summary>Returns how many bytes the handler has not examined, and counts them as examined.</summary>
    public int TakeUnexamined()
    {
        lock (_gate)
        {
            int unexamined = _end - _start - _reportedBytes;
            _reportedBytes += unexamined;
            return unexamined;
        }
    }

    /// <summary>Prepares the object for the body of a new request.</summary>
    public void Open(bool isEmpty)
    {
        lock (_gate)
        {
            _isEnded = isEmpty;
            _isCanceled = _isReaderDone = false;
            _failure = null;
        }
    }

    /// <summary>Frees the memory after the handler has returned. Returns how many bytes were not examined.</summary>
    public int Close()
    {
        lock (_gate)
        {
            int unexamined = _end - _start - _reportedBytes;
            _isReaderDone = true;
            _isReading = _hasPendingRead = false;
            _currentRead = default;
            FreeOldBuffer();
            ReleaseBuffer();
            return unexamined;
        }
    }

    /// <summary>Adds received data. Returns false if the handler no longer reads.</summary>
    public bool Add(ReadOnlySpan<byte> data, bool isEnd)
    {
        lock (_gate)
        {
            if (_isReaderDone || _isEnded)
            {
                return false;
            }

            MakeRoom(data.Length);
            data.CopyTo(_buffer.AsSpan(_end));
            _end += data.Length;
            _isEnded = isEnd;
            CompleteReadNeedsLock();
            return true;
        }
    }

    /// <summary>Ends the body. If the request was aborted, the failure says why.</summary>
    public void End(Exception? failure = null)
    {
        lock (_gate)
        {
            if (!_isEnded || failure is not null)
            {
                _isEnded = true;
                _failure ??= failure;
                CompleteReadNeedsLock();
            }
        }
    }

    public override bool TryRead(out ReadResult result)
    {
        lock (_gate)
        {
            bool isReady = IsReadyNeedsLock();
            result = isReady ? StartReadNeedsLock() : default;
            return isReady;
        }
    }

    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        lock (_gate)
        {
            if (IsReadyNeedsLock())
            {
                return new ValueTask<ReadResult>(StartReadNeedsLock());
            }

            BeginWaitNeedsLock(isOnlyWaiting: false);
        }

        return new ValueTask<ReadResult>(this, Register(cancellationToken));
    }

    /// <summary>
    /// Waits until a read would not wait, or until the token is cancelled. Never throws, so the handler can look for an abort without the
    /// cost of an exception.
    /// </summary>
    public ValueTask WaitAsync(CancellationToken cancellation)
    {
        lock (_gate)
        {
            if (IsReadyNeedsLock())
            {
                return ValueTask.CompletedTask;
            }

            BeginWaitNeedsLock(isOnlyWaiting: true);
        }

        return new ValueTask(this, Register(cancellation));
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        int newlyExamined;
        lock (_gate)
        {
            int consumedCount = (int)_currentRead.Slice(_currentRead.Start, consumed).Length;
            int examinedCount = (int)_currentRead.Slice(_currentRead.Start, examined).Length;
            newlyExamined = Math.Max(0, examinedCount - _reportedBytes);
            _reportedBytes += newlyExamined - consumedCount;
            _examinedBytes = examinedCount - consumedCount;
            _currentRead = default;
            _isReading = false;
            _start += consumedCount;
            FreeOldBuffer();

            if (_start == _end)
            {
                ReleaseBuffer();
            }
        }

        // Examined bytes open the window again even if they are not consumed, because a message may be longer than the window. The code that reads messages limits
        // their length.
        if (newlyExamined > 0)
        {
            onExamined(newlyExamined);
        }
    }

    public override void CancelPendingRead()
    {
        lock (_gate)
        {
            _isCanceled = true;
            CompleteReadNeedsLock();
        }
    }

    public override void Complete(Exception? exception = null)
    {
        lock (_gate)
        {
            _isReaderDone = true;
        }
    }

    ReadResult IValueTaskSource<ReadResult>.GetResult(short token)
    {
        _cancellation.Dispose();
        ReadResult result = _pendingRead.GetResult(token);

        // A stream is reused, and would keep the buffer of this result alive after the pool has dropped it.
        _pendingRead.Reset();
        return result;
    }

    void IValueTaskSource.GetResult(short token) => ((IValueTaskSource<ReadResult>)this).GetResult(token);

    public ValueTaskSourceStatus GetStatus(short token) => _pendingRead.GetStatus(token);

    public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _pendingRead.OnCompleted(continuation, state, token, flags);

    private bool IsReadyNeedsLock() => _end - _start > _examinedBytes || _isEnded || _isCanceled;

    private void BeginWaitNeedsLock(bool isOnlyWaiting)
    {
        _pendingRead.Reset();
        _hasPendingRead = true;
        _isOnlyWaiting = isOnlyWaiting;
    }

    /// <summary>Lets the token end the pending read, and returns the version of that read.</summary>
    private short Register(CancellationToken cancellation)
    {
        _cancellation = cancellation.UnsafeRegister(static (state, token) => ((RequestBody)state!).CancelWait(token), this);
        return _pendingRead.Version;
    }

    private ReadResult StartReadNeedsLock()
    {
        if (_failure is not null)
        {
            throw new IOException(_failure.Message, _failure);
        }

        bool isCanceled = _isCanceled;
        _isCanceled = false;
        _isReading = true;
        _currentRead = new ReadOnlySequence<byte>(_buffer, _start, _end - _start);
        return new ReadResult(_currentRead, isCanceled, _isEnded);
    }

    private void CompleteReadNeedsLock()
    {
        if (!_hasPendingRead || !IsReadyNeedsLock())
        {
            return;
        }

        _hasPendingRead = false;
        if (_isOnlyWaiting)
        {
            _pendingRead.SetResult(default);
        }
        else if (_failure is { } failure)
        {
            _pendingRead.SetException(new IOException(failure.Message, failure));
        }
        else
        {
            _pendingRead.SetResult(StartReadNeedsLock());
        }
    }

    private void CancelWait(CancellationToken token)
    {
        lock (_gate)
        {
            if (!_hasPendingRead)
            {
                return;
            }

            _hasPendingRead = false;
            if (_isOnlyWaiting)
            {
                _pendingRead.SetResult(default);
            }
            else
            {
                _pendingRead.SetException(new OperationCanceledException(token));
            }
        }
    }

    private void MakeRoom(int bytes)
    {
        if (_buffer.Length - _end >= bytes)
        {
            return;
        }

        // The handler may be reading from the old buffer, so that buffer is freed later.
        int unread = _end - _start;
        byte[] larger = Http2Buffers.Pool.Rent(Math.Max(MinBufferBytes, Math.Max(unread * 2, unread + bytes)));
        _buffer.AsSpan(_start, unread).CopyTo(larger);
        if (_buffer.Length > 0 && _isReading && _oldBuffer is null)
        {
            _oldBuffer = _buffer;
        }
        else if (_buffer.Length > 0)
        {
            Http2Buffers.Pool.Return(_buffer);
        }

        _buffer = larger;
        _start = 0;
        _end = unread;
    }

    private void FreeOldBuffer()
    {
        if (_oldBuffer is { } oldBuffer)
        {
            _oldBuffer = null;
            Http2Buffers.Pool.Return(oldBuffer);
        }
    }

    private void ReleaseBuffer()
    {
        if (_buffer.Length > 0)
        {
            Http2Buffers.Pool.Return(_buffer);
        }

        _buffer = [];
        _start = _end = _examinedBytes = _reportedBytes = 0;
    }
}
