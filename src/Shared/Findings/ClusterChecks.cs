using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Shared.Findings;

/// <summary>
/// Says what a member has checked. A check is bad while one of its findings lasts, and good only by an observation that it names.
/// Everything else is not known.
/// </summary>
public static class ClusterChecks
{
    /// <summary>Disks are read once a day by default, and hashes are compared after each compaction.</summary>
    private static readonly TimeSpan MaxScanAge = TimeSpan.FromDays(2);

    private static readonly TimeSpan MaxBackupDelay = TimeSpan.FromHours(1);

    /// <param name="findings">All findings of the view.</param>
    /// <param name="backups">Null if the serving member makes none.</param>
    public static IReadOnlyList<Check> Of(ClusterView view, IReadOnlyList<Finding> findings, BackupState? backups)
    {
        var seen = new ClusterEvidence(view);
        if (seen.Serving is not { } serving)
        {
            return [new Check(CheckNames.Members, CheckResult.Unknown, "This node is still joining its cluster")];
        }

        Finding[] problems = [.. findings.Where(finding => finding.Level > FindingLevel.Advice)];
        Check Judge(string name, Sight sight) =>
            problems.FirstOrDefault(problem => problem.Code.Checks.Contains(name)) is { } problem
                ? new Check(name, CheckResult.Bad, problem.Title)
                : new Check(name, sight.Age is null ? CheckResult.Unknown : CheckResult.Good, sight.Fact, sight.Age);

        Check[] betweenMembers = view.Members.Count == 1 ? [] :
        [
            Judge(CheckNames.Connections, Connections(seen)),
            Judge(CheckNames.MemberLists, MemberLists(seen)),
            Judge(CheckNames.Clocks, Clocks(seen)),
            Judge(CheckNames.Hashes, Hashes(seen)),
        ];
        Check[] notifications = view.Members.Any(member => member.SendsNotifications)
            ? [Judge(CheckNames.Notifications, Notifications(seen))]
            : [];
        return
        [
            Judge(CheckNames.Members, Members(seen)),
            Judge(CheckNames.Leader, Leader(seen)),
            .. betweenMembers,
            Judge(CheckNames.Alarms, Alarms(seen, serving)),
            Judge(CheckNames.Writes, Writes(seen)),
            Judge(CheckNames.Space, Space(seen)),
            Judge(CheckNames.Files, Files(seen)),
            .. notifications,
            Judge(CheckNames.Backups, Backups(seen, backups)),
        ];
    }

    internal static bool AreWritesSeenFast(ClusterEvidence seen) => Writes(seen).Age is not null;

    internal static bool AreOnlyDisksSeenFast(ClusterEvidence seen) => !seen.Reporting.Any(HasWrites) && HasFastQuorum(seen);

    internal static bool AreStoresSeenEqual(ClusterEvidence seen) => seen.View.Members.Count == 1 || Hashes(seen).Age is not null;

    private static Sight Members(ClusterEvidence seen) => seen.AllReport
        ? new($"{seen.Reporting.Count} of {Count(seen.View.Members.Count)} answered", seen.AgeOf(seen.Reporting))
        : new($"{ClusterFindings.NamesOf(seen.Silent)} did not answer recently");

    private static Sight Leader(ClusterEvidence seen)
    {
        if (seen.Leader is not { } leader)
        {
            return new("No quorum has confirmed a leader");
        }

        string leads = $"{leader.NameOrId()} led in term {leader.Raft.Term}";
        MemberView[] others = [.. seen.View.Members.Except(seen.Followers)];
        return others.Length > 0
            ? new($"{leads}, but it is not confirmed that {ClusterFindings.NamesOf(others)} followed")
            : new(seen.Followers.Count == 1 ? leads : $"{leads}, and all other members followed", seen.AgeOf(seen.Followers));
    }

    private static Sight Connections(ClusterEvidence seen)
    {
        bool IsConnectedToAll(MemberView member) => seen.View.Members.All(
            other => other.MemberId == member.MemberId || member.Links.Any(link => link.MemberId == other.MemberId && link.IsConnected));
        MemberView[] behind = [.. seen.View.Members.Where(member => seen.View.FindLastingLag(member.MemberId) is not null)];
        if (behind.Length > 0)
        {
            return new($"It is not confirmed that all entries from the leader reach {ClusterFindings.NamesOf(behind)}");
        }

        return seen.AllReport && seen.Reporting.All(IsConnectedToAll)
            ? new("Each member was connected to each other one", seen.AgeOf(seen.Reporting))
            : new("Not all members have reported a connection to every other member");
    }

    private static Sight MemberLists(ClusterEvidence seen) =>
        seen.AllReport && seen.Reporting.All(member => member.MemberList.Count > 0)
        && seen.Reporting.DistinctBy(member => member.MemberList.Fingerprint).Count() == 1
            ? new($"{Count(seen.Reporting.Count)} had the same list of members", seen.AgeOf(seen.Reporting))
            : new("Not all members have reported the same list of members");

    private static Sight Clocks(ClusterEvidence seen) => seen.AllReport
        ? new("All clocks were within a second of this member's", seen.AgeOf(seen.Reporting))
        : Lacking("clock", seen.Silent);

