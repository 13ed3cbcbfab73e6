using WebEtcd.Shared.Observation;

namespace WebEtcd.Shared.Findings;

/// <summary>
/// Measures <see cref="ClusterView.Lags"/> from a series of views. Lag is a time, because a busy or distant member always lacks many entries.
/// Every member measures for itself, so that a change of the leader needs no rule. Not thread-safe.
/// </summary>
public sealed class LagMeter
{
    /// <summary>Distance alone delays a confirmation by less than this.</summary>
    private static readonly TimeSpan MinAge = TimeSpan.FromSeconds(1);

    private readonly CommitTimes _commits = new();
    private readonly Dictionary<ulong, LagCourse> _courses = [];
    private Dictionary<ulong, MemberLag> _lags = [];
    private (ulong LeaderId, DateTimeOffset ObservedAt) _lastReport;

    /// <summary>Returns the view with its lags. Call it about once a second, or more often.</summary>
    /// <param name="now">By a clock that is never set.</param>
    public ClusterView AddTo(ClusterView view, TimeSpan now)
    {
        var seen = new ClusterEvidence(view);
        if (seen.Claimant is not { } leader)
        {
            return view;
        }

        if (_lastReport != (leader.MemberId, leader.ObservedAt))
        {
            _lastReport = (leader.MemberId, leader.ObservedAt);
            Measure(seen, leader, now - seen.AgeOf(leader.ObservedAt));
        }

        return view with { Lags = _lags };
    }

    /// <param name="at">The time of the leader's report.</param>
    private void Measure(ClusterEvidence seen, MemberView leader, TimeSpan at)
    {
        // A new leader knows no member's log. The member's own commit index holds in every term.
        ulong IndexOf(MemberView member) => Math.Max(ClusterEvidence.ProgressOf(member, leader)?.Match ?? 0, member.Raft.CommitIndex);
        MemberView[] others = [.. seen.View.Members.Where(member => member.MemberId != leader.MemberId)];

        // Another voter has each committed entry. A higher commit index is only newer than the progress in the same report.
        ulong commit = Math.Min(leader.Raft.CommitIndex, others.Where(member => !member.IsLearner).Select(IndexOf).DefaultIfEmpty(ulong.MaxValue).Max());
        _commits.Add(at, commit);

        // Views that were returned keep the old dictionary.
        _lags = [];
        foreach (MemberView member in others)
        {
            ProgressView? progress = ClusterEvidence.ProgressOf(member, leader);
            ulong index = IndexOf(member);
            if (index >= commit || _commits.Find(index + 1) is not { } mark || (at - mark.At < MinAge && !mark.IsAfterGap))
            {
                continue;
            }

            if (!_courses.TryGetValue(member.MemberId, out LagCourse? course))
            {
                _courses[member.MemberId] = course = new LagCourse();
            }

            var lag = new MemberLag(commit - index, at - mark.At) { MayBeOlder = mark.IsAfterGap };
            MemberView? report = seen.Reports(member.MemberId) ? member : null;
            LinkView? link = leader.Links.FirstOrDefault(link => link.MemberId == member.MemberId);
            _lags[member.MemberId] = course.Add(new LagSample(at, index, lag, leader, progress, link, report));
        }

        foreach (ulong id in _courses.Keys.Except(_lags.Keys).ToArray())
        {
            _courses.Remove(id);
        }
    }

    /// <summary>A commit index, and when it was first seen.</summary>
    /// <param name="IsAfterGap">Whether the leader was not observed in the seconds before.</param>
    private sealed record Mark(TimeSpan At, ulong Index, bool IsAfterGap);

    /// <summary>A mark that is left out makes an age smaller, never larger.</summary>
    private sealed class CommitTimes
    {
        private const int MaxMarks = 256;
        private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(200);

        private List<Mark> _marks = [];
        private TimeSpan? _lookedAt;

        public void Add(TimeSpan at, ulong index)
        {
            bool isAfterGap = _lookedAt is null || at - _lookedAt > MemberLag.Far;
            _lookedAt = at;
            if (_marks is [.., var last] && (index <= last.Index || at - last.At < MinInterval))
            {
                return;
            }

            if (_marks.Count >= MaxMarks)
            {
                Thin(at);
            }

            _marks.Add(new Mark(at, index, isAfterGap));
        }

        /// <summary>Returns the earliest mark at or above this index; null if no mark has reached the index yet.</summary>
        public Mark? Find(ulong index) => _marks.Find(mark => mark.Index >= index);

        /// <summary>Keeps distances that grow with the age, so that ages of seconds and of days both stay about right.</summary>
        private void Thin(TimeSpan now)
        {
            List<Mark> kept = [_marks[0]];
            foreach (Mark mark in _marks)
            {
                if (mark.At - kept[^1].At > (now - mark.At) / 8)
                {
                    kept.Add(mark);
                }
            }

            _marks = kept;
        }
    }
}
