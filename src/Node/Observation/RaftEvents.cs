using System.Numerics;
using WebEtcd.Raft;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Node.Observation;

/// <summary>
/// Creates events for users from Raft's trace. Limits their number: the more often an event repeats, the more rarely it is reported, and events above a maximum
/// rate are only counted. Raft thread only.
/// </summary>
internal sealed class RaftEvents(NodeEvents events, RaftEventText eventText, int tickMs, TimeProvider time) : IRaftTrace
{
    private const int MaxBurst = 300;
    private const double MaxEventsPerSecond = 10;

    /// <summary>A refused connection explains an election timeout only for this many ticks, because the leader may be heard again.</summary>
    private const int RefusalTicks = 20;

    private readonly RepeatFilter<(RaftTraceKind Kind, ulong Member, RaftTraceReason Reason, bool IsPreVote)> _repeats = new();
    private readonly EventBudget _budget = new(MaxBurst, MaxEventsPerSecond, time);

    /// <summary>Null while this member does not campaign.</summary>
    private bool? _campaignIsPreVote;

    private (ulong Leader, ulong Term) _ended;
    private long _refusedAt;

    /// <summary>Records that the leader's host has refused a connection.</summary>
    public void LeaderEnded(ulong leader, ulong term)
    {
        if (!HasEnded(leader) || _ended.Term != term)
        {
            events.Add(new ClusterEvent(0, 0, default, term, ClusterEventKind.PeerEnded, leader, eventText.OfEnded(leader)));
        }

        _ended = (leader, term);
        _refusedAt = time.GetTimestamp();
    }

    public void Happened(in RaftTraceEvent item)
    {
        // Before the filters, because the rules of the handover rely on it.
        if (item is { Kind: RaftTraceKind.CampaignStarted, Reason: RaftTraceReason.Transfer })
        {
            events.TransferReceived(item.Term);
        }

        // A change of state is no repetition: the page Cluster reads each member's role and term from these events.
        if (ChangesState(item))
        {
            _repeats.Reset();
        }

        if (!_repeats.Passes((item.Kind, item.Member, item.Reason, item.IsPreVote), out int count) || !_budget.TryTake())
        {
            return;
        }

        if (_budget.TakeOmittedCount() is > 0 and int omittedCount)
        {
            events.Add(ClusterEventKind.EventsLeftOut, $"{omittedCount} more election events are not shown: there were too many at once");
        }

        Report(item, count);
    }

    /// <summary>
    /// A member that campaigns again after a timeout keeps its role. Without pre-votes it also enters a new term each time, but only the
    /// campaigns that are reported show that.
    /// </summary>
    private bool ChangesState(in RaftTraceEvent item)
    {
        switch (item.Kind)
        {
            case RaftTraceKind.CampaignStarted:
                bool isNewRole = _campaignIsPreVote != item.IsPreVote;
                _campaignIsPreVote = item.IsPreVote;
                return isNewRole;
            case RaftTraceKind.CampaignEnded or RaftTraceKind.LeaderFound:
                _campaignIsPreVote = null;
                return true;
            case RaftTraceKind.TermStarted:
                return item.Reason != RaftTraceReason.ElectionTimeout || _campaignIsPreVote is null;
            default:
                return false;
        }
    }

    private bool HasEnded(ulong member) =>
        member != 0 && member == _ended.Leader && time.GetElapsedTime(_refusedAt).TotalMilliseconds <= (double)RefusalTicks * tickMs;

    private void Report(RaftTraceEvent item, int count)
    {
        var silence = TimeSpan.FromMilliseconds((double)item.Ticks * tickMs);
        string text = eventText.Of(item, silence, HasEnded(item.Member));
        string fullText = count > 1 && item.Kind is RaftTraceKind.CampaignStarted or RaftTraceKind.VoteRefused ? $"{text} (for the {Ordinal(count)} time)" : text;
        events.Add(new ClusterEvent(0, 0, default, item.Term, KindOf(item.Kind), item.Member, fullText)
        {
            Reason = ReasonOf(item.Reason),
            ReasonMemberId = item.ReasonMember,
            IsPreVote = item.IsPreVote,
            Duration = silence,
        });
    }

