using System.Runtime.CompilerServices;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Following;
using Phase = WebEtcd.Shared.Protos.FollowTables.Types.Phase;

namespace WebEtcd.Node.Standby;

/// <summary>Copies the revisions of the source into this cluster, on the leader: first a backup, then each change.</summary>
/// <param name="users">Null for a copy that has no users.</param>
internal sealed partial class RevisionCopier(
    IFollowSource source,
    ISourceBackups backups,
    CopyCluster cluster,
    HistoryCheck check,
    HistoryGuard guard,
    UserCopier? users,
    FollowProgressHolder progress,
    ILogger logger)
{
    public const string MemoryProblem =
        "Copying is paused, because keys, versions and leases fill a member's memory. "
        + "It goes on with a larger memory limit. A compaction of the source helps only if old versions take the room.";

    /// <summary>Share of the time of a copy that the download takes, roughly.</summary>
    private const double DownloadShare = 0.3;
    private static readonly TimeSpan PhaseCheckInterval = TimeSpan.FromSeconds(1);

    private readonly LeaseCopier _leases = new(source, cluster);
    private readonly LargeValuePause _largeValue = new(source, cluster);

    /// <summary>For a console, which shows a cluster and never serves in its place.</summary>
    public bool AcceptsFencedSource { get; init; }

    /// <summary>Copies until the call is cancelled.</summary>
    /// <exception cref="FollowSourceException">The source does not answer, or the memory is full.</exception>
    /// <exception cref="EtcdException">This member does not lead any more, or its quorum is lost.</exception>
    public async Task RunAsync(CancellationToken cancellation)
    {
        // Entries of an earlier leader are applied first: the next position is known only then.
        await cluster.CatchUpAsync(cancellation);
        while (true)
        {
            if (cluster.Follow is { Phase: not Phase.Independent } follow)
            {
                await guard.RecognizeAsync(follow, cancellation);
                if (users?.Refusal is { } refusal)
                {
                    // New keys would be readable by users whom the source may have locked out.
                    throw new FollowSourceException(refusal);
                }

                RequireMemory();
                await _largeValue.RequireOverAsync(cancellation);
            }

            switch (cluster.CurrentPhase)
            {
                case null:
                    await BeginAsync(cancellation);
                    break;
                case Phase.Independent:
                    SetProblem(null);
                    await Task.Delay(PhaseCheckInterval, cluster.Time, cancellation);
                    break;
                case Phase.Copying:
                    await CopyBackupAsync(cancellation);
                    break;
                default:
                    await FollowOrRepairAsync(cancellation);
                    break;
            }
        }
    }

    /// <summary>Decides whether this cluster can copy the source: it is empty, or the source contains its whole history.</summary>
    private async Task BeginAsync(CancellationToken cancellation)
    {
        SourceState state = await source.ReadStateAsync(cancellation);
        bool hasKeys = cluster.Machine.Kv.RecentKeyCount > 0;
        if (state.ClusterId == cluster.ClusterId)
        {
            throw new FollowSourceException(StandbyRefusal.OfSameClusterId(source.Name, hasKeys));
        }

        long revision = cluster.Revision;
        bool isEmpty = revision == CopyCluster.RevisionOfNewStore;
        if (isEmpty && state.IsFenced && !AcceptsFencedSource)
        {
            throw new FollowSourceException(StandbyRefusal.OfFencedSource(source.Name));
        }

        if (!isEmpty && (revision > state.Revision || await check.TryCompareAsync(revision, cancellation) is not { AreEqual: true }))
        {
            throw new FollowSourceException(StandbyRefusal.OfOtherHistory(source.Name, hasKeys));
        }

        var tables = new FollowTables
        {
            Phase = isEmpty ? Phase.Copying : Phase.Following,
            Source = source.Name,
            SourceClusterId = state.ClusterId,
            HasOutdatedUsers = !isEmpty,
        };
        await cluster.ProposeAsync(new FollowRequest { Phase = new PhaseChange { ExpectedRevision = revision, New = tables } }, cancellation);
        LogCopyStarted(source.Name, state.Revision);
    }

    private async Task FollowOrRepairAsync(CancellationToken cancellation)
    {
        try
        {
            // After an interrupted repair, more than a part of the next revision is already there.
            if (cluster.Machine.Follow.NextPosition(cluster.Revision).Main > cluster.Revision + 1)
            {
                await CopyBackupAsync(cancellation);
            }

            await FollowAsync(cancellation);
        }
        catch (SourceCompactedException error)
        {
            LogRecopying(source.Name, error.CompactedRevision, cluster.Revision);
            await CopyBackupAsync(cancellation);
        }
        catch (LargeRevisionException error)
        {
            // A backup is read from the disk, piece by piece. Later revisions could find the memory full, and keep this one hidden.
            LogLargeRevision(error.Revision, source.Name);
            await CopyBackupAsync(cancellation, wantedRevision: error.Revision);
        }
        catch (EtcdException error) when (error.Error == EtcdErrors.NotNextRevision && cluster.IsLeader)
        {
            // A backup contains what the watch has left out.
            LogGap(source.Name, cluster.Revision);
            await CopyBackupAsync(cancellation);
        }
    }

    /// <summary>Readers see the old state until the whole backup is copied.</summary>
    private async Task CopyBackupAsync(CancellationToken cancellation, long wantedRevision = long.MaxValue)
    {
        try
        {
            ReportShare(0);
            using SourceBackup backup = await backups.DownloadAsync(new DownloadProgress(share => ReportShare(share * DownloadShare)), cancellation);
            await guard.AcceptAsync(backup, cancellation);
            Revision next = cluster.Machine.Follow.NextPosition(cluster.Revision);
            using var copy = new BackupCopy(backup.History, backup.Tables, cluster.Machine.Kv, next, cluster.EntryBytes)
            {
                WantedRevision = wantedRevision,
            };
            foreach (LeaseChange leases in copy.Leases())
            {
                RequireMemory();
                await cluster.ProposeAsync(new FollowRequest { Leases = leases }, cancellation);
            }

            foreach (CopiedRecords entry in copy.EarlierRecords().Concat(copy.CompactedDeletions()).Concat(copy.LaterRecords()))
            {
                // The last entry has no records. It shows the backup to readers, and its compaction makes room.
                // Deletions pass, as they do in a full cluster, because only they and a compaction can end the shortage.
                if (entry.Records.Any(static record => record.Version > 0))
                {
                    RequireMemory();
                }

                if (entry.Records.FirstOrDefault(_largeValue.IsTooLarge) is { } large)
                {
                    throw await _largeValue.BeginAsync(large, cancellation);
                }

                await cluster.ProposeAsync(new FollowRequest { Records = entry }, cancellation);
                SetProblem(null);
                ReportShare(DownloadShare + ((1 - DownloadShare) * Math.Min(1, (double)entry.NextRevision / copy.LastRevision)));
            }

            LogCopied(copy.LastRevision, source.Name);
        }
        finally
        {
            progress.Update(static now => now with { CopiedShare = null });
        }
    }

    /// <summary>Copies changes until the phase changes. While an entry is written, the next changes arrive, and go into the next entry together.</summary>
    private async Task FollowAsync(CancellationToken cancellation)
    {
        using var watch = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task phaseCheck = EndWithPhaseAsync(watch);
        await using IAsyncEnumerator<SourceChanges> changes = WatchAsync(cluster.Revision + 1, watch.Token).GetAsyncEnumerator(watch.Token);
        Task<bool> next = changes.MoveNextAsync().AsTask();
        try
        {
            while (true)
            {
                var events = new List<Event>();
                long bytes = 0;
                do
                {
                    if (!await next)
                    {
                        throw new FollowSourceException($"{source.Name} has closed the watch.");
                    }

                    events.AddRange(changes.Current.Events);
                    bytes += changes.Current.Events.Sum(static change => change.PayloadBytes);
                    long revision = changes.Current.Revision;
                    progress.Update(now => now with { SourceRevision = Math.Max(now.SourceRevision, revision), CopyProblem = null });
                    next = changes.MoveNextAsync().AsTask();
                }
                while (next.IsCompletedSuccessfully && bytes < cluster.EntryBytes);
                RequireMemory();
                await CopyChangesAsync(events, cancellation);
            }
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // The copy must not go on with this watch.
        }
        finally
        {
            // The enumerator can be disposed only when it is idle.
            End(watch);
            await phaseCheck;
            await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }

    private async IAsyncEnumerable<SourceChanges> WatchAsync(long fromRevision, [EnumeratorCancellation] CancellationToken cancellation)
    {
        long last = (await source.ReadStateAsync(cancellation)).Revision;
        SetProblem(null);
        if (last - fromRevision > cluster.CatchUpPartRevisions)
        {
            await foreach (SourceChanges changes in new CatchUpWatch(WatchSameSourceAsync, cluster.CatchUpPartRevisions).ReadAsync(fromRevision, last, cancellation))
            {
                yield return changes;
            }

            fromRevision = last + 1;
        }

        await foreach (SourceChanges changes in WatchSameSourceAsync(fromRevision, cancellation))
        {
            yield return changes;
        }
    }

    /// <summary>A restore ends all watches. So a watch belongs to the copied history if the source is still the same when it first answers.</summary>
    private async IAsyncEnumerable<SourceChanges> WatchSameSourceAsync(long fromRevision, [EnumeratorCancellation] CancellationToken cancellation)
    {
        bool isChecked = false;
        await foreach (SourceChanges changes in source.WatchAsync(fromRevision, cancellation))
        {
            if (!isChecked)
            {
                await HistoryGuard.ReadSameSourceAsync(source, cluster.Machine, cancellation);
                isChecked = true;
            }

            yield return changes;
        }
    }

    /// <summary>Ends the watch when this cluster has taken over or stopped, or cannot read the users of the source.</summary>
    private async Task EndWithPhaseAsync(CancellationTokenSource watch)
    {
        while (!watch.IsCancellationRequested)
        {
            await Task.Delay(PhaseCheckInterval, cluster.Time, watch.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            if (cluster.Follow is { Phase: Phase.Independent } or { OtherHistory.Length: > 0 } || users?.Refusal is not null)
            {
                End(watch);
            }
        }
    }

    private async Task CopyChangesAsync(List<Event> events, CancellationToken cancellation)
    {
        // Pause between two revisions: a copy with a part of a revision cannot take over.
        KeyValue? large = events.Find(change => _largeValue.IsTooLarge(change.Kv))?.Kv;
        if (large is not null)
        {
            events.RemoveAll(change => change.Kv.ModRevision >= large.ModRevision);
        }

        List<CopiedLease> leases = await _leases.FindUnknownAsync(events.Select(static change => change.Kv.Lease), cancellation);
        Revision position = cluster.Machine.Follow.NextPosition(cluster.Revision);
        foreach (CopiedRecords entry in ChangeBatches.Split(events, position, cluster.EntryBytes))
        {
            entry.Leases.AddRange(leases);
            leases.Clear();
            await cluster.ProposeAsync(new FollowRequest { Records = entry }, cancellation);
        }

        if (large is not null)
        {
            throw await _largeValue.BeginAsync(large, cancellation);
        }
    }

    /// <summary>The caller retries, and continues at the same position. While the memory is full, it gets no backup and no changes.</summary>
    private void RequireMemory()
    {
        if (cluster.IsMemoryFull())
        {
            throw new FollowSourceException(MemoryProblem);
        }
    }

    private void ReportShare(double share) => progress.Update(now => now with { CopiedShare = share });

    private void SetProblem(string? problem) => progress.Update(now => now with { CopyProblem = problem });

    /// <summary>Cancels on this thread.</summary>
    private static void End(CancellationTokenSource watch) => watch.Cancel();

    [LoggerMessage(Level = LogLevel.Information, Message = "This cluster replicates {Source}, which is at revision {Revision}")]
    private partial void LogCopyStarted(string source, long revision);

    [LoggerMessage(Level = LogLevel.Information, Message =
        "Loaded a backup at revision {Revision} from {Source}; later changes are replicated as they happen")]
    private partial void LogCopied(long revision, string source);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Source} has compacted its history up to revision {CompactedRevision}, but this cluster only has revision {Revision}: copying a new backup")]
    private partial void LogRecopying(string source, long compactedRevision, long revision);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Changes of {Source} after revision {Revision} are missing in its watch: copying a new backup")]
    private partial void LogGap(string source, long revision);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Revision {Revision} of {Source} has more changes than fit into memory at once: copying a new backup")]
    private partial void LogLargeRevision(long revision, string source);
}

internal sealed class DownloadProgress(Action<double> report) : IProgress<double>
{
    public void Report(double value) => report(value);
}
