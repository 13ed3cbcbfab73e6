namespace WebEtcd.Shared.Services;

/// <summary>Ends logins of the dashboard.</summary>
public interface ISignOutService
{
    /// <summary>
    /// Ends the login of a token on all reachable members, also without a quorum. Other logins of the user continue.
    /// Does nothing for an invalid token, or for a named token, which only its revocation ends.
    /// </summary>
    Task SignOutAsync(string token);

    /// <summary>
    /// Returns the token for a browser that has one login and gets another. For the same user, the previous login continues
    /// with its tabs, and the other one ends. The previous login ends if it is another user's, if its JWT is outdated, or if it
    /// began without a quorum and the new one did not.
    /// </summary>
    /// <param name="previous">The token of the browser, valid or not.</param>
    /// <param name="token">A valid token.</param>
    Task<string> ReplaceAsync(string previous, string token);

    /// <summary>Whether the user of a token has left. False for a login that has only expired, or that a newer login has replaced.</summary>
    bool IsSignedOut(string token);
}
