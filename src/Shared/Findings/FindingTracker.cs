using WebEtcd.Shared.Observation;

namespace WebEtcd.Shared.Findings;

/// <summary>
/// Follows warnings and errors over time, for pages and for notifications. A finding begins when it has lasted for a while, so that an
/// election is left out. It is over when <see cref="FindingEnds"/> has seen that for 30 seconds. Not thread-safe.
/// </summary>
/// <param name="minDuration">How long a finding must last to begin.</param>
public class FindingTracker(TimeSpan minDuration)
{
    private static readonly TimeSpan MinAbsence = TimeSpan.FromSeconds(30);

    private readonly OrderedDictionary<FindingKey, Entry> _entries = [];
    private DateTimeOffset? _updatedAt;

    /// <summary>If true, the findings of the first update have begun earlier: they count at once, and are no <see cref="News"/>.</summary>
    public bool AdoptsFirstFindings { get; init; }

    /// <summary>The findings of the last update that have begun, in its order.</summary>
    public IReadOnlyList<Finding> Current { get; private set; } = [];

    /// <summary>Those of <see cref="Current"/> that <see cref="MarkSeen"/> was not called for.</summary>
    public IEnumerable<Finding> News => Current.Where(finding => !_entries[finding.Key].IsSeen);

    /// <summary>The findings that have begun and are not over, also if they are hidden or cannot be observed now.</summary>
    public IEnumerable<FindingNotice> Open => _entries.Values.Where(entry => entry.HasBegun).Select(entry => entry.NoticeOf(end: null));

    /// <summary>Returns the findings that begin, get worse, or are over now.</summary>
    /// <param name="findings">All findings of the view, the worst first.</param>
    /// <param name="mayBegin">Whether a finding that has not begun yet is followed; null for all.</param>
    public IReadOnlyList<FindingNotice> Update(
        ClusterView view, IReadOnlyList<Finding> findings, DateTimeOffset now, Func<Finding, bool>? mayBegin = null)
    {
        bool IsFollowed(Finding finding) => HasBegun(finding) || mayBegin?.Invoke(finding) != false;
        Finding[] present = [.. findings.Where(finding => finding.Level > FindingLevel.Advice && IsFollowed(finding))];
        List<FindingNotice> notices = [];
        foreach (Finding finding in present.DistinctBy(finding => finding.Key))
        {
            if (Follow(finding, view, now) is { } notice)
            {
                notices.Add(notice);
            }
        }

        var seen = new ClusterEvidence(view);
        TimeSpan elapsed = (now - (_updatedAt ?? now)).Duration();
        foreach (Entry entry in _entries.Values.Where(entry => present.All(finding => finding.Key != entry.Finding.Key)).ToArray())
        {
            FindingEnd? end = entry.HasBegun ? FindEnd(entry.Finding, entry.Subject, seen, findings) : null;
            entry.SeenOverFor += end is null ? TimeSpan.Zero : elapsed;
            if (!entry.HasBegun || entry.SeenOverFor >= MinAbsence)
            {
                _entries.Remove(entry.Finding.Key);
                notices.AddRange(entry.HasBegun ? [entry.NoticeOf(end)] : []);
            }
        }

        Current = [.. present.Where(HasBegun)];
        _updatedAt = now;
        return notices;
    }

    public void MarkSeen(Finding finding)
    {
        ArgumentNullException.ThrowIfNull(finding);
        _entries.GetValueOrDefault(finding.Key)?.IsSeen = true;
    }

    /// <summary>The simulation plants bugs here.</summary>
    protected virtual FindingEnd? FindEnd(Finding finding, MemberView? subject, ClusterEvidence seen, IReadOnlyList<Finding> present) =>
        FindingEnds.Of(finding, subject, seen, present);

    private bool HasBegun(Finding finding) => _entries.GetValueOrDefault(finding.Key)?.HasBegun == true;

    private FindingNotice? Follow(Finding finding, ClusterView view, DateTimeOffset now)
    {
        if (!_entries.TryGetValue(finding.Key, out Entry? entry))
        {
            _entries[finding.Key] = entry = new Entry(finding, now);
        }

        entry.Finding = finding;
        entry.Subject = FindingEnds.FindSubject(finding, view);
        entry.SeenOverFor = TimeSpan.Zero;
        bool isAdopted = AdoptsFirstFindings && _updatedAt is null;
        bool isDue = entry.HasBegun
            ? finding.Level > entry.Announced[^1].Level
            : isAdopted || finding.IsNotifiedAtOnce || now - entry.Since >= minDuration;
        if (!isDue)
        {
            return null;
        }

        entry.Announced = [.. entry.Announced, finding];
        entry.IsSeen = isAdopted;
        return entry.NoticeOf(end: null);
    }

    private sealed class Entry(Finding finding, DateTimeOffset since)
    {
        public Finding Finding { get; set; } = finding;

        public MemberView? Subject { get; set; }

        public DateTimeOffset Since { get; } = since;

        public Finding[] Announced { get; set; } = [];

        public bool HasBegun => Announced.Length > 0;

        public bool IsSeen { get; set; }

        /// <summary>Time in which nothing can be seen does not count.</summary>
        public TimeSpan SeenOverFor { get; set; }

        public FindingNotice NoticeOf(FindingEnd? end) => new(end is null ? Finding : Announced[^1], end) { Announced = Announced };
    }
}

/// <summary>Says that a finding lasts, or that it is over.</summary>
/// <param name="Finding">As it was last found. At its end as it was last announced, so that readers recognize the title.</param>
/// <param name="End">Null while the finding lasts.</param>
public sealed record FindingNotice(Finding Finding, FindingEnd? End = null)
{
    /// <summary>The finding when it began, and when it became an error.</summary>
    public IReadOnlyList<Finding> Announced { get; init; } = [Finding];

    public bool IsOver => End is not null;
}
