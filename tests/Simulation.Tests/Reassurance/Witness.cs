using System.Text.RegularExpressions;
using WebEtcd.Logic.Cluster;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Reassurance;

/// <summary>Derives the product's statements from the views of members, and holds each reassuring one against the truth.</summary>
internal sealed partial class Witness
{
    /// <summary>A report is up to two seconds old when it arrives.</summary>
    private static readonly TimeSpan s_travel = TimeSpan.FromSeconds(2.5);

    /// <summary>A connection counts as open until it has been silent for three seconds.</summary>
    private static readonly TimeSpan s_silence = TimeSpan.FromSeconds(3);

    /// <summary>A member counts as a follower until it is seen to be far behind. Its first missing entry is seen up to a second late.</summary>
    private static readonly TimeSpan s_lag = MemberLag.Far + TimeSpan.FromSeconds(1);

    /// <summary>For statements that name no age.</summary>
    private static readonly TimeSpan s_recent = TimeSpan.FromSeconds(5) + s_travel;

    private readonly Dictionary<MemberLife, FindingTracker> _trackers = [];

    /// <summary>A plant may falsify what members report.</summary>
    public Func<MemberView, MemberView> Report { get; init; } = static member => member;

    public Func<ClusterView, ClusterView> See { get; init; } = static view => view;

    public Func<TimeSpan, FindingTracker> NewTracker { get; init; } = static minDuration => new FindingTracker(minDuration);

    /// <summary>How often each kind of statement was made.</summary>
    public SortedDictionary<string, int> Made { get; } = [];

    /// <summary>The first false statement of each kind.</summary>
    public SortedDictionary<string, string> False { get; } = [];

    public void Look(WatchedWorld world, MemberLife life, ClusterView honest)
    {
        ClusterView view = ViewOf(honest);
        IReadOnlyList<Finding> findings = ClusterFindings.Of(view);
        string place = $"{world.Scheduler.NowUs / WorldSettings.Second} s, n{life.MemberId}";
        foreach (Check check in ClusterChecks.Of(view, findings, backups: null).Where(check => check.Result == CheckResult.Good))
        {
            Judge(check.Name, IsTrue(check, view, world.Truth), $"{place}: {check.Sentence}");
        }

        if (SpareText().Match(ClusterSummary.Of(view).Sentence) is { Success: true } spare)
        {
            Judge("can lose", CanLose(int.Parse(spare.Groups[1].Value), view, world.Truth), $"{place}: {spare.Value}");
        }

        if (!_trackers.TryGetValue(life, out FindingTracker? tracker))
        {
            _trackers[life] = tracker = NewTracker(TimeSpan.FromSeconds(10));
        }

        DateTimeOffset now = DateTimeOffset.UnixEpoch.AddMicroseconds(world.Scheduler.NowUs);
        foreach (FindingNotice notice in tracker.Update(view, findings, now).Where(notice => notice.IsOver))
        {
            Judge($"{notice.End} {notice.Finding.Code}", IsOver(notice, view, world.Truth), $"{place}: {notice.Finding.Title}");
        }
    }

    /// <summary>In a cluster that has been calm for long, no finding stays open, and checks are good.</summary>
    public void LookAtCalm(MemberLife life)
    {
        Judge("all is over", !_trackers[life].Open.Any(), $"n{life.MemberId}: {string.Join(", ", _trackers[life].Open.Select(open => open.Finding.Key))}");
        var summary = ClusterSummary.Of(ViewOf(life.Observation.View()));
        Judge("healthy again", summary.Health == ClusterHealth.Healthy, $"n{life.MemberId}: {summary.Sentence}");
    }

    /// <param name="isCalm">Whether the members had the time to settle, so that the answer must be known.</param>
    public void Doctor(IReadOnlyList<MemberLife> endpoints, bool areOneCluster, bool isCalm)
    {
        Check check = EndpointCheck.Of([.. endpoints.Select(ReportOf)], silent: []);
        if (isCalm || check.Result != CheckResult.Unknown)
        {
            Judge($"endpoints {check.Result}", check.Result == (areOneCluster ? CheckResult.Good : CheckResult.Bad), check.Sentence);
        }
    }

