using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Logic.Runs;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Security;

/// <summary>What the user of a page may do, so that the page does not offer the rest. The services check every call themselves.</summary>
/// <param name="IsRoot">May do everything.</param>
/// <param name="ReadsKeys">May read at least one key.</param>
/// <param name="WritesKeys">May write at least one key.</param>
internal sealed record PageRights(bool IsRoot, bool ReadsKeys, bool WritesKeys)
{
    /// <summary>Also used while the rights are unknown.</summary>
    public static readonly PageRights All = new(true, true, true);

    /// <summary>Every user may grant leases, except in a read-only console.</summary>
    public bool GrantsLeases { get; init; } = true;

    /// <summary>The permissions of a user without the role root that allow writes.</summary>
    public IReadOnlyList<Permission> Writable { get; init; } = [];

    /// <summary>The permissions of a user without the role root that allow reads.</summary>
    public IReadOnlyList<Permission> Readable { get; init; } = [];

    public bool MayRead(byte[] key) => IsRoot || Readable.Any(permission => permission.Covers(key));

    /// <summary>Compares the permissions by value, because each read makes new lists.</summary>
    public bool Equals(PageRights? other) => other is not null
        && (IsRoot, ReadsKeys, WritesKeys, GrantsLeases) == (other.IsRoot, other.ReadsKeys, other.WritesKeys, other.GrantsLeases)
        && Writable.SequenceEqual(other.Writable)
        && Readable.SequenceEqual(other.Readable);

    public override int GetHashCode() => HashCode.Combine(IsRoot, Writable.Count, Readable.Count);

    /// <summary>
    /// Whether pages show a finding to this user. Root sees all. Other users see what makes their requests fail or wait, the health of the members, and the
    /// limits of folders in which they write. Advice and the upkeep of the cluster are left out, because only root can act on them.
    /// </summary>
    public bool IsConcernedBy(Finding finding) => IsRoot || finding switch
    {
        { Folders.Count: > 0 } => finding.Folders.Any(folder => Writable.Any(permission => permission.CoversSomeBelow(folder.Span))),
        { Level: FindingLevel.Error } => true,
        { Level: FindingLevel.Warning, Topic: FindingTopic.Members or FindingTopic.Election or FindingTopic.Writes } => true,
        _ => false,
    };

    /// <exception cref="EtcdException">The session is invalid, or the cluster does not answer.</exception>
    public static async Task<PageRights> OfAsync(IServiceProvider services, IAccessService access, CallContext call)
    {
        if (await services.GetRequiredService<ICallerService>().MayActAsRootAsync(call))
        {
            return All;
        }

        AccessOverview overview = await access.OverviewAsync(call);
        Permission[] permissions = [.. overview.Users.Where(user => user.Name == overview.Caller)
            .SelectMany(user => overview.Roles.Where(role => user.Roles.Contains(role.Name)))
            .SelectMany(role => role.Permissions)];
        Permission[] writable = [.. permissions.Where(permission => permission.PermType != Permission.Types.Type.Read)];
        Permission[] readable = [.. permissions.Where(permission => permission.PermType != Permission.Types.Type.Write)];

        // Authentication may have been turned off since the first question.
        return overview.IsEnabled ? new PageRights(false, readable.Length > 0, writable.Length > 0) { Writable = writable, Readable = readable } : All;
    }
}
