using System.Security.Claims;
using System.Text;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Dashboard.Streams;
using WebEtcd.Logic.Messages;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Tests.Foundation;
using WebEtcd.Shared.Memory;

namespace WebEtcd.Node.Tests.Memory;

/// <summary>Long arguments of a page's messages, with the memory of a node and a hub that records its calls.</summary>
public sealed class PageMessageTests : IDisposable
{
    private const string Event = nameof(PageHub.BeginInvokeDotNetFromJS);
    private const string Navigation = nameof(PageHub.OnLocationChanged);

    private readonly SteppedTime _time = new();
    private readonly MemoryBudget _budget = new(Ceilings.HeapOf(Ceilings.MinLimitBytes));
    private readonly Connection _connection = new();
    private readonly PageHub _hub = new();
    private readonly PageMessageFilter _filter = new();
    private readonly List<(string Method, IReadOnlyList<object?> Arguments, long HeldBytes)> _calls = [];
    private readonly ServiceProvider _services;
    private readonly MessageMemory _memory;

    public PageMessageTests()
    {
        _memory = new ClientMemory(_budget, _time).Messages;
        _services = new ServiceCollection().AddSingleton<TimeProvider>(_time).BuildServiceProvider();
        _connection.Features.Set<IMessageMemory>(_memory.Of(new HubCaller("user", Address: null)));
    }

    public void Dispose()
    {
        _services.Dispose();
        _hub.Dispose();
        _connection.Dispose();
    }

    [Theory]
    [InlineData(Event, 4)]
    [InlineData(nameof(PageHub.EndInvokeJSFromDotNet), 2)]
    [InlineData(Navigation, 0)]
    [InlineData(nameof(PageHub.OnLocationChanging), 1)]
    [InlineData(nameof(PageHub.StartCircuit), 1)]
    public async Task Pieces_become_the_argument_of_the_next_call_and_count_until_the_circuit_has_it(string method, int index)
    {
        // The ends of the pieces split characters.
        string text = $"\"{new string('✓', 30_000)}\"";
        await SendPiecesAsync(text);
        Assert.Equal(90_002, _memory.UsedBytes);

        Assert.Equal("done", await CallAsync(method));

        Assert.Equal([method, PageMessageFilter.ChunkMethod], _calls.Select(call => call.Method));
        Assert.Equal(Enumerable.Range(0, 5).Select(i => i == index ? text : ""), _calls[0].Arguments);
        Assert.All(_calls, call => Assert.True(call.HeldBytes > 3 * 90_002));
        Assert.Equal((0, 0), (_memory.UsedBytes, _time.TimerCount));
        await CallAsync(method);
        Assert.Equal("", _calls[2].Arguments[index]);
    }

    [Fact]
    public async Task The_chunks_of_a_file_reach_the_hub()
    {
        await CallAsync(PageMessageFilter.ChunkMethod, 0L, 0L, new byte[10], null);

        Assert.Single(_calls);
    }

    [Theory]
    [InlineData(PageMessageFilter.UncountedCharacters, 0)]
    [InlineData(PageMessageFilter.UncountedCharacters + 1, MessageMemory.DensestCopies)]
    public async Task The_arguments_of_a_whole_message_count_as_the_densest(int characters, int copies)
    {
        await CallAsync(nameof(PageHub.StartCircuit), "a", new string('a', characters - 1));

        Assert.Equal((characters * copies, 0), (Assert.Single(_calls).HeldBytes, _memory.UsedBytes));
    }

    [Theory]
    [InlineData(Event, LongText.MaxJsonBytes, null)]
    [InlineData(Event, LongText.MaxJsonBytes + 1, LongText.TooLong)]
    [InlineData(Navigation, LongText.MaxAddressBytes, null)]
    [InlineData(Navigation, LongText.MaxAddressBytes + 1, LongText.TooLong)]
    public async Task A_text_beyond_its_limit_is_refused(string method, int bytes, string? refusal)
    {
        await SendPiecesAsync($"\"{new string('a', bytes - 2)}\"");

        await AssertOutcomeAsync(method, refusal);
    }

    [Theory]
    [InlineData(LongText.MaxJsonTokens, "]", null)]
    [InlineData(LongText.MaxJsonTokens + 1, "]", LongText.TooManyItems)]
    [InlineData(10, "}", LongText.TooManyItems)]
    public async Task Dense_or_invalid_JSON_is_refused(int tokens, string end, string? refusal)
    {
        await SendPiecesAsync($"[{string.Join(',', Enumerable.Repeat(0, tokens - 2))}{end}");

        await AssertOutcomeAsync(Event, refusal);
    }