    private static bool IsTrue(Check check, ClusterView view, Truth truth)
    {
        TimeSpan time = check.Age!.Value + s_travel;
        ulong self = view.ServingMemberId;
        bool ForAll(Fact fact) => view.Members.All(member => truth.HeldWithin(time, fact, self, member.MemberId));
        return check.Name switch
        {
            "members" => ForAll(Fact.Talk),
            "leader" => LeaderText().Match(check.Fact).Groups is var named && view.Members.All(
                member => truth.HeldWithin(time, Fact.Follows, member.MemberId, ulong.Parse(named[1].Value), ulong.Parse(named[2].Value))
                    && truth.HeldWithin(time + s_lag, Fact.HasEntries, member.MemberId)),
            "connections" => AllTalk(view.Members, time + s_silence, truth),
            "member-lists" => ForAll(Fact.SameMembers),
            "hashes" => ulong.Parse(RevisionText().Match(check.Fact).Groups[1].Value) is var revision
                && view.Members.All(member => truth.HeldWithin(time, Fact.SameData, self, member.MemberId, revision)),
            "clocks" => ForAll(Fact.SameTime),
            "alarms" => truth.HeldWithin(time, Fact.NoAlarm),
            "space" => view.Members.All(member => truth.HeldWithin(time, Fact.HasSpace, member.MemberId)),
            _ => throw new InvalidOperationException($"the truth about the check {check.Name} is not recorded"),
        };
    }

    /// <summary>After the loss of any members, a quorum must be left whose members reach each other.</summary>
    private static bool CanLose(int count, ClusterView view, Truth truth)
    {
        MemberView[] voters = [.. view.Members.Where(member => !member.IsLearner)];
        MemberView[] reached = [.. voters.Where(voter => truth.HeldWithin(s_recent, Fact.Talk, view.ServingMemberId, voter.MemberId))];
        MemberView[] counted = [.. reached.Where(voter => voter.Reachable)];
        return counted.Length - count > voters.Length / 2 && AllTalk(counted, s_recent + s_silence, truth)
            && counted.All(voter => truth.HeldWithin(s_recent + s_lag, Fact.HasEntries, voter.MemberId));
    }

    private static bool IsOver(FindingNotice notice, ClusterView view, Truth truth)
    {
        ulong self = view.ServingMemberId;
        ulong subject = notice.Finding.Subject.Length == 0 ? 0 : ulong.Parse(notice.Finding.Subject.TrimStart('n'));
        return notice.End == FindingEnd.NoMember ? truth.HeldWithin(s_recent, Fact.IsNoMember, subject) : notice.Finding.Code.Name switch
        {
            "member-unreachable" => truth.HeldWithin(s_recent, Fact.Talk, self, subject),
            "member-behind" => truth.HeldWithin(s_recent, Fact.HasEntries, subject),
            "no-quorum" or "no-leader" => truth.HeldWithin(s_recent, Fact.IsLed)
                && view.Members.Count(member => !member.IsLearner && truth.HeldWithin(s_recent, Fact.Talk, self, member.MemberId))
                    > view.Members.Count(member => !member.IsLearner) / 2,
            "connection-broken" => AllTalk(view.Members, s_recent + s_silence, truth),
            "clocks-differ" => view.Members.All(member => truth.HeldWithin(s_recent, Fact.SameTime, self, member.MemberId)),
            "no-space" => truth.HeldWithin(s_recent, Fact.NoAlarm),
            "disk-nearly-full" => truth.HeldWithin(s_recent, Fact.HasSpace, subject),
            _ => throw new InvalidOperationException($"the truth about {notice.Finding.Code} is not recorded"),
        };
    }

    private static bool AllTalk(IReadOnlyList<MemberView> members, TimeSpan time, Truth truth) =>
        members.All(one => members.All(other => truth.HeldWithin(time, Fact.Talk, one.MemberId, other.MemberId)));

    private EndpointReport ReportOf(MemberLife life)
    {
        ClusterView view = ViewOf(life.Observation.View());
        var summary = ClusterSummary.Of(view);
        var seen = new ClusterEvidence(view);
        return new EndpointReport(
            $"host{life.MemberId}",
            $"{view.ClusterId:x}",
            $"n{life.MemberId}",
            summary.TolerableFailures >= 0 ? summary.Leader?.NameOrId() : null,
            (long)view.Members.Max(member => member.Raft.Term),
            [.. view.Members.Select(member => ReportedMember.Of(member, seen))]);
    }

    private ClusterView ViewOf(ClusterView honest) => See(honest with { Members = [.. honest.Members.Select(Report)] });

    private void Judge(string kind, bool isTrue, string statement)
    {
        Made[kind] = Made.GetValueOrDefault(kind) + 1;
        if (!isTrue)
        {
            False.TryAdd(kind, statement);
        }
    }

    [GeneratedRegex(@"You can lose (\d+)")]
    private static partial Regex SpareText();

    [GeneratedRegex(@"^n(\d+) led in term (\d+)")]
    private static partial Regex LeaderText();

    [GeneratedRegex(@"at revision (\d+)")]
    private static partial Regex RevisionText();
}
