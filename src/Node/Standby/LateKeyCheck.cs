using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Standby;

/// <summary>Finds out whether clients have changed the source after the takeover. Such a change exists only there. Used by one task.</summary>
/// <param name="store">Changes the tables of this cluster, so that the finding outlasts a restart.</param>
internal sealed class LateKeyCheck(
    IFollowSource source, FollowProgressHolder progress, Func<FollowTables, Action<FollowTables>, CancellationToken, Task> store)
{
    private long _askedAtRevision;

    /// <summary>The questions are expensive for the source, so they are asked once for each of its revisions, until there is a change.</summary>
    /// <exception cref="FollowSourceException">The source does not answer. The next call asks again.</exception>
    public async Task RunAsync(FollowTables? follow, SourceState state, CancellationToken cancellation)
    {
        if (follow is not { Phase: FollowTables.Types.Phase.Independent, TakenOverRevision: > 0 and long takenOver }
            || state.IsCopy || state.ClusterId != follow.SourceClusterId
            || state.Revision <= Math.Max(takenOver, _askedAtRevision) || follow.LateAfterRevision == takenOver)
        {
            return;
        }

        if (await source.HasKeyAfterAsync(takenOver, cancellation)
            || await source.HasDeletionAsync(Math.Max(takenOver, _askedAtRevision), state.Revision, cancellation))
        {
            progress.Update(now => now with { PutAfterRevision = takenOver });
            await store(follow, tables => tables.LateAfterRevision = takenOver, cancellation);
        }

        _askedAtRevision = state.Revision;
    }
}
