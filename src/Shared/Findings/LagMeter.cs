using WebEtcd.Shared.Observation;

namespace WebEtcd.Shared.Findings;

/// <summary>
/// Measures <see cref="ClusterView.Lags"/> from a series of views. Lag is a time, because a busy or distant member always lacks many entries.
/// Every member measures for itself, so that a leader of an earlier release and a change of the leader need no rule. Not thread-safe.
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
        ulong commit = leader.Raft.CommitIndex;
        _commits.Add(at, commit);

        // Views that were returned keep the old dictionary.
        _lags = [];
        foreach (MemberView member in seen.View.Members.Where(member => member.MemberId != leader.MemberId))
        {
            // A new leader knows no member's log. The member's own commit index holds in every term.
            ProgressView? progress = ClusterEvidence.ProgressOf(member, leader);
            ulong index = Math.Max(progress?.Match ?? 0, member.Raft.CommitIndex);
            TimeSpan age = index < commit ? _commits.AgeOf(index + 1, at) : TimeSpan.Zero;
            if (age >= MinAge)
            {
                if (!_courses.TryGetValue(member.MemberId, out LagCourse? course))
                {
                    _courses[member.MemberId] = course = new LagCourse();
                }

                MemberView? report = seen.Reports(member.MemberId) ? member : null;
                LinkView? link = leader.Links.FirstOrDefault(link => link.MemberId == member.MemberId);
                _lags[member.MemberId] = course.Add(new LagSample(at, index, new MemberLag(commit - index, age), leader, progress, link, report));
            }
        }

        foreach (ulong id in _courses.Keys.Except(_lags.Keys).ToArray())
        {
            _courses.Remove(id);
        }
    }

    /// <summary>When commit indexes were first seen. A mark that is left out makes an age smaller, never larger.</summary>
    private sealed class CommitTimes
    {
        private const int MaxMarks = 256;
        private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(200);

        private List<(TimeSpan At, ulong Index)> _marks = [];

        public void Add(TimeSpan at, ulong index)
        {
            if (_marks is [.., var last] && (index <= last.Index || at - last.At < MinInterval))
            {
                return;
            }

            if (_marks.Count >= MaxMarks)
            {
                Thin(at);
            }

            _marks.Add((at, index));
        }

        public TimeSpan AgeOf(ulong index, TimeSpan now)
        {
            int first = _marks.FindIndex(mark => mark.Index >= index);
            return first < 0 ? TimeSpan.Zero : now - _marks[first].At;
        }

        /// <summary>Keeps gaps that grow with the age, so that ages of seconds and of days both stay about right.</summary>
        private void Thin(TimeSpan now)
        {
            List<(TimeSpan At, ulong Index)> kept = [_marks[0]];
            foreach ((TimeSpan At, ulong Index) mark in _marks)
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
