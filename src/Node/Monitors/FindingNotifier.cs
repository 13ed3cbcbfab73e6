using System.Net.Http.Headers;
using System.Text.Json.Nodes;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Monitors;

/// <summary>
/// Sends notifications about the findings that the dashboard's overview shows. Each member reports the findings about itself. Findings about the whole cluster
/// are reported by the lowest id among the reachable members that send notifications. If it fails, the next member may report them again.
/// </summary>
internal sealed class FindingNotifier(NotificationSender sender, IClusterObserver cluster, IFindingSource ownFindings, TimeProvider time) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RepeatInterval = TimeSpan.FromMinutes(1);
    private readonly FindingLedger _ledger = new();
    private DateTimeOffset _repeatedAt;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval, time);
        DateTimeOffset startedAt = time.GetUtcNow();
        long startTimestamp = time.GetTimestamp();
        try
        {
            while (await timer.WaitForNextTickAsync(stoppingToken))
            {
                ClusterView view = cluster.Current;

                // Only durations count here. A clock that is set back must not delay notifications.
                DateTimeOffset now = startedAt + time.GetElapsedTime(startTimestamp);
                IEnumerable<Notification> notifications = _ledger.Update(FindingsOf(view, ownFindings, _ledger.ReportedFindings), now);
                if (sender.MustRepeat && now - _repeatedAt >= RepeatInterval)
                {
                    _repeatedAt = now;
                    notifications = notifications.Where(notification => notification.IsOver).Concat(_ledger.ReportedFindings.Select(finding => new Notification(finding, IsOver: false)));
                }

                foreach (Notification notification in notifications)
                {
                    await sender.SendAsync(notification, OwnNameOf(view), stoppingToken);
                }
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The node stops.
        }
    }

    /// <summary>
    /// Whether a preferred reporter has the same finding. The lowest id alone does not decide: a member that has lost its data stops at
    /// its first rejection, so some members never see it.
    /// </summary>
    internal static bool IsReportedByOther(Finding finding, ClusterView view) =>
        PreferredReporters(view).Any(member => member.MembershipFindings.Any(other => other.Title == finding.Title));

    /// <summary>Whether this member reports the findings about the whole cluster.</summary>
    internal static bool ReportsCluster(ClusterView view) => view.FindServing() is { Reachable: true } && !PreferredReporters(view).Any();

    /// <summary>Only members that are known to send count: a double message is better than a missing one.</summary>
    private static IEnumerable<MemberView> PreferredReporters(ClusterView view) =>
        view.Members.Where(member => member is { Reachable: true, SendsNotifications: true } && member.MemberId < view.ServingMemberId);

    /// <summary>The findings that this member reports. A reported one stays while it lasts, or it would be reported as solved.</summary>
    internal static IEnumerable<Finding> FindingsOf(ClusterView view, IFindingSource own, IEnumerable<Finding> reported)
    {
        IReadOnlyList<Finding> all = ClusterFindings.Of(view, own);
        HashSet<string> reportedTitles = [.. reported.Select(finding => finding.Title)];

        // Every member has the same findings about the load.
        IEnumerable<Finding> assigned = ReportsCluster(view) ? all : own.FindProblems().Where(finding => finding.Topic != FindingTopic.Load);
        return assigned
            .Where(finding => !IsReportedByOther(finding, view))
            .Union(all.Where(finding => reportedTitles.Contains(finding.Title)))
            .Select(finding => finding.WithNames());
    }

    private static string OwnNameOf(ClusterView view) => view.FindServing()?.Name ?? "a member";
}

/// <summary>
/// Decides which findings to notify about. A finding that lasts only seconds, such as an election, is not reported, and a short interruption does not end a
/// finding. Not thread-safe.
/// </summary>
internal sealed class FindingLedger
{
    private static readonly TimeSpan MinDuration = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MinAbsence = TimeSpan.FromSeconds(30);

