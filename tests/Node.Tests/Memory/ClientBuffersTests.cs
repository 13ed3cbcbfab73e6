using System.IO.Pipelines;
using System.Text;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Node.Api.Gateway;
using WebEtcd.Node.Api.Grpc;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Tests.Foundation;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Memory;

/// <summary>Requests and responses in a node with the smallest memory limit.</summary>
public sealed class ClientBuffersTests
{
    private const int ValueBytes = 1_000_000;

    private readonly SteppedTime _time = new();
    private readonly MemoryBudget _budget = new(Ceilings.HeapOf(Ceilings.MinLimitBytes));
    private readonly ClientMemory _memory;

    public ClientBuffersTests() => _memory = new ClientMemory(_budget, _time);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_large_request_waits_for_memory_and_a_small_one_passes(bool gzip)
    {
        _budget.Requests.Take(_budget.Requests.LimitBytes);
        FrameReader large = await ReaderOfAsync(ValueBytes, gzip);
        Task<PutRequest?> reading = large.ReadAsync(PutRequest.Parser, Cancellation).AsTask();
        Assert.NotNull(await (await ReaderOfAsync(100, gzip)).ReadAsync(PutRequest.Parser, Cancellation));
        Assert.False(reading.IsCompleted);

        _budget.Requests.Release(_budget.Requests.LimitBytes);
        Assert.Equal((await reading.Soon())!.CalculateSize(), _budget.Requests.UsedBytes);
        large.Release();
        Assert.Equal(0, _budget.Requests.UsedBytes);
    }

    [Fact]
    public async Task A_repeated_read_must_not_ask_for_the_share_that_it_holds()
    {
        ClientBuffers buffers = _memory.Responses;
        buffers.Share.Take(buffers.Share.LimitBytes);
        Task<int> read = buffers.AdmitAsync(0, ValueBytes, AskAgainAsync, Cancellation).AsTask();
        buffers.Share.Release(buffers.Share.LimitBytes);

        await Assert.ThrowsAsync<InvalidOperationException>(read.Soon);
        Assert.Equal(0, buffers.Share.UsedBytes);
        Assert.Equal(1, await AskAgainAsync());

        async ValueTask<int> AskAgainAsync()
        {
            await buffers.TakeAsync(1, TimeSpan.MaxValue, Cancellation);
            return 1;
        }
    }

    [Fact]
    public async Task A_request_whose_client_has_stalled_is_refused_when_another_waits()
    {
        var pipe = new Pipe();
        FrameHeader.Write(pipe.Writer.GetSpan(FrameHeader.Size), compressed: false, ValueBytes);
        pipe.Writer.Advance(FrameHeader.Size);
        await pipe.Writer.FlushAsync(Cancellation);
        var stalled = new FrameReader(pipe.Reader, 2 * ValueBytes, encoding: null, _memory.Requests);
        Task reading = stalled.ReadAsync(PutRequest.Parser, Cancellation).AsTask();
        _budget.Requests.Take(_budget.Requests.LimitBytes - ValueBytes);
        _time.Advance(ClientBuffers.StallTime);

        Task next = _memory.Requests.TakeAsync(ValueBytes, "other", Cancellation).AsTask();
        await SmallNode.PassGraceAsync(_time);
        Assert.Equal(MemoryErrors.Stalled, (await Assert.ThrowsAsync<EtcdException>(reading.Soon)).Error);
        stalled.Release();
        await next.Soon();
    }

    [Fact]
    public async Task A_waiting_request_is_refused_early_if_an_admitted_one_from_its_address_stops_arriving()
    {
        _budget.Requests.Take(_budget.Requests.LimitBytes);
        using StallWatch admitted = _memory.Requests.Watch(static () => { }, "10.0.0.1:4000");
        Task sameProxy = _memory.Requests.TakeAsync(ValueBytes, "10.0.0.1:4001", Cancellation).AsTask();
        Task otherClient = _memory.Requests.TakeAsync(ValueBytes, "10.0.0.2:4000", Cancellation).AsTask();
        _time.Advance(RequestBuffers.BlockedTime);

        EtcdError error = (await Assert.ThrowsAsync<EtcdException>(sameProxy.Soon)).Error;
        Assert.Equal(EtcdErrors.TooManyRequests, error with { Detail = null });
        Assert.False(admitted.IsEnded);
        _budget.Requests.Release(ValueBytes);
        await otherClient.Soon();
    }

