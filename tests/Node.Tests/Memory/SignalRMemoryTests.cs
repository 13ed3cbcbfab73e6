using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Node.Api.Hubs;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Tests.Foundation;
using WebEtcd.Shared.Memory;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Memory;

/// <summary>What SignalR holds for the hub and for pages before any code of the node has a message.</summary>
public sealed class SignalRMemoryTests
{
    private const int MostMessageBytes = (48 << 20) / CountedInput.Copies;

    private readonly SteppedTime _time = new();
    private readonly MemoryBudget _budget = new(Ceilings.HeapOf(Ceilings.MinLimitBytes));
    private readonly Pipe _pipe = new(new PipeOptions(pauseWriterThreshold: 0));
    private readonly ClientMemory _memory;

    public SignalRMemoryTests() => _memory = new ClientMemory(_budget, _time);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false, 2048)]
    [InlineData(true, 682)]
    public async Task Negotiations_are_limited_until_the_earlier_ones_have_expired(bool isPoolFull, int limit)
    {
        _budget.Clients.Take(isPoolFull ? _budget.Clients.LimitBytes : 0);
        for (int i = 0; i < limit; i++)
        {
            Assert.Equal(200, await StatusOfAsync(new NegotiateMetadata()));
        }

        _time.Advance(Negotiations.Lifetime - TimeSpan.FromMilliseconds(1));
        Assert.Equal(429, await StatusOfAsync(new NegotiateMetadata()));
        Assert.Equal(200, await StatusOfAsync("another route"));
        Assert.Equal(1, _budget.Clients.Refused);

        _time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal(200, await StatusOfAsync(new NegotiateMetadata()));
    }

    [Theory]
    [InlineData(true, true, 0, NegotiationLimit.CoveredCharacters, 200)]
    [InlineData(true, true, 0, NegotiationLimit.CoveredCharacters + 1, 429)]
    [InlineData(true, true, 2, NegotiationLimit.CoveredCharacters - 1, 429)]
    [InlineData(true, false, 0, 30_000, 200)]
    [InlineData(false, true, 0, 30_000, 200)]
    public async Task A_poll_with_long_headers_needs_an_open_gate(bool isHub, bool isHeapFull, int queryLength, int headerLength, int status)
    {
        _budget.Resize(Ceilings.MinLimitBytes, _budget.HeapBytes);
        ClientMemory memory = new(_budget, _time, new FakeHeap { UsedBytes = isHeapFull ? _budget.HeapBytes : 0 });
        DefaultHttpContext http = RequestOf(isHub ? new HubMetadata(typeof(ClusterHub)) : "another route", memory);
        http.Request.QueryString = new QueryString(queryLength == 0 ? null : "?".PadRight(queryLength, 'a'));
        http.Request.Headers["A"] = new string('a', headerLength - 1);

        await NegotiationLimit.AdmitAsync(http, static _ => Task.CompletedTask);

        Assert.Equal(status, http.Response.StatusCode);
    }

    [Fact]
    public async Task A_message_is_counted_until_it_is_consumed()
    {
        using CountedInput input = new(_pipe.Reader, _memory.Messages, _time);
        await _pipe.Writer.WriteAsync(new byte[100_000], Cancellation);
        ReadResult read = await input.ReadAsync(Cancellation);
        input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
        Assert.Equal(300_000, _memory.Messages.UsedBytes);
        Assert.False(input.TryRead(out _));
        Assert.Equal(300_000, _memory.Messages.UsedBytes);

        await _pipe.Writer.WriteAsync(new byte[100_000], Cancellation);
        Assert.True(input.TryRead(out read));
        Assert.Equal(600_000, _memory.Messages.UsedBytes);

        input.AdvanceTo(read.Buffer.End);
        Assert.Equal(0, _memory.Messages.UsedBytes);
    }

    [Theory]
    [InlineData(MostMessageBytes, false)]
    [InlineData(MostMessageBytes + 1, true)]
    public async Task A_message_that_does_not_fit_ends_its_connection_with_the_reason(int bytes, bool isRefused)
    {
        CountedInput input = new(_pipe.Reader, _memory.Messages, _time);
        await _pipe.Writer.WriteAsync(new byte[bytes], Cancellation);

        Exception? error = await Record.ExceptionAsync(async () => await input.ReadAsync(Cancellation));
        input.Dispose();

        Assert.Equal(isRefused, error is HubException && error.Message.Contains("give the member more memory", StringComparison.Ordinal));
        Assert.Equal(0, _memory.Messages.UsedBytes);
    }

    [Theory]
    [InlineData(100_000, 29, false)]
    [InlineData(100_000, 30, true)]
    [InlineData((RequestObjects.FreeBytes / CountedInput.Copies) - 1, 3600, false)]
    public async Task A_large_message_must_arrive_in_time_although_it_advances(int bytes, int seconds, bool isLate)
    {
        using CountedInput input = new(_pipe.Reader, _memory.Messages, _time);
        _time.Advance(CountedInput.MaxArrivalTime);
        foreach (int part in (int[])[bytes, 1])
        {
            await _pipe.Writer.WriteAsync(new byte[part], Cancellation);
            ReadResult read = await input.ReadAsync(Cancellation);
            input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
            _time.Advance(TimeSpan.FromSeconds(10));
        }

        Task<ReadResult> rest = input.ReadAsync(Cancellation).AsTask();
        _time.Advance(TimeSpan.FromSeconds(seconds - 20));
        if (!isLate)
        {
            await _pipe.Writer.WriteAsync(new byte[1], Cancellation);
        }

        Assert.Equal(isLate, await Record.ExceptionAsync(() => rest.Soon()) is HubException);
    }

    private static DefaultHttpContext RequestOf(object metadata, ClientMemory memory)
    {
        DefaultHttpContext http = new() { RequestServices = new ServiceCollection().AddSingleton(memory).BuildServiceProvider() };
        http.SetEndpoint(new Endpoint(null, new EndpointMetadataCollection(metadata), "route"));
        return http;
    }

    private async Task<int> StatusOfAsync(object metadata)
    {
        DefaultHttpContext http = RequestOf(metadata, _memory);
        await NegotiationLimit.AdmitAsync(http, static _ => Task.CompletedTask);
        return http.Response.StatusCode;
    }
}
