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
    private static readonly TimeSpan MinDuration = TimeSpan.FromSeconds(10);
    private readonly FindingTracker _tracker = new(MinDuration);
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
                Finding[] findings = [.. ClusterFindings.Of(view, ownFindings).Select(finding => finding.WithNames())];
                IEnumerable<FindingNotice> notifications = _tracker.Update(view, findings, now, finding => IsAssigned(finding, view, ownFindings));
                if (sender.MustRepeat && now - _repeatedAt >= RepeatInterval)
                {
                    _repeatedAt = now;
                    notifications = notifications.Where(notification => notification.IsOver).Concat(_tracker.Open);
                }

                foreach (FindingNotice notification in notifications)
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
        PreferredReporters(view).Any(member => member.MembershipFindings.Any(other => IsSame(other, finding)));

    /// <summary>Whether this member reports the findings about the whole cluster.</summary>
    internal static bool ReportsCluster(ClusterView view) => view.FindServing() is { Reachable: true } && !PreferredReporters(view).Any();

    /// <summary>Only members that are known to send count: a double message is better than a missing one.</summary>
    private static IEnumerable<MemberView> PreferredReporters(ClusterView view) =>
        view.Members.Where(member => member is { Reachable: true, SendsNotifications: true } && member.MemberId < view.ServingMemberId);

    /// <summary>Whether this member begins to report a finding. It then reports the end too, whichever members come and go.</summary>
    internal static bool IsAssigned(Finding finding, ClusterView view, IFindingSource own)
    {
        // Every member has the same findings about the load.
        bool IsOwn() => finding.Topic != FindingTopic.Load && own.FindProblems().Any(other => other.Code == finding.Code);
        return (ReportsCluster(view) || IsOwn()) && !IsReportedByOther(finding, view);
    }

    private static bool IsSame(FindingView other, Finding finding) =>
        other.Code.Length == 0 ? other.Title == finding.Title : other.Code == finding.Code.Name && other.Subject == finding.Subject;

    private static string OwnNameOf(ClusterView view) => view.FindServing()?.Name ?? "a member";
}

/// <summary>Sends notifications to one URL, in the format that its service accepts.</summary>
internal sealed partial class NotificationSender(HttpClient http, Uri url, MessageFormat format, TimeProvider time, ILogger logger) : IDisposable
{
    private static readonly TimeSpan[] RetryDelays = [TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(30)];

    /// <summary>The name with which each message begins; empty for none.</summary>
    public string ClusterName { get; init; } = "";

    /// <summary>Whether to repeat notifications while their finding lasts: Alertmanager ends an alert that is not repeated.</summary>
    public bool MustRepeat => format == MessageFormat.Alertmanager;

