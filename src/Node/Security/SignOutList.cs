using System.Collections.Concurrent;
using WebEtcd.Shared.Protos.Tokens;

namespace WebEtcd.Node.Security;

/// <summary>
/// The logins that have ended by a sign-out or a new sign-in, in memory. Forgetting a token is not enough: a JWT is not stored,
/// and a lookup would bring a simple token back from a member that has missed the sign-out. Thread-safe.
/// </summary>
internal sealed class SignOutList(TimeProvider time)
{
    public const int MaxRows = 10_000;
    public const int MaxRowsPerCall = 500;

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<string, Row> _rows = new(StringComparer.Ordinal);
    private readonly long _startedAt = time.GetTimestamp();
    private long _lastNumber;
    private volatile bool _hasRows;

    /// <summary>Differs after a restart, so that the other members send their rows again.</summary>
    public ulong Id { get; } = (ulong)Random.Shared.NextInt64(1, long.MaxValue);

    public bool HasRows => _hasRows;

    private long NowMs => (long)time.GetElapsedTime(_startedAt).TotalMilliseconds;

    /// <summary>The fingerprints by which a token can be signed out: its own, and that of the login that it has renewed.</summary>
    public static string[] FingerprintsOf(string token) => JwtTokens.FirstLoginOf(token) is { } first
        ? [TokenFingerprint.OfToken(token), first]
        : [TokenFingerprint.OfToken(token)];

    public bool Contains(string token) => _hasRows && FingerprintsOf(token).Any(_rows.ContainsKey);

    /// <summary>Like <see cref="Contains"/>, but false for a login that a new sign-in has replaced.</summary>
    public bool HasUserLeft(string token) =>
        FingerprintsOf(token).Any(fingerprint => _rows.TryGetValue(fingerprint, out Row? row) && !row.IsReplaced);

    public void Add(IEnumerable<SignOutRow> rows)
    {
        lock (_gate)
        {
            foreach (SignOutRow row in rows)
            {
                // A copy of the row without the mark may arrive first.
                if (!_rows.TryGetValue(row.Fingerprint, out Row? known) || (row.IsReplaced && !known.IsReplaced))
                {
                    _rows[row.Fingerprint] = new Row(row.Fingerprint, row.User, NowMs + row.RemainingMs, row.IsReplaced, ++_lastNumber);
                }
            }

            while (_rows.Count - MaxRows is > 0 and var excess)
            {
                // The user with most rows loses the oldest, so that a flood of sign-outs revives no login of others.
                Row[] ofUser = [.. _rows.Values.GroupBy(row => row.User).MaxBy(user => user.Count())!];
                Remove(ofUser.OrderBy(row => row.ExpiresMs).Take(Math.Min(excess, (ofUser.Length + 1) / 2)));
            }

            _hasRows = !_rows.IsEmpty;
        }
    }

    public void RemoveExpired()
    {
        lock (_gate)
        {
            long nowMs = NowMs;
            Remove(_rows.Values.Where(row => row.ExpiresMs <= nowMs));
            _hasRows = !_rows.IsEmpty;
        }
    }

    /// <summary>Returns the next rows that were added after a position, and the position after them. The first is 0.</summary>
    public (SignOutsRequest Request, long Position) ReadAfter(long position)
    {
        lock (_gate)
        {
            long nowMs = NowMs;
            Row[] unsent = [.. _rows.Values.Where(row => row.Number > position && row.ExpiresMs > nowMs)];
            var request = new SignOutsRequest();
            foreach (Row row in unsent.OrderBy(row => row.Number).Take(MaxRowsPerCall))
            {
                request.Rows.Add(new SignOutRow
                {
                    Fingerprint = row.Fingerprint,
                    User = row.User,
                    RemainingMs = row.ExpiresMs - nowMs,
                    IsReplaced = row.IsReplaced,
                });
                position = row.Number;
            }

            return (request, position);
        }
    }

    private void Remove(IEnumerable<Row> rows)
    {
        foreach (Row row in rows)
        {
            _rows.TryRemove(row.Fingerprint, out _);
        }
    }

    private sealed record Row(string Fingerprint, string User, long ExpiresMs, bool IsReplaced, long Number);
}
