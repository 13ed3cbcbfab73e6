using System.Collections.Concurrent;
using System.Collections.Immutable;
using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.StateMachine.Watch;

namespace WebEtcd.StateMachine.Auth;

/// <summary>
/// Users, roles, named tokens, and whether authentication is on, at one auth revision. Immutable: each change creates a new state, so that all checks of a request use the
/// same state. The Check methods return null if the request is allowed, otherwise the error for the caller.
/// </summary>
public sealed class AuthState
{
    /// <summary>Name of the user that must exist before authentication can be turned on, and of the role that allows everything.</summary>
    public const string Root = "root";

    /// <summary>The state of a new cluster: no users, no roles, authentication off.</summary>
    internal static readonly AuthState Initial = new(
        false,
        1,
        ImmutableSortedDictionary.Create<string, User>(StringComparer.Ordinal),
        ImmutableSortedDictionary.Create<string, Role>(StringComparer.Ordinal),
        NamedTokenTable.Empty);

    private readonly ConcurrentDictionary<string, UserPermissions> _permissions = new(StringComparer.Ordinal);

    internal AuthState(
        bool isEnabled,
        ulong revision,
        ImmutableSortedDictionary<string, User> users,
        ImmutableSortedDictionary<string, Role> roles,
        NamedTokenTable namedTokens)
    {
        NamedTokens = namedTokens;
        IsEnabled = isEnabled;
        Revision = revision;
        Users = users;
        Roles = roles;
    }

    /// <summary>Whether authentication is on.</summary>
    public bool IsEnabled { get; }

    /// <summary>Starts at 1 and grows with each change of users, roles or permissions.</summary>
    public ulong Revision { get; }

    public NamedTokenTable NamedTokens { get; }

    internal ImmutableSortedDictionary<string, User> Users { get; }

    internal ImmutableSortedDictionary<string, Role> Roles { get; }

    internal AuthTables ToTables() => new()
    {
        Enabled = IsEnabled,
        Revision = Revision,
        Users = { Users.Values },
        Roles = { Roles.Values },
        Tokens = { NamedTokens.All },
        TokenRevokedIndex = NamedTokens.RevokedIndex,
    };

    /// <summary>The user with this name; null if no user has it. Must not be modified.</summary>
    public User? FindUser(string name) => Users.GetValueOrDefault(name);

    public bool HasRole(string? user, string role) => user is not null && FindUser(user) is { } foundUser && foundUser.Roles.Contains(role);

    /// <summary>True if a change has left a user and its roles alone. False does not prove that the rights differ.</summary>
    public bool GivesSameRights(string? user, AuthState before)
    {
        ArgumentNullException.ThrowIfNull(before);
        return IsEnabled == before.IsEnabled && user is not null && FindUser(user) is { } found && ReferenceEquals(found, before.FindUser(user))
            && found.Roles.All(role => ReferenceEquals(Roles.GetValueOrDefault(role), before.Roles.GetValueOrDefault(role)));
    }

    /// <summary>
    /// Whether the user was deleted or got a new password since an earlier state. A new user of the same name has another hash too.
    /// </summary>
    public bool HasEndedLoginsOf(string user, AuthState before)
    {
        ArgumentNullException.ThrowIfNull(before);
        return FindUser(user) is not { } found || found.Password != before.FindUser(user)?.Password;
    }

    public EtcdError? CheckRead(in AuthIdentity caller, ByteString key, ByteString rangeEnd) =>
        FindPermissions(caller, out UserPermissions? permissions)
        ?? DenyUnless(permissions?.MayRead(key, rangeEnd) != false && caller.Token?.MayRead(key, rangeEnd) != false);

    /// <summary>Checks that the caller may see the keys of a lease. As in etcd, root may also with an outdated JWT.</summary>
    public EtcdError? CheckLeaseKeys(AuthIdentity caller, IEnumerable<ByteString> keys) => CheckRoot(caller) is null
        ? null
        : keys.Select(key => CheckRead(caller, key, ByteString.Empty)).FirstOrDefault(static error => error is not null);

    /// <summary>Checks exactly the range that the watcher would see, also for an empty key or an open end.</summary>
    public EtcdError? CheckWatch(in AuthIdentity caller, WatchCreateRequest request)
    {
        ArgumentNullException.ThrowIfNull(request);
        var range = WatchRange.FromRequest(request.Key, request.RangeEnd);
        return CheckRead(caller, range.Key, range.RangeEnd);
    }

