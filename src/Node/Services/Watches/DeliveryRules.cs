using WebEtcd.Shared.Protos.Watchers;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine.Watch;

namespace WebEtcd.Node.Services.Watches;

/// <summary>
/// Decides from the state of a watcher whether a revision was sent to it. An event moves from history to the stream's outbox, to the
/// session's queue, and to the connection. So these places must be looked at in this order, or a moving event could be missed.
/// </summary>
internal static class DeliveryRules
{
    /// <summary>Counts a watcher as if nothing waited in its stream. <see cref="Held"/> corrects that.</summary>
    /// <param name="revision">0 if the query has no revision.</param>
    /// <param name="isConcerned">Whether the watcher's keys and filters admit the change; null until the member has applied it.</param>
    public static void Count(WatcherCounts counts, in WatcherInfo watcher, long revision, bool? isConcerned)
    {
        counts.Total++;
        WatchProgress progress = WatchRows.ProgressOf(watcher, revision);
        counts.Behind += progress == WatchProgress.Behind ? 1 : 0;
        counts.NotReading += progress == WatchProgress.Blocked ? 1 : 0;
        if (revision == 0)
        {
            return;
        }

        if (watcher.FirstRevision > revision)
        {
            counts.StartedLater++;
        }
        else if (isConcerned is null || watcher.NextRevision <= revision)
        {
            counts.Pending++;
        }
        else if (isConcerned.Value)
        {
            counts.Sent++;
        }
        else
        {
            counts.Unaffected++;
        }
    }

    /// <summary>The counts of a stream in which events up to the revision may still wait, for any of its watchers.</summary>
    public static WatcherCounts Held(WatcherCounts counts) =>
        new(counts) { Pending = counts.Pending + counts.Sent + counts.Unaffected, Sent = 0, Unaffected = 0 };

    public static WatcherCounts NotReading(WatcherCounts counts) => new(counts) { NotReading = counts.Total, Behind = 0 };
}

/// <summary>
/// Finds out from repeated looks at a queue whether its events up to a revision have reached the connection. Nothing records which
/// responses the reader has taken and is still writing. But the reader asks for more only when the connection has accepted them.
/// </summary>
internal sealed class SendProbe(QueueState first)
{
    private readonly int? _firstRound = first.BusyRound;

    /// <summary>The first state without such events in the queue. The reader may have held the last of them then.</summary>
    private QueueState? _emptied = first.HasEvents ? null : first;

    /// <summary>Whether the reader was seen to wait for responses, or to ask for more.</summary>
    public bool IsReading { get; private set; } = first.BusyRound is null;

    public bool IsSent { get; private set; } = first is { HasEvents: false, BusyRound: null };

    public void Add(QueueState state)
    {
        IsReading |= state.BusyRound != _firstRound;
        if (!state.HasEvents)
        {
            _emptied ??= state;
            IsSent |= state.BusyRound is null || state.BusyRound != _emptied.Value.BusyRound;
        }
    }
}
