using System.Diagnostics;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Raft;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Consensus;

public sealed class ReadIndexCoordinatorTests
{
    private readonly ManualTime _time = new();
    private readonly DriverInbox _inbox = new();
    private readonly ConsensusState _state = TestParts.State();

    [Fact]
    public void A_sole_voter_answers_at_once()
    {
        _state.SoleVoter.Establish();

        Assert.True(NewCoordinator().WaitAsync(CancellationToken.None).AsTask().IsCompletedSuccessfully);
        Assert.True(_inbox.Take().IsEmpty);
    }

    [Fact]
    public async Task A_confirmed_read_waits_until_its_index_is_applied()
    {
        ReadIndexCoordinator reads = NewCoordinator();
        Task wait = reads.WaitAsync(CancellationToken.None).AsTask();

        reads.OnReadStates([new ReadState(7, Asked())]);
        reads.OnApplied(6);
        Assert.False(wait.IsCompleted);

        reads.OnApplied(7);
        await wait;
    }

    [Fact]
    public async Task One_request_serves_all_waiting_reads_and_later_reads_get_the_next()
    {
        ReadIndexCoordinator reads = NewCoordinator();
        Task first = reads.WaitAsync(CancellationToken.None).AsTask();
        ReadOnlyMemory<byte> firstContext = Asked();
        Task second = reads.WaitAsync(CancellationToken.None).AsTask();
        Task third = reads.WaitAsync(CancellationToken.None).AsTask();
        Assert.Empty(_inbox.Take().Reads);

        _state.AppliedIndex = 10;
        reads.OnReadStates([new ReadState(3, firstContext)]);
        await first;
        Assert.False(second.IsCompleted);

        reads.OnReadStates([new ReadState(5, Asked())]);
        await Task.WhenAll(second, third);
    }

    [Fact]
    public async Task A_caller_that_accepts_local_state_waits_only_while_there_is_a_leader()
    {
        bool lost = false;
        ReadIndexCoordinator reads = NewCoordinator(() => lost);
        Task page = reads.WaitAsync(new CallContext { AcceptsLocalState = true }).AsTask();
        Task client = reads.WaitAsync(CallContext.None).AsTask();
        _time.Advance(TimeSpan.FromMilliseconds(200));
        Assert.False(page.IsCompleted);

        lost = true;
        while (!page.IsCompleted)
        {
            _time.Advance(TimeSpan.FromMilliseconds(1));
            await Task.Yield();
        }

        await page;
        Assert.False(client.IsCompleted);
        Assert.True(reads.WaitAsync(new CallContext { AcceptsLocalState = true }).AsTask().IsCompletedSuccessfully);
    }

    [Fact]
    public async Task A_late_response_confirms_the_reads_of_its_round_and_no_later_one()
    {
        ReadIndexCoordinator reads = NewCoordinator();
        Task wait = reads.WaitAsync(CancellationToken.None).AsTask();
        ReadOnlyMemory<byte> old = Asked();
        _time.Advance(TimeSpan.FromSeconds(1));
        reads.Retry();
        ReadOnlyMemory<byte> repeated = Asked();
        Task later = reads.AskAsync();
        ReadOnlyMemory<byte> next = Asked();
        _state.AppliedIndex = 10;

        reads.OnReadStates([new ReadState(3, old), new ReadState(3, repeated), new ReadState(3, old)]);

        await wait.Soon();
        Assert.False(later.IsCompleted);
        reads.OnReadStates([new ReadState(3, next)]);
        await later.Soon();
    }

    [Fact]
    public void A_read_that_comes_too_soon_gets_its_round_when_the_last_one_is_old_enough()
    {
        ReadIndexCoordinator reads = NewCoordinator();
        _ = reads.AskAsync();
        _ = Asked();
        Assert.Equal(ReadRules.SpacingMs, reads.DueMs);

        _time.Advance(TimeSpan.FromMilliseconds(ReadRules.SpacingMs - 1));
        _ = reads.AskAsync();
        reads.BeginRoundIfDue();
        Assert.Empty(_inbox.Take().Reads);

        _time.Advance(TimeSpan.FromMilliseconds(1));
        reads.BeginRoundIfDue();
        _ = Asked();

        // Without a waiting read, the raft thread is not woken again.
        _time.Advance(TimeSpan.FromMilliseconds(ReadRules.SpacingMs));
        reads.BeginRoundIfDue();
        Assert.Empty(_inbox.Take().Reads);
        Assert.Equal(long.MaxValue, reads.DueMs);
    }

