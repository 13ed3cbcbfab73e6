using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.StateMachine.Auth;

/// <summary>Describes users, roles and permissions for the dashboard, with the same checks that requests undergo.</summary>
public static class AccessReport
{
    /// <summary>Describes all users and roles, or only the caller and the caller's roles.</summary>
    /// <param name="caller">The signed-in user; null while authentication is off.</param>
    /// <param name="all">Whether to include the other users, and all roles.</param>
    public static AccessOverview Of(AuthState state, string? caller, bool all)
    {
        ArgumentNullException.ThrowIfNull(state);
        IEnumerable<User> users = all ? state.Users.Values : state.Users.Values.Where(user => user.Name.ToStringUtf8() == caller);
        UserAccess[] listedUsers = [.. users.Select(user => new UserAccess(user.Name.ToStringUtf8(), user.Options is not { NoPassword: true } && !user.Password.IsEmpty, [.. user.Roles]))];
        HashSet<string> roleNames = [.. listedUsers.SelectMany(user => user.Roles)];
        return new AccessOverview(
            state.IsEnabled,
            all,
            caller,
            listedUsers,
            [.. state.Roles.Where(role => all || roleNames.Contains(role.Key)).Select(role => new RoleAccess(role.Key, [.. role.Value.KeyPermission]))]);
    }

    /// <summary>Describes a caller with a limited token as a user with one role, which allows what both the user and the token allow.</summary>
    public static AccessOverview OfToken(AuthState state, string user, TokenScope token)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(token);
        var openEnd = ByteString.CopyFrom(0);
        IEnumerable<Permission> granted = state.HasRole(user, AuthState.Root)
            ? [new Permission { PermType = Permission.Types.Type.Readwrite, Key = openEnd, RangeEnd = openEnd }]
            : state.Roles.Where(role => state.HasRole(user, role.Key)).SelectMany(role => role.Value.KeyPermission);
        List<Permission> allowed = [];
        foreach (Permission permission in granted.Where(permission => !token.IsReadOnly || permission.PermType != Permission.Types.Type.Write))
        {
            if (token.Clip(permission.Key, permission.RangeEnd) is { } part)
            {
                Permission.Types.Type type = token.IsReadOnly ? Permission.Types.Type.Read : permission.PermType;
                allowed.Add(new Permission { PermType = type, Key = part.Key, RangeEnd = part.RangeEnd });
            }
        }

        string role = $"token {token.Name}";
        return new AccessOverview(true, false, user, [new UserAccess(user, false, [role])], [new RoleAccess(role, allowed)]);
    }

    /// <summary>Describes whether a user may read and write a range, and which roles allow it by themselves. Returns null if the user does not exist.</summary>
    public static AccessAnswer? Explain(AuthState state, string user, ByteString key, ByteString rangeEnd)
    {
        ArgumentNullException.ThrowIfNull(state);
        if (state.FindUser(user) is not { } foundUser)
        {
            return null;
        }

        if (foundUser.Roles.Contains(AuthState.Root))
        {
            return new AccessAnswer(true, true, [new AccessReason(AuthState.Root, true, true)]);
        }

        Role[] roles = [.. foundUser.Roles.Where(state.Roles.ContainsKey).Select(name => state.Roles[name])];
        UserPermissions allPermissions = new(roles);
        return new AccessAnswer(
            allPermissions.MayRead(key, rangeEnd),
            allPermissions.MayWrite(key, rangeEnd),
            [.. roles.Select(role => Explain(role, key, rangeEnd)).Where(reason => reason.Reads || reason.Writes)]);
    }

    private static AccessReason Explain(Role role, ByteString key, ByteString rangeEnd)
    {
        UserPermissions rolePermissions = new([role]);
        return new AccessReason(role.Name.ToStringUtf8(), rolePermissions.MayRead(key, rangeEnd), rolePermissions.MayWrite(key, rangeEnd));
    }
}
