using System.Threading.Channels;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.StateMachine.Watch;

namespace WebEtcd.Simulation.Tests.Locks;

/// <summary>A member's key service behind a busy thread pool: any step of a call can start late, so the steps of two calls mix in every order.</summary>
internal sealed class DelayedKeys(QueueRun run, MemberLife life) : IKeyValueService
{
    public async ValueTask<RangeResponse> RangeAsync(RangeRequest request, CallContext context)
    {
        await DelayAsync();
        return await life.Services.Keys.RangeAsync(request, context);
    }

    public async ValueTask<TxnResponse> TxnAsync(TxnRequest request, CallContext context)
    {
        await DelayAsync();
        return await run.Tampering.TxnAsync(life.Services.Keys, request, context);
    }

    public ValueTask<DeleteRangeResponse> DeleteRangeAsync(DeleteRangeRequest request, CallContext context) =>
        life.Services.Keys.DeleteRangeAsync(request, context);

    public ValueTask<PutResponse> PutAsync(PutRequest request, CallContext context) => life.Services.Keys.PutAsync(request, context);

    public ValueTask<CompactionResponse> CompactAsync(CompactionRequest request, CallContext context) => throw new NotSupportedException();

    private Task DelayAsync() => Task.Delay(TimeSpan.FromMicroseconds(run.DrawDelayUs()), life.Member.Time);
}

/// <summary>Watches a member's store. The product's sessions wake their readers on the real thread pool, which a seed cannot replay.</summary>
internal sealed class SimulatedWatches(MemberLife life) : IWatchService
{
    public IWatchSession Open(CallContext context) => new Session(life.State.Watches);

    private sealed class Session : IWatchSession, IWatchSink
    {
        private readonly Channel<WatchResponse> _responses = Channel.CreateUnbounded<WatchResponse>();
        private readonly WatchStream _stream;

        public Session(WatchableStore store) => _stream = store.OpenStream(this, new WatchStreamOptions());

        public ChannelReader<WatchResponse> Responses => _responses.Reader;

        public bool TrySend(WatchResponse response) => _responses.Writer.TryWrite(response);

        public ValueTask SendAsync(WatchRequest request, CancellationToken cancellation)
        {
            _stream.Create(request.CreateRequest);
            return ValueTask.CompletedTask;
        }

        public ValueTask DisposeAsync()
        {
            _stream.Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