    /// <summary>Finds the parts of a range that the caller may read. If the caller may read no part, the list is empty and there is no error.</summary>
    public EtcdError? FindReadable(in AuthIdentity caller, ByteString key, ByteString rangeEnd, out IReadOnlyList<(ByteString Key, ByteString RangeEnd)> parts)
    {
        EtcdError? error = FindPermissions(caller, out UserPermissions? permissions);
        ByteString openEnd = UnsafeByteOperations.UnsafeWrap(new byte[1]);
        parts = error is not null ? []
            : permissions is null ? [(key, rangeEnd)]
            : [.. permissions.ReadableWithin(key.Memory, rangeEnd == openEnd ? default(ReadOnlyMemory<byte>?) : rangeEnd.Memory)
                .Select(part => (UnsafeByteOperations.UnsafeWrap(part.Start), part.End is { } end ? UnsafeByteOperations.UnsafeWrap(end) : openEnd))];
        if (caller.Token is { } token)
        {
            parts = [.. parts.Select(part => token.Clip(part.Key, part.RangeEnd)).OfType<(ByteString, ByteString)>()];
        }

        return error;
    }

    public EtcdError? CheckWrite(in AuthIdentity caller, ByteString key, ByteString rangeEnd) =>
        FindPermissions(caller, out UserPermissions? permissions)
        ?? DenyUnless(permissions?.MayWrite(key, rangeEnd) != false && caller.Token?.MayWrite(key, rangeEnd) != false);

    /// <summary>Checks that the caller has the role root, and no limited token.</summary>
    public EtcdError? CheckRoot(in AuthIdentity caller) =>
        !IsEnabled ? null
        : caller.IsAnonymous ? EtcdErrors.UserEmpty
        : HasRole(caller.User, Root) && !caller.IsLimited ? null
        : EtcdErrors.PermissionDenied;

    /// <summary>Checks that the caller is an existing user.</summary>
    public EtcdError? CheckUser(in AuthIdentity caller) =>
        !IsEnabled ? null
        : caller.IsAnonymous ? EtcdErrors.UserEmpty
        : FindUser(caller.User!) is null ? EtcdErrors.PermissionDenied
        : null;

    /// <summary>Checks that the caller is an existing user whose token is not read-only. Leases need this even while they have no keys.</summary>
    public EtcdError? CheckWriter(in AuthIdentity caller) => CheckUser(caller) ?? DenyUnless(caller.Token is not { IsReadOnly: true });

    /// <summary>Returns the state at the next auth revision.</summary>
    internal AuthState Next(ImmutableSortedDictionary<string, User> users, ImmutableSortedDictionary<string, Role> roles) =>
        new(IsEnabled, Revision + 1, users, roles, NamedTokens);

    private EtcdError? DenyUnless(bool isAllowed) => isAllowed || !IsEnabled ? null : EtcdErrors.PermissionDenied;

    /// <summary>Finds the permissions of the caller's user. If both the permissions and the error are null, the user may do everything.</summary>
    private EtcdError? FindPermissions(in AuthIdentity caller, out UserPermissions? permissions)
    {
        permissions = null;
        if (!IsEnabled)
        {
            return null;
        }

        if (caller.IsAnonymous || caller.Revision == 0)
        {
            return EtcdErrors.UserEmpty;
        }

        if (caller.Revision < Revision)
        {
            return EtcdErrors.AuthOldRevision;
        }

        if (FindUser(caller.User!) is not { } user)
        {
            return EtcdErrors.PermissionDenied;
        }

        if (!user.Roles.Contains(Root))
        {
            permissions = _permissions.GetOrAdd(caller.User!, static (_, arguments) => arguments.State.PermissionsOf(arguments.User), (State: this, User: user));
        }

        return null;
    }

    private UserPermissions PermissionsOf(User user) => new(user.Roles.Where(Roles.ContainsKey).Select(name => Roles[name]));
}

