using WebEtcd.Node.Consensus;
using WebEtcd.Node.Security;
using WebEtcd.Node.Tests.Consensus;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Protos.Tokens;
using WebEtcd.StateMachine.Auth;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Security;

/// <summary>Simple tokens on restarted members, which ask the others for them.</summary>
public sealed class TokenTests
{
    private const string User = "ann";
    private const ulong Index = 7;
    private static readonly TimeSpan TimeToLive = TimeSpan.FromSeconds(300);

    private readonly ManualTime _time = new();
    private readonly ConsensusState _state = TestParts.State(appliedIndex: Index);
    private readonly ConsensusState _stateThere = TestParts.State(appliedIndex: Index);
    private readonly TaskCompletionSource _caughtUp = new();
    private readonly Witness _witness;
    private readonly SimpleTokens _here;
    private readonly SimpleTokens _there;
    private readonly string _token;

    public TokenTests()
    {
        var clock = new MonotonicClock(_time);
        _there = TestParts.Tokens(_stateThere, clock, TimeToLive, lastReplayedIndex: 0);
        _witness = new Witness(_there);
        _here = TestParts.Tokens(_state, clock, TimeToLive, lastReplayedIndex: Index, _witness, () => _caughtUp.Task);
        TokenDraft draft = _there.Begin();
        _token = _there.Finish(draft, $"{Index}", User, 1, []);
        ((ITokenRegistry)_here).Assign(User, draft.Fingerprint, Index);
        ((ITokenRegistry)_there).Assign(User, draft.Fingerprint, Index);
    }

    [Fact]
    public async Task A_restarted_member_looks_up_a_token_once()
    {
        Assert.Equal(User, await ReadAsync());
        Assert.Equal(User, await ReadAsync());
        Assert.Equal(1, _witness.Asked);
    }

    [Fact]
    public async Task Simultaneous_calls_share_a_lookup_even_if_the_first_is_canceled()
    {
        var answer = new TaskCompletionSource();
        _witness.Delay = answer.Task;
        using var leaving = new CancellationTokenSource();
        Task first = _here.ReadAsync(_token, 1, leaving.Token).AsTask();
        Task<string?>[] others = [.. Enumerable.Range(0, 100).Select(_ => ReadAsync())];

        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        answer.SetResult();

        Assert.All(await Task.WhenAll(others).Soon(), user => Assert.Equal(User, user));
        Assert.Equal(1, _witness.Asked);
    }

    [Fact]
    public async Task A_token_in_use_elsewhere_does_not_expire_here()
    {
        Assert.Equal(User, await ReadAsync());
        for (int use = 0; use < 3; use++)
        {
            _time.Advance(TimeToLive * 0.9);
            Assert.NotNull(await _there.ReadAsync(_token, 1, TestContext.Current.CancellationToken));
        }

        Assert.Equal(User, await ReadAsync());
        _time.Advance(TimeToLive * 1.1);
        Assert.Null(await ReadAsync());
    }

