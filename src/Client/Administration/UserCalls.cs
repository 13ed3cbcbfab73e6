using Google.Protobuf;
using WebEtcd.Client.Calls;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Client;

/// <inheritdoc/>
internal sealed class UserCalls(CallRunner runner) : IEtcdUsers
{
    public Task EnableAuthenticationAsync(CancellationToken cancellationToken)
        => runner.WriteAsync("AuthEnable", (endpoint, options) => endpoint.Users.AuthEnableAsync(new AuthEnableRequest(), options), cancellationToken);

    public Task DisableAuthenticationAsync(CancellationToken cancellationToken)
        => runner.WriteAsync("AuthDisable", (endpoint, options) => endpoint.Users.AuthDisableAsync(new AuthDisableRequest(), options), cancellationToken);

    public async Task<IReadOnlyList<string>> ListAsync(CancellationToken cancellationToken)
        => [.. (await runner.ReadAsync("UserList", (endpoint, options) => endpoint.Users.UserListAsync(new AuthUserListRequest(), options), cancellationToken).ConfigureAwait(false)).Users];

    public Task AddAsync(string user, string? password, CancellationToken cancellationToken)
    {
        AuthUserAddRequest request = new() { Name = user, Password = password ?? "", Options = new UserAddOptions { NoPassword = password is null } };
        return runner.WriteAsync("UserAdd", (endpoint, options) => endpoint.Users.UserAddAsync(request, options), cancellationToken);
    }

    public Task DeleteAsync(string user, CancellationToken cancellationToken)
        => runner.WriteAsync("UserDelete", (endpoint, options) => endpoint.Users.UserDeleteAsync(new AuthUserDeleteRequest { Name = user }, options), cancellationToken);

    public Task ChangePasswordAsync(string user, string password, CancellationToken cancellationToken)
    {
        AuthUserChangePasswordRequest request = new() { Name = user, Password = password };
        return runner.WriteAsync("UserChangePassword", (endpoint, options) => endpoint.Users.UserChangePasswordAsync(request, options), cancellationToken);
    }

    public async Task<IReadOnlyList<string>> ListRolesOfAsync(string user, CancellationToken cancellationToken)
    {
        AuthUserGetRequest request = new() { Name = user };
        return [.. (await runner.ReadAsync("UserGet", (endpoint, options) => endpoint.Users.UserGetAsync(request, options), cancellationToken).ConfigureAwait(false)).Roles];
    }

    public Task GrantRoleAsync(string user, string role, CancellationToken cancellationToken)
        => runner.WriteAsync("UserGrantRole", (endpoint, options) => endpoint.Users.UserGrantRoleAsync(new AuthUserGrantRoleRequest { User = user, Role = role }, options), cancellationToken);

    public Task RevokeRoleAsync(string user, string role, CancellationToken cancellationToken)
        => runner.WriteAsync("UserRevokeRole", (endpoint, options) => endpoint.Users.UserRevokeRoleAsync(new AuthUserRevokeRoleRequest { Name = user, Role = role }, options), cancellationToken);

    public async Task<IReadOnlyList<string>> ListRolesAsync(CancellationToken cancellationToken)
        => [.. (await runner.ReadAsync("RoleList", (endpoint, options) => endpoint.Users.RoleListAsync(new AuthRoleListRequest(), options), cancellationToken).ConfigureAwait(false)).Roles];

    public Task AddRoleAsync(string role, CancellationToken cancellationToken)
        => runner.WriteAsync("RoleAdd", (endpoint, options) => endpoint.Users.RoleAddAsync(new AuthRoleAddRequest { Name = role }, options), cancellationToken);

    public Task DeleteRoleAsync(string role, CancellationToken cancellationToken)
        => runner.WriteAsync("RoleDelete", (endpoint, options) => endpoint.Users.RoleDeleteAsync(new AuthRoleDeleteRequest { Role = role }, options), cancellationToken);

    public async Task<IReadOnlyList<EtcdPermission>> ListPermissionsAsync(string role, CancellationToken cancellationToken)
    {
        AuthRoleGetRequest request = new() { Role = role };
        return [.. (await runner.ReadAsync("RoleGet", (endpoint, options) => endpoint.Users.RoleGetAsync(request, options), cancellationToken).ConfigureAwait(false)).Perm.Select(EtcdPermission.Of)];
    }

    public Task GrantPermissionAsync(string role, EtcdPermission permission, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(permission);
        AuthRoleGrantPermissionRequest request = new() { Name = role, Perm = permission.ToWire() };
        return runner.WriteAsync("RoleGrantPermission", (endpoint, options) => endpoint.Users.RoleGrantPermissionAsync(request, options), cancellationToken);
    }

    public Task RevokePermissionAsync(string role, EtcdRange range, CancellationToken cancellationToken)
    {
        (ByteString key, ByteString end) = range.ToWire();
        AuthRoleRevokePermissionRequest request = new() { Role = role, Key = key, RangeEnd = end };
        return runner.WriteAsync("RoleRevokePermission", (endpoint, options) => endpoint.Users.RoleRevokePermissionAsync(request, options), cancellationToken);
    }
}
