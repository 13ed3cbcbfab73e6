using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Notifications;

/// <summary>The member that sends a notification, and its cluster.</summary>
/// <param name="ClusterUid">See <see cref="ClusterUidKeeper"/>.</param>
/// <param name="ClusterName">Empty for none.</param>
internal sealed record Reporter(string Member, string ClusterUid, string ClusterName = "")
{
    /// <summary>The members' names for the cluster may differ, but the labels of their alerts must not. So the lowest id decides.</summary>
    public static Reporter Of(ClusterView view, string clusterUid) => new(
        view.FindServing()?.Name ?? "a member",
        clusterUid,
        view.Members.Where(member => member.ClusterName.Length > 0).MinBy(member => member.MemberId)?.ClusterName ?? "");
}

/// <summary>Formats notifications for a service. Most services refuse unknown fields.</summary>
internal static partial class MessageWriter
{
    /// <summary>Maximum length of a Discord message.</summary>
    private const int MaxDiscordCharacters = 2000;

    /// <summary>Alertmanager ends an alert after this time unless the alert is sent again.</summary>
    private static readonly TimeSpan AlertLifetime = TimeSpan.FromMinutes(5);

    /// <summary>A warning, so that it takes the routes of real alerts.</summary>
    public static FindingNotice Test { get; } = new(new Finding(
        FindingLevel.Warning,
        new FindingCode("test", FindingTopic.Settings, FindingScope.Cluster, "A test message."),
        "Test message of WebEtcd",
        "An operator has asked for it. Warnings and errors of this cluster arrive here too.",
        "Nothing."));

    public static byte[] Write(
        MessageFormat format, FindingNotice notification, Reporter reporter, DateTimeOffset now, DateTimeOffset? receiverNow = null)
    {
        string cluster = reporter.ClusterName;
        string text = TextOf(notification, reporter.Member);
        JsonNode message = format switch
        {
            MessageFormat.Slack => new JsonObject { ["text"] = EscapeForSlack(CodeBefore(text, cluster)) },
            MessageFormat.Teams => TeamsCard(text, cluster),
            MessageFormat.Discord => DiscordMessage(CodeBefore(DiscordMarkup().Replace(text, @"\$0"), cluster)),

            // Google Chat has no escape for the bracket that begins a link or a mention.
            MessageFormat.GoogleChat => new JsonObject { ["text"] = CodeBefore(text, cluster).Replace('<', '‹') },
            MessageFormat.Alertmanager => new JsonArray(
                [.. notification.Announced.Select(
                    first => WithEnd(AlertmanagerAlert(notification, first, reporter), notification, receiverNow))]),
            _ => WithCluster(JsonMessage(notification, NameBefore(text, cluster), reporter, now), cluster),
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

    /// <summary>
    /// The characters that get a backslash, which Discord does not display. It would display one inside of a URL, so colons are escaped too:
    /// then no URL becomes a link, and no part of an IPv6 address an emoji.
    /// </summary>
    [GeneratedRegex(@"[\\`*_~|\[\]<>#@]|:(?=\S)")]
    private static partial Regex DiscordMarkup();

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
            yield return TeamsBlock(new JsonObject { ["type"] = "TextRun", ["text"] = cluster, ["weight"] = "Bolder" });
        }

        // The end of a line marks the end of a command, so each line gets a block.
        foreach (string line in text.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            yield return TeamsBlock(new JsonObject { ["type"] = "TextRun", ["text"] = line });
        }
    }

    /// <summary>Unlike a TextBlock, a TextRun is not Markdown.</summary>
    private static JsonObject TeamsBlock(JsonObject run) => new() { ["type"] = "RichTextBlock", ["inlines"] = new JsonArray(run) };

    // Alertmanager identifies alerts by their labels, and another member may report the end. So labels lack the sender.
    // They keep the title and level that were announced: with other labels, the first alert would expire and count as resolved.
    private static JsonObject AlertmanagerAlert(FindingNotice notification, Finding announced, Reporter reporter) => new()
    {
        ["labels"] = WithCluster(
            new JsonObject
            {
                ["alertname"] = "WebEtcdFinding",
                ["finding"] = announced.Title,
                ["code"] = announced.Code.Name,
                ["subject"] = announced.Subject,
                ["severity"] = announced.Level == FindingLevel.Error ? "critical" : "warning",
                ["cluster_uid"] = reporter.ClusterUid,
            },
            reporter.ClusterName),
        ["annotations"] = WithCluster(
            new JsonObject
            {
                ["summary"] = NameBefore(notification.Finding.Title, reporter.ClusterName),
                ["description"] = $"{notification.Finding.Cause} {notification.Finding.NextStep}",
                ["reported_by"] = reporter.Member,
            },
            reporter.ClusterName),
    };

    /// <summary>
    /// Alertmanager compares the end with its own clock. While that is unknown, an open alert has no times, so that
    /// <c>resolve_timeout</c> applies, and an ended one has a time that has surely passed.
    /// </summary>
    private static JsonObject WithEnd(JsonObject alert, FindingNotice notification, DateTimeOffset? receiverNow)
    {
        if (notification.IsOver || receiverNow is not null)
        {
            DateTimeOffset now = receiverNow ?? DateTimeOffset.UnixEpoch;

            // Of repeated alerts, Alertmanager keeps the earliest start.
            alert["startsAt"] = now;
            alert["endsAt"] = notification.IsOver ? now : now + AlertLifetime;
        }

        return alert;
    }

    private static JsonObject JsonMessage(FindingNotice notification, string text, Reporter reporter, DateTimeOffset now) => new()
    {
        ["text"] = text,
        ["state"] = notification == Test ? "test" : notification.IsOver ? "over" : "begins",
        ["level"] = notification.Finding.Level.ToString().ToLowerInvariant(),
        ["code"] = notification.Finding.Code.Name,
        ["subject"] = notification.Finding.Subject,
        ["title"] = notification.Finding.Title,
        ["cause"] = notification.Finding.Cause,
        ["next_step"] = notification.Finding.NextStep,
        ["member"] = reporter.Member,
        ["cluster_uid"] = reporter.ClusterUid,
        ["time"] = now,
    };
}
