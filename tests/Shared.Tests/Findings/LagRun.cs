using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Shared.Tests.Findings;

/// <summary>Shows a <see cref="LagMeter"/> one view a second of a cluster in which n3 may fall behind, and keeps what was found.</summary>
internal sealed class LagRun
{
    private readonly LagMeter _meter = new();
    private readonly FindingTracker _tracker = new(TimeSpan.FromSeconds(10));
    private ulong _term = 2;
    private ulong _leaderId = 1;

    public int Second { get; private set; }

    public ulong Commit { get; set; } = 900;

    /// <summary>The last entry of n3.</summary>
    public ulong Index { get; set; } = 900;

    /// <summary>Whether the leader's connection to n3 is replaced every five seconds.</summary>
    public bool Reconnects { get; set; }

    public Func<LinkView, LinkView> Link { get; set; } = static link => link;

    public Func<ProgressView, ProgressView> Progress { get; set; } = static progress => progress;

    public Func<ClusterView, ClusterView> See { get; set; } = static view => view;

    public ClusterView View { get; private set; } = SoundViews.Of(3);

    public Finding? Finding { get; private set; }

    public List<FindingNotice> Notices { get; } = [];

    public DateTimeOffset Now => SoundViews.Now.AddSeconds(Second);

    /// <summary>Returns a letter for each second: <c>B</c> if n3 stays behind, <c>M</c> if the advice also names the MTU, else a dot.</summary>
    /// <param name="written">Entries that the cluster commits in a second.</param>
    /// <param name="received">Entries that n3 gets in a second, at most.</param>
    public string Pass(int seconds, ulong written, ulong received) => Pass(seconds, () =>
    {
        Commit += written;
        Index = Math.Min(Commit, Index + received);
    });

    public string Pass(int seconds, Action step)
    {
        char[] letters = new char[seconds];
        for (int i = 0; i < seconds; i++)
        {
            Second++;
            step();
            View = _meter.AddTo(See(Build()), TimeSpan.FromSeconds(Second));
            IReadOnlyList<Finding> findings = ClusterFindings.Of(View);
            Finding = findings.SingleOrDefault(finding => finding.Code == FindingCodes.MemberBehind);
            Notices.AddRange(_tracker.Update(View, findings, Now).Where(notice => notice.Finding.Code == FindingCodes.MemberBehind));
            letters[i] = Finding is null ? '.' : Finding.NextStep.Contains("MTU", StringComparison.Ordinal) ? 'M' : 'B';
        }

        return new string(letters);
    }

    public void Elect(ulong memberId) => (_leaderId, _term) = (memberId, _term + 1);

    public Check CheckOf(string name) => ClusterChecks.Of(View, ClusterFindings.Of(View), backups: null).Single(check => check.Name == name);

    private ClusterView Build()
    {
        ClusterView view = SoundViews.Of(3);
        return view with { Members = [.. view.Members.Select(Update)] };
    }

    private MemberView Update(MemberView member)
    {
        bool leads = member.MemberId == _leaderId;
        ulong IndexOf(ulong id) => id == 3 ? Index : Commit;
        ProgressView ProgressOf(LinkView link)
        {
            var progress = new ProgressView { MemberId = link.MemberId, State = "replicate", Match = IndexOf(link.MemberId) };
            return link.MemberId == 3 ? Progress(progress) : progress;
        }

        LinkView UpdateLink(LinkView link)
        {
            link = link with { LastHeard = Now, RoundTrip = TimeSpan.FromMilliseconds(31) };
            return leads && link.MemberId == 3 ? Link(Reconnects ? link with { Since = Now.AddSeconds(-(Second % 5)) } : link) : link;
        }

        return member with
        {
            ObservedAt = Now,
            ProcessId = member.MemberId,
            Links = [.. member.Links.Select(UpdateLink)],
            Raft = new RaftView
            {
                Role = leads ? "leader" : "follower",
                Term = _term,
                LeaderId = _leaderId,
                CommitIndex = IndexOf(member.MemberId),
                AppliedIndex = IndexOf(member.MemberId),
                Progress = leads ? [.. member.Links.Select(ProgressOf)] : [],
            },
        };
    }
}