    /// <summary>A member that has started since a comparison may have other data now.</summary>
    private static Sight Hashes(ClusterEvidence seen)
    {
        if (seen.Reporting.MaxBy(member => member.Comparison.At) is not { Comparison: { At: { } at } last } comparer)
        {
            return new("The stores have not been compared since the members started");
        }

        ulong[] equal = [comparer.MemberId, .. last.Equal.Select(member => member.MemberId)];
        MemberView[] open =
        [
            .. seen.View.Members.Where(member => !seen.Reports(member.MemberId) || member.StartedAt > at || !equal.Contains(member.MemberId)),
        ];
        if (open.Length > 0)
        {
            return new($"The last hash comparison does not cover {ClusterFindings.NamesOf(open)}");
        }

        return seen.AgeOf(at) > MaxScanAge
            ? new($"The stores were last compared {Units.AgeInSentence(seen.AgeOf(at))} ago, at revision {last.Revision}")
            : new($"{Count(seen.View.Members.Count)} had the same hash at revision {last.Revision}", seen.AgeOf(at));
    }

    private static Sight Alarms(ClusterEvidence seen, MemberView serving) => seen is { IsCurrent: true, View.Alarms.Count: 0 }
        ? new($"No alarm was active at entry {serving.Raft.AppliedIndex}", seen.AgeOf(seen.Followers))
        : new("This member may not know the current alarms, because it has not caught up with a leader");

    private static Sight Writes(ClusterEvidence seen)
    {
        MemberView[] writing = [.. seen.Reporting.Where(HasWrites)];
        if (writing.Length == 0 || seen.Leader is null)
        {
            return new("No write was seen to complete under a leader in the last few seconds");
        }

        TimeSpan median = writing.Max(member => member.Traffic.WriteLatency.P50);
        return median < WriteChecks.SlowWrite && HasFastQuorum(seen)
            ? new($"Half of the writes took {Units.LatencyInSentence(median)} or less", seen.AgeOf(writing))
            : new($"The last writes took about {Units.LatencyInSentence(median)}, but they are too few to judge the disks");
    }

    private static bool HasWrites(MemberView member) => member.Traffic.WriteLatency.P50 > TimeSpan.Zero;

    private static bool HasFastQuorum(ClusterEvidence seen)
    {
        int fastDisks = seen.Followers.Count(member => !member.IsLearner && DiskSpeed.IsSeenFast(member));
        int voters = seen.View.Members.Count(member => !member.IsLearner);
        return seen.Leader is { } leader
            && (DiskSpeed.IsSeenFast(leader) || !WriteChecks.WaitsForOwnDisk(seen.View, leader))
            && fastDisks > voters / 2;
    }

    private static Sight Space(ClusterEvidence seen)
    {
        MemberView[] unknown = [.. seen.View.Members.Where(member => !seen.Reports(member.MemberId) || member.Storage.DiskFreeBytes <= 0)];
        if (unknown.Length > 0)
        {
            return Lacking("free space", unknown);
        }

        long percent = seen.Reporting.Max(member => member.Store.QuotaBytes > 0 ? member.Store.SizeInUseBytes * 100 / member.Store.QuotaBytes : 0);
        long freeGiB = seen.Reporting.Min(member => member.Storage.DiskFreeBytes) >> 30;
        string fact = $"Each disk had at least {freeGiB} GiB free, and each store used less than {percent + 1} % of its quota";
        return new(fact, seen.AgeOf(seen.Reporting));
    }

    private static Sight Files(ClusterEvidence seen)
    {
        TimeSpan AgeOfPass(MemberView member) => member.Storage.VerifiedAt is { } at ? seen.AgeOf(at) : TimeSpan.MaxValue;
        MemberView[] unread = [.. seen.View.Members.Where(member => !seen.Reports(member.MemberId) || AgeOfPass(member) > MaxScanAge)];
        return unread.Length > 0
            ? new($"The files of {ClusterFindings.NamesOf(unread)} are not known to have been checked for damage in the last two days")
            : new("Each member read all its files without finding damage", seen.Reporting.Max(AgeOfPass));
    }

    private static Sight Notifications(ClusterEvidence seen)
    {
        MemberView[] senders = [.. seen.View.Members.Where(member => member.SendsNotifications)];
        MemberView[] untried = [.. senders.Where(member => !seen.Reports(member.MemberId) || member.NotifiedAt is null)];
        return untried.Length > 0
            ? new($"No notification of {ClusterFindings.NamesOf(untried)} is known to have arrived. 'webetcd notify-test' sends one")
            : new(
                $"The receiver accepted the last notification of {ClusterFindings.NamesOf(senders)}",
                senders.Max(member => seen.AgeOf(member.NotifiedAt!.Value)));
    }

    /// <summary>Says only that a backup was saved: how much a restore would lack is the statement of the continuous backup.</summary>
    private static Sight Backups(ClusterEvidence seen, BackupState? backups) => backups switch
    {
        null => new("No backups are set up"),
        { LastAt: not null } when seen.Serving!.ObservedAt - backups.NextAt > MaxBackupDelay => new("The next backup is overdue"),
        { LastAt: { } at } => new("The last full backup was saved", seen.AgeOf(at)),
        _ => new("No backup has been saved yet"),
    };

    private static Sight Lacking(string what, IEnumerable<MemberView> members) =>
        new($"The {what} of {ClusterFindings.NamesOf(members)} is not reported");

    private static string Count(int members) => members == 1 ? "1 member" : $"{members} members";

    /// <param name="Age">The age of the observation that proves the fact; null if the fact says why nothing is proven.</param>
    private readonly record struct Sight(string Fact, TimeSpan? Age = null);
}
