using Google.Protobuf;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Pages.Users.Sharing;

/// <summary>A folder that is shared by roles. Its name ends with a slash, so that <c>/config/prod/</c> does not include <c>/config/production</c>.</summary>
internal sealed class SharedFolder
{
    private readonly byte[] _start;
    private readonly byte[] _end;

    private SharedFolder(byte[] start) => (_start, _end, Name) = (start, KeyRange.EndOfPrefix(start), KeyText.Format(start));

    /// <summary>The name in the format of <see cref="KeyText"/>, with the slash at the end.</summary>
    public string Name { get; }

    /// <summary>Adds the slash at the end if it is missing. Returns null and a problem for an empty or invalid name.</summary>
    public static SharedFolder? Parse(string text, out string? problem)
    {
        byte[]? name = KeyText.TryParseFolder(text.Trim(), out problem);
        if (name is { Length: 0 })
        {
            problem = "Enter a folder, such as /config/prod/.";
        }

        return problem is not null || name is null ? null : new SharedFolder(name);
    }

    public string RoleFor(bool mayWrite) => $"{(mayWrite ? "write" : "read")}:{Name}";

    public Permission PermissionFor(bool mayWrite) => new()
    {
        PermType = mayWrite ? Permission.Types.Type.Readwrite : Permission.Types.Type.Read,
        Key = ByteString.CopyFrom(_start),
        RangeEnd = ByteString.CopyFrom(_end),
    };

    /// <summary>The users who may read or write keys in the folder; first those with whom it is shared.</summary>
    public IReadOnlyList<FolderUser> UsersOf(AccessOverview overview) =>
        [.. overview.Users.Select(user => Describe(overview, user)).OfType<FolderUser>().OrderBy(user => user.IsRoot).ThenBy(user => user.Shares.Count == 0)];

    /// <summary>The user's roles that allow exactly this folder, by the names that sharing gives them.</summary>
    public IReadOnlyList<string> SharesOf(AccessOverview overview, UserAccess? user) =>
        [.. overview.Roles.Where(role => user?.Roles.Contains(role.Name) == true && IsShare(role)).Select(role => role.Name)];

    public static bool IsOnly(RoleAccess role, Permission permission) => role.Permissions is [var only] && only.Equals(permission);

    private bool IsShare(RoleAccess role) => IsShare(role, mayWrite: false) || IsShare(role, mayWrite: true);

    private bool IsShare(RoleAccess role, bool mayWrite) =>
        IsOnly(role, PermissionFor(mayWrite)) && (role.Name == RoleFor(mayWrite) || role.Name.StartsWith(RoleFor(mayWrite) + "#", StringComparison.Ordinal));

    private FolderUser? Describe(AccessOverview overview, UserAccess user)
    {
        if (user.Roles.Contains(AuthSetup.Root))
        {
            return new FolderUser(user.Name, true, true, false, [], [AuthSetup.Root]);
        }

        (string Role, Permission Permission)[] grants = [.. overview.Roles.Where(role => user.Roles.Contains(role.Name))
            .SelectMany(role => role.Permissions.Select(permission => (role.Name, permission)))
            .Where(grant => Touches(grant.permission))];
        if (grants.Length == 0)
        {
            return null;
        }

        IReadOnlyList<string> shares = SharesOf(overview, user);
        string[] others = [.. grants.Select(grant => grant.Role).Distinct().Except(shares)];
        Permission[] whole = [.. grants.Select(grant => grant.Permission).Where(Covers)];
        FolderUser described = whole.Length > 0
            ? new FolderUser(user.Name, whole.Any(Reads), whole.Any(Writes), false, shares, others)
            : new FolderUser(user.Name, grants.Any(grant => Reads(grant.Permission)), grants.Any(grant => Writes(grant.Permission)), true, shares, others);
        return described with { OtherWritingRoles = [.. grants.Where(grant => Writes(grant.Permission)).Select(grant => grant.Role).Except(shares)] };
    }

    private bool Touches(Permission permission) => permission.RangeEnd.IsEmpty
        ? permission.Key.Span.StartsWith(_start)
        : permission.Key.Span.SequenceCompareTo(_end) < 0 && (IsOpen(permission) || permission.RangeEnd.Span.SequenceCompareTo(_start) > 0);

    private bool Covers(Permission permission) => !permission.RangeEnd.IsEmpty
        && permission.Key.Span.SequenceCompareTo(_start) <= 0 && (IsOpen(permission) || permission.RangeEnd.Span.SequenceCompareTo(_end) >= 0);

    private static bool IsOpen(Permission permission) => permission.RangeEnd.Span is [0];

    private static bool Reads(Permission permission) => permission.PermType != Permission.Types.Type.Write;

    private static bool Writes(Permission permission) => permission.PermType != Permission.Types.Type.Read;
}