    private readonly Dictionary<string, Entry> _entries = new(StringComparer.Ordinal);

    /// <summary>Reported findings that still last.</summary>
    public IEnumerable<Finding> ReportedFindings => _entries.Values.Where(entry => entry.IsReported).Select(entry => entry.Finding);

    /// <summary>The notifications to send now.</summary>
    /// <param name="findings">All current findings. Findings with the level advice are ignored.</param>
    public IReadOnlyList<Notification> Update(IEnumerable<Finding> findings, DateTimeOffset now)
    {
        foreach (Finding finding in findings.Where(finding => finding.Level > FindingLevel.Advice))
        {
            // Findings are identified by their title, since the cause contains numbers that change.
            Entry entry = _entries.GetValueOrDefault(finding.Title) ?? new Entry(finding, now, now, IsReported: false);
            _entries[finding.Title] = entry with { Finding = finding, SeenAt = now };
        }

        List<Notification> notifications = [];
        foreach ((string title, Entry entry) in _entries.ToArray())
        {
            bool isCurrent = entry.SeenAt == now;
            if (isCurrent && !entry.IsReported && (entry.Finding.IsNotifiedAtOnce || now - entry.Since >= MinDuration))
            {
                _entries[title] = entry with { IsReported = true };
                notifications.Add(new Notification(entry.Finding, IsOver: false));
            }
            else if (!isCurrent && (!entry.IsReported || now - entry.SeenAt >= MinAbsence))
            {
                _entries.Remove(title);
                if (entry.IsReported)
                {
                    notifications.Add(new Notification(entry.Finding, IsOver: true));
                }
            }
        }

        return notifications;
    }

    private sealed record Entry(Finding Finding, DateTimeOffset Since, DateTimeOffset SeenAt, bool IsReported);
}

/// <param name="IsOver">True if the finding has ended, false if it has begun.</param>
internal sealed record Notification(Finding Finding, bool IsOver);

/// <summary>Sends notifications to one URL, in the format that its service accepts.</summary>
internal sealed partial class NotificationSender(HttpClient http, Uri url, MessageFormat format, TimeProvider time, ILogger logger) : IDisposable
{
    private static readonly TimeSpan[] RetryDelays = [TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(30)];

    /// <summary>Whether to repeat notifications while their finding lasts: Alertmanager ends an alert that is not repeated.</summary>
    public bool MustRepeat => format == MessageFormat.Alertmanager;

    /// <summary>Sends a notification. After a few failed attempts, logs the failure and gives up.</summary>
    public async Task SendAsync(Notification notification, string member, CancellationToken cancellation)
    {
        byte[] message = MessageWriter.Write(format, notification, member, time.GetUtcNow());
        for (int attempt = 0; ; attempt++)
        {
            string problem;
            try
            {
                // The message is not streamed, since simple receivers need a Content-Length.
                using ByteArrayContent content = new(message) { Headers = { ContentType = new MediaTypeHeaderValue("application/json", "utf-8") } };
                using HttpResponseMessage answer = await http.PostAsync(url, content, cancellation);
                if (answer.IsSuccessStatusCode)
                {
                    return;
                }

                problem = $"it answers {(int)answer.StatusCode}";
            }
            catch (Exception error) when (error is HttpRequestException or OperationCanceledException && !cancellation.IsCancellationRequested)
            {
                problem = error is HttpRequestException ? error.Message : "it does not answer in time";
            }

            if (attempt == RetryDelays.Length)
            {
                // Logs only the host of the URL, since the path often contains a secret.
                NotDelivered(notification.Finding.Title, url.Host, problem);
                return;
            }

            await Task.Delay(RetryDelays[attempt], time, cancellation);
        }
    }

    public void Dispose() => http.Dispose();

    [LoggerMessage(Level = LogLevel.Warning, Message = "The notification \"{Title}\" could not be delivered to {Host}: {Problem}")]
    private partial void NotDelivered(string title, string host, string problem);
}