    /// <summary>Both enumerations have the same members in the same order; a test compares them.</summary>
    public static ClusterEventReason ReasonOf(RaftTraceReason reason) => (ClusterEventReason)reason;

    public static ClusterEventKind KindOf(RaftTraceKind kind) => kind switch
    {
        RaftTraceKind.CampaignStarted => ClusterEventKind.CampaignStarted,
        RaftTraceKind.CampaignEnded => ClusterEventKind.CampaignEnded,
        RaftTraceKind.VoteAsked => ClusterEventKind.VoteAsked,
        RaftTraceKind.VoteGranted => ClusterEventKind.VoteGranted,
        RaftTraceKind.VoteRefused => ClusterEventKind.VoteRefused,
        RaftTraceKind.GrantReceived => ClusterEventKind.GrantReceived,
        RaftTraceKind.RefusalReceived => ClusterEventKind.RefusalReceived,
        RaftTraceKind.TermStarted => ClusterEventKind.TermStarted,
        RaftTraceKind.LeaderFound => ClusterEventKind.LeaderElected,
        RaftTraceKind.LeaderLost => ClusterEventKind.LeaderLost,
        RaftTraceKind.SteppedDown => ClusterEventKind.SteppedDown,
        RaftTraceKind.TransferStarted => ClusterEventKind.TransferStarted,
        RaftTraceKind.TransferEnded => ClusterEventKind.TransferEnded,
        RaftTraceKind.TransferAborted => ClusterEventKind.TransferAborted,
        _ => ClusterEventKind.ProgressChanged,
    };

    private static string Ordinal(int count) => (count % 100 is >= 11 and <= 13 ? 0 : count % 10) switch
    {
        1 => $"{count}st",
        2 => $"{count}nd",
        3 => $"{count}rd",
        _ => $"{count}th",
    };
}

/// <summary>
/// Decides which occurrences of a repeated event are reported: the 1st to 4th, 8th, 16th, and so on. A disconnected member campaigns every second, which would
/// evict earlier events. Not thread-safe.
/// </summary>
internal sealed class RepeatFilter<TKey>
    where TKey : notnull
{
    private const int AlwaysReportedCount = 4;
    private readonly Dictionary<TKey, int> _counts = [];

    /// <summary>Whether to report this occurrence. <paramref name="count"/> is the number of occurrences so far.</summary>
    public bool Passes(TKey key, out int count)
    {
        count = _counts[key] = _counts.GetValueOrDefault(key) + 1;
        return count <= AlwaysReportedCount || BitOperations.IsPow2(count);
    }

    public void Reset() => _counts.Clear();
}

/// <summary>Limits the rate of events, but allows bursts. Counts rejected events. Not thread-safe.</summary>
internal sealed class EventBudget(int burst, double perSecond, TimeProvider time)
{
    private double _availableEvents = burst;
    private long _lastTimestamp = time.GetTimestamp();

    /// <summary>Number of events rejected since the last call of <see cref="TakeOmittedCount"/>.</summary>
    public int OmittedCount { get; private set; }

    public bool TryTake()
    {
        long now = time.GetTimestamp();
        _availableEvents = Math.Min(burst, _availableEvents + (time.GetElapsedTime(_lastTimestamp, now).TotalSeconds * perSecond));
        _lastTimestamp = now;
        if (_availableEvents < 1)
        {
            OmittedCount++;
            return false;
        }

        _availableEvents--;
        return true;
    }

    public int TakeOmittedCount()
    {
        int omittedCount = OmittedCount;
        OmittedCount = 0;
        return omittedCount;
    }
}
