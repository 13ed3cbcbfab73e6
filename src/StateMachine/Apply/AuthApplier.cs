using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine.Auth;
using WebEtcd.StateMachine.Lease;

namespace WebEtcd.StateMachine.Apply;

/// <summary>
/// Checks permissions with the users and roles at this index of the log, because they may have changed since the proposal. Runs after the check of alarms and
/// before the check of the quota. Allows everything while authentication is off.
/// </summary>
internal sealed class AuthApplier(IApplier next, AuthStore auth, Lessor lessor) : ApplierDecorator(next)
{
    /// <summary>Whether the proposer has checked a named token or a password that may have ended since. It must then check again.</summary>
    public static bool IsOutdated(RequestHeader? header, AuthStore auth)
    {
        if (header is null or { Token: null, IsOwnPassword: false })
        {
            return false;
        }

        AuthState state = auth.State;
        return header.AuthRevision < state.Revision || header.Token?.CheckedIndex < state.NamedTokens.RevokedIndex;
    }

    public override ApplyResult Range(RangeRequest request, in ApplyContext context) =>
        auth.IsEnabled && PermissionsOf(context).Check(request) is { } error ? ApplyResult.Failed(error) : base.Range(request, context);

    public override ApplyResult Put(PutRequest request, in ApplyContext context) =>
        auth.IsEnabled && PermissionsOf(context).Check(request) is { } error ? ApplyResult.Failed(error) : base.Put(request, context);

    public override ApplyResult DeleteRange(DeleteRangeRequest request, in ApplyContext context) =>
        auth.IsEnabled && PermissionsOf(context).Check(request) is { } error ? ApplyResult.Failed(error) : base.DeleteRange(request, context);

    public override ApplyResult Txn(TxnRequest request, in ApplyContext context) =>
        auth.IsEnabled && PermissionsOf(context).Check(request) is { } error ? ApplyResult.Failed(error) : base.Txn(request, context);

    public override ApplyResult LeaseGrant(LeaseGrantRequest request, in ApplyContext context) =>
        auth.State.CheckWriter(IdentityOf(context)) is { } error ? ApplyResult.Failed(error) : base.LeaseGrant(request, context);

    public override ApplyResult LeaseRevoke(LeaseRevokeRequest request, in ApplyContext context) =>
        auth.IsEnabled && PermissionsOf(context).CheckRevocation(request.ID) is { } error ? ApplyResult.Failed(error) : base.LeaseRevoke(request, context);

    public override ApplyResult Auth(InternalRaftRequest request, in ApplyContext context) =>
        auth.IsEnabled && CheckAdministration(request, IdentityOf(context)) is { } error ? ApplyResult.Failed(error) : base.Auth(request, context);

    /// <summary>Anyone may sign in, and users may read their own record and roles, and manage their own tokens. The rest needs the role root.</summary>
    private EtcdError? CheckAdministration(InternalRaftRequest request, AuthIdentity caller)
    {
        AuthState state = auth.State;
        if (request.NamedToken?.Create is not null && !caller.IsAnonymous && caller.Revision < state.Revision)
        {
            // The session may have ended with a new password meanwhile, and must not leave a lasting credential behind.
            return EtcdErrors.AuthOldRevision;
        }

        if (request.Authenticate is not null || state.CheckRoot(caller) is not { } denial)
        {
            return null;
        }

        bool isOwn = request switch
        {
            { AuthUserGet: { } user } => user.Name == caller.User,
            { AuthRoleGet: { } role } => state.HasRole(caller.User, role.Role),
            { NamedToken.Create: { } token } => token.User == caller.User,
            { NamedToken: { HasRevoke: true } change } => (state.NamedTokens.Find(change.Revoke)?.User ?? caller.User) == caller.User,
            _ => false,
        };
        return isOwn && !caller.IsAnonymous && !caller.IsLimited ? null : denial;
    }

    private RequestPermissions PermissionsOf(in ApplyContext context) => new(auth.State, lessor, IdentityOf(context));

    private static AuthIdentity IdentityOf(in ApplyContext context) => AuthIdentity.Of(context.Header);
}
