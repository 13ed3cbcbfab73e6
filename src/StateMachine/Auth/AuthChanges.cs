using System.Collections.Immutable;
using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.StateMachine.Auth;

/// <summary>Changes of users, with etcd's rules. Each effective change increases the auth revision.</summary>
internal sealed class UserChanges(AuthStore store)
{
    // The text does not fit a malformed hash, but etcd and all releases answer with it.
    private static readonly EtcdError _malformedHash =
        new(StatusCode.Unknown, "auth: authentication failed, password was given for no password user");

    public EtcdError? Add(AuthUserAddRequest request, ulong index) =>
        SetPassword(request.Name, request.HashedPassword, createWith: request.Options ?? new UserAddOptions(), index);

    public EtcdError? ChangePassword(AuthUserChangePasswordRequest request, ulong index) =>
        SetPassword(request.Name, request.HashedPassword, createWith: null, index);

    public EtcdError? Delete(AuthUserDeleteRequest request, ulong index)
    {
        AuthState state = store.State;
        if (state.IsEnabled && request.Name == AuthState.Root)
        {
            return EtcdErrors.InvalidAuthManagement;
        }

        if (state.FindUser(request.Name) is null)
        {
            return EtcdErrors.UserNotFound;
        }

        store.Tokens?.Forget(request.Name, index);
        NamedTokenTable tokens = state.NamedTokens.WithoutUser(request.Name);
        store.Replace(new AuthState(state.IsEnabled, state.Revision + 1, state.Users.Remove(request.Name), state.Roles, tokens));
        return null;
    }

    public EtcdError? GrantRole(AuthUserGrantRoleRequest request)
    {
        AuthState state = store.State;
        if (state.FindUser(request.User) is not { } user)
        {
            return EtcdErrors.UserNotFound;
        }

        if (request.Role != AuthState.Root && !state.Roles.ContainsKey(request.Role))
        {
            return EtcdErrors.RoleNotFound;
        }

        if (!user.Roles.Contains(request.Role))
        {
            Save(WithRoles(user, user.Roles.Append(request.Role)));
        }

        return null;
    }

    public EtcdError? RevokeRole(AuthUserRevokeRoleRequest request)
    {
        AuthState state = store.State;
        if (state.IsEnabled && request.Name == AuthState.Root && request.Role == AuthState.Root)
        {
            return EtcdErrors.InvalidAuthManagement;
        }

        if (state.FindUser(request.Name) is not { } user)
        {
            return EtcdErrors.UserNotFound;
        }

        if (!user.Roles.Contains(request.Role))
        {
            return EtcdErrors.RoleNotGranted;
        }

        Save(WithRoles(user, user.Roles.Where(role => role != request.Role)));
        return null;
    }

    /// <summary>Returns a copy of the user with the given roles in order.</summary>
    public static User WithRoles(User user, IEnumerable<string> roles)
    {
        User changed = user.Clone();
        changed.Roles.Clear();
        changed.Roles.AddRange(roles.Order(StringComparer.Ordinal));
        return changed;
    }

    /// <summary>Returns null for a text that is not base64. An empty hash is valid, but matches no password.</summary>
    private static ByteString? DecodeHash(string base64) => Base64Text.Decode(base64) is { } hash ? ByteString.CopyFrom(hash) : null;

    /// <summary>Writes a user's record with a hash. The logins that were made with an earlier record end.</summary>
    /// <param name="createWith">The options of a user that must be new; null for a user that must exist.</param>
    private EtcdError? SetPassword(string name, string base64Hash, UserAddOptions? createWith, ulong index)
    {
        User? earlier = store.State.FindUser(name);
        User record = earlier?.Clone() ?? new User { Name = ByteString.CopyFromUtf8(name), Options = createWith };
        ByteString? hash = DecodeHash(record.Options is { NoPassword: true } ? "" : base64Hash);
        EtcdError? error = (MustBeNew: createWith is not null, Exists: earlier is not null) switch
        {
            (MustBeNew: true, _) when name.Length == 0 => EtcdErrors.UserEmpty,
            (MustBeNew: true, Exists: true) => EtcdErrors.UserAlreadyExist,
            (MustBeNew: false, Exists: false) => EtcdErrors.UserNotFound,
            _ => hash is null ? _malformedHash : null,
        };
        if (error is not null)
        {
            return error;
        }

        if (earlier is not null)
        {
            store.Tokens?.Forget(name, index);
        }

        record.Password = hash;
        Save(record);
        return null;
    }