    /// <summary>Sends a notification. After a few failed attempts, logs the failure and gives up.</summary>
    public async Task SendAsync(FindingNotice notification, string member, CancellationToken cancellation)
    {
        byte[] message = MessageWriter.Write(format, notification, member, time.GetUtcNow(), ClusterName);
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
    /// <param name="cluster">The name of the cluster; empty for none.</param>
    public static byte[] Write(MessageFormat format, FindingNotice notification, string member, DateTimeOffset now, string cluster = "")
    {
        string text = TextOf(notification, member);
        JsonNode message = format switch
        {
            MessageFormat.Slack => new JsonObject { ["text"] = EscapeForSlack(CodeBefore(text, cluster)) },
            MessageFormat.Teams => TeamsCard(text, cluster),
            MessageFormat.Discord => DiscordMessage(CodeBefore(text, cluster)),

            // Google Chat has no escape for the bracket that begins a link or a mention.
            MessageFormat.GoogleChat => new JsonObject { ["text"] = CodeBefore(text, cluster.Replace('<', '‹')) },
            MessageFormat.Alertmanager =>
                new JsonArray([.. notification.Announced.Select(first => AlertmanagerAlert(notification, first, member, now, cluster))]),
            _ => WithCluster(JsonMessage(notification, NameBefore(text, cluster), member, now), cluster),
        };
        return JsonText.Of(message);
    }

    private static string NameBefore(string text, string cluster) => cluster.Length == 0 ? text : $"[{cluster}] {text}";

    /// <summary>Chats apply no markup inside of code. Only a backtick could end the code early.</summary>
    private static string CodeBefore(string text, string cluster) => cluster.Length == 0 ? text : $"`{cluster.Replace('`', '\'')}` {text}";

    private static JsonObject WithCluster(JsonObject fields, string cluster)
    {
        if (cluster.Length > 0)
        {
            fields["cluster"] = cluster;
        }

        return fields;
    }

    private static string EscapeForSlack(string text) => text
        .Replace("&", "&amp;", StringComparison.Ordinal)
        .Replace("<", "&lt;", StringComparison.Ordinal)
        .Replace(">", "&gt;", StringComparison.Ordinal);

    private static JsonObject DiscordMessage(string text) => new()
    {
        ["content"] = text.Length > MaxDiscordCharacters ? text[..(MaxDiscordCharacters - 1)] + "…" : text,
        ["allowed_mentions"] = new JsonObject { ["parse"] = new JsonArray() },
    };

    private static string TextOf(FindingNotice notification, string member)
    {
        Finding finding = notification.Finding;
        string command = finding.LeaderMove is { } move ? $" Command: {move.Command}" : "";
        string text = notification.End switch
        {
            null => $"{finding.Title}. {finding.Cause} What to do: {finding.NextStep}{command}",
            FindingEnd.Solved => $"Solved: {finding.Title}.",
            FindingEnd.NoMember => $"No longer reported: {finding.Title}. It was removed from the cluster, or has not joined it.",
            FindingEnd.Advice => $"No longer reported: {finding.Title}. It is only advice now.",
            FindingEnd.HandedOver => $"No longer reported: {finding.Title}. Another member leads now, and reports what it finds.",
            _ => $"No longer reported: {finding.Title}. It is not seen any more, which does not prove that its cause is gone.",
        };
        return $"{text} (reported by {member})";
    }

    private static JsonObject TeamsCard(string text, string cluster) => new()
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
                ["body"] = new JsonArray([.. TeamsBlocks(text, cluster)]),
            },
        }),
    };

    private static IEnumerable<JsonObject> TeamsBlocks(string text, string cluster)
    {
        if (cluster.Length > 0)
        {
            // Unlike a TextBlock, a TextRun is not Markdown.
            var name = new JsonObject { ["type"] = "TextRun", ["text"] = cluster, ["weight"] = "Bolder" };
            yield return new JsonObject { ["type"] = "RichTextBlock", ["inlines"] = new JsonArray(name) };
        }

        yield return new JsonObject { ["type"] = "TextBlock", ["text"] = text, ["wrap"] = true };
    }

    // Alertmanager identifies alerts by their labels, and another member may report the end. So labels lack the sender's name,
    // and its name for the cluster. They keep the title and level that were announced:
    // with other labels, the first alert would expire and count as resolved.
    private static JsonObject AlertmanagerAlert(
        FindingNotice notification, Finding announced, string member, DateTimeOffset now, string cluster) => new()
    {
        ["labels"] = new JsonObject
        {
            ["alertname"] = "WebEtcdFinding",
            ["finding"] = announced.Title,
            ["code"] = announced.Code.Name,
            ["subject"] = announced.Subject,
            ["severity"] = announced.Level == FindingLevel.Error ? "critical" : "warning",
        },
        ["annotations"] = WithCluster(
            new JsonObject
            {
                ["summary"] = NameBefore(notification.Finding.Title, cluster),
                ["description"] = $"{notification.Finding.Cause} {notification.Finding.NextStep}",
                ["reported_by"] = member,
            },
            cluster),

        // Without a start, Alertmanager takes the end for it. Of repeated alerts it keeps the earliest start.
        ["startsAt"] = now,
        ["endsAt"] = notification.IsOver ? now : now + AlertLifetime,
    };

    private static JsonObject JsonMessage(FindingNotice notification, string text, string member, DateTimeOffset now) => new()
    {
        ["text"] = text,
        ["state"] = notification.IsOver ? "over" : "begins",
        ["level"] = notification.Finding.Level.ToString().ToLowerInvariant(),
        ["code"] = notification.Finding.Code.Name,
        ["subject"] = notification.Finding.Subject,
        ["title"] = notification.Finding.Title,
        ["cause"] = notification.Finding.Cause,
        ["next_step"] = notification.Finding.NextStep,
        ["member"] = member,
        ["time"] = now,
    };
}
