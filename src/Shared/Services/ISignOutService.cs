namespace WebEtcd.Shared.Services;

/// <summary>Ends logins of the dashboard.</summary>
public interface ISignOutService
{
    /// <summary>
    /// Ends the login of a token on all reachable members, also without a quorum. Other logins of the user continue.
    /// Does nothing for an invalid token, or for a named token, which only its revocation ends.
    /// </summary>
    Task SignOutAsync(string token);
}
