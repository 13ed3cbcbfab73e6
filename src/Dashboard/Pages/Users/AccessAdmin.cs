using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Pages.Users;

/// <summary>Reads and changes users and roles. Changes return whether they succeeded; else <see cref="Error"/> has the reason.</summary>
public sealed class AccessAdmin(IAuthService auth, IAccessService access, TimeProvider time)
{
    private static readonly TimeSpan ReadInterval = TimeSpan.FromSeconds(2);
    private DateTimeOffset _readAt;

    /// <summary>All users and roles; null before the first answer.</summary>
    public AccessOverview? Overview { get; private set; }

    /// <summary>Error of the last read; null when it succeeded.</summary>
    public EtcdError? ReadError { get; private set; }

    /// <summary>Error of the last change; null when it succeeded.</summary>
    public EtcdError? Error { get; private set; }

    /// <summary>Result of the last access check.</summary>
    public AccessAnswer? Answer { get; private set; }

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

    /// <summary>Creates the user root and its role as needed, and turns authentication on.</summary>
    /// <param name="password">The new password of root. Ignored if root already has a password.</param>
    public Task<bool> EnableAsync(string password, CallContext call) => TryAsync(async () =>
    {
        var setup = AuthSetup.Of(await access.OverviewAsync(call));
        if (setup is { HasRoot: true, HasPassword: false })
        {
            // A user that was created without a password cannot get a password later.
            await auth.UserDeleteAsync(new AuthUserDeleteRequest { Name = AuthSetup.Root }, call);
        }

        if (!setup.HasPassword)
        {
            await auth.UserAddAsync(new AuthUserAddRequest { Name = AuthSetup.Root, Password = password }, call);
        }

        if (!setup.HasRole || !setup.HasPassword)
        {
            await auth.UserGrantRoleAsync(new AuthUserGrantRoleRequest { User = AuthSetup.Root, Role = AuthSetup.Root }, call);
        }

        await auth.EnableAsync(new AuthEnableRequest(), call);
    });

    public Task<bool> DisableAsync(CallContext call) =>
        TryAsync(async () => await auth.DisableAsync(new AuthDisableRequest(), call));

    /// <summary>Adds a user. Without a password, the user can sign in only with a client certificate.</summary>
    public Task<bool> AddUserAsync(string name, string? password, CallContext call) => TryAsync(async () => await auth.UserAddAsync(
        new AuthUserAddRequest { Name = name, Password = password ?? "", Options = password is null ? new UserAddOptions { NoPassword = true } : null },
        call));

    public Task<bool> ChangePasswordAsync(string name, string password, CallContext call) => TryAsync(async () =>
        await auth.UserChangePasswordAsync(new AuthUserChangePasswordRequest { Name = name, Password = password }, call));

    public Task<bool> DeleteUserAsync(string name, CallContext call) =>
        TryAsync(async () => await auth.UserDeleteAsync(new AuthUserDeleteRequest { Name = name }, call));

    public Task<bool> GrantRoleAsync(string user, string role, CallContext call) =>
        TryAsync(async () => await auth.UserGrantRoleAsync(new AuthUserGrantRoleRequest { User = user, Role = role }, call));

    public Task<bool> RevokeRoleAsync(string user, string role, CallContext call) =>
        TryAsync(async () => await auth.UserRevokeRoleAsync(new AuthUserRevokeRoleRequest { Name = user, Role = role }, call));

    public Task<bool> AddRoleAsync(string name, CallContext call) =>
        TryAsync(async () => await auth.RoleAddAsync(new AuthRoleAddRequest { Name = name }, call));

    public Task<bool> DeleteRoleAsync(string name, CallContext call) =>
        TryAsync(async () => await auth.RoleDeleteAsync(new AuthRoleDeleteRequest { Role = name }, call));

    public Task<bool> GrantAsync(string role, Permission permission, CallContext call) => TryAsync(async () =>
        await auth.RoleGrantPermissionAsync(new AuthRoleGrantPermissionRequest { Name = role, Perm = permission }, call));

    public Task<bool> RevokeAsync(string role, Permission permission, CallContext call) => TryAsync(async () =>
        await auth.RoleRevokePermissionAsync(
            new AuthRoleRevokePermissionRequest { Role = role, Key = permission.Key, RangeEnd = permission.RangeEnd }, call));

    public Task<bool> CheckAsync(string user, ByteString key, ByteString end, CallContext call) => TryAsync(async () =>
    {
        Answer = null;
        Answer = await access.ExplainAsync(new AccessQuery(user, key.Memory, end.Memory), call);
    });

    private async Task<bool> TryAsync(Func<Task> call)
    {
        try
        {
            Error = null;
            await call();
            return true;
        }
        catch (EtcdException e)
        {
            Error = e.Error;
            return false;
        }
    }
}

/// <summary>Runs a change for a component of the page, one at a time, and shows the result at the top of the page. Returns whether it succeeded.</summary>
/// <param name="done">The message after success.</param>
public delegate Task<bool> RunAccessChange(Func<CallContext, Task<bool>> change, string done);

/// <summary>
/// Whether authentication can be turned on. It needs a user root who can sign in and has the role root. Without this user, the cluster could no longer be
/// administered.
/// </summary>
/// <param name="HasRoot">Whether the user root exists.</param>
public sealed record AuthSetup(bool HasRoot, bool HasPassword, bool HasRole)
{
    public const string Root = "root";

    public bool IsReady => HasRoot && HasPassword && HasRole;

    public static AuthSetup Of(AccessOverview overview)
    {
        UserAccess? root = overview.Users.FirstOrDefault(user => user.Name == Root);
        return new AuthSetup(root is not null, root is { HasPassword: true }, root?.Roles.Contains(Root) == true);
    }
}
