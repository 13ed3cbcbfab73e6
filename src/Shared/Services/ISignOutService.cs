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
    /// with its tabs, and the other one ends. Otherwise the previous login ends.
    /// </summary>
    /// <param name="previous">The token of the browser, valid or not.</param>
    /// <param name="token">A valid token.</param>
    Task<string> ReplaceAsync(string previous, string token);

    /// <summary>Whether a sign-out has ended the login of a token. False for one that has only expired.</summary>
    bool IsSignedOut(string token);
}
