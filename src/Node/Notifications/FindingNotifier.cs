using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Node.Notifications;

/// <summary>
/// Sends notifications about the findings that the dashboard's overview shows. Each member reports the findings about itself. Findings about the whole cluster
/// are reported by the lowest id among the reachable members that send notifications. If it fails, the next member may report them again.
/// </summary>
/// <param name="clusterUid">Returns <see cref="ClusterUidKeeper.Current"/>.</param>
internal sealed class FindingNotifier(
    NotificationSender sender, IClusterObserver cluster, IFindingSource ownFindings, Func<string> clusterUid, TimeProvider time)
    : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MinDuration = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan AlertRepeatInterval = TimeSpan.FromMinutes(1);

    /// <summary>Long, because a chat may show a message although its answer came too late.</summary>
    private static readonly TimeSpan UndeliveredRepeatInterval = TimeSpan.FromMinutes(5);

    private readonly FindingTracker _tracker = new(MinDuration);

    /// <summary>The open findings whose last message was not accepted.</summary>
    private readonly HashSet<FindingKey> _undelivered = [];

    private readonly DateTimeOffset _startedAt = time.GetUtcNow();
    private readonly long _startTimestamp = time.GetTimestamp();
    private DateTimeOffset _repeatedAt;

    /// <summary>Sends a test message, once. Any thread may call it.</summary>
    public Task<NotificationResult> TestAsync(CancellationToken cancellation) =>
        sender.SendOnceAsync(MessageWriter.Test, Reporter.Of(cluster.Current, clusterUid()), cancellation);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval, time);
        try
        {
            while (await timer.WaitForNextTickAsync(stoppingToken))
            {
                await StepAsync(stoppingToken);
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The node stops.
        }
    }

    internal async Task StepAsync(CancellationToken cancellation)
    {
        ClusterView view = cluster.Current;
        var reporter = Reporter.Of(view, clusterUid());

        // Only durations count here. A clock that is set back must not delay notifications.
        DateTimeOffset now = _startedAt + time.GetElapsedTime(_startTimestamp);
        Finding[] findings = [.. ClusterFindings.Of(view, ownFindings).Select(finding => finding.WithNames())];
        IReadOnlyList<FindingNotice> news = _tracker.Update(view, findings, now, finding => IsAssigned(finding, view, ownFindings));
        foreach (FindingNotice notice in news)
        {
            Record(notice, await sender.SendAsync(notice, reporter, cancellation));
        }

        if (now - _repeatedAt < (sender.MustRepeat ? AlertRepeatInterval : UndeliveredRepeatInterval))
        {
            return;
        }

        _repeatedAt = now;
        foreach (FindingNotice notice in _tracker.Open.ExceptBy(news.Select(KeyOf), KeyOf))
        {
            if (sender.MustRepeat || (_undelivered.Contains(KeyOf(notice)) && !sender.IsInDoubt))
            {
                Record(notice, await sender.SendOnceAsync(notice, reporter, cancellation));
            }
        }
    }

    /// <summary>
    /// Whether a preferred reporter has the same finding. The lowest id alone does not decide: a member that has lost its data stops at
    /// its first rejection, so some members never see it.
    /// </summary>
    internal static bool IsReportedByOther(Finding finding, ClusterView view) =>
        PreferredReporters(view).Any(member => member.MembershipFindings.Any(other => IsSame(other, finding)));

    /// <summary>Whether this member reports the findings about the whole cluster.</summary>
    internal static bool ReportsCluster(ClusterView view) => view.FindServing() is { Reachable: true } && !PreferredReporters(view).Any();

    /// <summary>Only members that are known to send, and do not fail at it, count: a double message is better than a missing one.</summary>
    private static IEnumerable<MemberView> PreferredReporters(ClusterView view) => view.Members
        .Where(member => member is { Reachable: true, SendsNotifications: true, NotificationFailure: "" })
        .Where(member => member.MemberId < view.ServingMemberId);

    /// <summary>Whether this member begins to report a finding. It then reports the end too, whichever members come and go.</summary>
    internal static bool IsAssigned(Finding finding, ClusterView view, IFindingSource own)
    {
        // Every member has the same findings about the load.
        bool IsOwn() => finding.Topic != FindingTopic.Load && own.FindProblems().Any(other => other.Code == finding.Code);

        // A member repeats the message about its own failure, and so finds out when its receiver works again.
        bool isOwnFailure = finding.Code == FindingCodes.NotificationFailed && finding.Subject == view.FindServing()?.NameOrId();
        return (ReportsCluster(view) || isOwnFailure || IsOwn()) && !IsReportedByOther(finding, view);
    }

    private static bool IsSame(FindingView other, Finding finding) => other.Code == finding.Code.Name && other.Subject == finding.Subject;

    private static FindingKey KeyOf(FindingNotice notice) => notice.Finding.Key;

    private void Record(FindingNotice notice, NotificationResult delivery)
    {
        if (delivery.IsAccepted || notice.IsOver)
        {
            _undelivered.Remove(KeyOf(notice));
        }
        else
        {
            _undelivered.Add(KeyOf(notice));
        }
    }
}
