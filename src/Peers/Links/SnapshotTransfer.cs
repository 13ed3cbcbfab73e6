using WebEtcd.Peers.Protocol;
using WebEtcd.Raft;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Peers.Links;

/// <summary>
/// Sends one snapshot to a peer. After a lost connection it dials again and continues where the receiver stopped. Fails after
/// <see cref="PeerTransportOptions.SnapshotRetryTime"/> without progress.
/// </summary>
internal sealed class SnapshotTransfer(ulong peer, Message message, PeerRoute route, PeerContext context, LinkState state)
{
    private static readonly TimeSpan RefreshTimeout = TimeSpan.FromSeconds(2);

    private readonly CancellationTokenSource _cancellation = CancellationTokenSource.CreateLinkedTokenSource(context.Stopping);
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Backoff _backoff = new(context.Options.MinBackoff, context.Options.MaxBackoff, Random.Shared);
    private readonly LogDeduplicator<ulong> _loggedErrors = new();
    private readonly MonotonicMoment _start = new(context.Clock.Time);
    private volatile SnapshotAttempt? _attempt;
    private volatile TransferView _view = new() { Index = message.Snapshot?.Metadata.Index ?? 0 };
    private long _sentBytes;
    private long _totalBytes;

    public bool IsRunning => !_ended.Task.IsCompleted;

    public SnapshotProgress Progress => new(Interlocked.Read(ref _sentBytes), Interlocked.Read(ref _totalBytes));

    /// <summary>Its sizes include the manifest, as the size of a member's own snapshot does.</summary>
    public TransferView View
    {
        get
        {
            TransferView view = _view with { StartedAt = _start.WallTime };
            (long sent, long total) = Progress;
            bool isInstalled = view is { IsRunning: false, Failure: "" };
            return view with { SentBytes = isInstalled ? view.Bytes : sent > 0 && view.Bytes > 0 ? view.Bytes - (total - sent) : 0 };
        }
    }

    /// <summary>Completes when the transfer has ended.</summary>
    public Task Ended => _ended.Task;

    /// <summary>Valid when the transfer has ended: when that was, and why it has failed.</summary>
    public (long AtMs, string? Failure) End { get; private set; }

    private ulong Index => message.Snapshot?.Metadata.Index ?? 0;

    public void Start() => _ = Task.Run(RunAsync);

    public void Sweep(long nowMs) => _attempt?.Sweep(nowMs);

    public void Cancel() => _ = _cancellation.CancelAsync();

    private async Task RunAsync()
    {
        string? failure;
        try
        {
            failure = await DeliverAsync();
        }
#pragma warning disable CA1031 // Reading the snapshot can fail in any way, and Raft must get the result.
        catch (Exception e)
#pragma warning restore CA1031
        {
            failure = e.Message;
        }

        if (!_cancellation.IsCancellationRequested)
        {
            Report(failure);
        }

        _view = _view with { Duration = _start.Age, Failure = failure ?? "" };
        End = (context.Clock.NowMs, failure);
        _ended.TrySetResult();
    }

    private void Report(string? failure)
    {
        if (failure is null)
        {
            context.Meters.Of(peer).SnapshotsSent.Add();
            PeerLog.SnapshotDelivered(context.Logger, peer, Index);
        }
        else
        {
            context.Meters.Of(peer).SnapshotsFailed.Add();
            PeerLog.SnapshotFailed(context.Logger, peer, Index, failure);
        }

        context.Handler.ReportSnapshot(peer, failure is null);
    }

