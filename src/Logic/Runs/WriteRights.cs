using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Logic.Runs;

/// <summary>The keys that the user's roles allow to write. Pages use it to disable buttons; the services check each write themselves.</summary>
public sealed class WriteRights
{
    /// <summary>Allows all keys. Also used if the roles cannot be read, because the services check each write themselves.</summary>
    public static readonly WriteRights All = new(null);

    private readonly IReadOnlyList<Permission>? _writable;

    private WriteRights(IReadOnlyList<Permission>? writable) => _writable = writable;

    /// <summary>Whether the roles allow to write at least one key.</summary>
    public bool AllowsAnyKey => _writable is null or { Count: > 0 };

    public static async Task<WriteRights> OfAsync(IAccessService access, CallContext call)
    {
        try
        {
            AccessOverview overview = await access.OverviewAsync(call);
            UserAccess? caller = overview.Users.FirstOrDefault(user => user.Name == overview.Caller);
            return !overview.IsEnabled || caller is null || caller.Roles.Contains("root")
                ? All
                : new WriteRights([.. overview.Roles.Where(role => caller.Roles.Contains(role.Name)).SelectMany(role => role.Permissions).Where(permission => permission.PermType != Permission.Types.Type.Read)]);
        }
        catch (EtcdException)
        {
            return All;
        }
    }

    /// <summary>Whether the roles allow to write at least one key that starts with the prefix.</summary>
    public bool AllowsSomeBelow(ReadOnlySpan<byte> prefix)
    {
        foreach (Permission permission in _writable ?? [])
        {
            if (permission.CoversSomeBelow(prefix))
            {
                return true;
            }
        }

        return _writable is null;
    }

    public bool Allows(ReadOnlySpan<byte> key)
    {
        foreach (Permission permission in _writable ?? [])
        {
            if (permission.Covers(key))
            {
                return true;
            }
        }

        return _writable is null;
    }
}
