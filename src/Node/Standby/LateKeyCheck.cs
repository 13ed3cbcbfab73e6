using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Standby;

/// <summary>Finds out whether a key was put on the source after the takeover. Such a key exists only there. Used by one task.</summary>
internal sealed class LateKeyCheck(IFollowSource source, FollowProgressHolder progress)
{
    private long _askedAtRevision;

    /// <summary>The question is expensive for the source, so it is asked once for each of its revisions, until there is such a key.</summary>
    /// <exception cref="FollowSourceException">The source does not answer. The next call asks again.</exception>
    public async Task RunAsync(FollowTables? follow, SourceState state, CancellationToken cancellation)
    {
        if (follow is not { Phase: FollowTables.Types.Phase.Independent, TakenOverRevision: > 0 and long takenOver }
            || state.IsCopy || state.ClusterId != follow.SourceClusterId
            || state.Revision <= takenOver || state.Revision == _askedAtRevision || progress.Current.PutAfterRevision == takenOver)
        {
            return;
        }

        if (await source.HasKeyAfterAsync(takenOver, cancellation))
        {
            progress.Update(now => now with { PutAfterRevision = takenOver });
        }

        _askedAtRevision = state.Revision;
    }
}
