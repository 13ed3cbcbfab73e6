using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Following;

namespace WebEtcd.Node.Standby;

/// <summary>
/// Keeps another history out of the copy, on the leader. A source that was restored or replaced has the same address, often the same cluster ID,
/// and soon a higher revision. Once that is found, the log records it, and only equal hashes let the copy go on.
/// </summary>
internal sealed partial class HistoryGuard(IFollowSource source, CopyCluster cluster, HistoryCheck check, ILogger logger)
{
    /// <summary>The newest revisions of the copy that are read again from the source and compared.</summary>
    private const int TailRevisions = 100;

    /// <summary>A stopped copy examines the source again after this many times the duration of the last examination.</summary>
    private const int PauseFactor = 100;

    private TimeSpan _nextExaminationAt;

    /// <summary>Whether the copy holds nothing that another history could destroy.</summary>
    private bool IsEmpty => cluster is { Revision: CopyCluster.RevisionOfNewStore, Follow.NextRevision: 0 };

    /// <summary>Reads the state of the source, on any member. Costs the source no more than two small calls.</summary>
    /// <exception cref="FollowSourceException">The source does not answer, or shows a sign of a restore.</exception>
    public static async Task<SourceState> ReadSameSourceAsync(IFollowSource source, EtcdStateMachine copy, CancellationToken cancellation)
    {
        RequireNotStopped(source, copy);
        FollowTables? follow = copy.Follow.State;
        long revision = copy.Kv.CurrentRevision;
        SourceState state = await source.ReadStateAsync(cancellation);
        return follow is not null && FindSignOfRestore(follow, revision, state) is { } sign
            ? throw new FollowSourceException($"{source.Name} may have been restored or replaced: {sign}.")
            : state;
    }

    /// <exception cref="FollowSourceException">The copy has stopped, because the source has another history.</exception>
    public static void RequireNotStopped(IFollowSource source, EtcdStateMachine copy)
    {
        if (copy.Follow.State is { OtherHistory: { Length: > 0 } evidence })
        {
            throw new FollowSourceException(DescribeStop(source.Name, evidence));
        }
    }

    public static string DescribeStop(string source, string evidence) =>
        $"{source} has a different history from this cluster, so it was restored or replaced: {evidence}. "
            + "This cluster has stopped replicating and keeps its data.";

    /// <summary>Returns why the source seems to be another cluster than the one that was copied; null if nothing says so.</summary>
    /// <param name="revision">The revision of the copy, read before the state.</param>
    internal static string? FindSignOfRestore(FollowTables follow, long revision, SourceState state)
    {
        if (state.Revision < revision)
        {
            return FormattableString.Invariant($"it is at revision {state.Revision}, and this cluster has revision {revision}");
        }

        if (state.ClusterId != follow.SourceClusterId)
        {
            return "it has a different cluster ID";
        }

        // A restore begins a new Raft log. In one log the index never falls, and each revision needs an entry, unless the source is a copy itself.
        long newEntries = (long)state.CommitIndex - (long)follow.SourceIndex;
        bool hasNewLog = newEntries < 0 || state.Revision - follow.SourceIndexRevision > newEntries;
        return follow.SourceIndex > 0 && !state.IsCopy && hasNewLog ? "its Raft log has started over" : null;
    }

    /// <summary>Call it before each watch or backup. Accepts a restored source only if it has the whole history of the copy.</summary>
    /// <exception cref="FollowSourceException">The source does not answer, or has another history.</exception>
    public async Task RecognizeAsync(FollowTables follow, CancellationToken cancellation)
    {
        bool wasStopped = follow.OtherHistory.Length > 0;
        if (wasStopped && cluster.Uptime < _nextExaminationAt)
        {
            RequireNotStopped(source, cluster.Machine);
        }

        long revision = cluster.Revision;
        SourceState first = await source.ReadStateAsync(cancellation);
        SourceState state = await source.ReadStateAsync(cancellation);
        string? doubt = wasStopped ? follow.OtherHistory : FindSignOfRestore(follow, revision, first) ?? FindSignOfRestore(follow, revision, state);
        long startedAt = cluster.Time.GetTimestamp();
        if (!IsEmpty && await FindDifferenceAsync(revision, state, doubt, cancellation) is { } evidence)
        {
            _nextExaminationAt = cluster.Uptime + (cluster.Time.GetElapsedTime(startedAt) * PauseFactor);
            await RefuseAsync(evidence, cancellation);
        }

        await cluster.ChangeAsync(
            changed =>
            {
                changed.SourceClusterId = state.ClusterId;
                changed.OtherHistory = doubt is null ? changed.OtherHistory : "";
                changed.HasOutdatedUsers |= doubt is not null;
                SetLogPosition(changed, first, state);
            },
            cancellation);
        if (doubt is not null)
        {
            LogSourceAccepted(source.Name, revision);
        }
    }

