using System.Security.Cryptography;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Pages.Users.Sharing;

/// <summary>
/// Shares a folder with users. Each folder has at most two roles for this, one to read and one to read and change, which allow nothing else. So taking the role
/// from a user takes back exactly what was shared.
/// </summary>
internal sealed class FolderSharing(IAuthService auth, IAccessService access)
{
    // Without letters and digits that look alike, because people read passwords to each other.
    private const string PasswordCharacters = "abcdefghjkmnpqrstuvwxyz23456789";
    private const int PasswordGroups = 4;
    private const int PasswordGroupLength = 5;

    /// <summary>All users and roles; null before the first answer.</summary>
    public AccessOverview? Overview { get; private set; }

    /// <summary>Why the last call failed, for the user; null when it succeeded.</summary>
    public string? Problem { get; private set; }

    /// <summary>The password of the user that was created last. It is only in the memory of the page.</summary>
    public string? NewPassword { get; private set; }

    public Task<bool> LoadAsync(CallContext call) => TryAsync(async () => Overview = await access.OverviewAsync(call));

    /// <summary>Reads again without being asked, so it leaves <see cref="Problem"/> and the answer to a newer action alone.</summary>
    public async Task RefreshAsync(CallContext call)
    {
        AccessOverview? before = Overview;
        try
        {
            AccessOverview read = await access.OverviewAsync(call);
            Overview = ReferenceEquals(Overview, before) ? read : Overview;
        }
        catch (EtcdException)
        {
            // The page itself reports a lost quorum or an ended session.
        }
    }

    /// <summary>Lets a user read a folder, or also change it, and creates the user if necessary. Replaces what was shared with the user before.</summary>
    /// <returns>False if a call failed. The same call can then be repeated.</returns>
    public Task<bool> ShareAsync(SharedFolder folder, string person, bool mayWrite, CallContext call) => TryAsync(async () =>
    {
        NewPassword = null;
        AccessOverview overview = await access.OverviewAsync(call);
        string role = await CreateRoleAsync(overview, folder, mayWrite, call);
        UserAccess? user = overview.Users.FirstOrDefault(user => user.Name == person);
        if (user is null)
        {
            string password = CreatePassword();
            await auth.UserAddAsync(new AuthUserAddRequest { Name = person, Password = password }, call);
            NewPassword = password;
        }

        if (user?.Roles.Contains(role) != true)
        {
            await auth.UserGrantRoleAsync(new AuthUserGrantRoleRequest { User = person, Role = role }, call);
        }

        await RevokeAsync(overview, person, [.. folder.SharesOf(overview, user).Where(share => share != role)], call);
        Overview = await access.OverviewAsync(call);
    });

    /// <summary>Takes the roles of the shared folder from a user. Other roles of the user stay.</summary>
    public Task<bool> TakeBackAsync(SharedFolder folder, string person, CallContext call) => TryAsync(async () =>
    {
        AccessOverview overview = await access.OverviewAsync(call);
        await RevokeAsync(overview, person, folder.SharesOf(overview, overview.Users.FirstOrDefault(user => user.Name == person)), call);
        Overview = await access.OverviewAsync(call);
    });

    /// <summary>Returns the role of the folder, and creates it if necessary.</summary>
    private async Task<string> CreateRoleAsync(AccessOverview overview, SharedFolder folder, bool mayWrite, CallContext call)
    {
        Permission permission = folder.PermissionFor(mayWrite);
        string name = folder.RoleFor(mayWrite);
        RoleAccess? role = overview.Roles.FirstOrDefault(role => role.Name == name);

        // Somebody has given the role other permissions.
        for (int number = 2; role is { Permissions.Count: > 0 } && !SharedFolder.IsOnly(role, permission); number++)
        {
            name = $"{folder.RoleFor(mayWrite)}#{number}";
            role = overview.Roles.FirstOrDefault(role => role.Name == name);
        }

        if (role is null)
        {
            await auth.RoleAddAsync(new AuthRoleAddRequest { Name = name }, call);
        }

        if (role is null or { Permissions.Count: 0 })
        {
            await auth.RoleGrantPermissionAsync(new AuthRoleGrantPermissionRequest { Name = name, Perm = permission }, call);
        }

        return name;
    }

    /// <summary>Takes roles from a user, and deletes those that no other user has.</summary>
    private async Task RevokeAsync(AccessOverview overview, string person, IReadOnlyList<string> roles, CallContext call)
    {
        foreach (string role in roles)
        {
            await auth.UserRevokeRoleAsync(new AuthUserRevokeRoleRequest { Name = person, Role = role }, call);
            if (!overview.Users.Any(user => user.Name != person && user.Roles.Contains(role)))
            {
                await auth.RoleDeleteAsync(new AuthRoleDeleteRequest { Role = role }, call);
            }
        }
    }

    private static string CreatePassword() =>
        string.Join('-', Enumerable.Range(0, PasswordGroups).Select(_ => RandomNumberGenerator.GetString(PasswordCharacters, PasswordGroupLength)));

    private async Task<bool> TryAsync(Func<Task> work)
    {
        try
        {
            Problem = null;
            await work();
            return true;
        }
        catch (EtcdException error)
        {
            Problem = ErrorText.Of(error.Error);
            return false;
        }
    }
}

/// <summary>What a user may do with a folder.</summary>
/// <param name="CanRead">Whether the user may read all of the folder, or with <paramref name="IsPart"/> some keys in it.</param>
/// <param name="CanWrite">The same for changes.</param>
/// <param name="IsPart">The roles allow only a part of the folder.</param>
/// <param name="Shares">The user's roles of the shared folder, which can be taken back.</param>
/// <param name="OtherRoles">Other roles of the user that allow keys in the folder.</param>
internal sealed record FolderUser(string Name, bool CanRead, bool CanWrite, bool IsPart, IReadOnlyList<string> Shares, IReadOnlyList<string> OtherRoles)
{
    public bool IsRoot => OtherRoles.Contains(AuthSetup.Root);

    /// <summary>Those of <see cref="OtherRoles"/> that allow to change a key in the folder.</summary>
    public IReadOnlyList<string> OtherWritingRoles { get; init; } = [];

    public string Words => (CanRead, CanWrite, IsPart) switch
    {
        (true, true, false) => "can read and change",
        (true, false, false) => OtherWritingRoles.Count > 0 ? "can read, and change some keys" : "can read",
        (false, _, false) => "can write, but not read",
        (true, true, true) => "can read and change some keys",
        (true, false, true) => "can read some keys",
        _ => "can write some keys",
    };
}
