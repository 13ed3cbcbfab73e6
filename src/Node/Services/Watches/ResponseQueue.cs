using System.Diagnostics.CodeAnalysis;
using System.Threading.Channels;
using System.Threading.Tasks.Sources;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Services.Watches;

/// <summary>
/// Queue of responses for one watch stream, bounded in number and in bytes. Any thread can add responses, and one reader reads them. A
/// response is counted until the reader asks for the next one. <paramref name="wakeQueue"/> resumes the reader on the wake queue's thread,
/// so the reader must not block.
/// </summary>
/// <param name="onRead">Called after each read with the number of responses left, once the queue has refused something.</param>
internal sealed class ResponseQueue(int capacity, QueuedEvents events, WatcherWakeQueue wakeQueue, Action<int> onRead)
    : ChannelReader<WatchResponse>, IValueTaskSource<bool>
{
    /// <summary>After this many rounds without a wait, the reader goes to the end of the wake queue, whose thread it may be holding.</summary>
    private const int MaxRoundsInTurn = 8;

    private readonly Lock _gate = new();
    private readonly Queue<WatchResponse> _responses = new();
    private QueueAccount _account = new(events);
    private ManualResetValueTaskSourceCore<bool> _readerWait;
    private CancellationTokenRegistration _cancellation;
    private CancellationToken _registeredToken;
    private Exception? _error;

    /// <summary>The last response in the queue. Null if that is the last of several fragments, which must keep their common header.</summary>
    private WatchResponse? _lastAdded;
    private bool _expectsFragment;
    private int _roundsInTurn;
    private bool _isCompleted;
    private bool _isReaderWaiting;
    private bool _isQueuedToWake;
    private bool _isCancelled;
    private bool _hasRefused;

    public override bool CanCount => true;

    public override int Count
    {
        get
        {
            lock (_gate)
            {
                return _responses.Count;
            }
        }
    }

    /// <summary>See <see cref="QueueAccount.StalledFor"/>. A reader that has asked for more waits for this member, not for its client.</summary>
    public TimeSpan StalledFor
    {
        get
        {
            lock (_gate)
            {
                return _isReaderWaiting ? TimeSpan.Zero : _account.StalledFor;
            }
        }
    }

    /// <summary>Whether the client has read everything. If a response is refused then, other streams hold the memory.</summary>
    public bool IsIdle
    {
        get
        {
            lock (_gate)
            {
                return !_isCompleted && _responses.Count == 0 && !_account.IsCounted;
            }
        }
    }

    /// <inheritdoc cref="QueueAccount.MarkProgress"/>
    public void MarkProgress() => _account.MarkProgress();

    /// <summary>A completed queue counts as having events, because it may have dropped them.</summary>
    public QueueState Look(long revision)
    {
        lock (_gate)
        {
            bool hasEvents = _isCompleted
                || _responses.Any(response => response.Events is [var first, ..] && first.Kv.ModRevision <= revision);

            // Each call of WaitToReadAsync changes one of the two numbers.
            return new QueueState(hasEvents, _isReaderWaiting ? null : (_readerWait.Version * MaxRoundsInTurn) + _roundsInTurn);
        }
    }

    /// <summary>
    /// False if the queue is completed, or full and unable to merge the response into its last one. Only a full queue merges, because some
    /// programs read only the first event of a response, and etcd sends one response for each write.
    /// </summary>
    public bool TryAdd(WatchResponse response)
    {
        lock (_gate)
        {
            bool isFull = _responses.Count == capacity;
            if (_isCompleted || (isFull && _lastAdded?.CanJoin(response) != true) || !_account.TryAdd(response, _responses.Count == 0))
            {
                _hasRefused = true;
                return false;
            }

            if (isFull)
            {
                _lastAdded!.Join(response);
                return true;
            }

            _responses.Enqueue(response);
            _lastAdded = _expectsFragment ? null : response;
            _expectsFragment = response.Fragment;
            WakeReaderLocked();
            return true;
        }
    }

    /// <summary>Whether such a response fits for certain. Otherwise history would be read again and again in vain.</summary>
    public bool HasRoomFor(int eventCount, long payloadBytes)
    {
        long bytes = QueuedEvents.MostBytesOf(eventCount, payloadBytes);
        lock (_gate)
        {
            bool hasRoom = !_isCompleted && _responses.Count <= capacity / 2 && _account.HasRoom(bytes, bytes, _responses.Count == 0);
            _hasRefused |= !hasRoom;
            return hasRoom;
        }
    }

    /// <summary>Rejects further responses. The reader still gets the waiting responses, and then the error.</summary>
    public void Complete(Exception? error = null)
    {
        lock (_gate)
        {
            if (!_isCompleted)
            {
                _isCompleted = true;
                _error = error;
                WakeReaderLocked();
            }
        }
    }

    /// <summary>Like <see cref="Complete"/>, and stops counting the waiting responses, since they may never be read.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _account.Close(_responses);
            _cancellation.Unregister();
            Complete();
        }
    }

    /// <summary>Like <see cref="Complete"/>, but drops the waiting responses and releases all memory.</summary>
    public void Drop(Exception? error = null)
    {
        lock (_gate)
        {
            _account.Close(_responses);
            _responses.Clear();
            _lastAdded = null;
            Complete(error);
        }
    }

    public override bool TryRead([MaybeNullWhen(false)] out WatchResponse item)
    {
        bool isRead;
        int remaining;
        lock (_gate)
        {
            isRead = TryTakeLocked(out item);
            if (!_hasRefused)
            {
                return isRead;
            }

            remaining = _responses.Count;
        }

        onRead(remaining);
        return isRead || (remaining == 0 && TryReadAgain(out item));
    }

    public override ValueTask<bool> WaitToReadAsync(CancellationToken cancellationToken = default)
    {
        if (cancellationToken.IsCancellationRequested)
        {
            return ValueTask.FromCanceled<bool>(cancellationToken);
        }

        lock (_gate)
        {
            _account.EndSending();
            if (_isCompleted || (_responses.Count > 0 && ++_roundsInTurn < MaxRoundsInTurn))
            {
                return _responses.Count == 0 && _error is { } error ? ValueTask.FromException<bool>(error) : new ValueTask<bool>(_responses.Count > 0);
            }

            if (cancellationToken != _registeredToken)
            {
                RegisterLocked(cancellationToken);
            }

            if (_isCancelled)
            {
                return ValueTask.FromCanceled<bool>(cancellationToken);
            }

            _readerWait.Reset();
            _isReaderWaiting = true;
            _roundsInTurn = 0;
            if (_responses.Count > 0)
            {
                WakeReaderLocked();
            }

            return new ValueTask<bool>(this, _readerWait.Version);
        }
    }

    /// <summary>Resumes the reader on this thread. Called by the wake queue.</summary>
    public void Wake()
    {
        bool hasMore;
        Exception? error;
        lock (_gate)
        {
            _isQueuedToWake = false;
            if (!_isReaderWaiting)
            {
                return;
            }

            _isReaderWaiting = false;
            hasMore = _responses.Count > 0;
            error = _isCancelled ? new OperationCanceledException("The wait was cancelled.") : hasMore ? null : _error;
        }

        if (error is null)
        {
            _readerWait.SetResult(hasMore);
        }
        else
        {
            _readerWait.SetException(error);
        }
    }

    bool IValueTaskSource<bool>.GetResult(short token) => _readerWait.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<bool>.GetStatus(short token) => _readerWait.GetStatus(token);

    void IValueTaskSource<bool>.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _readerWait.OnCompleted(continuation, state, token, flags);

    private bool TryReadAgain([MaybeNullWhen(false)] out WatchResponse item)
    {
        lock (_gate)
        {
            return TryTakeLocked(out item);
        }
    }

    private bool TryTakeLocked([MaybeNullWhen(false)] out WatchResponse item)
    {
        if (!_responses.TryDequeue(out item))
        {
            _account.EndSending();
            return false;
        }

        _account.BeginSending(item);
        _lastAdded = _responses.Count == 0 ? null : _lastAdded;
        return true;
    }

    /// <summary>The registration serves all waits with this token. One for each wait would cost every event several cache misses.</summary>
    private void RegisterLocked(CancellationToken token)
    {
        _cancellation.Unregister();
        _registeredToken = token;
        _isCancelled = false;
        _cancellation = token.UnsafeRegister(static (state, cancelled) => ((ResponseQueue)state!).Cancel(cancelled), this);
    }

    private void Cancel(CancellationToken token)
    {
        lock (_gate)
        {
            if (token == _registeredToken)
            {
                _isCancelled = true;
                WakeReaderLocked();
            }
        }
    }

    private void WakeReaderLocked()
    {
        if (_isReaderWaiting && !_isQueuedToWake)
        {
            _isQueuedToWake = true;
            wakeQueue.Add(this);
        }
    }
}

/// <summary>A look at a <see cref="ResponseQueue"/>.</summary>
/// <param name="HasEvents">Whether events up to the revision in question are in the queue.</param>
/// <param name="BusyRound">Changes whenever the reader asks for more; null while the reader waits for responses.</param>
internal readonly record struct QueueState(bool HasEvents, int? BusyRound);
