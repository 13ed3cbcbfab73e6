using System.Security.Cryptography;

namespace WebEtcd.Dashboard.Security;

/// <summary>
/// The logins of pages that have moved here, between their form and their first own request. The form of another site comes without the
/// session cookie, so only that request shows whose session the login would replace. Thread-safe.
/// </summary>
internal sealed class ArrivingLogins(TimeProvider time)
{
    /// <summary>When it is reached, the oldest login is dropped, and its user signs in again.</summary>
    public const int MaxCount = 1000;

    public static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(1);

    private const int ReceiptCharacters = 64;

    private readonly Lock _lock = new();
    private readonly OrderedDictionary<string, (string Token, long AddedAt)> _logins = new(StringComparer.Ordinal);

    /// <summary>Returns the receipt for a session token.</summary>
    public string Add(string token)
    {
        string receipt = RandomNumberGenerator.GetHexString(ReceiptCharacters);
        lock (_lock)
        {
            if (_logins.Count == MaxCount)
            {
                _logins.RemoveAt(0);
            }

            _logins.Add(receipt, (token, time.GetTimestamp()));
        }

        return receipt;
    }

    /// <summary>Returns the token of a receipt once; null if the receipt is unknown or has expired.</summary>
    public string? Take(string receipt)
    {
        lock (_lock)
        {
            return _logins.Remove(receipt, out (string Token, long AddedAt) login) && time.GetElapsedTime(login.AddedAt) < Lifetime
                ? login.Token
                : null;
        }
    }
}
