using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Standby;

/// <summary>The leader's round of each minute: copies leases and compactions, and compares the histories as often as the schedule allows.</summary>
internal sealed partial class HistoryAuditor(
    IFollowSource source,
    CopyCluster cluster,
    HistoryCheck check,
    HistoryGuard guard,
    ComparisonSchedule schedule,
    FollowProgressHolder progress,
    ILogger logger)
{
    private static readonly TimeSpan RoundInterval = TimeSpan.FromMinutes(1);

    private readonly LeaseCopier _leases = new(source, cluster);
    private TimeSpan _nextRoundAt;

    /// <summary>The source's last compaction in the previous round. It has probably finished since, so its hash is kept.</summary>
    private long _earlierCompaction;

    public async Task RunDueAsync(SourceState state, CancellationToken cancellation)
    {
        if (cluster.Uptime >= _nextRoundAt)
        {
            await _leases.CopyAsync(cancellation, onlyRemoves: cluster.IsMemoryFull());
            await CopyCompactionAsync(state, cancellation);
            await guard.RecordLogPositionAsync(cancellation);
            _nextRoundAt = cluster.Uptime + RoundInterval;
        }

        if (schedule.IsScanDue(state))
        {
            await HistoryGuard.ReadSameSourceAsync(source, cluster.Machine, cancellation);
            await CompareOnScheduleAsync(state, cluster.Revision, isOfCompaction: false, cancellation);
        }
    }

    /// <summary>Compares the histories now. If they differ, the copy stops and raises the CORRUPT alarm.</summary>
    /// <param name="lastRevision">As for <see cref="HistoryCheck.CompareAsync"/>.</param>
    public async Task<HistoryComparison> CompareAsync(CancellationToken cancellation, long? lastRevision = null)
    {
        HistoryComparison comparison = await check.CompareAsync(cancellation, lastRevision);
        await RecordAsync(comparison, cancellation);
        return comparison;
    }

    private async Task CopyCompactionAsync(SourceState state, CancellationToken cancellation)
    {
        // A copy that has paused for its memory never reaches a later compaction, so it drops the history that it has.
        long compaction = cluster.IsMemoryFull() ? Math.Min(_earlierCompaction, cluster.Revision) : _earlierCompaction;
        if (compaction > cluster.CompactedRevision && compaction <= cluster.Revision && compaction > 0)
        {
            if (compaction == _earlierCompaction && schedule.IsKeptHashDue(state))
            {
                await CompareOnScheduleAsync(state, compaction, isOfCompaction: true, cancellation);
            }

            await guard.VerifyAsync(cancellation);
            await cluster.CompactAsync(compaction, cancellation);
        }

        long newest = await source.FindCompactedRevisionAsync(cluster.CompactedRevision, cancellation);
        await HistoryGuard.ReadSameSourceAsync(source, cluster.Machine, cancellation);
        _earlierCompaction = newest;
    }

    private async Task CompareOnScheduleAsync(SourceState state, long revision, bool isOfCompaction, CancellationToken cancellation)
    {
        HistoryComparison? comparison;
        TimeSpan before = check.SourceTime;
        try
        {
            comparison = await check.TryCompareAsync(revision, cancellation);
        }
        finally
        {
            schedule.Record(state, check.SourceTime - before, isOfCompaction);
        }

        if (comparison is not null)
        {
            await RecordAsync(comparison, cancellation);
        }
    }

    private async Task RecordAsync(HistoryComparison comparison, CancellationToken cancellation)
    {
        if (!comparison.AreEqual && cluster.Machine.Follow.WriteError is not null)
        {
            // A source that was just restored is no damage of this cluster, and needs no alarm.
            await guard.VerifyAsync(cancellation);
            await guard.StopAsync(FormattableString.Invariant($"its hash differs at revision {comparison.Revision}"), cancellation);
        }

        progress.Update(now => now with { LastComparison = comparison });
        if (!comparison.AreEqual)
        {
            LogDifference(source.Name, comparison.Revision, comparison.SourceHash, comparison.OwnHash);
            await cluster.RaiseAlarmAsync(AlarmType.Corrupt, cancellation);
        }
    }

    [LoggerMessage(
        Level = LogLevel.Critical,
        Message = "This cluster differs from {Source} at revision {Revision}: the hashes are {SourceHash} there and {OwnHash} here")]
    private partial void LogDifference(string source, long revision, uint sourceHash, uint ownHash);
}
