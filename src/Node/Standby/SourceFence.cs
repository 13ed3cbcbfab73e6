using WebEtcd.Node.Options;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using Phase = WebEtcd.Shared.Protos.FollowTables.Types.Phase;

namespace WebEtcd.Node.Standby;

/// <summary>
/// The only code that fences the source or removes the fence, on the leader. The rule: the source is fenced only during a takeover or after it,
/// and unfenced only after the log says that this cluster will not accept writes. Each call first confirms that state with a quorum.
/// </summary>
internal sealed partial class SourceFence(IFollowSource source, CopyCluster cluster, FollowOptions options, ILogger logger)
{
    /// <summary>An earlier leader's request to fence can arrive late, so the fence is removed again until this time has passed without one.</summary>
    private static readonly TimeSpan UnfenceTime = TimeSpan.FromSeconds(15);

    private TimeSpan? _unfencedAt;

    /// <summary>Fences the source for a running takeover.</summary>
    /// <exception cref="EtcdException">Another leader has ended the takeover.</exception>
    public async Task SetAsync(ulong takeOverId, CancellationToken cancellation)
    {
        await cluster.CatchUpAsync(cancellation);
        if (options.IsReadOnly || cluster.Follow is not { Phase: Phase.TakingOver } current || current.TakeOverId != takeOverId)
        {
            throw new EtcdException(EtcdErrors.FollowPhaseChanged);
        }

        await source.FenceAsync(cancellation);
    }

    /// <summary>Lets the source accept writes again, if a takeover was called off or reversed.</summary>
    public async Task RemoveAsync(CancellationToken cancellation)
    {
        await cluster.CatchUpAsync(cancellation);
        if (cluster.Follow is { Phase: Phase.Following, MustUnfence: true })
        {
            await source.UnfenceAsync(cancellation);
            LogUnfenced(source.Name);
        }
    }

    /// <summary>Makes the fence agree with the phase. Call it about once a second.</summary>
    public async Task MaintainAsync(SourceState state, CancellationToken cancellation)
    {
        FollowTables? follow = cluster.Follow;
        if (follow is { Phase: Phase.Following, MustUnfence: true })
        {
            await KeepRemovedAsync(follow, state, cancellation);
            return;
        }

        _unfencedAt = null;
        if (follow is { Phase: Phase.Independent, FencesSource: true } && state is { IsFenced: false, IsCopy: false }
            && state.ClusterId == follow.SourceClusterId && !options.IsReadOnly)
        {
            await SetAgainAsync(cancellation);
        }
    }

    private async Task KeepRemovedAsync(FollowTables follow, SourceState state, CancellationToken cancellation)
    {
        if (state.IsFenced)
        {
            _unfencedAt = null;
            await RemoveAsync(cancellation);
            return;
        }

        _unfencedAt ??= cluster.Uptime;
        if (cluster.Uptime - _unfencedAt >= UnfenceTime)
        {
            _unfencedAt = null;
            await cluster.ChangePhaseAsync(follow, revision: 0, static changed => changed.MustUnfence = false, cancellation);
        }
    }

    /// <summary>The source was unreachable during the takeover, or its alarm was removed. Without a fence, both clusters would accept writes.</summary>
    private async Task SetAgainAsync(CancellationToken cancellation)
    {
        await cluster.CatchUpAsync(cancellation);

        // With an alarm of its own, this cluster refuses writes: the source may have taken over from it.
        if (cluster.CurrentPhase == Phase.Independent && !cluster.Machine.Alarms.IsActive(AlarmType.Corrupt))
        {
            await source.FenceAsync(cancellation);
            LogFencedAgain(source.Name);
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Source} accepted writes although this cluster has taken over, and was fenced again. "
            + "To roll back, run webetcd take-over --unfence, or stop this cluster first")]
    private partial void LogFencedAgain(string source);

    [LoggerMessage(Level = LogLevel.Information, Message = "{Source} accepts writes again, because this cluster has not taken over")]
    private partial void LogUnfenced(string source);
}
