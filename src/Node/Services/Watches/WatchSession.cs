using System.Threading.Channels;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine.Watch;

namespace WebEtcd.Node.Services.Watches;

/// <summary>Passes responses through a bounded queue from the watchable store, which must never wait, to a client, which may read slowly.</summary>
internal sealed class WatchSession : IWatchSession, IWatchSink
{
    // etcd's limit for responses that wait for a client.
    private const int MaxPendingResponses = 128;

    private const int MaxPendingForBurstReader = 8192;
    private const int MaxBacklog = 1024;
    private static readonly TimeSpan BacklogPollInterval = TimeSpan.FromMilliseconds(10);

    /// <summary>Clients open a stream again after this code, and go on from their last revision.</summary>
    private static readonly EtcdError EvictedError = new(StatusCode.Unavailable, EtcdErrors.TooManyRequests.Message);

    private readonly ResponseQueue _queue;
    private readonly WatchSessions _sessions;
#pragma warning disable CA2213 // It has no timer, and another thread may cancel it while the session ends.
    private readonly CancellationTokenSource _evicted = new();
#pragma warning restore CA2213
    private readonly Action<WatchSession> _onDispose;
    private readonly ResponseHeaders _headers;
    private readonly CallContext _context;
    private readonly WatchStream _stream;

    /// <summary>Ends the stream when its backlog is empty.</summary>
    private volatile EtcdError? _errorAfterBacklog;
    private volatile bool _isSentAway;

    public WatchSession(
        WatchableStore store,
        ResponseHeaders headers,
        WatchStreamOptions options,
        Authorizer authorizer,
        CallContext context,
        WatchSessions sessions,
        WatcherWakeQueue wakeQueue,
        DateTimeOffset openedAt,
        Action<WatchSession> onDispose)
    {
        OpenedAt = openedAt;
        _onDispose = onDispose;
        _headers = headers;
        _sessions = sessions;
        _context = context;
        int capacity = context.ReadsInBursts ? MaxPendingForBurstReader : MaxPendingResponses;
        _queue = new ResponseQueue(capacity, sessions.Events, wakeQueue, remaining => RefillWhenHalfRead(remaining, capacity / 2));
        _stream = store.OpenStream(this, options);
        Rights = new WatchRights(_stream, authorizer, context, End, EndAfterBacklog);
    }

    public WatchRights Rights { get; }

    public ChannelReader<WatchResponse> Responses => _queue;

    public CancellationToken Evicted => _evicted.Token;

    /// <inheritdoc cref="ResponseQueue.StalledFor"/>
    public TimeSpan StalledFor => _queue.StalledFor;

    public CallContext Caller => _context;

    /// <summary>Unique until the process ends.</summary>
    public long StreamId => _stream.Id;

    public DateTimeOffset OpenedAt { get; }

    /// <summary>Responses that the client has not read yet.</summary>
    public int WaitingResponses => _queue.Count + _stream.Backlog;

    /// <summary>Approximate: read without a lock.</summary>
    public int WatchCount => _stream.WatcherCount;

    /// <inheritdoc cref="WatchStream.MemoryBytes"/>
    public long WatcherBytes => _stream.MemoryBytes;

    public IReadOnlyList<WatcherInfo> Watches() => _stream.Describe();

    public IEnumerable<WatcherInfo> Watches(WatchedKeys keys) => _stream.Describe(keys);

    /// <inheritdoc cref="WatchStream.HasBacklogUpTo"/>
    public bool HasBacklogUpTo(long revision) => _stream.HasBacklogUpTo(revision);

    public QueueState LookAtQueue(long revision) => _queue.Look(revision);

    /// <summary>Cancels a watch on behalf of an administrator; the client gets the reason. False if there is no watch with this id.</summary>
    public bool Cancel(long watchId, string reason) => _stream.Cancel(watchId, reason);

