using System.Collections.Concurrent;
using Google.Protobuf;
using WebEtcd.Node.Consensus;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Services.Tracing;

/// <summary>Watches the key of a traced put, and notes when each event arrives. A failed watch notes nothing.</summary>
internal sealed class TraceWatcher(TraceRecording recording) : IAsyncDisposable
{
    /// <summary>Other clients may write the key too.</summary>
    private const int MaxEvents = 4096;

    private readonly ConcurrentDictionary<long, TimeSpan> _arrivals = new();
    private IWatchSession? _session;
    private Task _reading = Task.CompletedTask;

    public async Task StartAsync(IWatchService watches, ByteString key, CallContext context)
    {
        try
        {
            _session = watches.Open(context.AsInternal());
            _reading = ReadAsync(_session);
            var request = new WatchRequest { CreateRequest = new WatchCreateRequest { Key = key } };
            await _session.SendAsync(request, context.Cancellation);
        }
        catch (EtcdException)
        {
            // The put is traced without its event.
        }
    }

    public TimeSpan? FindArrival(long revision) => _arrivals.TryGetValue(revision, out TimeSpan at) ? at : null;

    public async ValueTask DisposeAsync()
    {
        await (_session?.DisposeAsync() ?? ValueTask.CompletedTask);
        await _reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task ReadAsync(IWatchSession session)
    {
        await foreach (WatchResponse response in session.Responses.ReadAllAsync().ConfigureAwait(false))
        {
            TimeSpan now = recording.Now;
            foreach (Event change in response.Events.Take(MaxEvents - _arrivals.Count))
            {
                _arrivals[change.Kv.ModRevision] = now;
            }
        }
    }
}
