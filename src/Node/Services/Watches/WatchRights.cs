using WebEtcd.Node.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine.Auth;
using WebEtcd.StateMachine.Watch;

namespace WebEtcd.Node.Services.Watches;

/// <summary>
/// Keeps the watchers of one stream within the rights of its user. They are checked again when users or roles change, on the apply
/// thread and before the next write. So no event is checked, and none gets through. Thread-safe.
/// </summary>
/// <param name="end">Ends the stream. It must not block, and may be called more than once.</param>
/// <param name="endAfterBacklog">The same, after all responses that the stream has made so far.</param>
internal sealed class WatchRights(
    WatchStream stream, Authorizer authorizer, CallContext context, Action<EtcdError> end, Action<EtcdError> endAfterBacklog) : IDisposable
{
    /// <summary>After this code, clients open the stream again and go on with the watchers that were not canceled.</summary>
    private static readonly EtcdError OthersMayResume = new(
        StatusCode.Unavailable, "etcdserver: a watch of this stream has lost its permission; the others may be opened again");

    private static readonly EtcdError[] AccessErrors = [EtcdErrors.PermissionDenied, EtcdErrors.InvalidAuthToken, EtcdErrors.UserEmpty];

    /// <summary>Keeps a change of rights from falling between the check of a watcher and its creation. Taken before the store's lock.</summary>
    private readonly Lock _lock = new();

    /// <summary>Also anonymous for a token that was not read because authentication was off.</summary>
    private AuthIdentity _caller = new(context.Token is null ? context.CertificateUser : null, Revision: 0);
    private volatile ActiveToken? _namedToken;

    /// <summary>A named token also ends by the clock, of which no change tells.</summary>
    public bool HasTokenEnded => _namedToken is { IsValid: false };

    /// <summary>The reason in a response that refuses or cancels a watcher, in etcd's format.</summary>
    public static string ReasonOf(EtcdError error) => $"rpc error: code = {error.Code} desc = {error.Message}";

    /// <summary>Returns the access error for which a watcher was refused or canceled; null for any other reason.</summary>
    public static EtcdError? AccessErrorOf(WatchResponse response) => Array.Find(AccessErrors, error => ReasonOf(error) == response.CancelReason);

    /// <summary>Creates a watcher, or answers with its refusal.</summary>
    public async ValueTask CreateAsync(WatchCreateRequest request)
    {
        while (true)
        {
            WatchCheck check = await authorizer.CheckWatchAsync(request, context);
            lock (_lock)
            {
                if (!authorizer.IsCurrent(check.State))
                {
                    continue;
                }

                _caller = check.Caller.IsAnonymous ? _caller : check.Caller;
                if (check.Token is { } token && _namedToken is null)
                {
                    _namedToken = token;
                    token.AddStream(EndWithToken);
                }

                stream.Create(request, check.Error is { } error ? ReasonOf(error) : null);
                return;
            }
        }
    }

    /// <summary>
    /// Ends the stream if its user is gone, or has a new password. Otherwise cancels the watchers that the user may no longer have, and then ends their
    /// stream. Clients need both: python-etcd3 ignores a cancellation, and npm's etcd3 ignores the refusal of a watcher that it resumes.
    /// </summary>
    public void Apply(AuthState before, AuthState after)
    {
        lock (_lock)
        {
            if (HasLostUser(before, after))
            {
                // Also while authentication is off: the login must not pass to a new user with the same name.
                _caller = default;
            }

            if (!after.IsEnabled || stream.WatcherCount == 0 || after.GivesSameRights(_caller.User, before))
            {
                return;
            }

            AuthIdentity identity = _caller with { Revision = after.Revision };
            if (after.CheckUser(identity) is { } error)
            {
                end(context.Token is null ? error : EtcdErrors.InvalidAuthToken);
                return;
            }

            EtcdError? lastRefusal = null;
            foreach (WatcherInfo watcher in stream.Describe())
            {
                if (after.CheckRead(identity, watcher.Key, watcher.RangeEnd) is { } refusal)
                {
                    stream.Cancel(watcher.WatchId, ReasonOf(refusal));
                    lastRefusal = refusal;
                }
            }

            if (lastRefusal is not null)
            {
                stream.PrepareResume();
                endAfterBacklog(stream.WatcherCount == 0 ? lastRefusal : OthersMayResume);
            }
        }
    }

    public void Dispose() => _namedToken?.RemoveStream(EndWithToken);

    /// <summary>
    /// A client certificate stays valid for a new user of the same name. A named token does not depend on the password, and is deleted
    /// together with its user.
    /// </summary>
    private bool HasLostUser(AuthState before, AuthState after) => context.Token is not null
        && _caller.User is { } user
        && (_caller.Token is null ? after.HasEndedLoginsOf(user, before) : after.FindUser(user) is null);

    private void EndWithToken() => end(EtcdErrors.InvalidAuthToken);
}