    [Theory]
    [InlineData(LongText.MaxPieces, null)]
    [InlineData(LongText.MaxPieces + 1, LongText.TooLong)]
    public async Task Tiny_pieces_are_limited(int pieces, string? refusal)
    {
        await SendPiecesAsync(new string('a', pieces), pieceBytes: 1);

        await AssertOutcomeAsync(Navigation, refusal);
    }

    [Theory]
    [InlineData(2_600_000, true, null)]
    [InlineData(3_000_000, true, LongText.NoMemory)]
    [InlineData(4_000_000, false, LongText.NoMemory)]
    public async Task A_full_pool_refuses_a_text_or_its_pieces(int bytes, bool arePiecesHeld, string? refusal)
    {
        _budget.Clients.Take(_budget.Clients.LimitBytes);

        await SendPiecesAsync($"\"{new string('a', bytes - 2)}\"");

        Assert.Equal(arePiecesHeld ? bytes : 0, _memory.UsedBytes);
        await AssertOutcomeAsync(Event, refusal);
    }

    [Theory]
    [InlineData(29, false)]
    [InlineData(30, true)]
    public async Task The_pieces_must_arrive_in_time(int seconds, bool isLate)
    {
        await SendPiecesAsync("a");

        _time.Advance(TimeSpan.FromSeconds(seconds));

        Assert.Equal(isLate ? 0 : 1, _memory.UsedBytes);
        await SendPiecesAsync("a");
        await AssertOutcomeAsync(Navigation, isLate ? LongText.Late : null);
    }

    [Fact]
    public async Task A_text_that_is_complete_is_not_late()
    {
        using LongText text = new(_memory.Of(new HubCaller("user", Address: null)).NewHold(), _time);
        text.Add("1"u8.ToArray());
        await text.ReadAsync(isJson: true, TestContext.Current.CancellationToken);

        _time.Advance(IMessageMemory.MaxArrivalTime);

        Assert.True(text.Refusal is null && _memory.UsedBytes > 0);
    }

    [Fact]
    public async Task The_end_of_the_connection_releases_its_pieces()
    {
        await SendPiecesAsync("a");

        _connection.Abort();

        Assert.Equal((0, 0), (_memory.UsedBytes, _time.TimerCount));
    }

    private async Task AssertOutcomeAsync(string method, string? refusal)
    {
        Assert.Equal(refusal is null ? "done" : PageMessageFilter.RefusalMark + refusal, await CallAsync(method));
        Assert.Equal((refusal is null, 0), (_calls.Count > 0, _memory.UsedBytes));

        // The connection takes the next text.
        await SendPiecesAsync("1");
        Assert.Equal("done", await CallAsync(method));
    }

    private async Task SendPiecesAsync(string text, int pieceBytes = 30_000)
    {
        foreach (byte[] piece in Encoding.UTF8.GetBytes(text).Chunk(pieceBytes))
        {
            await CallAsync(PageMessageFilter.ChunkMethod, PageMessageFilter.StreamId, 0L, piece, null);
        }
    }

    private async Task<object?> CallAsync(string method, params object?[] arguments)
    {
        object?[] all = arguments.Length > 0 ? arguments : ["", "", "", "", ""];
        return await _filter.InvokeMethodAsync(new(_connection, _services, _hub, typeof(PageHub).GetMethod(method)!, all), call =>
        {
            _calls.Add((call.HubMethodName, call.HubMethodArguments, _memory.UsedBytes));
            return new ValueTask<object?>("done");
        });
    }

    /// <summary>Has the names of Blazor's methods.</summary>
    private sealed class PageHub : Hub
    {
        public static void BeginInvokeDotNetFromJS() { }

        public static void EndInvokeJSFromDotNet() { }

        public static void OnLocationChanged() { }

        public static void OnLocationChanging() { }

        public static void StartCircuit() { }

        public static void ReceiveJSDataChunk() { }
    }

    private sealed class Connection : HubCallerContext, IDisposable
    {
        private readonly CancellationTokenSource _abort = new();

        public override string ConnectionId => "1";

        public override string? UserIdentifier => null;

        public override ClaimsPrincipal? User => null;

        public override IDictionary<object, object?> Items { get; } = new Dictionary<object, object?>();

        public override IFeatureCollection Features { get; } = new FeatureCollection();

        public override CancellationToken ConnectionAborted => _abort.Token;

        public override void Abort() => _abort.Cancel();

        public void Dispose() => _abort.Dispose();
    }
}
