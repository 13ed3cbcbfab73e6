using System.Threading.Channels;
using WebEtcd.Node.Api;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Services;

public sealed class KeepAliveStreamTests
{
    private readonly MemoryBudget _budget = new(Ceilings.HeapOf(Ceilings.MinLimitBytes));
    private readonly RenewalMemory _memory;

    public KeepAliveStreamTests() => _memory = new RenewalMemory(_budget);

    [Fact]
    public async Task Renewals_begin_at_once_and_are_answered_in_order()
    {
        ScriptedStream stream = Start(requests: 3);
        Assert.Equal(3, stream.Begun.Count);
        stream.Answer(2);
        stream.Answer(1);
        Assert.Empty(stream.Written);

        stream.Answer(0);
        stream.Requests.Complete();
        await stream.Run.Soon();
        Assert.Equal([0, 1, 2], stream.Written);
        Assert.Equal(0, _budget.Clients.UsedBytes);
    }

    [Fact]
    public async Task Reading_ahead_is_limited_in_bytes_and_leaves_memory_for_other_streams()
    {
        long limitBytes = _budget.Of(Ceilings.WaitingRenewals);
        ScriptedStream first = Start(requests: 10_000);
        Assert.Equal(limitBytes / 2, _budget.Clients.UsedBytes);

        ScriptedStream[] others = [.. Enumerable.Range(0, 20).Select(_ => Start(requests: 1000))];
        Assert.InRange(others[0].Begun.Count, 300, 400);
        Assert.Single(others[^1].Begun);
        Assert.InRange(_budget.Clients.UsedBytes, 0, limitBytes);

        foreach (ScriptedStream stream in others.Append(first))
        {
            stream.Begun[0].SetException(new EtcdException(EtcdErrors.Timeout));
            await Assert.ThrowsAsync<EtcdException>(() => stream.Run.Soon());
        }

        Assert.Equal(0, _budget.Clients.UsedBytes);
    }

    [Fact]
    public async Task An_error_ends_the_stream_after_the_earlier_responses_and_cancels_the_rest()
    {
        ScriptedStream stream = Start(requests: 3);
        stream.Begun[1].SetException(new EtcdException(EtcdErrors.Timeout));
        stream.Answer(0);

        Assert.Equal(EtcdErrors.Timeout, (await Assert.ThrowsAsync<EtcdException>(() => stream.Run.Soon())).Error);
        Assert.Equal([0], stream.Written);
        Assert.False(stream.IsReading);
    }

    [Fact]
    public async Task No_request_is_read_behind_a_denied_one()
    {
        ScriptedStream stream = Start(requests: 100, deniedId: 1);
        Assert.Single(stream.Begun);
        stream.Answer(0);

        Assert.Equal(EtcdErrors.PermissionDenied, (await Assert.ThrowsAsync<EtcdException>(() => stream.Run.Soon())).Error);
        Assert.Single(stream.Begun);
    }

    [Fact]
    public async Task Renewals_before_a_bad_request_are_still_answered()
    {
        ScriptedStream stream = Start(requests: 1);
        stream.Requests.Complete(new InvalidDataException());
        stream.Answer(0);

        await Assert.ThrowsAsync<InvalidDataException>(() => stream.Run.Soon());
        Assert.Equal([0], stream.Written);
    }

    private ScriptedStream Start(int requests, long deniedId = -1)
    {
        var stream = new ScriptedStream(_memory, deniedId);
        for (int id = 0; id < requests; id++)
        {
            stream.Requests.TryWrite(id);
        }

        // It runs on this thread until it has to wait.
        stream.Run = stream.RunAsync(CallContext.None, CancellationToken.None);
        return stream;
    }

    private sealed class ScriptedStream(RenewalMemory memory, long deniedId) : KeepAliveStream(memory)
    {
        private readonly Channel<long> _requests = Channel.CreateUnbounded<long>();

        public ChannelWriter<long> Requests => _requests.Writer;

        public List<TaskCompletionSource> Begun { get; } = [];

        public List<long> Written { get; } = [];

        public bool IsReading { get; private set; }

        public Task Run { get; set; } = Task.CompletedTask;

        public void Answer(int id) => Begun[id].SetResult();

        protected override async ValueTask<LeaseKeepAliveRequest?> ReadAsync(CancellationToken cancellation)
        {
            IsReading = true;
            try
            {
                bool hasRequest = await _requests.Reader.WaitToReadAsync(cancellation);
                return hasRequest ? new LeaseKeepAliveRequest { ID = await _requests.Reader.ReadAsync(cancellation) } : null;
            }
            finally
            {
                IsReading = false;
            }
        }

        protected override async ValueTask<LeaseKeepAliveResponse> RenewAsync(LeaseKeepAliveRequest request, CallContext context)
        {
            if (request.ID == deniedId)
            {
                throw new EtcdException(EtcdErrors.PermissionDenied);
            }

            var answer = new TaskCompletionSource();
            Begun.Add(answer);
            await answer.Task.WaitAsync(context.Cancellation);
            return new LeaseKeepAliveResponse { ID = request.ID };
        }

        protected override ValueTask WriteAsync(LeaseKeepAliveResponse response)
        {
            Written.Add(response.ID);
            return ValueTask.CompletedTask;
        }
    }
}