    [Fact]
    public async Task A_refused_request_is_read_to_its_end_before_it_is_answered()
    {
        _budget.Requests.Take(_budget.Requests.LimitBytes);
        var pipe = new Pipe();
        new FrameWriter(pipe.Writer, gzip: false).Write(new PutRequest { Value = ValueOf(ValueBytes) });
        Task sending = pipe.Writer.FlushAsync(Cancellation).AsTask();
        var reader = new FrameReader(pipe.Reader, 2 * ValueBytes, encoding: null, _memory.Requests);
        Task reading = reader.ReadAsync(PutRequest.Parser, Cancellation).AsTask();
        Assert.False(sending.IsCompleted);

        _time.Advance(ClientBuffers.MaxWait);
        await Assert.ThrowsAsync<EtcdException>(reading.Soon);
        await sending.Soon();
        Assert.False(pipe.Reader.TryRead(out _));
    }

    [Fact]
    public async Task A_client_that_sends_or_reads_slowly_is_not_stalled()
    {
        ClientBuffers buffers = _memory.Responses;
        buffers.Share.Take(buffers.Share.LimitBytes);
        long unsentBytes = ValueBytes;
        using StallWatch reading = buffers.Watch(static () => { }, findPosition: () => unsentBytes);
        using StallWatch sending = buffers.Watch(static () => { });
        using StallWatch trickling = buffers.Watch(static () => { });
        _time.Advance(ClientBuffers.StallTime);
        unsentBytes--;
        sending.MarkReceived(16 * 1024);
        trickling.MarkReceived(100);

        await Assert.ThrowsAsync<EtcdException>(() => buffers.TakeAsync(ValueBytes, static _ => true, Cancellation).AsTask().Soon());
        await SmallNode.PassGraceAsync(_time);
        await SmallNode.UntilAsync(() => trickling.IsEnded);
        Assert.Equal((false, false), (reading.IsEnded, sending.IsEnded));
    }

    [Fact]
    public async Task A_client_that_only_waited_for_a_thread_of_the_node_is_not_stalled()
    {
        ClientBuffers buffers = _memory.Responses;
        buffers.Share.Take(buffers.Share.LimitBytes);
        long unsentBytes = ValueBytes;
        using StallWatch reading = buffers.Watch(static () => { }, findPosition: () => unsentBytes);
        using StallWatch marking = buffers.Watch(static () => { });
        bool isOver = false;
        StallWatch finishing = buffers.Watch(static () => { }, findPosition: () => isOver ? throw new ObjectDisposedException("request") : 0);
        using StallWatch silent = buffers.Watch(static () => { });
        _time.Advance(ClientBuffers.StallTime);

        await Assert.ThrowsAsync<EtcdException>(() => buffers.TakeAsync(ValueBytes, static _ => true, Cancellation).AsTask().Soon());
        unsentBytes--;
        marking.MarkProgress();
        finishing.Dispose();
        isOver = true;
        await SmallNode.PassGraceAsync(_time);
        await SmallNode.UntilAsync(() => silent.IsEnded);
        Assert.Equal((false, false), (reading.IsEnded, marking.IsEnded));
    }

