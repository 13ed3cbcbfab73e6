using System.Globalization;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Shared.Findings;

/// <summary>Finds slow writes and slow disks, based on the last seconds.</summary>
internal static class WriteChecks
{
    private const string FasterDisk = "a disk of its own, an SSD if possible. Other programs that write to the same disk slow it down too.";

    /// <summary>If members are on different continents, writes normally take about 200 ms.</summary>
    public static readonly TimeSpan SlowWrite = TimeSpan.FromMilliseconds(500);

    /// <summary>A member that lacks fewer entries than this catches up within a moment.</summary>
    private const ulong MaxMissingEntries = 1000;

    /// <summary>With fewer writes, the latency of a single write would decide.</summary>
    private const double MinWritesPerSecond = 0.5;

    /// <summary>A shorter average queue is left by a burst that was over at once.</summary>
    private const double MinQueuedWrites = 2;

    /// <summary>Disks count as equally fast if their latencies differ by less than this, so that the recommended leader does not change every second.</summary>
    private static readonly TimeSpan SpeedStep = TimeSpan.FromMilliseconds(20);

    /// <summary>Returns the cause of slow writes first, then the slow disks that do not delay writes now.</summary>
    public static IEnumerable<Finding> Of(ClusterView view)
    {
        MemberView[] slow = [.. view.Members.Where(member => member.Reachable && DiskSpeed.IsSlow(member))];
        MemberView[] delaying = FindDelayingMembers(view, slow);

        // A disk that hangs has its own finding. The advice for a slow one does not fit.
        bool areOnlyHangs = delaying.Length > 0 && delaying.All(HangChecks.HasHangingDisk);
        if (!areOnlyHangs && SlowWrites(view, delaying) is { } finding)
        {
            yield return finding;
        }

        // Large batches make syncs slow, and slow syncs make writes queue up: either may be the cause.
        if (delaying.Length > 0 && !areOnlyHangs && Flood(view) is { } flood)
        {
            yield return flood;
        }

        foreach (MemberView member in slow.Except(delaying).Where(member => !HangChecks.HasHangingDisk(member)))
        {
            yield return new Finding(
                FindingLevel.Warning,
                FindingCodes.DiskSlow,
                $"The disk of {member.NameOrId()} is slow",
                $"{DiskSpeed.Describe(member)} {EffectOfSlowDisk(member)}",
                $"Give the data directory of {member.NameOrId()} {FasterDisk}")
            {
                Subject = member.NameOrId(),
            };
        }
    }

    /// <summary>Finds the cause of slow writes; null if writes are fast, or if there is no leader.</summary>
    public static Finding? SlowWrites(ClusterView view) =>
        SlowWrites(view, FindDelayingMembers(view, [.. view.Members.Where(member => member.Reachable && DiskSpeed.IsSlow(member))]));

    /// <summary>Whether all writes wait for the disk of this leader, however fast the other disks are.</summary>
    public static bool WaitsForOwnDisk(ClusterView view, MemberView leader) =>
        !RunsAheadOfDisk(leader) || view.Members.Count(member => !member.IsLearner) == 1;

    private static bool RunsAheadOfDisk(MemberView member) => member.Raft is { UnsyncedEntries: not null, IsHeldByDisk: false };

    private static string EffectOfSlowDisk(MemberView member) => member switch
    {
        _ when !RunsAheadOfDisk(member) => "The clients of this member wait for it.",
        { IsLearner: true } => "Writes are committed without this disk, because a learner does not count toward the quorum.",
        _ => "Writes are committed without this disk as long as the other members form a quorum.",
    };

    /// <summary>Returns the members whose disks delay writes: a leader that waits for its own, or the slow voters if the others are no quorum.</summary>
    private static MemberView[] FindDelayingMembers(ClusterView view, MemberView[] slow)
    {
        if (view.FindLeader() is not { Reachable: true } leader)
        {
            return [];
        }

        if (slow.Contains(leader) && WaitsForOwnDisk(view, leader))
        {
            return [leader];
        }

        int voters = view.Members.Count(member => !member.IsLearner);
        int fast = view.Members.Count(member => !member.IsLearner && member.Reachable && !slow.Contains(member));
        return fast < (voters / 2) + 1 ? [.. slow.Where(member => !member.IsLearner)] : [];
    }

    private static Finding? SlowWrites(ClusterView view, MemberView[] delaying)
    {
        if (view.FindLeader() is not { Reachable: true } leader)
        {
            return null;
        }

        MemberView? slowest = view.Members
            .Where(member => member.Reachable && member.Traffic.WritesPerSecond() >= MinWritesPerSecond)
            .MaxBy(member => member.Traffic.WriteLatency.P50);
        string writes = slowest is { Traffic.WriteLatency.P50: var median } && median > TimeSpan.Zero
            ? $" Half of the writes that {slowest.NameOrId()} received took {Units.LatencyInSentence(median)} or longer."
            : "";
        if (delaying.Contains(leader) && WaitsForOwnDisk(view, leader))
        {
            return SlowLeaderDisk(view, leader, writes);
        }

        string names = ClusterFindings.NamesOf(delaying);
        if (delaying.Length > 0)
        {
            string disks = string.Join(' ', delaying.Select(member => $"{member.NameOrId()}: {DiskSpeed.Describe(member)}"));
            return new Finding(
                FindingLevel.Warning,
                FindingCodes.WritesSlow,
                delaying.Length == 1 ? $"The disk of {names} slows all writes" : $"The disks of {names} slow all writes",
                $"Each write waits until a quorum has stored it. {disks}{writes}",
                $"Give the data directory of each {FasterDisk}");
        }

        return Flood(view) ?? (slowest?.Traffic.WriteLatency.P50 >= SlowWrite ? UnknownCause(view, leader, writes) : null);
    }

