using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine.Auth;

namespace WebEtcd.Node.Security;

/// <summary>
/// Dashboard sessions of users who signed in while there was no quorum, when no authentication can be written to the log. The sessions exist only on this
/// member. A session ends when this member applies a change of the user's password; this may be late, because a member without a quorum does not get new
/// entries. It ends one token lifetime after this member first has a leader again, however it is used, because a sign-out on another member
/// does not reach it. Thread-safe.
/// </summary>
internal sealed class LocalSessions(Func<bool> isLeaderLost, TimeProvider time, SecurityOptions options)
{
    public const int MaxSessions = 1000;
    private const int SecretBytes = 24;

    /// <summary>Prefix of the tokens of these sessions. Tokens of <see cref="ITokenFormat"/> never begin with it.</summary>
    private const string Prefix = "local.";

    private static readonly TimeSpan LeaderCheckInterval = TimeSpan.FromMilliseconds(250);

    private readonly ConcurrentDictionary<string, Session> _sessions = new(StringComparer.Ordinal);

    public bool HasLeader => !isLeaderLost();

    public static bool IsLocal(string token) => token.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Begins a session after the password was verified, and returns its token.</summary>
    public string Begin(User user)
    {
        foreach ((string fingerprint, _) in _sessions.Where(session => IsExpired(session.Value)).Concat(_sessions.OrderBy(session => session.Value.UsedAt).SkipLast(MaxSessions - 1)))
        {
            _sessions.TryRemove(fingerprint, out _);
        }

        string token = Prefix + Convert.ToHexString(RandomNumberGenerator.GetBytes(SecretBytes));
        var begun = new Session(user.Name.ToStringUtf8(), user.Password.ToStringUtf8()) { UsedAt = time.GetTimestamp() };
        _sessions[FingerprintOf(token)] = begun;
        _ = AwaitLeaderAsync(begun);
        return token;
    }

    /// <summary>Returns the user of a session, and extends its life; null if the session has expired or the token belongs to no session.</summary>
    public string? OwnerOf(string token, AuthState state)
    {
        if (Find(token, state) is not { } session)
        {
            return null;
        }

        session.UsedAt = time.GetTimestamp();
        return session.User;
    }

    /// <summary>Like <see cref="OwnerOf"/>, but does not extend the life of the session.</summary>
    public string? NameOf(string token, AuthState state) => Find(token, state)?.User;

    public void End(string token) => _sessions.TryRemove(FingerprintOf(token), out _);

    private Session? Find(string token, AuthState state) =>
        IsLocal(token)
        && _sessions.TryGetValue(FingerprintOf(token), out Session? session)
        && !IsExpired(session)
        && state.FindUser(session.User)?.Password.ToStringUtf8() == session.PasswordHash
            ? session
            : null;

    // A session may be unused when the leader returns, so its next use would start the ttl too late.
    private async Task AwaitLeaderAsync(Session session)
    {
        for (; !IsExpired(session); await Task.Delay(LeaderCheckInterval, time))
        {
            if (HasLeader)
            {
                session.LeaderSeenAt = time.GetTimestamp();
                return;
            }
        }
    }

    private bool IsExpired(Session session)
    {
        var simpleLife = TimeSpan.FromSeconds(options.AuthTokenTtlSeconds);
        bool isUnused = time.GetElapsedTime(session.UsedAt) > simpleLife;
        return session.LeaderSeenAt switch
        {
            Session.Never => isUnused,
            var seenAt when options.AuthToken.SignMethod is null => isUnused || time.GetElapsedTime(seenAt) > simpleLife,
            var seenAt => time.GetElapsedTime(seenAt) > options.AuthToken.TimeToLive,
        };
    }

    private static string FingerprintOf(string token) => Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(token)));

    private sealed record Session(string User, string PasswordHash)
    {
        public const long Never = long.MinValue;

        private long _usedAt;
        private long _leaderSeenAt = Never;

        /// <summary>When this member first had a leader after the sign-in.</summary>
        public long LeaderSeenAt
        {
            get => Volatile.Read(ref _leaderSeenAt);
            set => Volatile.Write(ref _leaderSeenAt, value);
        }

        public long UsedAt
        {
            get => Volatile.Read(ref _usedAt);
            set => Volatile.Write(ref _usedAt, value);
        }
    }
}
