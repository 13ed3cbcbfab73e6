using Google.Protobuf;
using WebEtcd.Node.Options;
using WebEtcd.Node.Security;
using WebEtcd.Node.Services;
using WebEtcd.Peers;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine.Auth;
using Phase = WebEtcd.Shared.Protos.FollowTables.Types.Phase;

namespace WebEtcd.Node.Standby;

/// <summary>Shows and controls on every member how the cluster follows another one. The leader's knowledge is asked for once a second.</summary>
internal sealed class FollowService(
    IFollowSource source,
    CopyCluster cluster,
    TakeOverReadiness readiness,
    LeaseBridge leases,
    FollowProgressHolder progress,
    Authorizer authorizer,
    LeaderCalls leader,
    FollowOptions flags) : BackgroundService, IFollowService
{
    private const string CheckStep = "Check this cluster";
    private const string OtherWaysBack =
        "Restore a backup of this cluster to the source, or start another WebEtcd cluster as a standby of this one";
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan StepInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MaxSampleAge = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan FenceTimeout = TimeSpan.FromSeconds(10);

    private readonly HistoryCheck _check = new(source, cluster);

    public FollowStatus Current
    {
        get
        {
            FollowProgress known = progress.Current;
            string? stop = cluster.Follow is { Phase: not Phase.Independent, OtherHistory: { Length: > 0 } evidence }
                ? HistoryGuard.DescribeStop(source.Name, evidence)
                : null;
            TimeSpan? sourceAge = cluster.Uptime - known.SourceSeenAt;
            bool isSeparate = cluster.CurrentPhase == Phase.Independent || stop is not null;
            long takenOver = cluster.Follow is { Phase: Phase.Independent } follow ? follow.TakenOverRevision : 0;
            return new FollowStatus(
                PhaseOf(cluster.CurrentPhase),
                cluster.Follow?.Source ?? source.Name,
                cluster.Revision,
                isSeparate || known.SourceSeenAt is null ? known.SourceRevision : Math.Max(known.SourceRevision, cluster.Revision),
                cluster.Time.GetUtcNow() - sourceAge,
                known.CopiedShare,
                sourceAge < MaxSampleAge && known.SourceRevision > takenOver ? known.SourceWritesPerSecond : 0,
                known.LastComparison,
                cluster.CurrentPhase == Phase.Independent ? null : stop ?? known.Problem)
            {
                Steps = known.Steps,
                ForwardsWrites = flags.ForwardsWrites,
                IsReadOnly = flags.IsReadOnly,
                HasOtherHistory = stop is not null,
                IsSourceAnswering = sourceAge < MaxSampleAge,
                SourceWrites = known.SourceWrites,
                SourceRefusal = known.Refusal,
                PutAfterRevision = known.PutAfterRevision == takenOver || cluster.Follow?.LateAfterRevision == takenOver ? takenOver : 0,
            };
        }
    }

    public async Task<HistoryComparison> CompareAsync(CallContext call)
    {
        await authorizer.RequireRootAsync(call);
        HistoryComparison comparison = await ReportSourceErrorsAsync(() => _check.CompareAsync(call.Cancellation));
        progress.Update(now => now with { LastComparison = comparison });
        return comparison;
    }

    public async IAsyncEnumerable<TakeOverStep> TakeOverAsync(TakeOverOptions options, CallContext call)
    {
        await authorizer.RequireRootAsync(call);
        CancellationToken cancellation = call.Cancellation;
        if (options.IsDryRun)
        {
            foreach (TakeOverStep step in await PlanAsync(options, call, cancellation))
            {
                yield return step;
            }

            yield break;
        }

        if (flags.IsReadOnly)
        {
            throw Refused(TakeOverReadiness.ReadOnlyRefusal);
        }

        // The caller's access may have ended in the entries that arrive here. A later check could stop a takeover halfway.
        // The phase is read first, because the end of the first copy brings the users.
        await cluster.CatchUpAsync(cancellation);
        FollowTables? follow = cluster.Follow;
        await authorizer.RequireRootAsync(call);
        if (options.FencesSource && follow is { Phase: Phase.Independent } former)
        {
            yield return await FenceAfterwardsAsync(former, cancellation);
            yield break;
        }

        ulong id = await BeginAsync(follow, options, cancellation);
        int shown = 0;
        TakeOverStep? last = null;
        while (true)
        {
            // Read the phase first: if the takeover is over, the steps after it are complete.
            bool isOver = cluster.Follow is not { Phase: Phase.TakingOver } now || now.TakeOverId != id;
            await RefreshAsync(cancellation);
            FollowProgress known = progress.Current;
            if (known.TakeOverId == id)
            {
                // A new leader begins again with the first step.
                shown = Math.Min(shown, known.Steps.Length);
                if (shown > 0 && known.Steps[shown - 1] != last)
                {
                    shown--;
                }

                for (; shown < known.Steps.Length; shown++)
                {
                    last = known.Steps[shown];
                    yield return last;
                }
            }

            if (isOver)
            {
                break;
            }

            await Task.Delay(StepInterval, cluster.Time, cancellation);
        }

        if (cluster.CurrentPhase == Phase.Independent && last is { State: TakeOverStepState.Running })
        {
            // This member has applied the last entry before the leader has reported the step.
            yield return last with { State = TakeOverStepState.Done };
        }

        if (cluster.CurrentPhase != Phase.Independent && last is not { State: TakeOverStepState.Failed })
        {
            yield return new TakeOverStep("Accept writes", TakeOverStepState.Failed,
                "The takeover was aborted. The leader's log gives the reason.");
        }
    }

    public async Task ReturnToSourceAsync(CallContext call)
    {
        await authorizer.RequireRootAsync(call);
        await cluster.CatchUpAsync(call.Cancellation);

        // The caller's access may have ended in the entries that have just arrived.
        await authorizer.RequireRootAsync(call);
        if (cluster.Follow is not { Phase: Phase.Independent } follow)
        {
            throw Refused("this cluster has not taken over");
        }

        long revision = cluster.Revision;
        SourceState state = await ReportSourceErrorsAsync(() => source.ReadStateAsync(call.Cancellation));
        SourceUsers users = await ReportSourceErrorsAsync(() => source.ReadUsersAsync(call.Cancellation));
        AuthState own = cluster.Machine.Auth.State;
        bool hasOwnUsers = (users.IsExact && own.Revision > Math.Max(1, users.Revision)) || (own.IsEnabled && !users.IsEnabled);
        bool hasOwnRevisions = revision > (follow.TakenOverRevision > 0 ? follow.TakenOverRevision : state.Revision);
        if (hasOwnRevisions || revision > state.Revision || hasOwnUsers || !await IsContainedAsync(call.Cancellation))
        {
            throw Refused($"it has accepted writes that {source.Name} does not have. {OtherWaysBack}");
        }

        if (await ReportSourceErrorsAsync(() => leases.RenewAllAsync(call.Cancellation)) is { } lease)
        {
            throw Refused(
                $"rolling back would end the lease {lease:x}, which {source.Name} does not have or has let expire. {OtherWaysBack}");
        }

        await cluster.ChangePhaseAnywhereAsync(
            follow,
            revision,
            static changed => (changed.Phase, changed.MustUnfence, changed.TakeOverId) = (Phase.Following, true, 0),
            call.Cancellation);
    }

    /// <summary>Answers another member.</summary>
    public Task<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> request, CancellationToken cancellation) =>
        Task.FromResult<ReadOnlyMemory<byte>>(progress.Current.ToMessage(cluster.Time.GetUtcNow(), cluster.Uptime).ToByteArray());

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(RefreshInterval, cluster.Time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            await RefreshAsync(stoppingToken);
        }
    }

    private static FollowPhase PhaseOf(Phase? phase) => phase switch
    {
        null or Phase.Copying => FollowPhase.Copying,
        Phase.Following => FollowPhase.Following,
        Phase.TakingOver => FollowPhase.TakingOver,
        _ => FollowPhase.Independent,
    };

    private async Task RefreshAsync(CancellationToken cancellation)
    {
        if (cluster.IsLeader)
        {
            return;
        }

        // The time also covers the wait for a leader.
        using var timeout = new CancellationTokenSource(CallTimeout, cluster.Time);
        using var timeoutOrCaller = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        try
        {
            FollowProgress known = await leader.AskAsync(
                PeerMethod.FollowProgress, new FollowProgressMessage(), Read, timeoutOrCaller.Token);
            progress.Update(own => own.Adopt(known));
        }
        catch (Exception error) when (error is EtcdException
            || (error is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            // There is no leader at the moment: the last known state stays.
        }

        FollowProgress Read(ReadOnlySpan<byte> answer) =>
            FollowProgress.Of(FollowProgressMessage.Parser.ParseFrom(answer), cluster.Time.GetUtcNow(), cluster.Uptime);
    }

    /// <summary>Fences the source after a takeover without a fence. The leader does it within a second, and again if the fence is removed.</summary>
    private async Task<TakeOverStep> FenceAfterwardsAsync(FollowTables former, CancellationToken cancellation)
    {
        const string Step = "Fence the source";
        if (!former.FencesSource)
        {
            await cluster.ChangePhaseAnywhereAsync(former, revision: 0, static changed => changed.FencesSource = true, cancellation);
        }

        string reason = $"{source.Name} still accepts writes";
        for (long startedAt = cluster.Time.GetTimestamp(); cluster.Time.GetElapsedTime(startedAt) < FenceTimeout; await Task.Delay(StepInterval, cluster.Time, cancellation))
        {
            try
            {
                SourceState state = await source.ReadStateAsync(cancellation);
                if (state.ClusterId != former.SourceClusterId)
                {
                    return new TakeOverStep(Step, TakeOverStepState.Failed,
                        $"The cluster that answers at {source.Name} is not the one that was replicated.");
                }

                if (state.IsFenced)
                {
                    return new TakeOverStep(Step, TakeOverStepState.Done, $"{source.Name} refuses writes");
                }
            }
            catch (FollowSourceException error)
            {
                reason = error.Message.TrimEnd('.');
            }
        }

        return new TakeOverStep(Step, TakeOverStepState.Failed, $"{reason.TrimEnd('.')}. The leader keeps trying.");
    }

    private async Task<ulong> BeginAsync(FollowTables? follow, TakeOverOptions options, CancellationToken cancellation)
    {
        if (follow is not { Phase: Phase.Following })
        {
            throw Refused(PhaseOf(follow?.Phase) switch
            {
                FollowPhase.Copying => "the initial replication is not complete",
                FollowPhase.TakingOver => "a takeover is already running",
                _ => "this cluster has already taken over",
            });
        }

        if (await readiness.FindProblemsAsync(cancellation) is { Count: > 0 } problems)
        {
            throw Refused(string.Join(". ", problems));
        }

        // If another copy has fenced the source, a failure of this takeover must not let the source accept writes.
        bool isFenced = false;
        try
        {
            isFenced = (await HistoryGuard.ReadSameSourceAsync(source, cluster.Machine, cancellation)).IsFenced;
        }
        catch (FollowSourceException error) when (!options.AcceptsLostSource)
        {
            throw Refused(error.Message);
        }
        catch (FollowSourceException)
        {
            // The leader decides.
        }

        ulong id = (ulong)cluster.Time.GetUtcNow().ToUnixTimeMilliseconds();
        await cluster.ChangePhaseAnywhereAsync(
            follow,
            revision: 0,
            changed =>
            {
                (changed.Phase, changed.TakeOverId) = (Phase.TakingOver, id);
                (changed.FencesSource, changed.AcceptsLostSource) = (options.FencesSource && !isFenced, options.AcceptsLostSource);
            },
            cancellation);
        await cluster.CatchUpAsync(cancellation);
        return id;
    }

    private async Task<IReadOnlyList<TakeOverStep>> PlanAsync(TakeOverOptions options, CallContext call, CancellationToken cancellation)
    {
        var steps = new List<TakeOverStep>();
        try
        {
            if (cluster.CurrentPhase != Phase.Following)
            {
                return [new TakeOverStep("Follow the source", TakeOverStepState.Failed,
                    "This cluster is not replicating the source at the moment.")];
            }

            IReadOnlyList<string> problems = await readiness.FindProblemsAsync(cancellation);
            steps.AddRange(problems.Select(static problem => new TakeOverStep(CheckStep, TakeOverStepState.Failed, problem)));
            if (problems.Count == 0)
            {
                steps.Add(new TakeOverStep(CheckStep, TakeOverStepState.Done, "no alarm; quota, disk space and limits of requests suffice"));
            }

            if (cluster.Machine.Follow.NextPosition(cluster.Revision).Main > cluster.Revision + 1)
            {
                return [.. steps, new TakeOverStep("Follow the source", TakeOverStepState.Failed,
                    "This cluster is still repairing its replicated data.")];
            }

            SourceState state;
            try
            {
                state = await HistoryGuard.ReadSameSourceAsync(source, cluster.Machine, cancellation);
            }
            catch (FollowSourceException error) when (options.AcceptsLostSource)
            {
                steps.Add(new TakeOverStep("Do without the source", TakeOverStepState.Planned,
                    $"its last writes may be missing: {error.Message}"));
                return [.. steps, new TakeOverStep("Accept writes", TakeOverStepState.Planned, "")];
            }

            if (cluster.Follow is { MustUnfence: true })
            {
                return [new TakeOverStep("Follow the source", TakeOverStepState.Failed,
                    "An earlier takeover is still being aborted. Try again in half a minute.")];
            }

            // Fails unless the user of this cluster has the role root, which the fence needs too.
            await source.ReadUsersAsync(cancellation);
            long missing = Math.Max(0, state.Revision - cluster.Revision);
            steps.Add(options.FencesSource
                ? new TakeOverStep("Fence the source", TakeOverStepState.Planned, $"{source.Name} runs {state.Version} and will refuse writes")
                : progress.Current.SourceWritesPerSecond > 0 && !state.IsFenced
                    ? new TakeOverStep("Stop the clients of the source", TakeOverStepState.Failed,
                        "Clients still write to the source. Stop them, or block their writes with --fence")
                    : new TakeOverStep("Stop the clients of the source", TakeOverStepState.Planned, "or block their writes with --fence"));
            steps.Add(new TakeOverStep("Copy the last revisions", TakeOverStepState.Planned, missing == 0 ? "none is missing at the moment" : $"{missing} are missing at the moment"));
            HistoryComparison comparison = await CompareAsync(call);
            steps.Add(new TakeOverStep(
                "Compare the histories",
                comparison.AreEqual ? TakeOverStepState.Done : TakeOverStepState.Failed,
                comparison.AreEqual ? $"equal up to revision {comparison.Revision}" : $"they differ at revision {comparison.Revision}"));
            steps.Add(new TakeOverStep("Accept writes", TakeOverStepState.Planned, ""));
        }
        catch (Exception error) when (error is FollowSourceException or EtcdException)
        {
            steps.Add(new TakeOverStep("Reach the source", TakeOverStepState.Failed, error.Message));
        }

        return steps;
    }

    private async Task<bool> IsContainedAsync(CancellationToken cancellation) => (await ReportSourceErrorsAsync(() => _check.CompareAsync(cancellation))).AreEqual;

    private static async Task<T> ReportSourceErrorsAsync<T>(Func<Task<T>> call)
    {
        try
        {
            return await call();
        }
        catch (FollowSourceException error)
        {
            throw new EtcdException(StatusCode.Unavailable, $"etcdserver: {error.Message}");
        }
    }

    private static EtcdException Refused(string reason) => new(StatusCode.FailedPrecondition, $"etcdserver: not possible: {reason}");
}