    /// <inheritdoc cref="WatchStream.PrepareResume"/>
    public void PrepareResume() => _stream.PrepareResume();

    public async ValueTask SendAsync(WatchRequest request, CancellationToken cancellation)
    {
        // Responses to requests are never dropped, so no further requests are read from a client that does not read its responses.
        while (_stream.Backlog > MaxBacklog)
        {
            await Task.Delay(BacklogPollInterval, cancellation);
        }

        switch (request.RequestUnionCase)
        {
            case WatchRequest.RequestUnionOneofCase.CreateRequest when !_sessions.Gate.TryPass():
                _stream.Create(request.CreateRequest, WatchRights.ReasonOf(MemoryErrors.NearlyFull));
                break;
            case WatchRequest.RequestUnionOneofCase.CreateRequest:
                await Rights.CreateAsync(request.CreateRequest);
                break;
            case WatchRequest.RequestUnionOneofCase.CancelRequest:
                _stream.Cancel(request.CancelRequest.WatchId);
                break;
            case WatchRequest.RequestUnionOneofCase.ProgressRequest:
                _stream.RequestProgress();
                break;
            default:
                // An empty request is ignored, as etcd does.
                break;
        }
    }

    public bool TrySend(WatchResponse response)
    {
        if (Rights.HasTokenEnded)
        {
            End(EtcdErrors.InvalidAuthToken);
        }

        response.Header = _headers.Fill(response.Header);
        return _queue.TryAdd(response) || ReportNoRoom();
    }

    public bool HasRoomFor(int eventCount, long payloadBytes) => _queue.HasRoomFor(eventCount, payloadBytes) || ReportNoRoom();

    public bool HasRoomForLargeRevision() => _sessions.Events.HeldBytes < _sessions.Events.Share.LimitBytes || ReportNoRoom();

    public void CountFragments(long changeBytes) => _sessions.Events.CountFragments(changeBytes);

    public void MarkProgress() => _queue.MarkProgress();

    /// <summary>Ends the stream at once, to free its memory.</summary>
    public void Evict()
    {
        _queue.Drop(new EtcdException(EvictedError));
        _ = _evicted.CancelAsync();
    }

    /// <summary>Ends the stream with an error after the waiting responses are read.</summary>
    public void End(EtcdError error) => _queue.Complete(new EtcdException(error));

    /// <summary>Like <see cref="End"/>, but the call also ends while a read that hangs holds the lock of the watchers.</summary>
    public void SendAway(EtcdError error)
    {
        _isSentAway = true;
        End(error);
    }

    public ValueTask DisposeAsync()
    {
        _onDispose(this);
        Rights.Dispose();
        if (_isSentAway)
        {
            _sessions.CloseLater(_stream);
        }
        else
        {
            _stream.Dispose();
        }

        _queue.Close();
        return ValueTask.CompletedTask;
    }

    /// <summary>Like <see cref="End"/>, but the client also gets the responses that did not fit into the queue.</summary>
    private void EndAfterBacklog(EtcdError error)
    {
        _errorAfterBacklog = error;
        Interlocked.MemoryBarrier();
        EndIfBacklogIsSent();
    }

    private void EndIfBacklogIsSent()
    {
        if (_errorAfterBacklog is { } error && _stream.Backlog == 0)
        {
            End(error);
        }
    }

    /// <summary>Always returns false.</summary>
    private bool ReportNoRoom()
    {
        if (_queue.IsIdle)
        {
            _sessions.EvictStalledSoon();
        }

        return false;
    }

    /// <summary>
    /// As soon as the client has read half of the queue, makes the store send the responses that did not fit. Otherwise they would wait for the store's next
    /// retry.
    /// </summary>
    private void RefillWhenHalfRead(int remaining, int halfCapacity)
    {
        if (remaining <= halfCapacity && _stream.Backlog > 0 && !_isSentAway)
        {
            _stream.Flush();
        }

        EndIfBacklogIsSent();
    }
}
