using Google.Protobuf;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Pages.Users;

/// <summary>Reads and changes users and roles. A refused change throws an <see cref="EtcdException"/>.</summary>
public sealed class AccessAdmin(IAuthService auth, IAccessService access, TimeProvider time)
{
    private static readonly TimeSpan ReadInterval = TimeSpan.FromSeconds(2);
    private DateTimeOffset _readAt;

    /// <summary>All users and roles; null before the first answer.</summary>
    public AccessOverview? Overview { get; private set; }

    /// <summary>Error of the last read; null when it succeeded.</summary>
    public EtcdError? ReadError { get; private set; }

    /// <summary>The result of the last change, which the page and its forms share.</summary>
    public ActionResult Result { get; } = new();

    /// <summary>Result of the last access check.</summary>
    public AccessAnswer? Answer { get; private set; }

    /// <summary>Error of the last access check; null when it succeeded.</summary>
    public EtcdError? CheckError { get; private set; }

    public bool IsDue => WallClock.HasPassed(ReadInterval, _readAt, time.GetUtcNow());

    public async Task LoadAsync(CallContext call)
    {
        _readAt = time.GetUtcNow();
        try
        {
            Overview = await access.OverviewAsync(call);
            ReadError = null;
        }
        catch (EtcdException e)
        {
            ReadError = e.Error;
        }
    }

    /// <summary>Reads what turning authentication on would do.</summary>
    public async Task<EnablePlan> PlanEnableAsync(ICredentialService credentials, CallContext call)
    {
        AccessOverview overview = await access.OverviewAsync(call);
        var setup = AuthSetup.Of(overview);
        IReadOnlyList<NamedToken> tokens = setup.RecreatesRoot ? await credentials.ListTokensAsync(call) : [];
        return new EnablePlan(
            setup,
            overview.Users.FirstOrDefault(user => user.Name == AuthSetup.Root)?.Roles ?? [],
            [.. tokens.Where(token => token.User == AuthSetup.Root)]);
    }

    /// <summary>Creates the user root and its role as needed, and turns authentication on.</summary>
    /// <param name="password">The new password of root. Ignored if root already has a password.</param>
    public async Task EnableAsync(EnablePlan plan, string password, CallContext call)
    {
        if (plan.Setup.RecreatesRoot)
        {
            await DeleteUserAsync(AuthSetup.Root, call);
        }

        if (!plan.Setup.HasPassword)
        {
            await AddUserAsync(AuthSetup.Root, password, call);
        }

        IEnumerable<string> keptRoles = plan.Setup.RecreatesRoot ? [] : plan.Roles;
        foreach (string role in plan.Roles.Prepend(AuthSetup.Root).Except(keptRoles))
        {
            await GrantRoleAsync(AuthSetup.Root, role, call);
        }

        await auth.EnableAsync(new AuthEnableRequest(), call);
    }

    public async Task DisableAsync(CallContext call) =>
        await auth.DisableAsync(new AuthDisableRequest(), call);

    /// <summary>Adds a user. Without a password, the user can sign in only with a client certificate.</summary>
    public async Task AddUserAsync(string name, string? password, CallContext call) => await auth.UserAddAsync(
        new AuthUserAddRequest { Name = name, Password = password ?? "", Options = password is null ? new UserAddOptions { NoPassword = true } : null },
        call);

    public async Task ChangePasswordAsync(string name, string password, CallContext call) =>
        await auth.UserChangePasswordAsync(new AuthUserChangePasswordRequest { Name = name, Password = password }, call);

    public async Task DeleteUserAsync(string name, CallContext call) =>
        await auth.UserDeleteAsync(new AuthUserDeleteRequest { Name = name }, call);

    public async Task GrantRoleAsync(string user, string role, CallContext call) =>
        await auth.UserGrantRoleAsync(new AuthUserGrantRoleRequest { User = user, Role = role }, call);

    public async Task RevokeRoleAsync(string user, string role, CallContext call) =>
        await auth.UserRevokeRoleAsync(new AuthUserRevokeRoleRequest { Name = user, Role = role }, call);

    public async Task AddRoleAsync(string name, CallContext call) =>
        await auth.RoleAddAsync(new AuthRoleAddRequest { Name = name }, call);

    public async Task DeleteRoleAsync(string name, CallContext call) =>
        await auth.RoleDeleteAsync(new AuthRoleDeleteRequest { Role = name }, call);

    public async Task GrantAsync(string role, Permission permission, CallContext call) =>
        await auth.RoleGrantPermissionAsync(new AuthRoleGrantPermissionRequest { Name = role, Perm = permission }, call);

    public async Task RevokeAsync(string role, Permission permission, CallContext call) =>
        await auth.RoleRevokePermissionAsync(
            new AuthRoleRevokePermissionRequest { Role = role, Key = permission.Key, RangeEnd = permission.RangeEnd }, call);

    public async Task CheckAsync(string user, ByteString key, ByteString end, CallContext call)
    {
        try
        {
            (Answer, CheckError) = (null, null);
            Answer = await access.ExplainAsync(new AccessQuery(user, key.Memory, end.Memory), call);
        }
        catch (EtcdException e)
        {
            CheckError = e.Error;
        }
    }
}

/// <summary>Runs a change for a component of the page, one at a time, and keeps its result. Returns whether it succeeded.</summary>
/// <param name="done">The message after success.</param>
/// <param name="form">The form that shows a failure; null for the page.</param>
public delegate Task<bool> RunAccessChange(Func<CallContext, Task> change, string done, object? form = null);

/// <summary>
/// Whether authentication can be turned on. It needs a user root who can sign in and has the role root. Without this user, the cluster could no longer be
/// administered.
/// </summary>
/// <param name="HasRoot">Whether the user root exists.</param>
public sealed record AuthSetup(bool HasRoot, bool HasPassword, bool HasRole)
{
    public const string Root = "root";

    public bool IsReady => HasRoot && HasPassword && HasRole;

    /// <summary>A user that was created without a password cannot get a password later.</summary>
    public bool RecreatesRoot => HasRoot && !HasPassword;

    public static AuthSetup Of(AccessOverview overview)
    {
        UserAccess? root = overview.Users.FirstOrDefault(user => user.Name == Root);
        return new AuthSetup(root is not null, root is { HasPassword: true }, root?.Roles.Contains(Root) == true);
    }
}

/// <summary>What turning authentication on does to the user root.</summary>
/// <param name="Roles">The roles of root, which it keeps.</param>
/// <param name="LostTokens">The tokens that end because root is created again.</param>
public sealed record EnablePlan(AuthSetup Setup, IReadOnlyList<string> Roles, IReadOnlyList<NamedToken> LostTokens)
{
    /// <summary>Whether a dialog that has shown the earlier plan has asked for all that this one needs, and has named all that it revokes.</summary>
    public bool IsCoveredBy(EnablePlan shown) =>
        Setup.HasPassword == shown.Setup.HasPassword && LostTokens.All(token => shown.LostTokens.Any(named => named.Id == token.Id));
}