    [Fact]
    public void An_answer_confirms_the_rounds_up_to_its_own()
    {
        ReadIndexCoordinator reads = NewCoordinator();
        Task[] waits = OpenRounds(reads, 3);

        reads.OnReadStates([new ReadState(0, _inbox.Take().Reads[1])]);

        Assert.Equal([true, true, false], waits.Select(wait => wait.IsCompleted));
    }

    [Fact]
    public void Open_rounds_are_limited_and_one_repetition_serves_them_all()
    {
        ReadIndexCoordinator reads = NewCoordinator();
        Task[] waits = OpenRounds(reads, ReadRules.MaxOpenRounds + 5);
        Assert.Equal(ReadRules.MaxOpenRounds, _inbox.Take().Reads.Count);
        Assert.Equal(long.MaxValue, reads.DueMs);

        reads.RepeatRequest();
        reads.OnReadStates([new ReadState(0, Asked())]);
        Assert.Equal(ReadRules.MaxOpenRounds, waits.Count(wait => wait.IsCompleted));

        reads.OnReadStates([new ReadState(0, Asked())]);
        Assert.All(waits, wait => Assert.True(wait.IsCompleted));
    }

    [Fact]
    public void A_member_that_applies_nothing_gathers_a_limited_number_of_rounds()
    {
        ReadIndexCoordinator reads = NewCoordinator();
        for (int i = 0; i < ReadRules.MaxUnappliedRounds; i++)
        {
            _ = reads.AskAsync();
            reads.OnReadStates([new ReadState(7, Asked())]);
        }

        Task[] later = OpenRounds(reads, 3);
        Assert.Empty(_inbox.Take().Reads);

        _state.AppliedIndex = 7;
        reads.OnApplied(7);
        Assert.DoesNotContain(later, wait => wait.IsCompleted);

        reads.OnReadStates([new ReadState(7, Asked())]);
        Assert.All(later, wait => Assert.True(wait.IsCompletedSuccessfully));
    }

    [Fact]
    public void A_slow_read_is_explained_by_its_own_round_and_the_election_that_it_met()
    {
        ReadIndexCoordinator reads = NewCoordinator();
        long firstAt = Stopwatch.GetTimestamp();
        OpenRounds(reads, 1);
        long requestedAt = Stopwatch.GetTimestamp();
        SpinWait.SpinUntil(() => Stopwatch.GetTimestamp() > requestedAt);
        long secondAt = Stopwatch.GetTimestamp();
        OpenRounds(reads, 1);
        _inbox.Take();

        reads.RepeatRequest();
        reads.OnReadStates([new ReadState(0, Asked())]);

        Assert.InRange(reads.FindRound(firstAt)!.Value.RequestedAt, firstAt, requestedAt);
        Assert.InRange(reads.FindRound(secondAt)!.Value.RequestedAt, secondAt, long.MaxValue);
        Assert.NotEqual(0, reads.FindRound(firstAt)!.Value.LeaderChangedAt);
    }

    [Fact]
    public void A_slow_confirmation_is_counted_although_new_rounds_begin()
    {
        ReadIndexCoordinator reads = NewCoordinator();
        for (int tick = 0; tick < 10; tick++)
        {
            _ = reads.AskAsync();
            _time.Advance(TimeSpan.FromMilliseconds(100));
            reads.Retry();
        }

        Assert.Equal(2, reads.Repeated);
    }

    [Fact]
    public void A_stop_ends_the_reads_of_all_rounds()
    {
        ReadIndexCoordinator reads = NewCoordinator();
        Task[] waits = OpenRounds(reads, ReadRules.MaxOpenRounds + 1);

        reads.Close(EtcdErrors.Stopped);

        Assert.All(waits, wait => Assert.IsType<EtcdException>(wait.Exception?.InnerException));
    }

