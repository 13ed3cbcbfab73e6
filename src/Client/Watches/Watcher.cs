using Google.Protobuf;
using Grpc.Core;
using WebEtcd.Client.Calls;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Client;

/// <summary>A watch that moves to another member after a failure, and continues with the first revision that it has not returned yet.</summary>
/// <param name="seenRevision">A revision that the cluster is known to have reached; 0 for none. A program may watch from a future revision.</param>
internal sealed class Watcher(EtcdClient client, EtcdRange range, long firstRevision, long seenRevision, bool withPrevious) : IDisposable
{
    private readonly CallRunner _runner = client.Runner;
    private readonly Backoff _backoff = new(client.Runner.Endpoints.Count);
    private AsyncDuplexStreamingCall<WatchRequest, WatchResponse>? _call;
    private Calls.Endpoint? _endpoint;
    private string? _token;
    private long _nextRevision = firstRevision;
    private long _seenRevision = seenRevision;
    private CancellationToken _left;
    private bool _hasRenewedToken;
    private int _untrustedCount;

    /// <summary>Returns the next changes: one or more revisions, each of them complete.</summary>
    /// <exception cref="EtcdCompactedException">The next changes are compacted, or the revision has fallen.</exception>
    /// <exception cref="EtcdException">The server refused the watch.</exception>
    public async Task<IReadOnlyList<EtcdEvent>> ReadAsync(CancellationToken cancellationToken)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _runner.Disposed);
        while (true)
        {
            try
            {
                end.Token.ThrowIfCancellationRequested();
                WatchResponse answer = await ReceiveAsync(end.Token).ConfigureAwait(false);
                if (ProcessResponse(answer) is { Length: > 0 } changes)
                {
                    return changes;
                }

                if (answer.Created && answer.Header.Revision < _seenRevision)
                {
                    await ThrowIfRevisionFellAsync(end.Token).ConfigureAwait(false);
                }
            }
            catch (EtcdException error) when (error.IsTransient)
            {
                // The revision could not be checked. The next stream checks it again.
                Close();
                await _backoff.WaitAsync(end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (Exception error) when (CallFaults.IsFault(error))
            {
                Close();
                cancellationToken.ThrowIfCancellationRequested();
                ObjectDisposedException.ThrowIf(_runner.Disposed.IsCancellationRequested, typeof(EtcdClient));
                if (!_left.IsCancellationRequested)
                {
                    await RecoverAsync(CallFaults.ToRpcException(error), end.Token).ConfigureAwait(false);
                }
            }
        }
    }

    public void Dispose() => Close();

    private async Task<WatchResponse> ReceiveAsync(CancellationToken cancellationToken)
    {
        if (_call is null)
        {
            _endpoint = _runner.Chooser.Current;
            _left = _endpoint.Left;
        }

        using var untilLeft = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _left);
        using IDisposable? checks = _runner.Chooser.CheckWhileWaiting(_endpoint!, _call is null ? MemberChooser.SlowCall : MemberChooser.QuietWatch);
        _call ??= await OpenAsync(_endpoint!, untilLeft.Token).ConfigureAwait(false);
        bool isOpen = await _call.ResponseStream.MoveNext(untilLeft.Token).ConfigureAwait(false);
        return isOpen ? _call.ResponseStream.Current : throw new RpcException(new Status(StatusCode.Unavailable, "the member ended the watch"));
    }

    // The member may only be behind, so a linearizable read decides. The cluster's ID cannot: etcd keeps it in a restore.
    private async Task ThrowIfRevisionFellAsync(CancellationToken cancellationToken)
    {
        long current = (await client.CountKeysAsync(range, cancellationToken).ConfigureAwait(false)).Header.Revision;
        if (current < _seenRevision)
        {
            _runner.Log.RevisionFell(_seenRevision, current);
            throw new EtcdCompactedException($"the cluster's revision has fallen from {_seenRevision} to {current}, as after a restore", current + 1);
        }
    }

    private async Task<AsyncDuplexStreamingCall<WatchRequest, WatchResponse>> OpenAsync(Calls.Endpoint endpoint, CancellationToken cancellationToken)
    {
        (CallOptions options, _token) = await _runner.CreateStreamOptionsAsync(endpoint, cancellationToken).ConfigureAwait(false);
        // The stream outlives the call that opens it.
        AsyncDuplexStreamingCall<WatchRequest, WatchResponse> call = endpoint.Watches.Watch(options.WithCancellationToken(_runner.Disposed));
        try
        {
            (ByteString key, ByteString end) = range.ToWire();
            // While no key changes, progress notifications raise the revision to resume from, so that a compaction does not pass it.
            WatchCreateRequest create = new() { Key = key, RangeEnd = end, StartRevision = _nextRevision, PrevKv = withPrevious, ProgressNotify = true };
            await call.RequestStream.WriteAsync(new WatchRequest { CreateRequest = create }, cancellationToken).ConfigureAwait(false);
            return call;
        }
        catch
        {
            call.Dispose();
            throw;
        }
    }

    private EtcdEvent[] ProcessResponse(WatchResponse answer)
    {
        if (answer.CompactRevision != 0)
        {
            throw answer.CancelReason.Length > 0
                ? new EtcdCompactedException(answer.CancelReason, answer.CompactRevision)
                : new EtcdCompactedException(answer.CompactRevision);
        }

        if (answer.Canceled)
        {
            string reason = answer.CancelReason.Length > 0 ? answer.CancelReason : "the member canceled the watch";
            throw new RpcException(new Status(reason.Contains("permission denied", StringComparison.Ordinal) ? StatusCode.PermissionDenied : StatusCode.Unavailable, reason));
        }

        (_hasRenewedToken, _untrustedCount) = (false, 0);
        _runner.RecordResponse(_endpoint!);
        _backoff.RecordResponse();
        _seenRevision = Math.Max(_seenRevision, answer.Header.Revision);
        // After a switch to a member that is behind, the watch may repeat changes that were already returned.
        EtcdEvent[] changes = [.. answer.Events.Where(change => change.Kv.ModRevision >= _nextRevision).Select(EtcdEvent.Of)];
        if (changes.Length > 0)
        {
            _nextRevision = changes[^1].Revision + 1;
        }
        else if (!answer.Created)
        {
            _nextRevision = Math.Max(_nextRevision, answer.Header.Revision + 1);
        }

        return changes;
    }

    private async Task RecoverAsync(RpcException? error, CancellationToken cancellationToken)
    {
        CallFault fault = error is null ? CallFault.MaybeExecuted : CallFaults.Classify(error);
        if (fault == CallFault.StaleToken && !_hasRenewedToken)
        {
            _hasRenewedToken = true;
            _runner.ForgetToken(_token);
        }
        else if (fault is CallFault.MaybeExecuted or CallFault.NotExecuted || fault == CallFault.Untrusted && ++_untrustedCount < _runner.Endpoints.Count)
        {
            await _runner.SwitchMemberAsync(_endpoint!, error, _backoff, cancellationToken).ConfigureAwait(false);
        }
        else
        {
            throw CallFaults.ToException(error!, _endpoint!.Address);
        }
    }

    private void Close()
    {
        _call?.Dispose();
        _call = null;
    }
}
