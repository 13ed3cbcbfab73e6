using System.IO.Pipelines;
using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Logic.Messages;
using WebEtcd.Node.Api.Hubs;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Tests.Foundation;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Memory;

/// <summary>What SignalR holds for the hub and for pages before any code of the node has a message.</summary>
public sealed class SignalRMemoryTests
{
    private const int MostMessageBytes = (24 << 20) / MessageMemory.Copies;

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
            Assert.Equal(200, await StatusOfAsync(new NegotiateMetadata(), user: $"{i % 3}"));
        }

        _time.Advance(Negotiations.Lifetime - TimeSpan.FromMilliseconds(1));
        Assert.Equal(429, await StatusOfAsync(new NegotiateMetadata()));
        Assert.Equal(200, await StatusOfAsync("another route"));
        Assert.Equal(1, _budget.Clients.Refused);

        _time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal(200, await StatusOfAsync(new NegotiateMetadata()));
    }

    [Theory]
    [InlineData("guest", "guest", "10.0.0.2", null, 429)]
    [InlineData("guest", "root", "10.0.0.1", null, 200)]
    [InlineData("", "", "10.0.0.1", null, 429)]
    [InlineData("", "", "10.0.0.2", null, 200)]
    [InlineData("", "", "10.0.0.1", "10.0.0.2", 200)]
    public async Task One_user_or_address_gets_half_of_the_negotiations(string first, string user, string address, string? client, int status)
    {
        for (int i = 0; i < 1024; i++)
        {
            Assert.Equal(200, await StatusOfAsync(new NegotiateMetadata(), first));
        }

        Assert.Equal(status, await StatusOfAsync(new NegotiateMetadata(), user, address, client));
    }

    [Fact]
    public void A_negotiation_whose_connection_has_begun_does_not_expire_and_is_released_once()
    {
        HubCaller caller = new("user", Address: null);
        Negotiations negotiations = _memory.Negotiations;
        negotiations.Name(negotiations.Add(caller), "begun");
        negotiations.Name(negotiations.Add(caller), "unused");
        Negotiations.Negotiation slow = negotiations.Add(caller);
        Negotiations.Negotiation begun = negotiations.Begin("begun")!;

        _time.Advance(Negotiations.Lifetime);
        negotiations.Add(caller);
        negotiations.Name(slow, "slow");

        Assert.Null(negotiations.Begin("slow"));
        Assert.Null(negotiations.Begin("unused"));
        Assert.Equal(2, negotiations.Count);
        begun.Dispose();
        begun.Dispose();
        Assert.Equal(1, negotiations.Count);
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

        Assert.Equal((status, status == 429 ? "20" : ""), (http.Response.StatusCode, http.Response.Headers.RetryAfter.ToString()));
    }

    [Fact]
    public async Task A_message_is_counted_until_it_is_consumed()
    {
        using CountedInput input = NewInput();
        await _pipe.Writer.WriteAsync(new byte[100_000], Cancellation);
        ReadResult read = await input.ReadAsync(Cancellation);
        input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
        Assert.Equal(300_000, _memory.Messages.UsedBytes);
        Assert.False(input.TryRead(out _));
        Assert.Equal(300_000, _memory.Messages.UsedBytes);

        await _pipe.Writer.WriteAsync(new byte[100_000], Cancellation);
        Assert.True(input.TryRead(out read));
        Assert.Equal(600_000, _memory.Messages.UsedBytes);

        input.AdvanceTo(read.Buffer.GetPosition(150_000));
        Assert.Equal(150_000, _memory.Messages.UsedBytes);

        input.AdvanceTo((await input.ReadAsync(Cancellation)).Buffer.End);
        Assert.Equal(0, _memory.Messages.UsedBytes);
    }

    [Theory]
    [InlineData(MostMessageBytes, false)]
    [InlineData(MostMessageBytes + 1, true)]
    public async Task A_message_that_does_not_fit_ends_its_connection_with_the_reason(int bytes, bool isRefused)
    {
        CountedInput input = NewInput();
        await _pipe.Writer.WriteAsync(new byte[bytes], Cancellation);

        Exception? error = await Record.ExceptionAsync(async () => await input.ReadAsync(Cancellation));
        input.Dispose();

        Assert.Equal(isRefused, error is HubException && error.Message.Contains("give the member more memory", StringComparison.Ordinal));
        Assert.Equal(0, _memory.Messages.UsedBytes);
    }

    [Theory]
    [InlineData(100_000, 29, false)]
    [InlineData(100_000, 30, true)]
    [InlineData((RequestObjects.FreeBytes / MessageMemory.Copies) - 1, 3600, false)]
    public async Task A_large_message_must_arrive_in_time_although_it_advances(int bytes, int seconds, bool isLate)
    {
        using CountedInput input = NewInput();
        await _pipe.Writer.WriteAsync(new byte[1], Cancellation);
        input.AdvanceTo((await input.ReadAsync(Cancellation)).Buffer.End);
        _time.Advance(IMessageMemory.MaxArrivalTime);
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

    [Theory]
    [InlineData(14, false)]
    [InlineData(15, true)]
    public async Task The_handshake_must_arrive_in_time(int seconds, bool isLate)
    {
        using CountedInput input = NewInput();
        Task<ReadResult> read = input.ReadAsync(Cancellation).AsTask();

        _time.Advance(TimeSpan.FromSeconds(seconds));
        if (!isLate)
        {
            await _pipe.Writer.WriteAsync(new byte[1], Cancellation);
        }

        Assert.Equal(isLate, await Record.ExceptionAsync(() => read.Soon()) is OperationCanceledException);
    }

    [Fact]
    public void A_pause_counts_as_one_second_of_a_timeout()
    {
        PausedTime time = new();
        using CountedTimeout timeout = new(TimeSpan.FromSeconds(2), time);

        time.ResumeAfterAnHour();
        Assert.False(timeout.Expired.IsCancellationRequested);

        time.ResumeAfterAnHour();
        Assert.True(timeout.Expired.IsCancellationRequested);
    }

    private CountedInput NewInput() =>
        new(_pipe.Reader, _memory.Messages.Of(new HubCaller("user", Address: null)).NewHold(), MessageSizes.OfHub, _time);

    private static DefaultHttpContext RequestOf(object metadata, ClientMemory memory)
    {
        DefaultHttpContext http = new() { RequestServices = new ServiceCollection().AddSingleton(memory).BuildServiceProvider() };
        http.SetEndpoint(new Endpoint(null, new EndpointMetadataCollection(metadata), "route"));
        return http;
    }

    private async Task<int> StatusOfAsync(object metadata, string user = "", string address = "10.0.0.1", string? client = null)
    {
        DefaultHttpContext http = RequestOf(metadata, _memory);
        http.Items[IMessageMemory.UserItem] = user;
        http.Connection.RemoteIpAddress = IPAddress.Parse(address);
        http.Features.Set<IForwardedClient>(client is null ? null : new Forwarded(client));
        await NegotiationLimit.AdmitAsync(http, static _ => Task.CompletedTask);
        Assert.Equal(http.Response.StatusCode == 429 ? "20" : "", http.Response.Headers.RetryAfter.ToString());
        return http.Response.StatusCode;
    }

    private sealed record Forwarded(string Address) : IForwardedClient;

    /// <summary>As in a process that was suspended, its one timer fires once.</summary>
    private sealed class PausedTime : TimeProvider
    {
        private Action? _fire;
        private long _hours;

        public override long GetTimestamp() => _hours * 3600 * TimestampFrequency;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            _fire = () => callback(state);
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        public void ResumeAfterAnHour()
        {
            _hours++;
            _fire!();
        }
    }
}
