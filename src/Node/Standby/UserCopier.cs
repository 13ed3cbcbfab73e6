using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine.Auth;
using WebEtcd.StateMachine.Following;
using Phase = WebEtcd.Shared.Protos.FollowTables.Types.Phase;

namespace WebEtcd.Node.Standby;

/// <summary>
/// Copies users, roles and whether authentication is on, on the leader. etcd gives out the hashes of passwords only in a backup, so each change
/// costs one. Users are never taken from a fenced source: etcd 3.4 and 3.5 let any client change them while an alarm is active.
/// </summary>
internal sealed partial class UserCopier(IFollowSource source, ISourceBackups backups, CopyCluster cluster, HistoryGuard guard, ILogger logger)
{
    /// <summary>In etcd, each reading of the auth revision is a log entry.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    /// <summary>The source spends at most a tenth of its time on backups for users that keep changing.</summary>
    private const int PauseFactor = 9;

    private TimeSpan _nextCheckAt;
    private SourceUsers? _copied;
    private volatile string? _refusal;

    private AuthState Own => cluster.Machine.Auth.State;

    /// <summary>Why the source does not let this cluster read its users; null if it does. No keys may be copied meanwhile.</summary>
    public string? Refusal => _refusal;

    /// <summary>Copies changed users, if a check is due.</summary>
    public async Task FollowAsync(SourceState state, CancellationToken cancellation)
    {
        if (_refusal is null && cluster.Uptime < _nextCheckAt)
        {
            return;
        }

        long startedAt = cluster.Time.GetTimestamp();
        SourceUsers users = await source.ReadUsersAsync(cancellation);
        _nextCheckAt = cluster.Uptime + Interval;
        _refusal = null;
        if (!state.IsFenced && !IsCopied(users))
        {
            await CopyAsync(users, cancellation);
            TimeSpan pause = cluster.Time.GetElapsedTime(startedAt) * PauseFactor;
            _nextCheckAt = cluster.Uptime + (pause > Interval ? pause : Interval);
        }
    }

    /// <summary>Copies the newest users before a takeover, and returns their version.</summary>
    public async Task<SourceUsers> CopyNewestAsync(CancellationToken cancellation)
    {
        SourceUsers users = await source.ReadUsersAsync(cancellation);
        if (!users.IsExact || !IsCopied(users))
        {
            await CopyAsync(users, cancellation);
            users = await source.ReadUsersAsync(cancellation);
        }

        return users;
    }

    /// <summary>Whether the source has the users of this cluster, and the same as at an earlier time. Copies nothing.</summary>
    /// <param name="earlier">Null if there is no earlier version.</param>
    public async Task<bool> AreUnchangedAsync(SourceUsers? earlier, CancellationToken cancellation)
    {
        SourceUsers users = await source.ReadUsersAsync(cancellation);
        if (earlier is not null && users != earlier)
        {
            return false;
        }

        if (users.IsExact)
        {
            return IsCopied(users);
        }

        using SourceBackup backup = await backups.DownloadAsync(receivedShare: null, cancellation);
        return CopiedUsers.Of(backup.Tables.Auth) == CopiedUsers.Of(Own, Own.IsEnabled);
    }

    /// <summary>The source demands a user that this cluster cannot give. The copy then demands one too, even if it knows no user yet.</summary>
    public async Task CloseAsync(string refusal, CancellationToken cancellation)
    {
        if (cluster.CurrentPhase != Phase.Following)
        {
            return;
        }

        _refusal = refusal;
        if (cluster.Follow is { OtherHistory.Length: 0 } && !Own.IsEnabled)
        {
            await cluster.ChangeAsync(static changed => changed.IsClosed = changed.HasOutdatedUsers = true, cancellation);
            await cluster.ProposeAsync(new FollowRequest { Users = CopiedUsers.Of(Own, isEnabled: true) }, cancellation);
            LogClosed(source.Name);
        }
    }

    /// <summary>Undoes <see cref="CloseAsync"/> if the refusal came from another history. The operator must be able to save the copy's data.</summary>
    public async Task ReopenAsync(CancellationToken cancellation)
    {
        _refusal = null;
        if (cluster.Follow is { IsClosed: true, OtherHistory.Length: > 0 })
        {
            await cluster.ProposeAsync(new FollowRequest { Users = CopiedUsers.Of(Own, isEnabled: false) }, cancellation);
            await cluster.ChangeAsync(static changed => changed.IsClosed = false, cancellation);
        }
    }

    private bool IsCopied(SourceUsers users) => cluster.Follow is { HasOutdatedUsers: false }
        && (users.IsExact ? Own.Revision == Math.Max(1, users.Revision) && Own.IsEnabled == users.IsEnabled : users == _copied);

    private async Task CopyAsync(SourceUsers users, CancellationToken cancellation)
    {
        FollowTables? before = cluster.Follow;
        await HistoryGuard.ReadSameSourceAsync(source, cluster.Machine, cancellation);
        using SourceBackup backup = await backups.DownloadAsync(receivedShare: null, cancellation);
        SourceState state = await guard.VerifyAsync(cancellation);

        // A takeover that has begun meanwhile copies newer users, which these must not replace.
        if (state.IsFenced || cluster.CurrentPhase != before?.Phase || cluster.Follow?.TakeOverId != before?.TakeOverId)
        {
            return;
        }

        await cluster.ProposeAsync(new FollowRequest { Users = CopiedUsers.Of(backup.Tables.Auth) }, cancellation);
        await cluster.ChangeAsync(static changed => changed.IsClosed = changed.HasOutdatedUsers = false, cancellation);
        _copied = users;
        LogCopied(backup.Tables.Auth?.Users.Count ?? 0, backup.Tables.Auth?.Roles.Count ?? 0, source.Name);
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Copied {Users} users and {Roles} roles of {Source}")]
    private partial void LogCopied(int users, int roles, string source);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Source} has enabled authentication and refuses this standby. The standby now requires authentication too. "
            + "Set --follow-user to a user with the root role")]
    private partial void LogClosed(string source);
}
