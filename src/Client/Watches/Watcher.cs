using Google.Protobuf;
using Grpc.Core;
using WebEtcd.Client.Calls;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Client;

/// <summary>A watch that moves to another member after a failure, and continues with the first revision that it has not returned yet.</summary>
internal sealed class Watcher(CallRunner runner, EtcdRange range, long firstRevision, bool withPrevious) : IDisposable
{
    private readonly Backoff _backoff = new(runner.Endpoints.Count);
    private AsyncDuplexStreamingCall<WatchRequest, WatchResponse>? _call;
    private Calls.Endpoint? _endpoint;
    private string? _token;
    private long _nextRevision = firstRevision;
    private bool _hasRenewedToken;
    private int _untrustedCount;

    /// <summary>Returns the next changes: one or more revisions, each of them complete.</summary>
    /// <exception cref="EtcdCompactedException">The next changes are compacted.</exception>
    /// <exception cref="EtcdException">The server refused the watch.</exception>
    public async Task<IReadOnlyList<EtcdEvent>> ReadAsync(CancellationToken cancellationToken)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, runner.Disposed);
        while (true)
        {
            try
            {
                end.Token.ThrowIfCancellationRequested();
                _call ??= await OpenAsync(runner.Endpoints.Current, end.Token).ConfigureAwait(false);
                bool isOpen = await _call.ResponseStream.MoveNext(end.Token).ConfigureAwait(false);
                WatchResponse answer = isOpen ? _call.ResponseStream.Current : throw new RpcException(new Status(StatusCode.Unavailable, "the member ended the watch"));
                if (ProcessResponse(answer) is { Length: > 0 } changes)
                {
                    return changes;
                }
            }
            catch (Exception error) when (CallFaults.IsFault(error))
            {
                Close();
                cancellationToken.ThrowIfCancellationRequested();
                ObjectDisposedException.ThrowIf(runner.Disposed.IsCancellationRequested, typeof(EtcdClient));
                await RecoverAsync(CallFaults.ToRpcException(error), end.Token).ConfigureAwait(false);
            }
        }
    }

    public void Dispose() => Close();

    private async Task<AsyncDuplexStreamingCall<WatchRequest, WatchResponse>> OpenAsync(Calls.Endpoint endpoint, CancellationToken cancellationToken)
    {
        _endpoint = endpoint;
        (CallOptions options, _token) = await runner.CreateStreamOptionsAsync(endpoint, cancellationToken).ConfigureAwait(false);
        // The stream outlives the call that opens it.
        AsyncDuplexStreamingCall<WatchRequest, WatchResponse> call = endpoint.Watches.Watch(options.WithCancellationToken(runner.Disposed));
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
        runner.RecordResponse(_endpoint!);
        _backoff.RecordResponse();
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
            runner.ForgetToken(_token);
        }
        else if (fault is CallFault.MaybeExecuted or CallFault.NotExecuted || fault == CallFault.Untrusted && ++_untrustedCount < runner.Endpoints.Count)
        {
            await runner.SwitchMemberAsync(_endpoint!, error, _backoff, cancellationToken).ConfigureAwait(false);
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
