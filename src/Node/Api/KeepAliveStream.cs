using WebEtcd.Node.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Api;

/// <summary>
/// Serves a stream of lease renewals. Each renewal begins as soon as it is read, because it counts from then. The responses keep the order of
/// the requests, on which clients rely. The first error ends the stream, after the responses before it.
/// </summary>
internal abstract class KeepAliveStream(RenewalMemory memory)
{
    /// <summary>Limits the buffer of responses, and lets a client that does not read stop its stream.</summary>
    private const int MaxUnflushed = 64;

    private const ConfigureAwaitOptions IgnoreErrors = ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext;

    /// <summary>All but the first have taken memory.</summary>
    private readonly Queue<Task<LeaseKeepAliveResponse>> _renewals = [];

    private Task<LeaseKeepAliveRequest?>? _nextRequest;

    /// <param name="waiting">Ends the wait for the next request. Renewals that have begun are still answered.</param>
    public async Task RunAsync(CallContext context, CancellationToken waiting)
    {
        using var renewalsEnd = CancellationTokenSource.CreateLinkedTokenSource(context.Cancellation);
        using var readingEnd = CancellationTokenSource.CreateLinkedTokenSource(renewalsEnd.Token, waiting);
        try
        {
            await ServeAsync(context.WithCancellation(renewalsEnd.Token), readingEnd.Token);
        }
        finally
        {
            // Nothing may touch the stream after this method, because the connection reuses it.
            Cancel(renewalsEnd);
            await (_nextRequest ?? Task.CompletedTask).ConfigureAwait(IgnoreErrors);
            while (_renewals.Count > 0)
            {
                await ((Task)Dequeue()).ConfigureAwait(IgnoreErrors);
            }
        }
    }

    /// <summary>Returns null at the end of the input. A read may be pending while responses are written.</summary>
    protected abstract ValueTask<LeaseKeepAliveRequest?> ReadAsync(CancellationToken cancellation);

    protected abstract ValueTask<LeaseKeepAliveResponse> RenewAsync(LeaseKeepAliveRequest request, CallContext context);

    protected abstract ValueTask WriteAsync(LeaseKeepAliveResponse response);

    protected virtual ValueTask FlushAsync() => ValueTask.CompletedTask;

    /// <summary>Runs the callbacks on this thread, which the simulation requires.</summary>
    private static void Cancel(CancellationTokenSource source) => source.Cancel();

    private async Task ServeAsync(CallContext context, CancellationToken reading)
    {
        int unflushed = 0;
        bool hasFailed = false;
        _nextRequest = ReadAsync(reading).AsTask();
        while (true)
        {
            // Decide by one look at each task, because they complete on other threads.
            bool isRead = _nextRequest.IsCompleted;
            bool isAnswered = _renewals.TryPeek(out Task<LeaseKeepAliveResponse>? first) && first.IsCompleted;
            if (isAnswered && unflushed < MaxUnflushed)
            {
                await WriteAsync(await Dequeue());
                unflushed++;
            }
            else if (!isAnswered && isRead && !hasFailed && _nextRequest.IsCompletedSuccessfully && await _nextRequest is { } request && TryTakeMemory())
            {
                Task<LeaseKeepAliveResponse> renewal = BeginAsync(request.ID, context);
                _renewals.Enqueue(renewal);
                hasFailed = renewal.IsFaulted;
                _nextRequest = hasFailed ? _nextRequest : ReadAsync(reading).AsTask();
            }
            else if (unflushed > 0)
            {
                unflushed = 0;
                await FlushAsync();
            }
            else if (first is not null)
            {
                await (isRead ? first : (Task)Task.WhenAny(first, _nextRequest)).ConfigureAwait(IgnoreErrors);
            }
            else if (await _nextRequest is null)
            {
                return;
            }
        }
    }

    /// <summary>Makes a new request, because the client's may carry unknown fields of any size.</summary>
    private async Task<LeaseKeepAliveResponse> BeginAsync(long id, CallContext context) =>
        await RenewAsync(new LeaseKeepAliveRequest { ID = id }, context);

    private bool TryTakeMemory() => _renewals.Count == 0 || memory.TryTake(heldByStream: _renewals.Count - 1);

    private Task<LeaseKeepAliveResponse> Dequeue()
    {
        if (_renewals.Count > 1)
        {
            memory.Release();
        }

        return _renewals.Dequeue();
    }
}
