using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;
using Phase = WebEtcd.Shared.Protos.FollowTables.Types.Phase;

namespace WebEtcd.Node.Standby;

/// <summary>Reads the state of the source once a second, on the leader. Measures the lag, and runs the work for all that a watch does not deliver.</summary>
internal sealed class SourceMonitor(
    IFollowSource source, CopyCluster cluster, SourceFence fence, UserCopier users, HistoryAuditor auditor, FollowProgressHolder progress)
{
    private const int MaxSamples = 10;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Queue<(TimeSpan At, long Revision)> _samples = new();
    private readonly LateKeyCheck _lateKeys = new(
        source, progress, (seen, change, cancellation) => cluster.ChangePhaseAsync(seen, revision: 0, change, cancellation));

    private bool _isIndependent;

    /// <exception cref="FollowSourceException">The source does not answer.</exception>
    /// <exception cref="EtcdException">This member does not lead any more, or its quorum is lost.</exception>
    public async Task RunAsync(CancellationToken cancellation)
    {
        await cluster.CatchUpAsync(cancellation);
        while (true)
        {
            try
            {
                await CheckAsync(cancellation);
            }
            catch (FollowSourceException error)
            {
                progress.Update(now => now with { Refusal = error.IsRefusal ? error.Message : null });
                if (error is SourceRefusalException { IsAccessDenied: true })
                {
                    await users.CloseAsync(error.Message, cancellation);
                }

                throw;
            }

            progress.Update(static now => now with { CheckProblem = null, Refusal = null });
            await Task.Delay(Interval, cluster.Time, cancellation);
        }
    }

    private async Task CheckAsync(CancellationToken cancellation)
    {
        SourceState state = await source.ReadStateAsync(cancellation);
        RecordSample(state);
        await fence.MaintainAsync(state, cancellation);
        await _lateKeys.RunAsync(cluster.Follow, state, cancellation);
        if (cluster.Follow is { Phase: Phase.Following, OtherHistory.Length: > 0 })
        {
            await users.ReopenAsync(cancellation);
        }
        else if (cluster.CurrentPhase == Phase.Following && progress.Current.CopiedShare is null)
        {
            await users.FollowAsync(state, cancellation);
            await auditor.RunDueAsync(state, cancellation);
        }
    }

    private void RecordSample(SourceState state)
    {
        long revision = state.Revision;
        if (cluster.CurrentPhase == Phase.Independent)
        {
            if (state.IsCopy || state.ClusterId != cluster.Follow?.SourceClusterId)
            {
                return; // Another cluster uses the addresses of the source now.
            }

            if (!_isIndependent)
            {
                // Changes from before the takeover are no problem.
                _samples.Clear();
            }
        }

        _isIndependent = cluster.CurrentPhase == Phase.Independent;
        TimeSpan now = cluster.Uptime;
        _samples.Enqueue((now, revision));
        if (_samples.Count > MaxSamples)
        {
            _samples.Dequeue();
        }

        (TimeSpan firstAt, long firstRevision) = _samples.Peek();
        double seconds = (now - firstAt).TotalSeconds;
        double writesPerSecond = seconds > 0 ? Math.Max(0, revision - firstRevision) / seconds : 0;
        SourceWrites writes = state.IsFenced ? SourceWrites.Fenced
            : state.HasAlarm ? SourceWrites.Alarm
            : state.IsCopy ? SourceWrites.Unknown
            : SourceWrites.Accepted;
        progress.Update(last => last with { SourceRevision = revision, SourceSeenAt = now, SourceWritesPerSecond = writesPerSecond, SourceWrites = writes });
    }
}
