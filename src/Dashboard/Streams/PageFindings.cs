using WebEtcd.Dashboard.Calls;
using WebEtcd.Dashboard.Cluster;
using WebEtcd.Dashboard.Security;
using WebEtcd.Logic.Cluster;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Streams;

/// <summary>
/// The findings that the pages show. Each circuit has one instance: several parts of a page need the findings at each change, and share one computation.
/// </summary>
internal sealed class PageFindings(ClusterFeed feed, PageServices services, PageUser user, PlaygroundFeed playground)
{
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MinDuration = TimeSpan.FromSeconds(3);

    // Findings from before the page was opened need no notice, because the frame shows their number.
    private readonly FindingTracker _tracker = new(MinDuration) { AdoptsFirstFindings = true };
    private readonly IBackupSchedule? _backups = services.Find<IBackupSchedule>();
    private readonly IFindingSource? _nodeFindings = services.Find<IFindingSource>();
    private readonly IConsoleService? _console = services.Find<IConsoleService>();
    private ClusterView? _view;
    private PageRights? _rights;
    private DateTimeOffset _refreshedAt;

    /// <summary>All findings that concern the user at the last refresh, the worst first, also short ones and advice.</summary>
    public IReadOnlyList<Finding> All { get; private set; } = [];

    /// <summary>What the browser knows of the members that this node misses; null while it has a quorum, and until the browser has asked them.</summary>
    public MissingMembers? Missing
    {
        get;
        set
        {
            field = value;
            _view = null;
        }
    }

    /// <summary>Whether other members work while this node has no quorum.</summary>
    public bool IsCutOff => Missing is { Ready.Count: > 0 } && ClusterSummary.Of(feed.View).TolerableFailures < 0;

    /// <summary>The state of the cluster in words, with what the browser knows.</summary>
    public ClusterSummary Summary
    {
        get
        {
            var own = ClusterSummary.Of(feed.View, playground.View);
            if (_console is not null)
            {
                (ClusterHealth health, string word, string sentence) = ConsoleFindings.Assess(_console.Current);
                return own with { Health = health, Word = word, Statement = sentence, Remark = "" };
            }

            Refresh();
            return IsCutOff
                ? own with { Word = "Cut off", Statement = "This node is cut off from the cluster, which works without it.", Remark = "" }
                : own.With(All);
        }
    }

    /// <summary>Whether a finding says that there is no quorum or no leader, as <see cref="Summary"/> does.</summary>
    public static bool IsAboutLeader(Finding finding) => FindingCodes.MeansNoLeader(finding.Code.Name);

    /// <summary>What this node has checked. Other users than root are not shown the upkeep of the cluster, as with findings.</summary>
    public IReadOnlyList<Check> Checks()
    {
        Refresh();

        // One finding can make several checks bad.
        Check[] checks = [.. ClusterChecks.Of(feed.View, All, _backups?.State).DistinctBy(check => check.Fact)];
        static bool IsForAll(Check check) =>
            check.Name is CheckNames.Members or CheckNames.Leader or CheckNames.Connections or CheckNames.Alarms;
        return user.Rights.IsRoot ? checks : Array.FindAll(checks, IsForAll);
    }

    /// <summary>Brings the findings up to date. Returns those that the frame of every page shows.</summary>
    public FindingTracker Refresh()
    {
        ClusterView view = feed.View;
        if (!ReferenceEquals(view, _view) || _rights != user.Rights || WallClock.HasPassed(RefreshInterval, _refreshedAt, feed.Now))
        {
            _view = view;
            _rights = user.Rights;
            _refreshedAt = feed.Now;
            All = _console is not null
                ? ConsoleFindings.Of(_console.Current)
                : [.. ClusterFindings.Of(view, _nodeFindings).Where(_rights.IsConcernedBy).Select(finding => MissingMembers.Correct(finding, Missing))];
            _tracker.Update(view, All, _refreshedAt);
        }

        return _tracker;
    }
}