    [Fact]
    public async Task A_request_has_not_stalled_while_an_earlier_one_of_its_connection_arrives()
    {
        _budget.Requests.Take(_budget.Requests.LimitBytes);
        using StallWatch earlier = _memory.Requests.Watch(static () => { }, "10.0.0.1:4000");
        using StallWatch arriving = _memory.Requests.Watch(static () => { }, "10.0.0.1:4000");
        using StallWatch later = _memory.Requests.Watch(static () => { }, "10.0.0.1:4000");
        using StallWatch otherConnection = _memory.Requests.Watch(static () => { }, "10.0.0.1:4001");
        _time.Advance(ClientBuffers.StallTime);
        arriving.MarkReceived(16 * 1024);

        Task waiting = _memory.Requests.TakeAsync(ValueBytes, "other", Cancellation).AsTask();

        await SmallNode.PassGraceAsync(_time);
        await SmallNode.UntilAsync(() => earlier.IsEnded && otherConnection.IsEnded);
        Assert.Equal([true, false, false, true], new[] { earlier, arriving, later, otherConnection }.Select(watch => watch.IsEnded));
        _budget.Requests.Release(ValueBytes);
        await waiting.Soon();
    }

    [Fact]
    public async Task Requests_are_refused_when_too_many_of_their_connection_wait_or_they_wait_too_long()
    {
        _budget.Requests.Take(_budget.Requests.LimitBytes);
        Task[] waiting = [.. Enumerable.Range(0, 56).Select(_ => _memory.Requests.TakeAsync(ValueBytes, "one", Cancellation).AsTask())];
        await Assert.ThrowsAsync<EtcdException>(() => _memory.Requests.TakeAsync(ValueBytes, "one", Cancellation).AsTask().Soon());
        Task other = _memory.Requests.TakeAsync(ValueBytes, "other", Cancellation).AsTask();
        Assert.Equal(57, _budget.Requests.Waiting);

        _time.Advance(ClientBuffers.MaxWait);
        foreach (Task request in waiting.Append(other))
        {
            EtcdError error = (await Assert.ThrowsAsync<EtcdException>(request.Soon)).Error;
            Assert.Equal(EtcdErrors.TooManyRequests, error with { Detail = null });
            Assert.Contains("memory for requests (9 MiB)", error.Detail, StringComparison.Ordinal);
        }

        Assert.Equal((58, _budget.Requests.LimitBytes), (_budget.Requests.Refused, _budget.Requests.UsedBytes));
    }

    [Fact]
    public async Task Modest_requests_pass_a_flood_that_has_filled_the_share_but_do_not_starve_it()
    {
        const int ModestBytes = 16 << 10;
        MemoryShare share = _budget.Requests;
        share.Take(share.LimitBytes);
        Task flood = _memory.Requests.TakeAsync(ValueBytes, "flood", Cancellation).AsTask();
        Task behindFlood = _memory.Requests.TakeAsync(ModestBytes, "flood", Cancellation).AsTask();
        Assert.False(behindFlood.IsCompleted);
        for (int i = 0; i < share.LimitBytes / 8 / ModestBytes; i++)
        {
            Assert.True(_memory.Requests.TakeAsync(ModestBytes, "modest", Cancellation).AsTask().IsCompletedSuccessfully);
            _memory.Requests.Release(ModestBytes);
        }

        Task tooMany = _memory.Requests.TakeAsync(ModestBytes, "modest", Cancellation).AsTask();
        Assert.False(tooMany.IsCompleted);
        share.Release(ValueBytes + (2 * ModestBytes));
        await Task.WhenAll(flood, behindFlood, tooMany).Soon();
        Assert.True(_memory.Requests.TakeAsync(ModestBytes, "modest", Cancellation).AsTask().IsCompletedSuccessfully);
        Assert.Equal(share.LimitBytes + ModestBytes, share.UsedBytes);
    }

    [Fact]
    public async Task Without_memory_a_read_waits_and_is_repeated_but_a_write_is_answered()
    {
        int calls = 0;
        ValueTask<KeyValue> Answer<T>(T request, CallContext context) => new(new KeyValue { Version = ++calls, Value = ValueOf(ValueBytes) });

        _budget.Responses.Take(_budget.Responses.LimitBytes);
        using var write = new EndingRequest(_memory);
        using var read = new EndingRequest(_memory);
        KeyValue written = await HttpBuffers.AdmitResponseAsync(write.Http, Answer, new PutRequest(), new CallContext());
        Task<KeyValue> reading = HttpBuffers.AdmitResponseAsync(read.Http, Answer, new RangeRequest(), new CallContext()).AsTask();
        Assert.Equal((1, false), (written.Version, reading.IsCompleted));

        _budget.Responses.Release(_budget.Responses.LimitBytes);
        await write.EndAsync();
        KeyValue response = await reading.Soon();
        Assert.Equal((3, WholeResponses.CopiesAsJson * response.CalculateSize()), (response.Version, _budget.Responses.UsedBytes));
        await read.EndAsync();
        Assert.Equal(0, _budget.Responses.UsedBytes);
    }

