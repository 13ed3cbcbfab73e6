namespace WebEtcd.Shared.Services;

/// <summary>Identifies the caller for the dashboard and the hub, whose calls are not RPCs of etcd.</summary>
public interface ICallerService
{
    /// <summary>Whether authentication is on. While it is off, every caller has access.</summary>
    bool IsAuthenticationEnabled { get; }

    /// <summary>Returns the name of the caller. Throws <see cref="Errors.EtcdException"/> if there is no valid token.</summary>
    ValueTask<string> NameAsync(CallContext context);

    /// <summary>Throws like <see cref="NameAsync"/> if authentication is on and the caller has no valid token.</summary>
    async ValueTask RequireSignInAsync(CallContext context)
    {
        if (IsAuthenticationEnabled)
        {
            await NameAsync(context);
        }
    }

    /// <summary>
    /// Whether the caller has the role root, according to this member's own state. Throws <see cref="Errors.EtcdException"/> if there is no
    /// valid token. Unlike <see cref="NameAsync"/>, it accepts a page's outdated JWT, because the Access page asks after its own changes.
    /// </summary>
    ValueTask<bool> IsRootAsync(CallContext context);

    /// <summary>Whether authentication is on, and no user has this name. A stream that outlasts its login asks this.</summary>
    bool IsLockedOut(string user) => false;

    /// <summary>
    /// For a stream that outlasts its login. Returns a check that throws <see cref="Errors.EtcdException"/> once the password of that login
    /// was replaced. The check of a named token or a certificate never throws.
    /// </summary>
    ValueTask<Action> TrackPasswordAsync(CallContext context) => new(static () => { });

    /// <summary>Whether authentication is on, and this user does not have the role root. Needs no valid login either.</summary>
    bool LacksRootRole(string user) => false;

    /// <summary>True if the token's session began without a quorum, and there is still no quorum.</summary>
    bool MayOnlyRead(string? token) => false;
}
