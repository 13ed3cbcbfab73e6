using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using WebEtcd.Logic.Work;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Security;

/// <summary>
/// Hashes and verifies passwords. Hashing is slow by design, so only a few hashes are computed at a time, and a verified password is accepted without hashing
/// for five minutes. The cache contains only a keyed digest of the password and its stored hash, so a changed password is not accepted from the cache. Checking
/// an unknown user takes as long as checking a wrong password.
/// </summary>
internal sealed class PasswordChecker(int cost, TimeProvider time)
{
    private static readonly TimeSpan CacheDuration = TimeSpan.FromMinutes(5);
    private static readonly EtcdError TooLong = new(StatusCode.Unknown, "bcrypt: password length exceeds 72 bytes");

    private readonly byte[] _digestKey = RandomNumberGenerator.GetBytes(32);

    /// <summary>Outside the pool, so that wrong passwords delay neither calls nor pages, and pages delay no sign-in.</summary>
    private readonly ThreadQueue _threads = new("password hashes", Math.Max(1, PoolThreads.Count / 2), TimeSpan.FromSeconds(1));
    private readonly ConcurrentDictionary<string, (byte[] Digest, long Since)> _verifiedPasswords = new(StringComparer.Ordinal);
    private readonly Lazy<string> _hashForUnknownUsers = new(() => PasswordHash.Of(RandomNumberGenerator.GetBytes(16), cost));
    private readonly SharedChecks _checks = new();
    private long _hashCount;

    /// <summary>The number of hashes that calls have computed.</summary>
    internal long HashCount => Interlocked.Read(ref _hashCount);

    /// <summary>Hashes a new password in the format of the log entry.</summary>
    /// <exception cref="EtcdException">The password is too long.</exception>
    public async ValueTask<string> HashAsync(string password, CancellationToken cancellation)
    {
        byte[] bytes = PasswordText.Encode(password);
        if (bytes.Length > PasswordHash.MaxPasswordBytes)
        {
            throw new EtcdException(TooLong);
        }

        string hash = await RunAsync(() => PasswordHash.Of(bytes, cost), cancellation);
        return Convert.ToBase64String(Encoding.ASCII.GetBytes(hash));
    }

    /// <summary>Whether the password is correct. False if the user is unknown or has no password.</summary>
    /// <param name="user">The user with this name; null if there is none.</param>
    public async ValueTask<bool> VerifyAsync(string name, User? user, string password, CancellationToken cancellation)
    {
        string stored = user is null or { Options.NoPassword: true } ? "" : user.Password.ToStringUtf8();
        bool hasPassword = PasswordHash.IsValid(stored);
        string hash = hasPassword ? stored : "";
        byte[] digest = DigestOf(hash, password);

        // Wrong passwords and unknown users share hashes too. Otherwise the time of a burst would reveal which users exist.
        return IsCached(name, digest) || await _checks.RunAsync(Convert.ToHexString(digest) + name, CheckAsync, cancellation);

        // An equal check may have ended since the first look at the cache.
        async Task<bool> CheckAsync() => IsCached(name, digest) || await RunAsync(Verify, cancellation);

        bool Verify()
        {
            bool fits = PasswordHash.Verify(PasswordText.Encode(password), hasPassword ? hash : _hashForUnknownUsers.Value);
            if (!fits || !hasPassword)
            {
                return false;
            }

            _verifiedPasswords[name] = (digest, time.GetTimestamp());
            return true;
        }
    }

    /// <summary>Whether this is the password that was verified last for the user, however long ago.</summary>
    public bool WasVerified(User user, string password) =>
        _verifiedPasswords.TryGetValue(user.Name.ToStringUtf8(), out (byte[] Digest, long Since) cached)
        && CryptographicOperations.FixedTimeEquals(cached.Digest, DigestOf(user.Password.ToStringUtf8(), password));

    private bool IsCached(string name, byte[] digest) =>
        _verifiedPasswords.TryGetValue(name, out (byte[] Digest, long Since) cached)
        && time.GetElapsedTime(cached.Since) < CacheDuration
        && CryptographicOperations.FixedTimeEquals(cached.Digest, digest);

    private byte[] DigestOf(string hash, string password) => HMACSHA256.HashData(_digestKey, PasswordText.Encode(hash + "\n" + password));

    private Task<T> RunAsync<T>(Func<T> work, CancellationToken cancellation) => _threads.RunAsync(
        () =>
        {
            Interlocked.Increment(ref _hashCount);
            return work();
        },
        cancellation);
}

/// <summary>Password hashes as in etcd (bcrypt), so that backups work in both directions.</summary>
internal static partial class PasswordHash
{
    /// <summary>Maximum length of a password. bcrypt ignores further bytes, so longer passwords are rejected.</summary>
    public const int MaxPasswordBytes = 72;

    /// <summary>Hashes with a new salt, in about 2^cost steps: tens of milliseconds for a cost of 10.</summary>
    public static string Of(ReadOnlySpan<byte> password, int cost) => Hash(password, BCrypt.Net.BCrypt.GenerateSalt(cost));

    /// <summary>Hashes with a salt that is derived from a seed, so that several machines compute the same hash.</summary>
    public static string Of(string password, int cost, ReadOnlySpan<byte> seed)
    {
        // A salt has 22 characters of bcrypt's alphabet. Of the last one only two bits count.
        string salt = Convert.ToBase64String(SHA256.HashData(seed))[..21].Replace('+', '.');
        return BCrypt.Net.BCrypt.HashPassword(password, FormattableString.Invariant($"$2a${cost:D2}${salt}."));
    }

    /// <summary>Whether a text is a bcrypt hash, which <see cref="Verify"/> requires.</summary>
    public static bool IsValid(string text) => BcryptPattern().IsMatch(text);

    /// <summary>Whether a text is a bcrypt hash in the format of the log entry.</summary>
    public static bool IsValidBase64(string text)
    {
        Span<byte> hash = stackalloc byte[64];
        return Convert.TryFromBase64String(text, hash, out int length) && IsValid(Encoding.ASCII.GetString(hash[..length]));
    }

    public static bool Verify(ReadOnlySpan<byte> password, string hash) =>
        CryptographicOperations.FixedTimeEquals(Encoding.ASCII.GetBytes(Hash(password, hash)), Encoding.ASCII.GetBytes(hash));

    private static string Hash(ReadOnlySpan<byte> password, string settings) => Utf8.IsValid(password)
        ? BCrypt.Net.BCrypt.HashPassword(Encoding.UTF8.GetString(password), settings)
        : RawBcrypt.Hash(password, settings);

    [GeneratedRegex(@"\A\$2[abxy]\$(0[4-9]|[12][0-9]|3[01])\$[./A-Za-z0-9]{53}\z")]
    private static partial Regex BcryptPattern();
}