    [Fact]
    public async Task A_read_that_waits_for_memory_does_not_keep_its_response()
    {
        WeakReference? first = null;
        ValueTask<KeyValue> Answer(RangeRequest request, CallContext context)
        {
            var response = new KeyValue { Value = ValueOf(ValueBytes) };
            first ??= new WeakReference(response);
            return ValueTask.FromResult(response);
        }

        _budget.Responses.Take(_budget.Responses.LimitBytes);
        using var request = new EndingRequest(_memory);
        Task read = HttpBuffers.AdmitResponseAsync(request.Http, Answer, new RangeRequest(), new CallContext()).AsTask();
        GC.Collect();
        Assert.False(first!.IsAlive);

        _budget.Responses.Release(_budget.Responses.LimitBytes);
        await read.Soon();
    }

    [Theory]
    [InlineData(0, 25, "more than 24 MiB at once")]
    [InlineData(36, 3, "too many requests")]
    public void A_read_of_all_records_at_once_is_refused_beyond_its_memory(long othersMebibytes, int records, string error)
    {
        _budget.Responses.Take(othersMebibytes << 20);
        using (var meter = new RangeMeter(_budget))
        {
            meter.Add(1 << 20);
            EtcdException refusal = Assert.Throws<EtcdException>(() => Enumerable.Range(1, records).ToList().ForEach(_ => meter.Add(1 << 20)));
            Assert.Contains(error, refusal.Message, StringComparison.Ordinal);
        }

        Assert.Equal(othersMebibytes << 20, _budget.Responses.UsedBytes);
    }

