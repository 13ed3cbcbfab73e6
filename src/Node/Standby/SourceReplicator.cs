using WebEtcd.Node.Options;
using Phase = WebEtcd.Shared.Protos.FollowTables.Types.Phase;

namespace WebEtcd.Node.Standby;

/// <summary>
/// Makes this cluster a live copy of another one, and lets it take over. Only the leader does the work. Its position is the revision of the store, so the next leader
/// continues without a gap or a repetition.
/// </summary>
internal sealed class SourceReplicator : BackgroundService
{
    private static readonly TimeSpan LeaderCheckInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Writes can stand still during a takeover, so a new leader must continue it at once.</summary>
    private static readonly TimeSpan TakeOverCheckInterval = TimeSpan.FromMilliseconds(10);

    private readonly IFollowSource _source;
    private readonly CopyCluster _cluster;
    private readonly FollowRetries _retries;
    private readonly RevisionCopier _copier;
    private readonly SourceMonitor _monitor;
    private readonly TakeOver _takeOver;
    private readonly LeaseBridge _leaseBridge;

    public SourceReplicator(
        IFollowSource source,
        ISourceBackups backups,
        CopyCluster cluster,
        TakeOverReadiness readiness,
        LeaseBridge leaseBridge,
        FollowProgressHolder progress,
        FollowOptions options,
        ILogger<SourceReplicator> logger)
    {
        _source = source;
        _cluster = cluster;
        _leaseBridge = leaseBridge;
        _retries = new FollowRetries(source, cluster, progress, logger);
        var check = new HistoryCheck(source, cluster);
        var guard = new HistoryGuard(source, cluster, check, logger);
        var fence = new SourceFence(source, cluster, options, logger);
        var users = new UserCopier(source, backups, cluster, guard, logger);
        var schedule = new ComparisonSchedule(options.CompareInterval, cluster.Time);
        var auditor = new HistoryAuditor(source, cluster, check, guard, schedule, progress, logger);
        _copier = new RevisionCopier(source, backups, cluster, check, guard, users, progress, logger);
        _monitor = new SourceMonitor(source, cluster, fence, users, auditor, progress);
        _takeOver = new TakeOver(source, cluster, fence, users, auditor, readiness, progress, logger);
    }

    private bool IsTakingOver => _cluster.CurrentPhase == Phase.TakingOver;

    private TimeSpan CheckInterval => IsTakingOver ? TakeOverCheckInterval : LeaderCheckInterval;

    /// <summary>Works while this member leads, until the call is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        Task? connection = null;
        while (!cancellation.IsCancellationRequested)
        {
            if (_cluster.IsLeader)
            {
                await LeadAsync(cancellation);
            }

            connection = IsTakingOver ? connection ?? ConnectAsync(cancellation) : null;
            await Task.Delay(CheckInterval, _cluster.Time, cancellation);
        }
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            await RunAsync(stoppingToken);
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The node stops.
        }
    }

    /// <summary>Connects to the source on a member that may have to continue the takeover, so that it need not do so while writes stand still.</summary>
    private async Task ConnectAsync(CancellationToken cancellation)
    {
        try
        {
            await _source.ReadStateAsync(cancellation);
        }
        catch (Exception error) when (error is FollowSourceException or OperationCanceledException)
        {
            // The leader reports problems of the source.
        }
    }

    private async Task LeadAsync(CancellationToken cancellation)
    {
        ulong term = _cluster.Term;
        using var leadership = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var work = Task.WhenAll(
            _retries.RepeatAsync(_copier.RunAsync, static (now, problem) => now with { CopyProblem = problem }, leadership.Token),
            _retries.RepeatAsync(_monitor.RunAsync, static (now, problem) => now with { CheckProblem = problem }, leadership.Token),
            _retries.RepeatAsync(_leaseBridge.RunAsync, static (now, _) => now, leadership.Token),
            _retries.RepeatAsync(_takeOver.RunAsync, static (now, _) => now, leadership.Token));
        try
        {
            while (_cluster.IsLeader && _cluster.Term == term)
            {
                await Task.Delay(CheckInterval, _cluster.Time, cancellation);
            }
        }
        finally
        {
            End(leadership);
            await work;
        }
    }

    /// <summary>Cancels on this thread; the work is awaited afterwards.</summary>
    private static void End(CancellationTokenSource leadership) => leadership.Cancel();
}
