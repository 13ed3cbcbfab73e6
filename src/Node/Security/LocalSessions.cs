using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using WebEtcd.Node.Consensus;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine.Auth;

namespace WebEtcd.Node.Security;

/// <summary>
/// Dashboard sessions of users who signed in while there was no quorum, when no authentication can be written to the log. The sessions exist only on this
/// member. A session ends when this member applies a change of the user's password; this may be late, because a member without a quorum does not get new
/// entries. Thread-safe.
/// </summary>
internal sealed class LocalSessions(ReadIndexCoordinator reads, TimeProvider time, TimeSpan timeToLive)
{
    public const int MaxSessions = 1000;
    private const int SecretBytes = 24;

    /// <summary>Prefix of the tokens of these sessions. Tokens of <see cref="ITokenFormat"/> never begin with it.</summary>
    private const string Prefix = "local.";

    private readonly ConcurrentDictionary<string, Session> _sessions = new(StringComparer.Ordinal);

    public bool HasLeader => !reads.IsLeaderLost();

    public static bool IsLocal(string token) => token.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Begins a session after the password was verified, and returns its token.</summary>
    public string Begin(User user)
    {
        foreach ((string fingerprint, _) in _sessions.Where(session => IsExpired(session.Value)).Concat(_sessions.OrderBy(session => session.Value.UsedAt).SkipLast(MaxSessions - 1)))
        {
            _sessions.TryRemove(fingerprint, out _);
        }

        string token = Prefix + Convert.ToHexString(RandomNumberGenerator.GetBytes(SecretBytes));
        _sessions[FingerprintOf(token)] = new Session(user.Name.ToStringUtf8(), user.Password.ToStringUtf8()) { UsedAt = time.GetTimestamp() };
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

    private bool IsExpired(Session session) => time.GetElapsedTime(session.UsedAt) > timeToLive;

    private static string FingerprintOf(string token) => Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(token)));

    private sealed record Session(string User, string PasswordHash)
    {
        private long _usedAt;

        public long UsedAt
        {
            get => Volatile.Read(ref _usedAt);
            set => Volatile.Write(ref _usedAt, value);
        }
    }
}
