using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Node.Api.Hubs;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Tests.Foundation;
using WebEtcd.Shared.Memory;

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
    [InlineData(false, 2008)]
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

    [Fact]
    public async Task A_message_is_counted_until_it_is_consumed()
    {
        using CountedInput input = new(_pipe.Reader, _memory.Objects);
        await _pipe.Writer.WriteAsync(new byte[100_000], Cancellation);
        ReadResult read = await input.ReadAsync(Cancellation);
        input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
        Assert.Equal(300_000, _memory.Objects.UsedBytes);
        Assert.False(input.TryRead(out _));
        Assert.Equal(300_000, _memory.Objects.UsedBytes);

        await _pipe.Writer.WriteAsync(new byte[100_000], Cancellation);
        Assert.True(input.TryRead(out read));
        Assert.Equal(600_000, _memory.Objects.UsedBytes);

        input.AdvanceTo(read.Buffer.End);
        Assert.Equal(0, _memory.Objects.UsedBytes);
    }

    [Theory]
    [InlineData(MostMessageBytes, false)]
    [InlineData(MostMessageBytes + 1, true)]
    public async Task A_message_that_does_not_fit_ends_its_connection_with_the_reason(int bytes, bool isRefused)
    {
        CountedInput input = new(_pipe.Reader, _memory.Objects);
        await _pipe.Writer.WriteAsync(new byte[bytes], Cancellation);

        Exception? error = await Record.ExceptionAsync(async () => await input.ReadAsync(Cancellation));
        input.Dispose();

        Assert.Equal(isRefused, error is HubException && error.Message.Contains("give the member more memory", StringComparison.Ordinal));
        Assert.Equal(0, _memory.Objects.UsedBytes);
    }

    private async Task<int> StatusOfAsync(object metadata)
    {
        DefaultHttpContext http = new() { RequestServices = new ServiceCollection().AddSingleton(_memory).BuildServiceProvider() };
        http.SetEndpoint(new Endpoint(null, new EndpointMetadataCollection(metadata), "route"));
        await NegotiationLimit.AdmitAsync(http, static _ => Task.CompletedTask);
        return http.Response.StatusCode;
    }
}