    private void Save(User user)
    {
        AuthState state = store.State;
        store.Replace(state.Next(state.Users.SetItem(user.Name.ToStringUtf8(), user), state.Roles));
    }
}

/// <summary>Changes of roles and their permissions, with etcd's rules. Each effective change increases the auth revision.</summary>
internal sealed class RoleChanges(AuthStore store)
{
    public EtcdError? Add(AuthRoleAddRequest request)
    {
        if (request.Name.Length == 0)
        {
            return EtcdErrors.RoleEmpty;
        }

        if (store.State.Roles.ContainsKey(request.Name))
        {
            return EtcdErrors.RoleAlreadyExist;
        }

        Save(new Role { Name = ByteString.CopyFromUtf8(request.Name) });
        return null;
    }

    /// <summary>Also revokes the role from all users.</summary>
    public EtcdError? Delete(AuthRoleDeleteRequest request)
    {
        AuthState state = store.State;
        if (state.IsEnabled && request.Role == AuthState.Root)
        {
            return EtcdErrors.InvalidAuthManagement;
        }

        if (!state.Roles.ContainsKey(request.Role))
        {
            return EtcdErrors.RoleNotFound;
        }

        ImmutableSortedDictionary<string, User> users = state.Users;
        foreach ((string name, User user) in state.Users)
        {
            if (user.Roles.Contains(request.Role))
            {
                users = users.SetItem(name, UserChanges.WithRoles(user, user.Roles.Where(role => role != request.Role)));
            }
        }

        store.Replace(state.Next(users, state.Roles.Remove(request.Role)));
        return null;
    }

    /// <summary>Replaces the role's permission for the same range, if there is one.</summary>
    public EtcdError? GrantPermission(AuthRoleGrantPermissionRequest request)
    {
        if (request.Perm is not { } granted)
        {
            return EtcdErrors.PermissionNotGiven;
        }

        if (!HasValidRange(granted))
        {
            return EtcdErrors.InvalidAuthManagement;
        }

        if (store.State.Roles.GetValueOrDefault(request.Name) is not { } role)
        {
            return EtcdErrors.RoleNotFound;
        }

        Save(WithPermissions(role, role.KeyPermission.Where(permission => !HasRange(permission, granted.Key, granted.RangeEnd)).Append(granted)));
        return null;
    }

    public EtcdError? RevokePermission(AuthRoleRevokePermissionRequest request)
    {
        if (store.State.Roles.GetValueOrDefault(request.Role) is not { } role)
        {
            return EtcdErrors.RoleNotFound;
        }

        if (!role.KeyPermission.Any(permission => HasRange(permission, request.Key, request.RangeEnd)))
        {
            return EtcdErrors.PermissionNotGranted;
        }

        Save(WithPermissions(role, role.KeyPermission.Where(permission => !HasRange(permission, request.Key, request.RangeEnd))));
        return null;
    }

    private static bool HasRange(Permission permission, ByteString key, ByteString rangeEnd) => permission.Key == key && permission.RangeEnd == rangeEnd;

    private static bool HasValidRange(Permission permission) => !permission.Key.IsEmpty
        && (permission.RangeEnd.IsEmpty || KeySpan.IsOpenEnd(permission.RangeEnd) || permission.Key.Span.SequenceCompareTo(permission.RangeEnd.Span) < 0);

    private static Role WithPermissions(Role role, IEnumerable<Permission> permissions)
    {
        Permission[] sortedPermissions = [.. permissions];
        Array.Sort(sortedPermissions, static (left, right) =>
            left.Key.Span.SequenceCompareTo(right.Key.Span) is var order && order != 0 ? order : left.RangeEnd.Span.SequenceCompareTo(right.RangeEnd.Span));
        return new Role { Name = role.Name, KeyPermission = { sortedPermissions } };
    }

    private void Save(Role role)
    {
        AuthState state = store.State;
        store.Replace(state.Next(state.Users, state.Roles.SetItem(role.Name.ToStringUtf8(), role)));
    }
}