    /// <summary>Call it after reading something from the source and before proposing it. Returns the state of the source.</summary>
    /// <exception cref="FollowSourceException">The source does not answer, or may have another history.</exception>
    public async Task<SourceState> VerifyAsync(CancellationToken cancellation)
    {
        long revision = cluster.Revision;
        long compacted = await source.FindCompactedRevisionAsync(cluster.CompactedRevision, cancellation);
        await ReadSameSourceAsync(source, cluster.Machine, cancellation);
        try
        {
            if (await FindDifferentChangeAsync(revision, compacted, cancellation) is { } evidence)
            {
                await RefuseAsync(evidence, cancellation);
            }
        }
        catch (SourceCompactedException)
        {
            // A new compaction has left no revisions to compare.
        }

        return await ReadSameSourceAsync(source, cluster.Machine, cancellation);
    }

    /// <summary>Records a newer position of the source's Raft log, which makes a later restore easier to see.</summary>
    public async Task RecordLogPositionAsync(CancellationToken cancellation)
    {
        SourceState first = await ReadSameSourceAsync(source, cluster.Machine, cancellation);
        SourceState state = await ReadSameSourceAsync(source, cluster.Machine, cancellation);
        await cluster.ChangeAsync(changed => SetLogPosition(changed, first, state), cancellation);
    }

    /// <summary>Call it before the first record of a backup is proposed.</summary>
    /// <exception cref="FollowSourceException">The backup belongs to another history.</exception>
    public async Task AcceptAsync(SourceBackup backup, CancellationToken cancellation)
    {
        if (IsEmpty)
        {
            long raisedRevision = backup.FindRaisedRevision();
            await cluster.ChangeAsync(changed => changed.RaisedRevision = raisedRevision, cancellation);
        }
        else if (FindDifference(backup) is { } evidence)
        {
            await RefuseAsync(evidence, cancellation);
        }

        await ReadSameSourceAsync(source, cluster.Machine, cancellation);
    }

    /// <summary>Records in the log that the source has another history.</summary>
    public async Task StopAsync(string evidence, CancellationToken cancellation)
    {
        if (cluster.Follow is { OtherHistory.Length: 0 } && await cluster.ChangeAsync(changed => changed.OtherHistory = evidence, cancellation))
        {
            LogStopped(source.Name, evidence, cluster.Revision);
        }
    }

    /// <summary>Stops the copy and ends the caller's work, even if a concurrent change of the tables has overwritten the verdict.</summary>
    private async Task RefuseAsync(string evidence, CancellationToken cancellation)
    {
        await StopAsync(evidence, cancellation);
        RequireNotStopped(source, cluster.Machine);
        throw new FollowSourceException(DescribeStop(source.Name, evidence));
    }

    /// <summary>The index is from an earlier answer than the revision, so the source had at most this revision at that index.</summary>
    private static void SetLogPosition(FollowTables follow, SourceState earlier, SourceState later)
    {
        follow.SourceIndex = earlier.IsCopy ? 0 : earlier.AppliedIndex;
        follow.SourceIndexRevision = follow.SourceIndex == 0 ? 0 : later.Revision;
    }

