using WebEtcd.Shared.Observation;

namespace WebEtcd.Logic.Elections;

/// <summary>Finds why the previous leader has ended, from the reports of all members.</summary>
internal static class ElectionCauses
{
    /// <summary>Largest difference of the clocks that remains after their offsets are subtracted.</summary>
    private static readonly TimeSpan MaxSkew = TimeSpan.FromSeconds(1);

    /// <summary>The last message of a leader is estimated from the ticks of its followers.</summary>
    private static readonly TimeSpan TickError = TimeSpan.FromMilliseconds(300);

    /// <summary>Largest distance between the decision for a handover and the campaign of the successor.</summary>
    private static readonly TimeSpan MaxHandoverTime = TimeSpan.FromSeconds(10);

    /// <param name="events">The events of all members on the clock of the serving node, oldest first.</param>
    public static Election Explain(Election election, ClusterEvent[] events, IReadOnlyList<MemberPeriod> periods, Func<ulong, string> nameOf)
    {
        if (election.Outcome is not (ElectionOutcome.Elected or ElectionOutcome.Open))
        {
            return election;
        }

        if ((election.Before ?? FindNamedLeader(election)) is not { } before)
        {
            bool hasStarted = Array.Exists(events, item => item.Kind == ClusterEventKind.NodeStarted && item.At <= election.Until);
            return hasStarted ? election with { Cause = ElectionCause.Start, CauseText = "the cluster started" } : election;
        }

        string name = nameOf(before.Leader);
        bool isRemoved = periods.Any(period => period.Member == before.Leader && period.Tenure?.RemovedTerm == before.Term);
        ElectionCause cause = CauseOf(election, before, events, isRemoved);
        string text = cause switch
        {
            ElectionCause.ProcessEnded => $"the process of {name} ended",
            ElectionCause.Silence => election.Outcome == ElectionOutcome.Open ? $"no messages arrive from {name}" : $"{name} went silent",
            ElectionCause.Handover => $"{name} handed leadership over",
            ElectionCause.SlowDisk => $"the disk of {name} was slow",
            ElectionCause.Distance => $"{name} was far from the other voters",
            ElectionCause.Resigned => $"{name} did not commit in time and resigned",
            ElectionCause.LeaderRemoved => $"{name} was removed",
            ElectionCause.QuorumLost => $"{name} lost contact with a quorum",
            _ => "",
        };
        return election with { Cause = cause, CauseText = text, FormerLeader = before.Leader };
    }

    /// <summary>The election of the previous leader may be evicted, but the first candidate names it.</summary>
    private static LeaderTerm? FindNamedLeader(Election election) =>
        election.Events.FirstOrDefault(item => item is { Kind: ClusterEventKind.CampaignStarted, OtherMemberId: not 0 }) is { } campaign
            ? new LeaderTerm(campaign.Term - 1, campaign.OtherMemberId, campaign.At - campaign.Duration - MaxHandoverTime, campaign.At - campaign.Duration)
            : null;

    private static ElectionCause CauseOf(Election election, LeaderTerm before, ClusterEvent[] events, bool isRemoved)
    {
        DateTimeOffset until = election.After?.From ?? DateTimeOffset.MaxValue;
        ClusterEvent[] own = Array.FindAll(events, item => item.MemberId == before.Leader && item.At >= before.From);
        ClusterEvent? stepDown = Array.Find(own, item => item.Kind == ClusterEventKind.SteppedDown && item.Term == before.Term);
        ClusterEvent? timeout = election.Events.FirstOrDefault(
            item => item is { Kind: ClusterEventKind.CampaignStarted, Reason: ClusterEventReason.ElectionTimeout });
        if (FindTransfer(election, before, stepDown) is { } transfer)
        {
            bool WasDecided(ClusterEventKind kind) => Array.Exists(own, item => item.Kind == kind
                && (item.Term, item.OtherMemberId) == (before.Term, transfer.MemberId) && transfer.At - item.At <= MaxHandoverTime);
            return WasDecided(ClusterEventKind.SlowDiskHandover) ? ElectionCause.SlowDisk
                : WasDecided(ClusterEventKind.DistanceHandover) ? ElectionCause.Distance
                : ElectionCause.Handover;
        }

        if (Array.Exists(own, item => item.Kind == ClusterEventKind.Resigned && item.Term == before.Term && item.At <= until))
        {
            return ElectionCause.Resigned;
        }

        if (isRemoved || stepDown?.Reason == ClusterEventReason.Removed)
        {
            return ElectionCause.LeaderRemoved;
        }

        if (timeout is not null && HasStalled(before, timeout, own, events))
        {
            return ElectionCause.SlowDisk;
        }

        if (stepDown is { Reason: ClusterEventReason.QuorumLost } && stepDown.At <= until)
        {
            // A leader that is cut off steps down too, but an election timeout after its followers have last heard it.
            bool wasSilentBefore = timeout is not null && before.Until < stepDown.At - (timeout.Duration / 3);
            return wasSilentBefore ? ElectionCause.Silence : ElectionCause.QuorumLost;
        }

        return HasEnded(before, until, own, events) ? ElectionCause.ProcessEnded
            : timeout is not null ? ElectionCause.Silence
            : ElectionCause.Unknown;
    }

    /// <summary>Finds the campaign that a handover has started, unless it had no effect.</summary>
    private static ClusterEvent? FindTransfer(Election election, LeaderTerm before, ClusterEvent? stepDown) => election.Events.FirstOrDefault(item =>
        item is { Kind: ClusterEventKind.CampaignStarted, Reason: ClusterEventReason.Transfer }
        && item.Term == before.Term + 1
        && (election.After is null || election.After.Leader == item.MemberId || stepDown?.OtherMemberId == item.MemberId));

    /// <summary>Whether the leader was silent during a sync. A frozen process also reports a long sync, but does not answer the others.</summary>
    private static bool HasStalled(LeaderTerm before, ClusterEvent timeout, ClusterEvent[] own, ClusterEvent[] events) => Array.Exists(own, sync =>
        sync is { Kind: ClusterEventKind.SlowSync, IsHistory: true }
        && sync.At - sync.Duration <= before.Until + TickError
        && sync.At >= timeout.At - TickError
        && !Array.Exists(events, item => item.Kind == ClusterEventKind.PeerUnreachable
            && item.OtherMemberId == before.Leader && item.At >= before.Until && item.At <= sync.At + MaxSkew));

    /// <summary>A host that loses power refuses no connections. Then only its silence is known.</summary>
    private static bool HasEnded(LeaderTerm before, DateTimeOffset until, ClusterEvent[] own, ClusterEvent[] events)
    {
        bool IsStopOrStart(ClusterEvent item) => item is { Kind: ClusterEventKind.NodeStarted } or { Kind: ClusterEventKind.NodeStopping, IsKill: false };
        if (Array.Exists(own, item => IsStopOrStart(item) && item.At > before.From && item.At <= until))
        {
            return true;
        }

        // A firewall can refuse connections too. Then the leader reports more events in the same run.
        ClusterEvent? refusal = Array.FindLast(events, item => item.Kind == ClusterEventKind.PeerEnded
            && (item.Term, item.OtherMemberId) == (before.Term, before.Leader) && item.At <= until);
        long? epoch = Array.FindLast(events, item => item.MemberId == before.Leader && item.At <= refusal?.At)?.Epoch;
        return refusal is not null && !own.TakeWhile(item => item.Kind != ClusterEventKind.NodeStarted || item.At <= before.From)
            .Any(item => item is { IsElection: true, IsKill: false } && item.Epoch == epoch && item.At > refusal.At + MaxSkew);
    }
}
