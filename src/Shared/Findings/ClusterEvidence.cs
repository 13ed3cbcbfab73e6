using WebEtcd.Shared.Observation;

namespace WebEtcd.Shared.Findings;

/// <summary>What a view of the cluster proves. Good checks, the end of a finding and the word "Healthy" rest on it.</summary>
public sealed class ClusterEvidence
{
    /// <summary>Members are asked every second. A node that was frozen still has older reports, which prove nothing.</summary>
    private static readonly TimeSpan MaxReportAge = TimeSpan.FromSeconds(5);

    /// <summary>A member that lacks fewer entries than this catches up within a moment.</summary>
    private const ulong MaxMissingEntries = 1000;

    public ClusterEvidence(ClusterView view)
    {
        ArgumentNullException.ThrowIfNull(view);
        View = view;
        Serving = view.FindServing();
        Reporting = [.. view.Members.Where(member => member.Reachable && AgeOf(member.ObservedAt) <= MaxReportAge)];
        Claimant = Reporting.Where(member => member.Raft is { Role: "leader", IsSilencedByDisk: false }).MaxBy(member => member.Raft.Term);
        MemberView[] followers = Claimant is { } claimant ? [.. Reporting.Where(member => Follows(member, claimant))] : [];
        if (followers.Count(member => !member.IsLearner) > view.Members.Count(member => !member.IsLearner) / 2)
        {
            Leader = Claimant;
            Followers = followers;
        }
    }

    public ClusterView View { get; }

    public MemberView? Serving { get; }

    /// <summary>The members that have reported their state within the last seconds.</summary>
    public IReadOnlyList<MemberView> Reporting { get; }

    public IEnumerable<MemberView> Silent => View.Members.Where(member => !Reports(member.MemberId));

    public bool AllReport => Serving is not null && Reporting.Count == View.Members.Count;

    /// <summary>The reporting member that says that it leads, in the highest term; null for none.</summary>
    public MemberView? Claimant { get; }

    /// <summary><see cref="Claimant"/>, if a quorum follows it; otherwise null.</summary>
    public MemberView? Leader { get; }

    /// <summary>The members that name <see cref="Leader"/> in its term, wait for no snapshot or disk, and are not far behind; also the leader.</summary>
    public IReadOnlyList<MemberView> Followers { get; } = [];

    /// <summary>Whether the serving member has caught up with <see cref="Leader"/>, so that it knows the present members and alarms.</summary>
    public bool IsCurrent =>
        Leader is { } leader && Serving is { } serving && Followers.Contains(serving)
        && serving.Raft.AppliedIndex + MaxMissingEntries >= leader.Raft.CommitIndex
        && (serving.MemberId == leader.MemberId || ProgressOf(serving, leader)?.State == "replicate");

    /// <summary>The connections between two reporting members that the first one says are closed.</summary>
    public IEnumerable<(MemberView From, MemberView To, LinkView Link)> BrokenLinks =>
        from member in Reporting
        from link in member.Links
        where !link.IsConnected
        join other in Reporting on link.MemberId equals other.MemberId
        select (member, other, link);

    public bool Reports(ulong memberId) => Reporting.Any(member => member.MemberId == memberId);

    /// <param name="moment">By the clock of the serving node.</param>
    public TimeSpan AgeOf(DateTimeOffset moment) => Serving is null ? TimeSpan.MaxValue : (Serving.ObservedAt - moment).Duration();

    /// <summary>The age of the oldest report of these members.</summary>
    public TimeSpan AgeOf(IEnumerable<MemberView> members) => members.Max(member => AgeOf(member.ObservedAt));

    internal static ProgressView? ProgressOf(MemberView member, MemberView leader) =>
        leader.Raft.Progress.FirstOrDefault(progress => progress.MemberId == member.MemberId);

    private bool Follows(MemberView member, MemberView leader) =>
        member.Raft.Term == leader.Raft.Term && member.Raft.LeaderId == leader.MemberId
        && !member.Raft.IsSilencedByDisk && ProgressOf(member, leader)?.State != "snapshot" && !MayBeFarBehind(member);

    private bool MayBeFarBehind(MemberView member) => View.Lags.GetValueOrDefault(member.MemberId) is { IsFar: true } or { MayBeOlder: true };
}
