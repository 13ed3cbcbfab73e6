using WebEtcd.Logic.Values;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.Testing;

namespace WebEtcd.Logic.Tests.Values;

public sealed class FairGateTests
{
    private readonly Alarms _time = new();

    [Fact]
    public async Task Callers_take_turns()
    {
        FairGate gate = new("searches", static () => 1, _time);
        Seat seat = await gate.EnterAsync(CallOf("a"));
        var waiting = "aaabbc".ToDictionary(name => gate.EnterAsync(CallOf(name.ToString())).AsTask());
        string order = "";
        while (waiting.Count > 0)
        {
            seat.Dispose();
            Task<Seat> next = await Task.WhenAny(waiting.Keys).Soon();
            waiting.Remove(next, out char name);
            (seat, order) = (await next, order + name);
        }

        seat.Dispose();
        Assert.Equal("abcaba", order);
    }

    [Theory]
    [InlineData("a", "1", false, false)]
    [InlineData("b", "1", false, true)]
    [InlineData("a", "2", false, true)]
    [InlineData("a", "1", true, true)]
    public async Task One_caller_gets_half_of_the_seats(string token, string address, bool isPage, bool isAdmitted)
    {
        FairGate gate = new("searches", static () => 2, _time);
        Seat first = await gate.EnterAsync(CallOf("a"));
        Task<Seat> second = gate.EnterAsync(new CallContext { Token = token, Origin = new(ChangeSource.Rest, address), IsFromPage = isPage }).AsTask();
        Assert.Equal(isAdmitted, second.IsCompleted);
        first.Dispose();
        (await second.Soon()).Dispose();
    }

    [Fact]
    public async Task A_wait_ends_by_its_cancellation_or_its_deadline_and_leaves_nothing()
    {
        FairGate gate = new("searches", static () => 1, _time);
        Seat seat = await gate.EnterAsync(CallOf("a"));
        using CancellationTokenSource caller = new();
        Task canceled = gate.EnterAsync(CallOf("b").WithCancellation(caller.Token)).AsTask();
        Task late = gate.EnterAsync(CallOf("c")).AsTask();

        await caller.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(canceled.Soon);
        Assert.Equal(FairGate.MaxWait, _time.RingLast());
        EtcdError error = (await Assert.ThrowsAsync<EtcdException>(late.Soon)).Error;

        Assert.Equal(EtcdErrors.TooManyRequests, error with { Detail = null });
        Assert.Contains("busy with other searches", error.Detail);
        seat.Dispose();
        seat.Dispose();
        using Seat next = await gate.EnterAsync(CallOf("d")).AsTask().Soon();
        Task<Seat> blocked = gate.EnterAsync(CallOf("e")).AsTask();
        Assert.False(blocked.IsCompleted);
        next.Dispose();
        (await blocked.Soon()).Dispose();
    }

    private static CallContext CallOf(string token) => new() { Token = token, Origin = new(ChangeSource.Rest, "1") };

    private sealed class Alarms : TimeProvider
    {
        private (TimerCallback Callback, object? State, TimeSpan DueTime) _last;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            _last = (callback, state, dueTime);
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
        }

        public TimeSpan RingLast()
        {
            _last.Callback(_last.State);
            return _last.DueTime;
        }
    }
}