    [Fact]
    public async Task An_invalidated_token_is_not_found_on_other_members()
    {
        ((ITokenRegistry)_there).Forget(User, Index + 1);
        Assert.Null(await ReadAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Tokens_come_only_from_a_member_that_has_applied_the_last_invalidation(bool isSnapshot)
    {
        // The applied index of this member rises only after the invalidation.
        const ulong Invalidated = Index + 5;
        if (isSnapshot)
        {
            ((ITokenRegistry)_here).ForgetAll(Invalidated);
        }
        else
        {
            ((ITokenRegistry)_here).Forget("bob", Invalidated);
        }

        _stateThere.AppliedIndex = Invalidated - 1;
        Assert.Null(await ReadAsync());
        Assert.False(await _here.CopyFromAsync(request => Task.FromResult(_there.List(request))));
        _stateThere.AppliedIndex = Invalidated;
        Assert.Equal(User, await ReadAsync());
        Assert.True(await _here.CopyFromAsync(request => Task.FromResult(_there.List(request))));
    }

    [Fact]
    public async Task A_member_that_lacks_only_other_entries_finds_tokens()
    {
        _state.AppliedIndex = Index + 100;
        Assert.Equal(User, await ReadAsync());
    }

    [Fact]
    public async Task After_a_start_each_entry_of_the_checkpoint_counts_as_an_invalidation()
    {
        SimpleTokens started = TestParts.Tokens(
            TestParts.State(appliedIndex: Index + 1), new MonotonicClock(_time), TimeToLive, lastReplayedIndex: Index + 1, _witness);
        Assert.Null(await started.ReadAsync(_token, 1, TestContext.Current.CancellationToken));
        _stateThere.AppliedIndex = Index + 1;
        Assert.NotNull(await started.ReadAsync(_token, 1, TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task A_caller_does_not_get_a_token_that_its_lookup_found_before_an_invalidation()
    {
        var answer = new TaskCompletionSource();
        _witness.Delay = answer.Task;
        Task<string?> first = ReadAsync();

        // The shared lookup has stored the token and ended, but this caller has not continued yet.
        var held = new HeldContext();
        Task<string?> second = held.Run(ReadAsync);
        answer.SetResult();
        Assert.Equal(User, await first.Soon());
        ((ITokenRegistry)_here).Forget(User, Index + 1);
        held.Release();

        Assert.Null(await second.Soon());
    }

    [Fact]
    public async Task A_token_that_is_invalidated_during_the_lookup_stays_invalid()
    {
        _witness.Meanwhile = () => ((ITokenRegistry)_here).Forget(User, Index + 1);
        Assert.Null(await ReadAsync());
        _witness.Meanwhile = () => ((ITokenRegistry)_here).ForgetAll(Index + 1);
        Assert.Null(await ReadAsync());
    }

    [Fact]
    public async Task A_member_that_starts_copies_the_tokens_of_another()
    {
        Assert.True(await _here.CopyFromAsync(request => Task.FromResult(_there.List(request))));
        ((ITokenRegistry)_there).ForgetAll(Index + 1);
        Assert.Equal(User, await ReadAsync());
        Assert.Equal(0, _witness.Asked);
    }

    [Fact]
    public async Task No_tokens_are_copied_from_a_member_that_is_behind_or_after_an_invalidation()
    {
        _state.AppliedIndex = Index + 1;
        Assert.False(await _here.CopyFromAsync(request => Task.FromResult(_there.List(request))));
        _state.AppliedIndex = Index;
        Assert.False(await _here.CopyFromAsync(request =>
        {
            ListTokensResponse answer = _there.List(request);
            ((ITokenRegistry)_here).Forget(User, Index + 1);
            return Task.FromResult(answer);
        }));
        ((ITokenRegistry)_there).ForgetAll(Index + 1);
        Assert.Null(await ReadAsync());
    }

    [Fact]
    public void Tokens_are_copied_again_after_a_snapshot_has_cleared_them()
    {
        Task cleared = _here.Cleared;
        ((ITokenRegistry)_here).Forget(User, Index + 1);
        Assert.False(cleared.IsCompleted);
        ((ITokenRegistry)_here).ForgetAll(Index + 1);
        Assert.True(cleared.IsCompleted);
        Assert.False(_here.Cleared.IsCompleted);
    }

    [Theory]
    [InlineData("")]
    [InlineData("x")]
    [InlineData("x.")]
    [InlineData("x.-1")]
    [InlineData(".7")]
    public async Task A_malformed_token_is_not_looked_up(string token)
    {
        Assert.Null(await _here.ReadAsync(token, 1, TestContext.Current.CancellationToken));
        Assert.Equal(0, _witness.Asked);
    }

    [Fact]
    public async Task A_token_with_another_index_is_not_valid()
    {
        Assert.Null(await _here.ReadAsync(_token[..^1] + "6", 1, TestContext.Current.CancellationToken));
        Assert.Equal(1, _witness.Asked);
    }

    [Theory]
    [InlineData(Index - 1, null)]
    [InlineData(Index, User)]
    public async Task A_token_from_a_later_index_waits_only_for_the_read_index(ulong readIndex, string? expected)
    {
        // The clock stands still, so only the read index can end the wait.
        _state.AppliedIndex = Index - 2;
        Task<string?> read = ReadAsync();
        Assert.False(read.IsCompleted);

        _state.AppliedIndex = readIndex;
        _caughtUp.SetResult();

        Assert.Equal(expected, await read.Soon());
    }

    private async Task<string?> ReadAsync() => (await _here.ReadAsync(_token, 1, TestContext.Current.CancellationToken))?.User;

    /// <summary>Holds back the continuations of a call until they are released.</summary>
    private sealed class HeldContext : SynchronizationContext
    {
        private readonly TaskCompletionSource _released = new();

        public T Run<T>(Func<T> call)
        {
            SynchronizationContext? outer = Current;
            SetSynchronizationContext(this);
            try
            {
                return call();
            }
            finally
            {
                SetSynchronizationContext(outer);
            }
        }

        public void Release() => _released.SetResult();

        public override void Post(SendOrPostCallback d, object? state) => _released.Task.ContinueWith(_ => d(state), TaskScheduler.Default);
    }

    private sealed class Witness(SimpleTokens there) : IPeerTokenLookup
    {
        public int Asked { get; private set; }

        public Action Meanwhile { get; set; } = () => { };

        public Task Delay { get; set; } = Task.CompletedTask;

        public async Task<FindTokenResponse?> FindAsync(FindTokenRequest request, CancellationToken cancellation)
        {
            await Delay.WaitAsync(cancellation);
            cancellation.ThrowIfCancellationRequested();
            Asked++;
            FindTokenResponse answer = there.Answer(request);
            Meanwhile();
            return answer.User.Length > 0 ? answer : null;
        }
    }
}