/// <summary>The caller of a request, as identified at an auth revision. The default value is an anonymous caller.</summary>
/// <param name="User">Name of the user; empty or null if anonymous.</param>
/// <param name="Revision">The auth revision at which the user was identified; 0 if anonymous.</param>
/// <param name="Token">Null unless the caller has sent a named token.</param>
public readonly record struct AuthIdentity(string? User, ulong Revision, TokenScope? Token = null)
{
    public bool IsLimited => Token is { IsLimited: true };

    public bool IsAnonymous => string.IsNullOrEmpty(User);

    /// <summary>The caller that the header of a log entry names, with the limits of its token.</summary>
    public static AuthIdentity Of(RequestHeader? header)
    {
        TokenScope? scope = header?.Token is { } token ? new TokenScope("", token.Name, token.Folder, token.IsReadOnly) : null;
        return header is null ? default : new AuthIdentity(header.Username, header.AuthRevision, scope);
    }
}

/// <summary>The users and roles of the cluster. Changed on the apply thread, read on any thread.</summary>
public sealed class AuthStore
{
    private volatile AuthState _state = AuthState.Initial;

    /// <summary>Gets the states before and after each change, on the apply thread and before the next entry. It must not throw or wait.</summary>
    public event Action<AuthState, AuthState>? Changed;

    /// <summary>The current state. Read it once for all checks of a request.</summary>
    public AuthState State => _state;

    public bool IsEnabled => _state.IsEnabled;

    /// <summary>The tokens of signed-in users; null in programs without sign-in, such as tools.</summary>
    public ITokenRegistry? Tokens { get; set; }

    /// <summary>Publishes a state. Forget the tokens that it ends first: otherwise a request could pair an ended token with the new revision.</summary>
    internal void Replace(AuthState state)
    {
        AuthState before = _state;
        _state = state;

        // A new stream registers itself and then reads the state. Without a fence, the handlers could miss a stream that still reads the old one.
        Interlocked.MemoryBarrier();
        Changed?.Invoke(before, state);
    }

    /// <summary>Returns the state for a checkpoint; null if nothing has changed since the cluster was created.</summary>
    internal AuthTables? ToTables()
    {
        AuthState state = _state;
        return ReferenceEquals(state, AuthState.Initial) ? null : state.ToTables();
    }

    /// <param name="index">The last log index that the checkpoint or snapshot covers.</param>
    internal void Restore(AuthTables? tables, ulong index)
    {
        Tokens?.ForgetAll(index);
        Replace(tables is null ? AuthState.Initial : StateOf(tables, NamedTokenTable.Of(tables.Tokens, tables.TokenRevokedIndex)));
    }

    /// <summary>Takes over the users and roles of another cluster. Signs out users who were deleted or have a new password, as a change on this cluster would.</summary>
    internal void ReplaceByCopy(AuthTables tables, ulong index)
    {
        // Named tokens are not copied: a revocation at the source does not change its auth revision, so this cluster would miss it.
        AuthState copy = StateOf(tables, NamedTokenTable.Empty);
        if (copy.IsEnabled)
        {
            foreach ((string name, User user) in _state.Users)
            {
                if (copy.FindUser(name)?.Password != user.Password)
                {
                    Tokens?.Forget(name, index);
                }
            }
        }
        else
        {
            Tokens?.ForgetAll(index);
        }

        Replace(copy);
    }

    private static AuthState StateOf(AuthTables tables, NamedTokenTable namedTokens) => new(
        tables.Enabled,
        tables.Revision,
        tables.Users.ToImmutableSortedDictionary(static user => user.Name.ToStringUtf8(), static user => user, StringComparer.Ordinal),
        tables.Roles.ToImmutableSortedDictionary(static role => role.Name.ToStringUtf8(), static role => role, StringComparer.Ordinal),
        namedTokens);
}

/// <summary>
/// Keeps the tokens of signed-in users. Tokens are not replicated state: each member receives these calls in log order and loses the tokens at a restart.
/// Called on the apply thread, so it must return quickly.
/// </summary>
public interface ITokenRegistry
{
    /// <summary>Adds the token of a user who has signed in.</summary>
    /// <param name="fingerprint">Represents the token in the log.</param>
    /// <param name="index">Log index of the sign-in, which is part of the token.</param>
    void Assign(string user, string fingerprint, ulong index);

    /// <summary>Removes the tokens of a user who was deleted, or whose password was changed.</summary>
    /// <param name="index">Log index of the change.</param>
    void Forget(string user, ulong index);

    /// <summary>Removes all tokens, because authentication was turned off or a snapshot has replaced all users.</summary>
    /// <param name="index">Log index of the change, or the last one that the snapshot covers.</param>
    void ForgetAll(ulong index);
}
