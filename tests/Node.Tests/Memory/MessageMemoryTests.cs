using WebEtcd.Node.Memory;
using WebEtcd.Node.Tests.Foundation;
using WebEtcd.Shared.Memory;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Memory;

/// <summary>The memory for messages beside a full pool, where it has 8 MiB.</summary>
public sealed class MessageMemoryTests
{
    private const int Limit = 8 << 20;
    private const int Half = Limit / 2;

    private readonly SteppedTime _time = new();
    private readonly FakeHeap _heap = new();
    private readonly MemoryBudget _budget = new(Ceilings.HeapOf(Ceilings.MinLimitBytes), Ceilings.MinLimitBytes);
    private readonly MessageMemory _memory;

    public MessageMemoryTests()
    {
        _memory = new ClientMemory(_budget, _time, _heap).Messages;
        _budget.Clients.Take(_budget.Clients.LimitBytes);
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public void One_caller_gets_half_for_unfinished_messages_and_all_get_the_whole()
    {
        MessageMemory.Hold first = HoldOf("one");
        Assert.True(first.TryHold(Half - 1));
        Assert.True(HoldOf("one").TryHold(1));
        Assert.False(HoldOf("one").TryHold(1));
        Assert.True(HoldOf("other").TryHold(Half));
        Assert.False(HoldOf("third").TryHold(1));
        Assert.Equal((_budget.Clients.LimitBytes + Limit, 2), (_budget.Clients.UsedBytes, _budget.Requests.Refused));

        first.Dispose();

        Assert.False(first.TryHold(1));
        Assert.True(HoldOf("one").TryHold(Half - 1));
    }

    [Fact]
    public void A_hold_can_shrink_after_the_limit_has_fallen()
    {
        _budget.Clients.Release(_budget.Clients.LimitBytes);
        MessageMemory.Hold hold = HoldOf("one");
        Assert.True(hold.TryHold(2 * Limit));
        _budget.Clients.Take(_budget.Clients.LimitBytes);

        Assert.True(hold.TryHold(Limit));
        Assert.Equal(Limit, _memory.UsedBytes);
    }

    [Theory]
    [InlineData(0, Half - MessageMemory.MarginBytes, true)]
    [InlineData(0, Half - MessageMemory.MarginBytes + 1, false)]
    [InlineData(Half - MessageMemory.MarginBytes - 1, 1, true)]
    [InlineData(Half - MessageMemory.MarginBytes, 1, false)]
    public void Pieces_leave_room_for_the_messages_that_carry_them(int thirdCallersBytes, int bytes, bool fits)
    {
        Assert.True(HoldOf("other").TryHold(Half));
        Assert.True(HoldOf("third").TryHold(thirdCallersBytes));

        Assert.Equal(fits, HoldOf("one").TryHoldPieces(bytes));
    }

    [Fact]
    public void Pieces_leave_that_room_within_the_half_of_their_caller() =>
        Assert.False(HoldOf("one").TryHoldPieces(Half - MessageMemory.MarginBytes + 1));

    [Theory]
    [InlineData(0, Limit / 3, true)]
    [InlineData(0, (Limit / 3) + 1, false)]
    [InlineData(MessageMemory.MarginBytes, Half / 2, true)]
    [InlineData(MessageMemory.MarginBytes + 1, Half / 2, false)]
    [InlineData(MessageMemory.MarginBytes + 1, 100_000, true)]
    [InlineData(Half - 1_000_000, 100_000, false)]
    public async Task Only_a_single_complete_text_may_exceed_the_half(int otherBytes, int bytes, bool fits)
    {
        Assert.True(HoldOf("one").TryHold(otherBytes));

        Assert.Equal(fits, await HoldOf("one").TryHoldTextAsync(bytes, Cancellation));
    }

    [Fact]
    public async Task A_complete_text_leaves_its_caller_the_half_for_the_next_message()
    {
        MessageMemory.Hold text = HoldOf("one");
        Assert.True(await text.TryHoldTextAsync(Half / 2, Cancellation));

        Assert.False(HoldOf("one").TryHoldPieces(1));
        Assert.True(HoldOf("one").TryHold(MessageMemory.MarginBytes));

        text.Dispose();

        Assert.True(HoldOf("one").TryHold(Half - MessageMemory.MarginBytes));
        Assert.False(HoldOf("one").TryHold(1));
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(1, false)]
    public async Task A_text_needs_room_in_the_heap_for_its_copies(int missingBytes, bool fits)
    {
        _heap.UsedBytes = Ceilings.GateOf(_budget.HeapBytes) - (_budget.HeapBytes / 16) - 6_000_000 + missingBytes;

        Assert.Equal(fits, await HoldOf("one").TryHoldTextAsync(1_000_000, Cancellation));
    }

    [Fact]
    public async Task The_arguments_of_a_message_wait_for_the_memory_of_the_densest()
    {
        MessageMemory.Hold other = HoldOf("other");
        Assert.True(other.TryHold(Half) && HoldOf("third").TryHold(Half));
        Task held = HoldOf("one").HoldArgumentsAsync(30_000, Cancellation).AsTask();
        Assert.False(held.IsCompleted);

        other.Dispose();
        _time.Advance(TimeSpan.FromSeconds(1));

        await held.Soon();
        Assert.Equal(Half + (30_000 * MessageMemory.DensestCopies), _memory.UsedBytes);
    }

    private MessageMemory.Hold HoldOf(string user) => _memory.Of(new HubCaller(user, Address: null)).NewHold();
}
