using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Security;

/// <summary>
/// Slows down password guessing: after too many failures, logins are rejected until some time has passed.
/// Failures are counted for each user and client address, as a trusted proxy reports it, so that a client cannot
/// lock out a user who signs in from another address. They are also counted for the address of the connection, so
/// that neither many user names nor forged headers allow more guesses. The oldest of too many counts are dropped.
/// </summary>
internal sealed partial class FailedLogins(TimeProvider time, ILogger<FailedLogins>? logger = null)
{
    public const int MaxFailuresOfUser = 10;
    public const int MaxFailuresOfAddress = 100;
    private const int MaxCounts = 10_000;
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
    private readonly Dictionary<Source, (double Failures, long At)> _counts = [];
    private long? _warnedAt;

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

    public void RecordFailure(string user, CallContext context)
    {
        (Source ofUser, Source ofConnection) = SourcesOf(user, context);
        lock (_gate)
        {
            if (_counts.Count >= MaxCounts)
            {
                RemoveOldest();
            }

            long now = time.GetTimestamp();
            _counts[ofUser] = (CurrentFailures(ofUser) + 1, now);
            _counts[ofConnection] = (CurrentFailures(ofConnection) + 1, now);
        }
    }

    private void Check(Source source, int maxFailures, EtcdError refusal)
    {
        // Counts decrease continuously, so another attempt is allowed as soon as one failure has expired.
        if (CurrentFailures(source) <= maxFailures - 1)
        {
            return;
        }

        if (logger is not null && (_warnedAt is not { } warnedAt || time.GetElapsedTime(warnedAt) >= WarningInterval))
        {
            // Without the user's name, which may be a mistyped password.
            _warnedAt = time.GetTimestamp();
            LogThrottled(logger, source.Client, source.User is null ? "any user" : "one user");
        }

        throw new EtcdException(refusal);
    }

    private double CurrentFailures(Source source) => _counts.TryGetValue(source, out (double Failures, long At) count)
        ? Math.Max(0, count.Failures - (time.GetElapsedTime(count.At) / FailureExpiry))
        : 0;

    private void RemoveOldest()
    {
        foreach (Source key in _counts.OrderBy(static pair => pair.Value.At).Take(MaxCounts / 2).Select(static pair => pair.Key).ToList())
        {
            _counts.Remove(key);
        }
    }

    private static (Source OfUser, Source OfConnection) SourcesOf(string user, CallContext context)
    {
        string sender = WithoutPort(context.Peer);
        string client = context.Origin is { Address.Length: > 0 } origin ? origin.Address : sender;
        return (new Source(sender, client, user), new Source(sender, sender, User: null));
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
