using WebEtcd.Node.Options;
using WebEtcd.Node.Security;
using WebEtcd.StateMachine.Auth;

namespace WebEtcd.Node.Tests.Security;

/// <summary>The life of a session that began without a quorum. Unused, it lasts 300 s; a JWT lasts 20 s.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class LocalSessionsTests : IAsyncLifetime
{
    private readonly TimerTime _time = new();
    private AuthNode _node = null!;
    private LocalSessions _sessions = null!;
    private bool _hasLeader;

    private AuthState State => _node.Runtime.State.Machine.Auth.State;

    public async ValueTask InitializeAsync()
    {
        _node = await AuthNode.StartAsync();
        await _node.EnableAsync();
    }

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void With_JWT_it_ends_one_ttl_after_the_first_leader_whether_it_is_used_or_not(bool isUsed)
    {
        string token = Begin(hasJwt: true);
        _time.Advance(seconds: 200);
        Assert.Equal("root", _sessions.OwnerOf(token, State));

        _hasLeader = true;
        _time.Advance(seconds: 1);
        _hasLeader = false;
        _time.Advance(seconds: 20);
        Assert.Equal("root", isUsed ? _sessions.OwnerOf(token, State) : _sessions.NameOf(token, State));
        _time.Advance(seconds: 1);
        Assert.Null(_sessions.OwnerOf(token, State));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void With_simple_tokens_it_ends_one_ttl_after_the_first_leader_or_after_its_last_use(bool isUsed)
    {
        string token = Begin(hasJwt: false);
        _hasLeader = true;
        _time.Advance(seconds: 100);
        _time.Advance(seconds: 200);
        Assert.Equal("root", isUsed ? _sessions.OwnerOf(token, State) : _sessions.NameOf(token, State));
        _time.Advance(seconds: 100);
        Assert.Equal(isUsed ? "root" : null, _sessions.OwnerOf(token, State));
        _time.Advance(seconds: 1);
        Assert.Null(_sessions.OwnerOf(token, State));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Without_a_leader_each_use_extends_it(bool hasJwt)
    {
        string token = Begin(hasJwt);
        for (int use = 0; use < 3; use++)
        {
            _time.Advance(seconds: 300);
            Assert.Equal("root", _sessions.OwnerOf(token, State));
        }

        _time.Advance(seconds: 301);
        _hasLeader = true;
        _time.Advance(seconds: 1);
        Assert.Null(_sessions.OwnerOf(token, State));
    }

    private string Begin(bool hasJwt)
    {
        var tokens = TokenOptions.Parse(hasJwt ? "jwt,sign-method=HS256,priv-key=unread,ttl=20s" : "simple");
        _sessions = new LocalSessions(() => !_hasLeader, _time, new SecurityOptions { AuthToken = tokens, AuthTokenTtlSeconds = 300 });
        return _sessions.Begin(State.FindUser("root")!);
    }

    /// <summary>A clock whose last timer fires each time the test moves it.</summary>
    private sealed class TimerTime : TimeProvider
    {
        private long _seconds;
        private Action? _fire;

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => _seconds;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            _fire = () => callback(state);
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
        }

        public void Advance(int seconds)
        {
            _seconds += seconds;
            Interlocked.Exchange(ref _fire, null)?.Invoke();
        }
    }
}
