using System.Security.Cryptography;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Security;

/// <summary>
/// Slows down password guessing: after too many failures, logins are rejected until some time has passed.
/// Failures are counted for each user and client address, as a trusted proxy reports it, so that a client cannot
/// lock out a user who signs in from another address. They are also counted for the address of the connection, so
/// that neither many user names nor forged headers allow more guesses. The oldest of too many counts are dropped.
/// A repeated wrong password is no new guess, so it does not count for the connection again.
/// </summary>
internal sealed partial class FailedLogins(TimeProvider time, ILogger<FailedLogins> logger)
{
    public const int MaxFailuresOfUser = 10;
    public const int MaxFailuresOfAddress = 100;
    private const int MaxCounts = 10_000;
    private const int MaxNameCharacters = 256;
    private const string Advice = "Try again in 6 seconds. If this stays, look for a program that uses an old password.";

    public static readonly EtcdError UserThrottled = EtcdErrors.TooManyRequests with
    {
        Detail = $"Too many logins as this user have failed from your address. {Advice}",
    };

    public static readonly EtcdError AddressThrottled = EtcdErrors.TooManyRequests with
    {
        Detail = $"Too many logins have failed from your address, or through your proxy. {Advice}",
    };

    private static readonly TimeSpan FailureExpiry = TimeSpan.FromSeconds(6);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<Source, (double Failures, long At)> _userCounts = [];

    // Kept apart, so that repeats from forged addresses cannot evict the count of a connection.
    private readonly Dictionary<Source, (double Failures, long At)> _connectionCounts = [];
    private readonly HashSet<string> _wrongGuesses = new(StringComparer.Ordinal);
    private readonly byte[] _digestKey = RandomNumberGenerator.GetBytes(32);
    private readonly Dictionary<EtcdError, long> _warnedAt = [];

    public static bool IsThrottle(EtcdError error) => error == UserThrottled || error == AddressThrottled;

    /// <exception cref="EtcdException">There were too many failed logins recently.</exception>
    public void Check(string user, CallContext context)
    {
        (Source ofUser, Source ofConnection) = SourcesOf(user, context);
        lock (_gate)
        {
            Check(ofUser, MaxFailuresOfUser, UserThrottled);
            Check(ofConnection, MaxFailuresOfAddress, AddressThrottled);
        }
    }

    /// <summary>Returns a keyed digest of an attempt. It changes with the user's stored password.</summary>
    public string GuessOf(string name, User? user, string password, CallContext context)
    {
        string stored = user is null or { Options.NoPassword: true } ? "" : user.Password.ToBase64();
        string text = $"{WithoutPort(context.Peer)} {stored} {name.Length} {name} {password}";
        return Convert.ToBase64String(HMACSHA256.HashData(_digestKey, PasswordText.Encode(text)));
    }

    /// <summary>If the guess has failed before, counts it for its user only, and returns true.</summary>
    public bool TryRecordRepeat(string user, CallContext context, string guess)
    {
        lock (_gate)
        {
            if (!_wrongGuesses.Contains(guess))
            {
                return false;
            }

            AddFailure(SourcesOf(user, context).OfUser);
            return true;
        }
    }

    public void RecordFailure(string user, CallContext context, string guess)
    {
        (Source ofUser, Source ofConnection) = SourcesOf(user, context);
        lock (_gate)
        {
            if (_wrongGuesses.Count >= MaxCounts)
            {
                _wrongGuesses.Clear();
            }

            _wrongGuesses.Add(guess);
            AddFailure(ofUser);
            AddFailure(ofConnection);
        }
    }

    private void Check(Source source, int maxFailures, EtcdError refusal)
    {
        // Counts decrease continuously, so another attempt is allowed as soon as one failure has expired.
        if (CurrentFailures(source) <= maxFailures - 1)
        {
            return;
        }

        // Each limit has its own interval, so that one throttled program does not hide the lockout of a whole proxy.
        if (!_warnedAt.TryGetValue(refusal, out long warnedAt) || time.GetElapsedTime(warnedAt) >= WarningInterval)
        {
            // Without the user's name, which may be a mistyped password.
            _warnedAt[refusal] = time.GetTimestamp();
            LogThrottled(logger, source.Client, source.User is null ? "any user" : "one user");
        }

        throw new EtcdException(refusal);
    }

    private double CurrentFailures(Source source) => CountsOf(source).TryGetValue(source, out (double Failures, long At) count)
        ? Math.Max(0, count.Failures - (time.GetElapsedTime(count.At) / FailureExpiry))
        : 0;

    private Dictionary<Source, (double Failures, long At)> CountsOf(Source source) =>
        source.User is null ? _connectionCounts : _userCounts;

    private void AddFailure(Source source)
    {
        Dictionary<Source, (double Failures, long At)> counts = CountsOf(source);
        counts[source] = (CurrentFailures(source) + 1, time.GetTimestamp());
        if (counts.Count >= MaxCounts)
        {
            foreach (Source key in counts.Keys.OrderBy(one => counts[one].At).Take(MaxCounts / 2).ToList())
            {
                counts.Remove(key);
            }
        }
    }

    private static (Source OfUser, Source OfConnection) SourcesOf(string user, CallContext context)
    {
        string sender = WithoutPort(context.Peer);
        string client = context.Origin is { Address.Length: > 0 } origin ? origin.Address : sender;
        string name = user[..Math.Min(user.Length, MaxNameCharacters)];
        return (new Source(sender, client, name), new Source(sender, sender, User: null));
    }

    /// <summary>Returns the client's address without the port, which differs for each connection.</summary>
    private static string WithoutPort(string peer) => peer.LastIndexOf(':') is var colon and > 0 ? peer[..colon] : peer;

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Too many logins from {Address} have failed; its logins as {Users} are throttled. A program may use an old password")]
    private static partial void LogThrottled(ILogger logger, string address, string users);

    /// <param name="Sender">The address of the connection.</param>
    /// <param name="Client">Differs from the sender behind a trusted proxy.</param>
    private readonly record struct Source(string Sender, string Client, string? User);
}