    [Fact]
    public async Task A_message_in_a_stream_of_the_gateway_is_counted_until_its_client_stalls_while_another_waits()
    {
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: 0));
        await pipe.Writer.WriteAsync(Encoding.ASCII.GetBytes("{\"key\":\"" + new string('A', 100_000)), Cancellation);
        var options = new GatewayApiOptions { Memory = _memory };
        Task reading = new JsonMessageReader(pipe.Reader, options, "one").NextAsync<PutRequest>(Cancellation).AsTask();
        Assert.Equal(options.MaxBodyBytes, _budget.Requests.UsedBytes);

        _time.Advance(ClientBuffers.StallTime);
        Task next = _memory.Requests.TakeAsync(ValueBytes, "other", Cancellation).AsTask();
        await SmallNode.PassGraceAsync(_time);
        Assert.Equal(MemoryErrors.Stalled, (await Assert.ThrowsAsync<EtcdException>(reading.Soon)).Error);
        await next.Soon();
        Assert.Equal(ValueBytes, _budget.Requests.UsedBytes);
    }

    [Theory]
    [InlineData(HttpBuffers.MaxUnannouncedBytes, false)]
    [InlineData(HttpBuffers.MaxUnannouncedBytes + 1, true)]
    public async Task A_large_body_of_a_stream_is_counted_before_its_first_byte_and_only_for_its_first_message(long bodyBytes, bool isCounted)
    {
        var pipe = new Pipe();
        var options = new GatewayApiOptions { Memory = _memory };
        using var reader = new JsonMessageReader(pipe.Reader, options, "one", bodyBytes);
        Task first = reader.NextAsync<PutRequest>(Cancellation).AsTask();
        Assert.Equal(isCounted ? options.MaxBodyBytes : 0, _budget.Requests.UsedBytes);

        await pipe.Writer.WriteAsync("{}"u8.ToArray(), Cancellation);
        await first.Soon();
        Task second = reader.NextAsync<PutRequest>(Cancellation).AsTask();
        Assert.Equal(0, _budget.Requests.UsedBytes);
        await pipe.Writer.CompleteAsync();
        await second.Soon();
    }

    [Theory]
    [InlineData(ClientMemory.SmallBytes, false)]
    [InlineData(ClientMemory.SmallBytes + 1, true)]
    public async Task A_large_body_is_counted_before_its_first_byte(int bodyBytes, bool isCounted)
    {
        var pipe = new Pipe();
        DefaultHttpContext http = new() { RequestServices = new ServiceCollection().AddSingleton(_memory).BuildServiceProvider() };
        (http.Request.Body, http.Request.ContentLength) = (pipe.Reader.AsStream(), bodyBytes);
        Task reading = HttpBuffers.ReadBodyAsync(http, maxBytes: 1 << 20, new CallContext { Peer = "one" }).AsTask();
        Assert.Equal(isCounted ? bodyBytes : 0, _budget.Requests.UsedBytes);

        await pipe.Writer.WriteAsync(new byte[bodyBytes], Cancellation);
        await pipe.Writer.CompleteAsync();
        await reading.Soon();
        Assert.Equal(isCounted ? bodyBytes : 0, _budget.Requests.UsedBytes);
    }

    [Fact]
    public async Task Stalled_batches_of_streams_do_not_block_large_reads_for_ever()
    {
        var send = new TaskCompletionSource();
        int bytes = (int)_budget.Responses.LimitBytes;
        Task counted = _memory.Responses.CountUntilSent(new ValueTask(send.Task), bytes, send.SetResult).AsTask();
        _time.Advance(ClientBuffers.StallTime);
        Task next = _memory.Responses.TakeAsync(ValueBytes, TimeSpan.MaxValue, Cancellation).AsTask();
        await SmallNode.PassGraceAsync(_time);
        await next.Soon();
        await counted.Soon();
        Assert.Equal(ValueBytes, _budget.Responses.UsedBytes);
    }

    [Fact]
    public async Task With_plenty_of_memory_usual_responses_are_not_counted_and_a_burst_of_large_requests_passes()
    {
        var memory = new ClientMemory(new MemoryBudget(16L << 30), _time);
        using var request = new EndingRequest(memory);
        await HttpBuffers.AdmitResponseAsync(request.Http, () => ValueTask.FromResult("response"), _ => 200_000, Cancellation);
        Assert.Equal(0, memory.Responses.Share.UsedBytes);
        Assert.All(Enumerable.Range(0, 250), _ => Assert.True(memory.Requests.TakeAsync(ValueBytes, "one", Cancellation).AsTask().IsCompletedSuccessfully));
    }

    private static ByteString ValueOf(int bytes) => UnsafeByteOperations.UnsafeWrap(new byte[bytes]);

    private async Task<FrameReader> ReaderOfAsync(int valueBytes, bool gzip)
    {
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: 0));
        new FrameWriter(pipe.Writer, gzip).Write(new PutRequest { Value = ValueOf(valueBytes) });
        await pipe.Writer.CompleteAsync();
        return new FrameReader(pipe.Reader, 2 * ValueBytes, gzip ? "gzip" : null, _memory.Requests);
    }

    /// <summary>A request whose end the test chooses.</summary>
    private sealed class EndingRequest : HttpResponseFeature, IDisposable
    {
        private readonly List<Func<Task>> _atEnd = [];
        private readonly ServiceProvider _services;

        public EndingRequest(ClientMemory memory)
        {
            _services = new ServiceCollection().AddSingleton(memory).BuildServiceProvider();
            Http = new DefaultHttpContext { RequestServices = _services };
            Http.Features.Set<IHttpResponseFeature>(this);
        }

        public HttpContext Http { get; }

        public override void OnCompleted(Func<object, Task> callback, object state) => _atEnd.Add(() => callback(state));

        public Task EndAsync() => Task.WhenAll(_atEnd.Select(callback => callback()));

        public void Dispose() => _services.Dispose();
    }
}
