using Google.Protobuf;
using WebEtcd.Node.Options;
using WebEtcd.Node.Security;
using WebEtcd.Node.Tests.Consensus;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Peers;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos.Tokens;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine.Auth;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Security;

/// <summary>Three members with their own lists of sign-outs. They take their tokens from one node.</summary>
public sealed class SignOutTests : IAsyncLifetime
{
    private readonly ManualTime _time = new();
    private readonly SignOutList[] _lists = new SignOutList[3];
    private readonly SignOutService[] _members = new SignOutService[3];
    private AuthNode _node = null!;
    private ulong? _down;
    private int _calls;
    private int _sentRows;

    public async ValueTask InitializeAsync()
    {
        _node = await TokenNode.StartAsync();
        for (ulong member = 0; member < 3; member++)
        {
            Start(member);
        }
    }

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task A_login_stays_ended_although_another_member_still_has_its_token()
    {
        CallContext leaving = await _node.LoginAsync("root", "rpw");
        CallContext other = await _node.LoginAsync("root", "rpw");
        SimpleTokens tokens = _node.Get<SimpleTokens>();
        ListTokensResponse before = tokens.List(new ListTokensRequest());

        await _node.Get<ISignOutService>().SignOutAsync(leaving.Token!);
        Assert.Single(tokens.List(new ListTokensRequest()).Tokens);
        Assert.True(await tokens.CopyFromAsync(_ => Task.FromResult(before)));

        var respelled = new CallContext { Token = leaving.Token!.Replace(".", ".0", StringComparison.Ordinal) };
        Assert.Equal(EtcdErrors.InvalidAuthToken, await _node.PutAsync("k", leaving));
        Assert.Equal(EtcdErrors.InvalidAuthToken, await _node.GetAsync("k", respelled));
        Assert.Null(await _node.PutAsync("k", other));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Invalid_and_named_tokens_leave_no_row()
    {
        CreatedToken named = await _node.CreateTokenAsync("alice");
        foreach (string token in (string[])["", "x", "x.1", "x.999999", named.Secret])
        {
            await _node.Get<ISignOutService>().SignOutAsync(token);
        }

        Assert.False(_node.Get<SignOutList>().HasRows);
        Assert.Null(await _node.GetAsync("/app/a", named.Caller()));
    }

    [Fact]
    public async Task A_member_that_was_down_gets_the_sign_out_from_any_other()
    {
        string token = (await _node.LoginAsync("root", "rpw")).Token!;
        _down = 2;
        await _members[0].SignOutAsync(token);
        await SendAsync(1);
        Assert.Equal([true, true, false], _lists.Select(list => list.Contains(token)));

        _down = 0;
        await SendAsync(1);
        Assert.True(_lists[2].Contains(token));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task The_running_service_sends_its_rows_without_being_asked()
    {
        Start(0, TimeProvider.System);
        _lists[0].Add([RowOf("1.1", "ann")]);
        await _members[0].StartAsync(TestContext.Current.CancellationToken);
        using var deadline = new CancellationTokenSource(Patience.Long);
        while (!_lists.All(list => list.Contains("1.1")))
        {
            await Task.Delay(20, deadline.Token);
        }

        await _members[0].StopAsync(TestContext.Current.CancellationToken);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("root", "rpw", true)]
    [InlineData("alice", "apw", false)]
    public async Task A_second_sign_in_continues_the_login_of_the_same_user_and_ends_that_of_another(string user, string password, bool continues)
    {
        ISignOutService signOuts = _node.Get<ISignOutService>();
        CallContext first = await _node.LoginAsync("root", "rpw");
        CallContext second = await _node.LoginAsync(user, password);
        Assert.Equal(continues ? first.Token : second.Token, await signOuts.ReplaceAsync(first.Token!, second.Token!));
        Assert.Equal(continues ? null : EtcdErrors.InvalidAuthToken, await _node.PutAsync("k", first));
        Assert.Equal(continues, _node.Get<SignOutList>().Contains(second.Token!));
        Assert.Equal((!continues, false), (signOuts.IsSignedOut(first.Token!), signOuts.IsSignedOut(second.Token!)));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(true, false, false)]
    [InlineData(true, true, true)]
    [InlineData(false, true, true)]
    public async Task A_session_without_a_quorum_never_displaces_one_for_all_members(bool isPreviousLocal, bool isNewLocal, bool continues)
    {
        AuthState state = _node.Runtime.State.Machine.Auth.State;
        LocalSessions sessions = _node.Get<LocalSessions>();
        string previous = await LogInAsync(isPreviousLocal);
        string token = await LogInAsync(isNewLocal);

        Assert.Equal(continues ? previous : token, await _members[0].ReplaceAsync(previous, token));

        Assert.Null(sessions.NameOf(continues ? token : previous, state));
        Assert.Null(await _node.GetAsync("k", new CallContext { Token = continues ? previous : token, IsFromPage = true }));
        Assert.Equal((false, 0), (_members[0].IsSignedOut(previous), _calls));

        async Task<string> LogInAsync(bool isLocal) =>
            isLocal ? sessions.Begin(state.FindUser("root")!) : (await _node.LoginAsync("root", "rpw")).Token!;
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Without_a_quorum_another_user_still_ends_the_previous_session()
    {
        AuthState state = _node.Runtime.State.Machine.Auth.State;
        LocalSessions sessions = _node.Get<LocalSessions>();
        string root = sessions.Begin(state.FindUser("root")!);
        string alice = sessions.Begin(state.FindUser("alice")!);

        Assert.Equal(alice, await _members[0].ReplaceAsync(root, alice));

        Assert.Equal((null, "alice"), (sessions.NameOf(root, state), sessions.NameOf(alice, state)));
    }

    [Fact]
    public async Task A_replaced_login_looks_signed_out_on_no_member()
    {
        string named = (await _node.CreateTokenAsync("alice")).Secret;
        string login = (await _node.LoginAsync("alice", "apw")).Token!;
        _down = 2;
        await _members[0].ReplaceAsync(login, named);

        // A member of an earlier release passes the row on without its mark, before and after the others do.
        _lists[2].Add([RowOf(login, "alice")]);
        _down = null;
        await SendAsync(1);
        _lists[2].Add([RowOf(login, "alice")]);

        Assert.All(_lists, list => Assert.True(list.Contains(login)));
        Assert.All(_members, member => Assert.False(member.IsSignedOut(login)));
    }

    [Fact]
    public async Task A_named_token_is_another_login_than_that_of_its_user()
    {
        ISignOutService signOuts = _node.Get<ISignOutService>();
        string named = (await _node.CreateTokenAsync("alice")).Secret;
        string login = (await _node.LoginAsync("alice", "apw")).Token!;
        Assert.Equal(login, await signOuts.ReplaceAsync(named, login));
        Assert.Equal(named, await signOuts.ReplaceAsync(login, named));
        Assert.True(_node.Get<SignOutList>().Contains(login));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Rows_are_sent_once_and_again_after_a_restart()
    {
        const int Rows = (2 * SignOutList.MaxRowsPerCall) + 1;
        _lists[0].Add(Enumerable.Range(0, Rows).Select(i => RowOf($"{i}.1", "ann")));
        await SendAsync(0);
        await SendAsync(0);
        Assert.Equal(2 * Rows, _sentRows);

        Start(2);
        await SendAsync(0);
        Assert.Equal(3 * Rows, _sentRows);
        Assert.All(Enumerable.Range(0, Rows), i => Assert.True(_lists[2].Contains($"{i}.1")));
    }

    [Fact]
    public async Task Rows_outlast_their_tokens_and_then_all_calls_end()
    {
        string token = (await _node.LoginAsync("root", "rpw")).Token!;
        await _members[0].SignOutAsync(token);
        _time.Advance(SignOutService.ExtraRetention);
        await SendAsync(0, 1, 2);
        Assert.All(_lists, list => Assert.True(list.Contains(token)));

        _time.Advance(TimeSpan.FromSeconds(_node.Get<SecurityOptions>().AuthTokenTtlSeconds));
        await SendAsync(0, 1, 2);
        _calls = 0;
        await SendAsync(0, 1, 2);
        Assert.Equal(0, _calls);
    }

    [Fact]
    public void A_full_list_drops_the_oldest_rows_of_the_user_with_most()
    {
        SignOutList list = _lists[0];
        list.Add([RowOf("root.1", "root"), RowOf("old.1", "ann")]);
        _time.Advance(TimeSpan.FromSeconds(1));
        list.Add(Enumerable.Range(1, SignOutList.MaxRows - 1).Select(i => RowOf($"{i}.1", "ann")));

        Assert.Equal((true, false, true), (list.Contains("root.1"), list.Contains("old.1"), list.Contains("1.1")));
    }

    private static SignOutRow RowOf(string token, string user) =>
        new() { Fingerprint = TokenFingerprint.OfToken(token), User = user, RemainingMs = 60_000 };

    private Task SendAsync(params int[] senders) =>
        Task.WhenAll(senders.Select(sender => _members[sender].SendMissingAsync(TestContext.Current.CancellationToken)));

    private void Start(ulong member, TimeProvider? time = null)
    {
        _lists[member] = new SignOutList(_time);
        _members[member] = new SignOutService(
            _lists[member],
            _node.Get<ITokenFormat>(),
            _node.Get<SimpleTokens>(),
            _node.Get<LocalSessions>(),
            _node.Runtime.State.Machine.Auth,
            _node.Get<SecurityOptions>(),
            new FakeLinks { Answer = Answer },
            () => [(member + 1) % 3, (member + 2) % 3],
            time ?? new NoTimeouts());
    }

    private ReadOnlyMemory<byte> Answer(ulong member, PeerMethod method, ReadOnlyMemory<byte> bytes)
    {
        SignOutsRequest request = SignOutsRequest.Parser.ParseFrom(bytes.Span);
        Interlocked.Increment(ref _calls);
        Interlocked.Add(ref _sentRows, request.Rows.Count);
        return member == _down ? throw new EtcdException(EtcdErrors.Timeout) : _members[member].Answer(request).ToByteArray();
    }

    private sealed class NoTimeouts : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
    }
}