    private static Finding? Flood(ClusterView view)
    {
        MemberView[] flooded = [.. view.Members.Where(member => member.Reachable && member.Traffic.QueuedWrites >= MinQueuedWrites)];
        if (flooded.Length == 0)
        {
            return null;
        }

        string waiting = flooded.Sum(member => member.Traffic.QueuedWrites).ToString("0", CultureInfo.InvariantCulture);
        return new Finding(
            FindingLevel.Warning,
            FindingCodes.WriteFlood,
            "Clients write more than the cluster can store at once",
            $"In the last few seconds, about {waiting} writes at a time were waiting at {ClusterFindings.NamesOf(flooded)}. "
                + "Clients are served in turn, so those that write little are hardly delayed.",
            "Reduce the write rate of the busiest client, or limit the writes of its folder on the Busiest page.")
        {
            Blames = Blame.Writers,
        };
    }

    private static Finding SlowLeaderDisk(ClusterView view, MemberView leader, string writes)
    {
        MemberView? successor = FindSuccessor(view, leader);
        string effect = leader.Raft.IsHeldByDisk ? "The disk is so far behind that writes wait for it." : "Each write waits for a sync.";
        string disk = $"the data directory of {leader.NameOrId()} {FasterDisk}";
        return new Finding(
            FindingLevel.Warning,
            FindingCodes.WritesSlow,
            $"The disk of leader {leader.NameOrId()} slows all writes",
            $"{DiskSpeed.Describe(leader)} {effect}{writes}",
            successor is null ? $"Give {disk}" : $"Make {successor.NameOrId()} the leader: its disk is fast. Then give {disk}")
        {
            LeaderMove = successor is null ? null : LeaderMove.Of(leader, successor),
        };
    }

    private static Finding UnknownCause(ClusterView view, MemberView leader, string writes)
    {
        string[] roundTrips = [.. leader.Links.Where(link => link.RoundTrip is not null).Select(link => Units.LatencyInSentence(link.RoundTrip!.Value))];
        string network = roundTrips.Length > 0 ? $" Round trips from leader {leader.NameOrId()} to the others: {string.Join(", ", roundTrips)}." : "";
        MemberView[] unrated = [.. view.Members.Where(member => !member.IsLearner && !DiskSpeed.IsKnown(member))];
        string cause = unrated.Length == 0
            ? "Writes had high latency in the last ten seconds, and no slow disk explains it."
            : $"Writes had high latency in the last ten seconds. The disk latency of {ClusterFindings.NamesOf(unrated)} is not known.";
        return new Finding(
            FindingLevel.Warning,
            FindingCodes.WritesSlow,
            "Writes are slow",
            $"{cause}{writes}{network}",
            "Look for a member with high CPU usage on the Metrics page, and check the network between the members.")
        {
            Blames = Blame.Writers,
        };
    }

    /// <summary>Returns the voter with the fastest disk among the voters with an almost complete log; null if no voter has such a log.</summary>
    private static MemberView? FindSuccessor(ClusterView view, MemberView leader) => view.Members
        .Where(member => member.MemberId != leader.MemberId && member is { IsLearner: false, Reachable: true } && !DiskSpeed.IsSlow(member)
            && leader.Raft.Progress.Any(progress => progress.MemberId == member.MemberId && progress.Match + MaxMissingEntries >= leader.Raft.CommitIndex))
        .MinBy(member => (long)(member.Storage.RecentSyncLatency.P50 / SpeedStep));
}

/// <summary>Rates a member's disk by the syncs of its log in the last three seconds.</summary>
internal static class DiskSpeed
{
    /// <summary>With fewer syncs, a short load peak could be the cause.</summary>
    private const int MinSyncs = 3;

    /// <summary>Right after a start, syncs are slow because the whole member is starting.</summary>
    private static readonly TimeSpan StartupTime = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan SlowSync = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan StalledSync = TimeSpan.FromSeconds(2);

    public static bool IsSlow(MemberView member) =>
        member.ObservedAt - member.StartedAt >= StartupTime
        && (IsStalled(member) || (member.Storage.RecentSyncCount >= MinSyncs && member.Storage.RecentSyncLatency.P50 >= SlowSync));

    /// <summary>An idle disk is neither slow nor known to be fast.</summary>
    public static bool IsSeenFast(MemberView member) => member.Storage.RecentSyncCount > 0 && LatencyOf(member) < SlowSync;

    public static bool IsKnown(MemberView member) =>
        member.Reachable && (IsSlow(member) || (IsSeenFast(member) && member.Storage.LongestWait < StalledSync));

    /// <summary>Median of the last three seconds, or the duration of the current sync if that has lasted for seconds.</summary>
    public static TimeSpan LatencyOf(MemberView member) => IsStalled(member) ? member.Storage.RunningSync : member.Storage.RecentSyncLatency.P50;

    /// <summary>Describes the sync latency of a slow disk in a sentence.</summary>
    public static string Describe(MemberView member) => IsStalled(member)
        ? $"A sync of its disk has lasted {Units.LatencyInSentence(member.Storage.RunningSync)} so far."
        : $"Half of its latest disk syncs took {Units.LatencyInSentence(member.Storage.RecentSyncLatency.P50)} or longer.";

    private static bool IsStalled(MemberView member) => member.Storage.RunningSync >= StalledSync;
}