    /// <summary>Returns null if the peer has installed the snapshot, otherwise the reason of the failure.</summary>
    private async Task<string?> DeliverAsync()
    {
        await context.Handler.RefreshSnapshotAsync().WaitAsync(RefreshTimeout, context.Clock.Time, _cancellation.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _cancellation.Token.ThrowIfCancellationRequested();
        using ISnapshotSource? source = context.Handler.OpenSnapshot(Index);
        if (source is null)
        {
            return "there is no snapshot of this index or a later one";
        }

        Interlocked.Exchange(ref _totalBytes, source.Length);
        _view = _view with { Index = source.Index, Bytes = source.Manifest.Length + source.Length };
        PeerLog.SnapshotStarts(context.Logger, peer, Index, source.Length);
        long mostSentBytes = -1;
        long lastProgressMs = context.Clock.NowMs;
        while (true)
        {
            string failure;
            try
            {
                await AttemptAsync(source);
                return null;
            }
            catch (SnapshotRejectedException e)
            {
                context.Handler.ReportSnapshotRejected();
                return e.Message;
            }
            catch (Exception e) when (e is PeerRefusedException || PeerFailure.IsConnectionLoss(e))
            {
                _cancellation.Token.ThrowIfCancellationRequested();
                failure = e.Message;
            }

            if (_sentBytes > mostSentBytes)
            {
                (mostSentBytes, lastProgressMs) = (_sentBytes, context.Clock.NowMs);
                _backoff.Reset();
            }

            if (context.Clock.NowMs - lastProgressMs >= (long)context.Options.SnapshotRetryTime.TotalMilliseconds)
            {
                return failure;
            }

            LogInterruption(failure);
            await Task.Delay(_backoff.Next(), context.Clock.Time, _cancellation.Token);
        }
    }

    private async Task AttemptAsync(ISnapshotSource source)
    {
        DialTarget target = route.Target ?? throw new IOException("the peer has no URL");
        using PeerConnection connection =
            await route.Connections.DialAsync(target, ChannelKind.Snapshot, SnapshotAttempt.MaxAnswerBytes, _cancellation.Token);
        await using CancellationTokenRegistration abort =
            _cancellation.Token.UnsafeRegister(static connectionState => ((PeerConnection)connectionState!).Abort("the transfer was given up"), connection);
        var attempt = new SnapshotAttempt(peer, connection, context, state, sentBytes => Interlocked.Exchange(ref _sentBytes, sentBytes));
        _attempt = attempt;
        try
        {
            await attempt.RunAsync(new SnapshotHeader(message, source.Manifest, source.Length), source, _cancellation.Token);
        }
        catch (Exception e) when (PeerFailure.IsConnectionLoss(e) && connection.AbortReason is { } reason)
        {
            throw new IOException(reason, e);
        }
        finally
        {
            _attempt = null;
        }
    }

    private void LogInterruption(string failure)
    {
        if (_loggedErrors.IsNew(peer, failure))
        {
            PeerLog.SnapshotInterrupted(context.Logger, peer, _sentBytes, _totalBytes, failure);
        }
    }
}

/// <summary>Sends snapshots to one peer. A new transfer cancels the previous one, whose result is then not reported to Raft.</summary>
internal sealed class SnapshotSender(ulong peer, PeerRoute route, PeerContext context, LinkState state)
{
    /// <summary>A peer that has needed no further snapshot for this long has ended a series.</summary>
    private const long SeriesPauseMs = 60_000;

    private readonly Lock _gate = new();
    private SnapshotTransfer? _current;
    private SnapshotSeries? _series;
    private bool _stopped;

    /// <summary>Null if no snapshot is being sent.</summary>
    public SnapshotProgress? Progress => Volatile.Read(ref _current) is { IsRunning: true } current ? current.Progress : null;

    public TransferView? Transfer => Volatile.Read(ref _current)?.View;

    public SnapshotSeries? Series
    {
        get
        {
            lock (_gate)
            {
                return _current is not { IsRunning: false, End: var end } ? _series
                    : context.Clock.NowMs - end.AtMs < SeriesPauseMs ? _series! with { LastFailure = end.Failure }
                    : null;
            }
        }
    }

    public void Start(Message message)
    {
        var transfer = new SnapshotTransfer(peer, message, route, context, state);
        lock (_gate)
        {
            if (_stopped)
            {
                return;
            }

            _series = Series is { } series ? series with { Count = series.Count + 1 } : new SnapshotSeries(1, null);
            _current?.Cancel();
            _current = transfer;
        }

        transfer.Start();
    }

    public void Sweep(long nowMs) => Volatile.Read(ref _current)?.Sweep(nowMs);

    public void Stop()
    {
        lock (_gate)
        {
            _stopped = true;
            _current?.Cancel();
        }
    }

    /// <summary>Completes when the transfer has ended. Call after <see cref="Stop"/>.</summary>
    public Task WaitForEndAsync() => Volatile.Read(ref _current)?.Ended ?? Task.CompletedTask;
}