/// <summary>Formats notifications for a service. Most services refuse unknown fields.</summary>
internal static class MessageWriter
{
    /// <summary>Maximum length of a Discord message.</summary>
    private const int MaxDiscordCharacters = 2000;

    /// <summary>Alertmanager ends an alert after this time unless the alert is sent again.</summary>
    private static readonly TimeSpan AlertLifetime = TimeSpan.FromMinutes(5);

    /// <param name="member">The name of the member that sends the notification.</param>
    public static byte[] Write(MessageFormat format, Notification notification, string member, DateTimeOffset now)
    {
        string text = TextOf(notification, member);
        JsonNode message = format switch
        {
            MessageFormat.Slack => new JsonObject { ["text"] = text.Replace("&", "&amp;", StringComparison.Ordinal).Replace("<", "&lt;", StringComparison.Ordinal).Replace(">", "&gt;", StringComparison.Ordinal) },
            MessageFormat.Teams => TeamsCard(text),
            MessageFormat.Discord => new JsonObject
            {
                ["content"] = text.Length > MaxDiscordCharacters ? text[..(MaxDiscordCharacters - 1)] + "…" : text,
                ["allowed_mentions"] = new JsonObject { ["parse"] = new JsonArray() },
            },
            MessageFormat.GoogleChat => new JsonObject { ["text"] = text },
            MessageFormat.Alertmanager => new JsonArray(AlertmanagerAlert(notification, member, now)),
            _ => JsonMessage(notification, text, member, now),
        };
        return JsonText.Of(message);
    }

    private static string TextOf(Notification notification, string member)
    {
        Finding finding = notification.Finding;
        string command = finding.LeaderMove is { } move ? $" Command: {move.Command}" : "";
        return notification.IsOver ? $"Solved: {finding.Title}. (reported by {member})" : $"{finding.Title}. {finding.Cause} What to do: {finding.NextStep}{command} (reported by {member})";
    }

    private static JsonObject TeamsCard(string text) => new()
    {
        ["type"] = "message",
        ["attachments"] = new JsonArray(new JsonObject
        {
            ["contentType"] = "application/vnd.microsoft.card.adaptive",
            ["content"] = new JsonObject
            {
                ["$schema"] = "http://adaptivecards.io/schemas/adaptive-card.json",
                ["type"] = "AdaptiveCard",
                ["version"] = "1.4",
                ["body"] = new JsonArray(new JsonObject { ["type"] = "TextBlock", ["text"] = text, ["wrap"] = true }),
            },
        }),
    };

    // Alertmanager identifies alerts by their labels, and another member may report the end. So labels contain no member name and no number.
    private static JsonObject AlertmanagerAlert(Notification notification, string member, DateTimeOffset now) => new()
    {
        ["labels"] = new JsonObject
        {
            ["alertname"] = "WebEtcdFinding",
            ["finding"] = notification.Finding.Title,
            ["severity"] = notification.Finding.Level == FindingLevel.Error ? "critical" : "warning",
        },
        ["annotations"] = new JsonObject
        {
            ["summary"] = notification.Finding.Title,
            ["description"] = $"{notification.Finding.Cause} {notification.Finding.NextStep}",
            ["reported_by"] = member,
        },
        ["endsAt"] = notification.IsOver ? now : now + AlertLifetime,
    };

    private static JsonObject JsonMessage(Notification notification, string text, string member, DateTimeOffset now) => new()
    {
        ["text"] = text,
        ["state"] = notification.IsOver ? "over" : "begins",
        ["level"] = notification.Finding.Level.ToString().ToLowerInvariant(),
        ["title"] = notification.Finding.Title,
        ["cause"] = notification.Finding.Cause,
        ["next_step"] = notification.Finding.NextStep,
        ["member"] = member,
        ["time"] = now,
    };
}
