using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine.Auth;

namespace WebEtcd.Node.Security;

/// <summary>Warns of named tokens that clients still use, and that expire soon or have expired.</summary>
internal sealed class TokenFindings(AuthStore auth, NamedTokens tokens) : IFindingSource
{
    private const int MaxNamedTokens = 5;

    private static readonly TimeSpan MaxNotice = TimeSpan.FromDays(30);

    /// <summary>The notice of a short-lived token is shorter than the usual pauses of its client.</summary>
    private static readonly TimeSpan MinUsePeriod = TimeSpan.FromMinutes(10);

    public IEnumerable<Finding> FindProblems()
    {
        AuthState state = auth.State;
        NamedTokenRow[] ending = state.IsEnabled ? [.. state.NamedTokens.All.Where(EndsInUse).OrderBy(static token => token.ExpiresMs)] : [];
        if (ending.Length == 0)
        {
            yield break;
        }

        bool hasExpired = HasExpired(ending[0]);
        string more = ending.Length > MaxNamedTokens ? $" The Access page lists {ending.Length - MaxNamedTokens} more." : "";
        yield return new Finding(
            FindingLevel.Warning,
            FindingCodes.TokenDates,
            hasExpired ? "A named token that is in use has expired" : "A named token that is in use expires soon",
            $"Clients with that token are refused {(hasExpired ? "since" : "from")} {EndOf(ending[0]):u}.",
            "Create a new token on the Access page, and give it to the clients. Then revoke the old one.")
        {
            Names = string.Join(' ', ending.Take(MaxNamedTokens).Select(Describe)) + more,
        };
    }

    private static DateTimeOffset EndOf(NamedTokenRow token) => DateTimeOffset.FromUnixTimeMilliseconds(token.ExpiresMs);

    /// <summary>
    /// As for a certificate, the notice is the last tenth of the lifetime. A token is in use if its last use is not longer ago than that,
    /// so a token that was made for one job ends silently.
    /// </summary>
    private bool EndsInUse(NamedTokenRow token)
    {
        if (token.ExpiresMs == 0)
        {
            return false;
        }

        var notice = TimeSpan.FromMilliseconds(Math.Min((token.ExpiresMs - token.CreatedMs) / 10, MaxNotice.TotalMilliseconds));
        return tokens.TimeLeftOf(token) < notice && tokens.IdleTimeOf(token) < (notice > MinUsePeriod ? notice : MinUsePeriod);
    }

    private bool HasExpired(NamedTokenRow token) => tokens.TimeLeftOf(token) <= TimeSpan.Zero;

    private string Describe(NamedTokenRow token) =>
        $"The token “{token.Name}” of {token.User} {(HasExpired(token) ? "expired" : "expires")} on {EndOf(token):u}.";
}