    private string? FindDifference(SourceBackup backup)
    {
        if (backup.FindRaisedRevision() != cluster.Follow?.RaisedRevision)
        {
            return "a restore has raised its revision";
        }

        Revision next = cluster.Machine.Follow.NextPosition(cluster.Revision);
        return BackupAncestry.FindConflict(backup.History, backup.Tables, cluster.Machine.Kv, next) is { } revision
            ? FormattableString.Invariant($"its backup contradicts this cluster at revision {revision}")
            : null;
    }

    /// <param name="doubt">A sign of a restore. It stands unless the hashes are equal.</param>
    private async Task<string?> FindDifferenceAsync(long revision, SourceState state, string? doubt, CancellationToken cancellation)
    {
        // No hash covers records that readers do not see yet.
        if (state.Revision < revision || (doubt is not null && cluster.Follow is { NextRevision: > 0 }))
        {
            return doubt;
        }

        long compacted = await source.FindCompactedRevisionAsync(cluster.CompactedRevision, cancellation);
        if (compacted > revision)
        {
            // Without a doubt, the copy repairs itself, and checks the backup first.
            return doubt;
        }

        if (await FindDifferentChangeAsync(revision, compacted, cancellation) is { } evidence)
        {
            return evidence;
        }

        return doubt is null || await check.TryCompareAsync(revision, cancellation) is HistoryComparison { AreEqual: true } ? null : doubt;
    }

    /// <summary>Reads the last revisions of the copy again from the source, as far as both still have them.</summary>
    private async Task<string?> FindDifferentChangeAsync(long last, long compacted, CancellationToken cancellation)
    {
        long first = Math.Max(last - TailRevisions, Math.Max(compacted, CopyCluster.RevisionOfNewStore)) + 1;
        while (first <= last)
        {
            try
            {
                return await CompareChangesAsync(first, last, cancellation);
            }
            catch (LargeRevisionException large)
            {
                // Of such a revision, only the number of its changes can be compared.
                bool hasFewer = large.Revision <= last && cluster.Machine.Kv.CountChanges(large.Revision) < large.ReceivedChanges;
                if (hasFewer && !IsCompactedMeanwhile(large.Revision))
                {
                    return DescribeDifference(large.Revision);
                }

                first = large.Revision + 1;
            }
        }

        return null;
    }

    private async Task<string?> CompareChangesAsync(long first, long last, CancellationToken cancellation)
    {
        await foreach (SourceChanges changes in source.WatchAsync(first, cancellation))
        {
            IEnumerable<KeyValue> records = changes.Events.Select(static change => change.Kv).Where(record => record.ModRevision <= last);
            foreach (IGrouping<long, KeyValue> revision in records.GroupBy(static record => record.ModRevision))
            {
                if (!IsCopied(revision.Key, [.. revision]))
                {
                    return DescribeDifference(revision.Key);
                }
            }

            if (changes.Revision >= last)
            {
                break;
            }
        }

        return null;
    }

    private static string DescribeDifference(long revision) => FormattableString.Invariant($"its revision {revision} has other changes");

    private bool IsCopied(long revision, KeyValue[] records) =>
        (cluster.Machine.Kv.CountChanges(revision) == records.Length && HasRecords(revision, records)) || IsCompactedMeanwhile(revision);

    /// <summary>Ask after reading the revision, because a compaction can begin during the read.</summary>
    private bool IsCompactedMeanwhile(long revision) => revision <= cluster.CompactedRevision;

    private bool HasRecords(long revision, KeyValue[] records)
    {
        var own = new List<Event>();
        cluster.Machine.Kv.ReadEvents(revision, revision, 1, own);
        return own.Count == records.Length && records.Zip(own).All(static pair => BackupAncestry.IsSameChange(pair.First, pair.Second.Kv));
    }

    [LoggerMessage(Level = LogLevel.Error, Message =
        "{Source} has a different history: {Evidence}. This cluster stops replicating and keeps revision {Revision}")]
    private partial void LogStopped(string source, string evidence, long revision);

    [LoggerMessage(Level = LogLevel.Information, Message =
        "{Source} has changed but has the whole history up to revision {Revision}; replication continues")]
    private partial void LogSourceAccepted(string source, long revision);
}
