using WebEtcd.Shared.Errors;
using WebEtcd.Storage;
using Phase = WebEtcd.Shared.Protos.FollowTables.Types.Phase;

namespace WebEtcd.Node.Standby;

/// <summary>
/// Keeps the only member of a console a copy of the source's keys. Unlike <see cref="SourceReplicator"/>, it has no parts that fence the source,
/// take over, renew leases or read users.
/// </summary>
internal sealed class SourceMirror : BackgroundService
{
    private const int MaxFirstCopyAttempts = 4;
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(2);

    private readonly IFollowSource _source;
    private readonly CopyCluster _cluster;
    private readonly RevisionCopier _copier;
    private readonly HistoryAuditor _auditor;
    private readonly FollowRetries _retries;
    private int _failedAttempts;
    private volatile string? _firstCopyFailure;

    public SourceMirror(IFollowSource source, ISourceBackups backups, CopyCluster cluster, FollowProgressHolder progress, ILogger<SourceMirror> logger)
    {
        _source = source;
        _cluster = cluster;
        var check = new HistoryCheck(source, cluster) { AsksForHashes = false };
        var guard = new HistoryGuard(source, cluster, check, logger);
        var schedule = new ComparisonSchedule(interval: TimeSpan.Zero, cluster.Time);
        _auditor = new HistoryAuditor(source, cluster, check, guard, schedule, progress, logger);
        _copier = new RevisionCopier(source, new BackupsWithoutUsers(backups), cluster, check, guard, users: null, progress, logger)
        {
            AcceptsFencedSource = true,
        };
        _retries = new FollowRetries(source, cluster, progress, logger);
    }

    public bool HasFirstCopy => _cluster.CurrentPhase == Phase.Following;

    /// <summary>Why the first copy will not succeed; null while it may.</summary>
    public string? FirstCopyFailure => _firstCopyFailure;

    protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.WhenAll(
        _retries.RepeatAsync(CopyAsync, static (now, problem) => now with { CopyProblem = problem }, stoppingToken),
        _retries.RepeatAsync(CopyLeasesAndCompactionsAsync, static (now, _) => now, stoppingToken));

    private async Task CopyAsync(CancellationToken cancellation)
    {
        try
        {
            await _copier.RunAsync(cancellation);
        }
        catch (Exception error) when (!HasFirstCopy && error is FollowSourceException or EtcdException or StorageException or IOException)
        {
            // Each attempt costs the source a backup.
            if (error is SourceRefusalException || ++_failedAttempts >= MaxFirstCopyAttempts)
            {
                _firstCopyFailure = error.Message;
            }

            throw;
        }
    }

    private async Task CopyLeasesAndCompactionsAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await Task.Delay(CheckInterval, _cluster.Time, cancellation);
            if (_cluster.Follow is { Phase: Phase.Following, OtherHistory.Length: 0, NextRevision: 0 })
            {
                // The read also moves the connection away from a member that hangs.
                await _auditor.RunDueAsync(await _source.ReadStateAsync(cancellation), cancellation);
            }
        }
    }

    /// <summary>The source has authorized the console's user. With its users, the copy would ask that person to sign in again.</summary>
    private sealed class BackupsWithoutUsers(ISourceBackups backups) : ISourceBackups
    {
        public async Task<SourceBackup> DownloadAsync(IProgress<double>? receivedShare, CancellationToken cancellation)
        {
            SourceBackup backup = await backups.DownloadAsync(receivedShare, cancellation);
            backup.Tables.Auth = null;
            return backup;
        }
    }
}
