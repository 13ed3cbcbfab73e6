using System.Globalization;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using Phase = WebEtcd.Shared.Protos.FollowTables.Types.Phase;

namespace WebEtcd.Node.Standby;

/// <summary>
/// Carries out a takeover on the leader, after a log entry has begun it. One entry at the end opens this cluster for writes, on condition that the takeover was not
/// called off. Before the source accepts writes again, another entry calls the takeover off. So at most one of the clusters accepts writes, also if the leader changes:
/// the next one repeats all steps.
/// </summary>
internal sealed partial class TakeOver(
    IFollowSource source,
    CopyCluster cluster,
    SourceFence fence,
    UserCopier users,
    HistoryAuditor auditor,
    TakeOverReadiness readiness,
    FollowProgressHolder progress,
    ILogger logger)
{
    private const int MaxCatchUpAttempts = 20;
    private static readonly TimeSpan PhaseCheckInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan CopyTimeout = TimeSpan.FromSeconds(30);

    /// <summary>If the source is not fenced, it must not change for this time.</summary>
    private static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(5);
    private const int MaxQuietChecks = 3;

    /// <summary>A comparison that takes longer is not repeated while the source is fenced, but after the takeover.</summary>
    private static readonly TimeSpan LongestComparison = TimeSpan.FromMilliseconds(500);

    private readonly LeaseCopier _leases = new(source, cluster);

    /// <summary>Whether the last revisions are compared after this cluster accepts writes. The histories before them were equal.</summary>
    private bool _comparesAfterwards;

    private string LeaseCount => Units.Plural(cluster.Machine.Leases.Count, "lease", "leases");

    /// <summary>Waits for takeovers, and carries them out.</summary>
    /// <exception cref="EtcdException">This member does not lead any more, or its quorum is lost.</exception>
    public async Task RunAsync(CancellationToken cancellation)
    {
        await cluster.CatchUpAsync(cancellation);
        while (true)
        {
            if (cluster.Follow is { Phase: Phase.TakingOver } follow)
            {
                await TakeOverAsync(follow, cancellation);
            }

            await Task.Delay(PhaseCheckInterval, cluster.Time, cancellation);
        }
    }

    private async Task TakeOverAsync(FollowTables follow, CancellationToken cancellation)
    {
        progress.Update(now => now with { TakeOverId = follow.TakeOverId, Steps = [] });
        _comparesAfterwards = false;
        long revision;
        try
        {
            bool isSourceLost = follow.AcceptsLostSource && await IsSourceLostAsync(cancellation);
            if (follow.MustUnfence && !isSourceLost)
            {
                // A late request of an earlier takeover could still let the source accept writes.
                throw new EtcdException(EtcdErrors.NotReadyToTakeOver);
            }

            revision = isSourceLost ? cluster.Revision : await PrepareAsync(follow, cancellation);
            await StepAsync("Accept writes", async () =>
            {
                RequireReady();
                await cluster.ChangePhaseAsync(follow, revision, changed => Open(changed, revision), cancellation);
                return string.Create(CultureInfo.InvariantCulture, $"from revision {revision + 1} on");
            });
            LogTookOver(source.Name, revision);
        }
        catch (Exception error) when (error is FollowSourceException || (error is EtcdException { Error: var reason } && (reason == EtcdErrors.FollowPhaseChanged || reason == EtcdErrors.NotReadyToTakeOver)))
        {
            // After any other error, this member may not lead any more, or the outcome is unknown. The next attempt sees the phase.
            if (progress.Current.Steps is not [.., { State: TakeOverStepState.Failed }])
            {
                Report(new TakeOverStep("Check the source", TakeOverStepState.Failed, error.Message));
            }

            await CallOffAsync(follow, cancellation);
            LogCalledOff(source.Name, error.Message);
            if ((await source.ReadStateAsync(cancellation)).IsFenced)
            {
                await fence.RemoveAsync(cancellation);
            }

            return;
        }

        if (_comparesAfterwards)
        {
            await auditor.CompareAsync(cancellation, revision);
        }
    }

    /// <summary>Returns the last revision of the source, which this cluster then has too.</summary>
    private async Task<long> PrepareAsync(FollowTables follow, CancellationToken cancellation)
    {
        SourceUsers? usersBeforeFence = follow.FencesSource ? await FenceAsync(follow, cancellation) : null;
        for (int attempt = 1; attempt <= MaxCatchUpAttempts; attempt++)
        {
            SourceState last = await ReadSourceAsync(follow, cancellation);
            bool isFenced = follow.FencesSource || last.IsFenced;
            if (!isFenced)
            {
                await StepAsync("Check that clients have stopped", () => RequireQuietAsync(follow, last, cancellation));
            }

            await StepAsync("Copy the last revisions", () => WaitForAsync(last.Revision, cancellation));
            await StepAsync("Copy users and leases", async () =>
            {
                if (!isFenced)
                {
                    await users.CopyNewestAsync(cancellation);
                }

                await _leases.CopyAsync(cancellation);
                return LeaseCount;
            });
            if (!_comparesAfterwards)
            {
                await StepAsync("Compare the histories", () => CompareAsync(cancellation));
            }

            bool hasSameUsers = await users.AreUnchangedAsync(usersBeforeFence, cancellation);
            SourceState state = await ReadSourceAsync(follow, cancellation);
            if (isFenced && !state.IsFenced)
            {
                throw new FollowSourceException($"{source.Name} accepts writes again: its CORRUPT alarm was removed.");
            }

            if (isFenced && !hasSameUsers)
            {
                throw new FollowSourceException(
                    $"Users or roles of {source.Name} have changed while it was being fenced. Check them there, and take over again.");
            }

            if (state.Revision == last.Revision && hasSameUsers)
            {
                return last.Revision;
            }
        }

        throw new FollowSourceException($"Clients still write to {source.Name}. Stop them, or let the takeover fence it (--fence).");
    }

    /// <summary>Returns the users from before the fence; null if an earlier leader has set it.</summary>
    private async Task<SourceUsers?> FenceAsync(FollowTables follow, CancellationToken cancellation)
    {
        SourceUsers? before = null;
        SourceState state = await ReadSourceAsync(follow, cancellation);
        if (state.IsFenced)
        {
            // An earlier leader has prepared the takeover, and the source is fenced since then.
            _comparesAfterwards = progress.Current.LastComparison is { AreEqual: true };
        }
        else
        {
            // All that can take long is done first. After the fence, only the last changes are missing.
            await StepAsync("Prepare", async () =>
            {
                await WaitForAsync(state.Revision, cancellation);
                await _leases.CopyAsync(cancellation);
                long startedAt = cluster.Time.GetTimestamp();
                string comparison = await CompareAsync(cancellation);
                _comparesAfterwards = cluster.Time.GetElapsedTime(startedAt) > LongestComparison;
                before = await users.CopyNewestAsync(cancellation);
                await WaitForAsync((await ReadSourceAsync(follow, cancellation)).Revision, cancellation);
                RequireReady();
                return $"copied users and {LeaseCount}; the histories are {comparison}";
            });
        }

        await StepAsync("Fence the source", async () =>
        {
            await fence.SetAsync(follow.TakeOverId, cancellation);
            return $"{source.Name} refuses writes";
        });
        return before;
    }

    private static void Open(FollowTables follow, long revision)
    {
        follow.Phase = Phase.Independent;
        follow.MustUnfence = false;
        follow.TakenOverRevision = revision;
    }

    private static void CallOff(FollowTables follow)
    {
        follow.Phase = Phase.Following;
        follow.MustUnfence |= follow.FencesSource;
    }

    private void RequireReady()
    {
        if (readiness.FindOwnProblems() is { Count: > 0 } problems)
        {
            throw new FollowSourceException($"{string.Join(". ", problems)}.");
        }
    }

    /// <summary>Without a fence, writes that the source accepts from now on would be missing in this cluster.</summary>
    private async Task<string> RequireQuietAsync(FollowTables follow, SourceState before, CancellationToken cancellation)
    {
        long revision = before.Revision;
        long changes = 0;
        for (int attempt = 1; attempt <= MaxQuietChecks; attempt++)
        {
            await Task.Delay(QuietTime, cluster.Time, cancellation);
            long newest = (await ReadSourceAsync(follow, cancellation)).Revision;
            if (newest == revision)
            {
                return string.Create(CultureInfo.InvariantCulture, $"{source.Name} has not changed for {QuietTime.TotalSeconds} s");
            }

            // Leases of stopped clients expire for a while.
            (changes, revision) = (newest - revision, newest);
        }

        throw new FollowSourceException(string.Create(
            CultureInfo.InvariantCulture, $"Clients still write to {source.Name} (new revisions in the last {QuietTime.TotalSeconds} s: {changes}). Stop them, or let the takeover fence it (--fence)."));
    }

    private async Task<SourceState> ReadSourceAsync(FollowTables follow, CancellationToken cancellation)
    {
        SourceState state = await HistoryGuard.ReadSameSourceAsync(source, cluster.Machine, cancellation);
        return state.ClusterId == follow.SourceClusterId ? state : throw new FollowSourceException(
            $"The cluster that answers at {source.Name} is not the one that was replicated.");
    }

    private async Task<string> CompareAsync(CancellationToken cancellation)
    {
        HistoryComparison comparison = await auditor.CompareAsync(cancellation);
        return comparison.AreEqual
            ? string.Create(CultureInfo.InvariantCulture, $"equal up to revision {comparison.Revision}: hash {comparison.OwnHash}")
            : throw new FollowSourceException(string.Create(CultureInfo.InvariantCulture, $"The histories differ at revision {comparison.Revision}."));
    }

    private async Task<bool> IsSourceLostAsync(CancellationToken cancellation)
    {
        try
        {
            await HistoryGuard.ReadSameSourceAsync(source, cluster.Machine, cancellation);
            return false;
        }
        catch (FollowSourceException error)
        {
            Report(new TakeOverStep("Do without the source", TakeOverStepState.Done, $"its last writes may be missing: {error.Message}"));
            return true;
        }
    }

    private async Task<string> WaitForAsync(long revision, CancellationToken cancellation)
    {
        long copied = cluster.Revision;
        TimeSpan copiedAt = cluster.Uptime;
        while (cluster.Revision < revision)
        {
            HistoryGuard.RequireNotStopped(source, cluster.Machine);
            if (cluster.Revision > copied)
            {
                (copied, copiedAt) = (cluster.Revision, cluster.Uptime);
            }
            else if (cluster.Uptime - copiedAt > CopyTimeout)
            {
                throw new FollowSourceException(string.Create(CultureInfo.InvariantCulture, $"No changes have arrived for {CopyTimeout.TotalSeconds} s, and {revision - copied} revisions are missing."));
            }

            const int PollMs = 10;
            await Task.Delay(TimeSpan.FromMilliseconds(PollMs), cluster.Time, cancellation);
        }

        return string.Create(CultureInfo.InvariantCulture, $"up to revision {revision}");
    }

    /// <summary>Commits the abort. The source may be unfenced only after that.</summary>
    private async Task CallOffAsync(FollowTables follow, CancellationToken cancellation)
    {
        try
        {
            await cluster.ChangePhaseAsync(follow, revision: 0, CallOff, cancellation);
        }
        catch (EtcdException error) when (error.Error == EtcdErrors.FollowPhaseChanged)
        {
            // The takeover has ended already.
        }
    }

    private async Task StepAsync(string name, Func<Task<string>> execute)
    {
        Report(new TakeOverStep(name, TakeOverStepState.Running, ""));
        try
        {
            Report(new TakeOverStep(name, TakeOverStepState.Done, await execute()));
        }
        catch (Exception error) when (error is FollowSourceException or EtcdException)
        {
            Report(new TakeOverStep(name, TakeOverStepState.Failed, error.Message));
            throw;
        }
    }

    /// <summary>Adds a step, or replaces it if it is the last one.</summary>
    private void Report(TakeOverStep step) => progress.Update(now => now with
    {
        Steps = now.Steps is [.., { State: TakeOverStepState.Running } last] && last.Name == step.Name ? now.Steps.SetItem(now.Steps.Length - 1, step) : now.Steps.Add(step),
    });

    [LoggerMessage(Level = LogLevel.Warning, Message = "This cluster has taken over from {Source} and accepts writes after revision {Revision}")]
    private partial void LogTookOver(string source, long revision);

    [LoggerMessage(Level = LogLevel.Warning, Message =
        "The takeover from {Source} was aborted, and this cluster is its standby again: {Reason}")]
    private partial void LogCalledOff(string source, string reason);
}