    [Fact]
    public async Task A_late_response_is_no_recent_confirmation_for_renewals()
    {
        ReadIndexCoordinator reads = NewLeader();
        Task first = reads.WaitAsLeaderAsync(acceptsRecentProof: true, CancellationToken.None).AsTask();
        ReadOnlyMemory<byte> old = Asked();
        _time.Advance(TimeSpan.FromSeconds(1));
        reads.Retry();
        _ = Asked();

        reads.OnReadStates([new ReadState(0, old)]);

        await first.Soon();
        _ = reads.WaitAsLeaderAsync(acceptsRecentProof: true, CancellationToken.None).AsTask();
        Assert.Single(_inbox.Take().Reads);
    }

    [Fact]
    public async Task A_wait_can_be_cancelled()
    {
        using var client = new CancellationTokenSource();
        Task wait = NewCoordinator().WaitAsync(client.Token).AsTask();

        await client.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => wait);
    }

    [Fact]
    public async Task Renewals_share_a_confirmation_for_half_an_election_timeout()
    {
        ReadIndexCoordinator reads = NewLeader();
        await ConfirmAsync(reads);

        _time.Advance(TimeSpan.FromMilliseconds(500));
        Assert.True(reads.WaitAsLeaderAsync(acceptsRecentProof: true, CancellationToken.None).AsTask().IsCompletedSuccessfully);
        Assert.Empty(_inbox.Take().Reads);

        _time.Advance(TimeSpan.FromMilliseconds(1));
        Task late = reads.WaitAsLeaderAsync(acceptsRecentProof: true, CancellationToken.None).AsTask();
        Assert.False(late.IsCompleted);
        reads.OnReadStates([new ReadState(0, Asked())]);
        await late;
    }

    [Fact]
    public async Task A_confirmation_is_valid_only_in_the_term_of_its_request()
    {
        ReadIndexCoordinator reads = NewLeader();
        await ConfirmAsync(reads);

        _state.Role = RaftRole.Follower;
        Assert.False(reads.WaitAsLeaderAsync(acceptsRecentProof: true, CancellationToken.None).AsTask().IsCompleted);

        _state.Term++;
        _state.Role = RaftRole.Leader;
        Assert.False(reads.WaitAsLeaderAsync(acceptsRecentProof: true, CancellationToken.None).AsTask().IsCompleted);
    }

    [Fact]
    public async Task A_confirmation_by_another_leader_is_not_used_for_renewals()
    {
        ReadIndexCoordinator reads = NewLeader();
        _state.Role = RaftRole.Follower;
        Task read = reads.WaitAsync(CancellationToken.None).AsTask();
        ReadOnlyMemory<byte> asked = Asked();
        _state.Role = RaftRole.Leader;
        reads.OnReadStates([new ReadState(0, asked)]);
        await read;

        Assert.False(reads.WaitAsLeaderAsync(acceptsRecentProof: true, CancellationToken.None).AsTask().IsCompleted);
    }

    [Fact]
    public async Task A_renewal_waits_until_committed_entries_are_applied()
    {
        ReadIndexCoordinator reads = NewLeader();
        await ConfirmAsync(reads);
        _state.CommitIndex = 8;

        Task renewal = reads.WaitAsLeaderAsync(acceptsRecentProof: true, CancellationToken.None).AsTask();
        Assert.False(renewal.IsCompleted);

        _state.AppliedIndex = 8;
        reads.OnApplied(8);
        await renewal;
    }

    private async Task ConfirmAsync(ReadIndexCoordinator reads)
    {
        Task first = reads.WaitAsLeaderAsync(acceptsRecentProof: true, CancellationToken.None).AsTask();
        Assert.False(first.IsCompleted);
        reads.OnReadStates([new ReadState(0, Asked())]);
        await first;
    }

    private Task[] OpenRounds(ReadIndexCoordinator reads, int count)
    {
        var waits = new Task[count];
        for (int i = 0; i < count; i++)
        {
            waits[i] = reads.AskAsync();
            _time.Advance(TimeSpan.FromMilliseconds(ReadRules.SpacingMs));
            reads.BeginRoundIfDue();
        }

        return waits;
    }

    private ReadIndexCoordinator NewLeader()
    {
        _state.Term = 3;
        _state.Role = RaftRole.Leader;
        return NewCoordinator();
    }

    private ReadOnlyMemory<byte> Asked() => Assert.Single(_inbox.Take().Reads);

    private ReadIndexCoordinator NewCoordinator(Func<bool>? isLeaderLost = null) =>
        TestParts.Reads(_inbox, _state, new MonotonicClock(_time), timeoutMs: 7000, isLeaderLost);
}
