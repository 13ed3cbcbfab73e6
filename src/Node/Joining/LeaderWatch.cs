using WebEtcd.Peers;
using WebEtcd.Raft;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.StateMachine.Membership;
using Kind = WebEtcd.Shared.Protos.Join.JoinStanding.Types.Kind;

namespace WebEtcd.Node.Joining;

/// <summary>The leader's observation of the members during one term: which of them answer, and how long they have been silent or caught up.</summary>
internal sealed class LeaderWatch(ulong term, JoinSettings settings, IJoinCluster cluster, JoinSurveyor surveyor, TimeProvider time)
{
    /// <summary>After a longer gap between two rounds this process was paused, and the gap says nothing about the members.</summary>
    private static readonly TimeSpan MaxGap = JoinTimes.Call + (2 * JoinTimes.KeeperRound);

    private Dictionary<ulong, MemberReport> _lastReports = [];
    private long _lastRoundAt = time.GetTimestamp();
    private ulong _lastCommitIndex = ulong.MaxValue;

    public ulong Term => term;

    /// <summary>Asks all members, and calls the applicants back at their own URLs.</summary>
    public async Task<(ClusterReport Cluster, JoinSurvey Callbacks)> AskAsync(
        JoinClusterState state, JoinStanding own, IReadOnlyList<JoinStanding> applicants, CancellationToken cancellation)
    {
        JoinStanding[] moved = [.. _lastReports.Values.Where(HasOtherUrls).Select(report => report.Standing!)];
        Uri[] urls = JoinRows.UrlsOf(applicants.Concat(moved).SelectMany(process => process.PeerUrls));
        Task<JoinSurvey> callingBack = surveyor.AskAsync(urls, own, JoinTimes.Call, cancellation);
        MemberReport[] answers = await Task.WhenAll(state.Members.Select(member => AskMemberAsync(member, own, cancellation)));
        JoinSurvey callbacks = await callingBack;

        TimeSpan gap = time.GetElapsedTime(_lastRoundAt);
        var heardIds = answers.SelectMany(answer => answer.Standing?.HeardIds ?? []).ToHashSet();

        // A learner that was just added is still an applicant until it notices.
        heardIds.UnionWith(callbacks.Answers.Where(answer => answer.Kind is Kind.Empty or Kind.Member).Select(answer => answer.MemberId));
        MemberReport[] reports = [.. answers.Select(answer => Continue(answer, gap > MaxGap ? TimeSpan.Zero : gap, heardIds, state, callbacks))];
        _lastReports = reports.ToDictionary(report => report.Member.Id);
        _lastRoundAt = time.GetTimestamp();
        _lastCommitIndex = state.CommitIndex;
        return (new ClusterReport(own.MemberId, own.Size, settings.MaxLearners, reports), callbacks);
    }

    private static bool HasOtherUrls(MemberReport report) =>
        report.Standing is { } standing && !JoinRows.AreSameUrls(standing.PeerUrls, report.Member.PeerUrls);

    /// <summary>Adds the times of the earlier rounds to a member's answer.</summary>
    private MemberReport Continue(MemberReport answer, TimeSpan gap, HashSet<ulong> heardIds, JoinClusterState state, JoinSurvey callbacks)
    {
        ulong id = answer.Member.Id;
        MemberReport? last = _lastReports.GetValueOrDefault(id);
        bool isHeard = answer.IsAnswering || answer.Standing is not null || heardIds.Contains(id);

        // Lag is measured in time: the member has what was committed one round ago, however many entries have come since.
        bool isCaughtUp = answer.IsAnswering
            && state.Progress.Any(progress => progress.Id == id && progress.State != ProgressState.Snapshot && progress.Match >= _lastCommitIndex);
        return answer with
        {
            Silence = isHeard || last is null ? TimeSpan.Zero : last.Silence + gap,
            CaughtUp = isCaughtUp && last is not null ? last.CaughtUp + gap : TimeSpan.Zero,
            NewUrls = HasOtherUrls(answer) && callbacks.FindAtOwnUrl(answer.Standing!) is not null ? [.. answer.Standing!.PeerUrls] : null,
        };
    }

    private async Task<MemberReport> AskMemberAsync(MemberRecord member, JoinStanding own, CancellationToken cancellation)
    {
        PeerAnswer<JoinStanding> answer = member.Id == own.MemberId ? new(own) : await cluster.AskMemberAsync(member.Id, own, cancellation);
        if (answer.Value is { } standing)
        {
            return new MemberReport(member, standing.LeaderId == own.MemberId, JoinRows.IsValid(standing) ? standing : null, TimeSpan.Zero);
        }

        bool runsWithoutJoin = answer.Error is { } error && JoinSurveyor.IsFromMemberWithoutJoin(error);
        return new MemberReport(member, runsWithoutJoin, null, TimeSpan.Zero);
    }
}
