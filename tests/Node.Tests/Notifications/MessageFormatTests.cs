using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using WebEtcd.Node.Notifications;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Notifications;

/// <summary>Sends notifications to servers that accept only what the real service accepts.</summary>
public sealed class MessageFormatTests
{
    private static readonly Finding Finding = new(FindingLevel.Warning, FindingCodes.DiskSlow, "The disk of n1 & <n2> is slow", new string('x', 2500), "Move it.")
    {
        LeaderMove = new LeaderMove(3, "n3", "etcdctl move-leader 3"),
    };

    private static readonly Reporter Second = new("n2", "00c1");

    [Theory]
    [InlineData("https://hooks.slack.com/services/T0/B0/x", "Slack")]
    [InlineData("https://prod-12.westeurope.logic.azure.com:443/workflows/x/triggers/manual/paths/invoke?sig=x", "Teams")]
    [InlineData("https://acme.webhook.office.com/webhookb2/x", "Teams")]
    [InlineData("https://default1.2.environment.api.powerplatform.com/powerautomate/x", "Teams")]
    [InlineData("https://discord.com/api/webhooks/1/x", "Discord")]
    [InlineData("https://chat.googleapis.com/v1/spaces/x/messages?key=x", "GoogleChat")]
    [InlineData("http://alertmanager:9093/prefix/api/v2/alerts", "Alertmanager")]
    [InlineData("https://notdiscord.com/hook", "Json")]
    public void The_URL_selects_the_format(string address, string form) => Assert.Equal(form, MessageFormats.Of(new Uri(address)).ToString());

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("Slack")]
    [InlineData("Teams")]
    [InlineData("Discord")]
    [InlineData("GoogleChat")]
    [InlineData("Alertmanager")]
    [InlineData("Json")]
    public async Task A_service_accepts_the_begin_the_end_and_the_test(string name)
    {
        MessageFormat form = Enum.Parse<MessageFormat>(name);
        List<JsonElement> accepted = [];
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        await using WebApplication service = builder.Build();
        service.Urls.Add("http://127.0.0.1:0");
        service.MapPost("/hook", async (HttpContext http) =>
        {
            if (http.Request.ContentLength is not > 0 || http.Request.ContentType?.StartsWith("application/json", StringComparison.Ordinal) != true)
            {
                return Results.StatusCode(StatusCodes.Status411LengthRequired);
            }

            JsonElement message = await JsonSerializer.DeserializeAsync<JsonElement>(http.Request.Body);
            if (!Accepts(form, message))
            {
                return Results.BadRequest();
            }

            accepted.Add(message);
            return Results.NoContent();
        });
        await service.StartAsync(TestContext.Current.CancellationToken);
        CapturedLogs logs = new();
        using NotificationSender sender = new(new Uri(service.Urls.Single() + "/hook"), form, TimeProvider.System, logs);
        await sender.SendOnceAsync(new FindingNotice(Finding), Second with { Member = "n1" }, TestContext.Current.CancellationToken);
        await sender.SendOnceAsync(new FindingNotice(Finding, FindingEnd.Solved), Second, TestContext.Current.CancellationToken);
        await sender.SendOnceAsync(MessageWriter.Test, Second, TestContext.Current.CancellationToken);
        Assert.Empty(logs.Lines);
        Assert.Equal(3, accepted.Count);
        if (form == MessageFormat.Alertmanager)
        {
            // The message at the end belongs to the same alert, also when another member sends it.
            Assert.Equal(accepted[0][0].GetProperty("labels").ToString(), accepted[1][0].GetProperty("labels").ToString());
        }
    }

    [Fact]
    public void An_alert_keeps_its_labels_when_its_title_changes()
    {
        Finding first = Finding with { Subject = "n1", Title = "first" };
        var notice = new FindingNotice(first with { Title = "later" }) { Announced = [first] };
        JsonElement alert = JsonElement.Parse(MessageWriter.Write(MessageFormat.Alertmanager, notice, Second, DateTimeOffset.UnixEpoch))[0];
        Assert.Equal(
            """{"alertname":"WebEtcdFinding","finding":"first","code":"disk-slow","subject":"n1","""
            + "\"severity\":\"warning\",\"cluster_uid\":\"00c1\"}",
            alert.GetProperty("labels").GetRawText());
        Assert.Equal("later", alert.GetProperty("annotations").GetProperty("summary").GetString());
    }

    [Theory]
    [InlineData("Slack", "text", "`*a'&lt;b&gt;` Solved: ")]
    [InlineData("Discord", "content", "`*a'<b>` Solved: ")]
    [InlineData("GoogleChat", "text", "`*a'‹b>` Solved: ")]
    [InlineData("Json", "text", "[*a`<b>] Solved: ")]
    [InlineData("Json", "cluster", "*a`<b>")]
    [InlineData("Alertmanager", "0.labels.cluster", "*a`<b>")]
    [InlineData("Alertmanager", "0.annotations.cluster", "*a`<b>")]
    [InlineData("Alertmanager", "0.annotations.summary", "[*a`<b>] The disk")]
    [InlineData("Teams", "attachments.0.content.body.0.inlines.0.text", "*a`<b>")]
    public void A_message_names_its_cluster_without_markup(string format, string path, string start)
    {
        JsonElement found = path.Split('.').Aggregate(
            Solved(Enum.Parse<MessageFormat>(format), "*a`<b>"),
            (parent, step) => step == "0" ? parent[0] : parent.GetProperty(step));
        Assert.StartsWith(start, found.GetString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("GoogleChat", "<users/all> <http://a.example|open>", "‹users/all> ‹http://a.example|open>")]
    [InlineData("GoogleChat", "get '' -w json > keys.json", "get '' -w json > keys.json")]
    [InlineData("Discord", "[open](http://a.example)", @"\[open\](http\://a.example)")]
    [InlineData("Discord", @"\<@1> <#2> @everyone", @"\\\<\@1\> \<\#2\> \@everyone")]
    [InlineData("Discord", "`a` *b* _c_ ~~d~~ ||e||", @"\`a\` \*b\* \_c\_ \~\~d\~\~ \|\|e\|\|")]
    [InlineData("Discord", "run: x --endpoints=http://[fd00:100::1]:2379", @"run: x --endpoints=http\://\[fd00\:100\:\:1\]\:2379")]
    [InlineData("Slack", "<!channel> [a](b) _c_", "&lt;!channel&gt; [a](b) _c_")]
    [InlineData("Json", "<users/all> [a](b) _c_", "<users/all> [a](b) _c_")]
    public void A_name_becomes_neither_a_mention_nor_a_link(string format, string title, string sent)
    {
        JsonElement message = WithTitle(Enum.Parse<MessageFormat>(format), title);
        Assert.Equal($"Solved: {sent}. (reported by n2)", message.GetProperty(format == "Discord" ? "content" : "text").GetString());
    }

    [Fact]
    public void Teams_gets_each_line_as_plain_text()
    {
        JsonElement card = WithTitle(MessageFormat.Teams, "[open](http://a.example)\n\n1. _a_").GetProperty("attachments")[0].GetProperty("content");
        Assert.Equal(["Solved: [open](http://a.example)", "1. _a_. (reported by n2)"], card.GetProperty("body").EnumerateArray().Select(TextRunOf));
    }

    [Theory]
    [InlineData("", "_")]
    [InlineData("a", "_")]
    [InlineData("", "😀")]
    [InlineData("a", "😀")]
    public void Discord_gets_at_most_2000_characters_with_the_escapes(string start, string repeated)
    {
        string title = start + string.Concat(Enumerable.Repeat(repeated, 1500));
        string content = WithTitle(MessageFormat.Discord, title).GetProperty("content").GetString()!;
        Assert.Equal((2000, '…'), (content.Length, content[^1]));
    }

    [Fact]
    public void Members_with_different_names_for_their_cluster_send_the_same_name()
    {
        MemberView[] members =
            [new() { MemberId = 3, ClusterName = "prod" }, new() { MemberId = 1 }, new() { MemberId = 2, ClusterName = "production" }];
        Assert.All(
            members,
            member => Assert.Equal("production", Reporter.Of(new ClusterView(1, member.MemberId, members, [], []), "").ClusterName));
    }

    [Fact]
    public void Only_a_solved_finding_is_called_solved()
    {
        foreach (FindingEnd end in Enum.GetValues<FindingEnd>())
        {
            var message = JsonElement.Parse(
                MessageWriter.Write(MessageFormat.Json, new FindingNotice(Finding, end), Second, DateTimeOffset.UnixEpoch));
            Assert.Equal("over", message.GetProperty("state").GetString());
            Assert.StartsWith(end == FindingEnd.Solved ? "Solved: " : "No longer reported: ", message.GetProperty("text").GetString(), StringComparison.Ordinal);
        }
    }

    private static JsonElement Solved(MessageFormat format, string cluster) =>
        JsonElement.Parse(MessageWriter.Write(
            format, new FindingNotice(Finding, FindingEnd.Solved), Second with { ClusterName = cluster }, DateTimeOffset.UnixEpoch));

    private static bool Accepts(MessageFormat form, JsonElement message) => form switch
    {
        MessageFormat.Slack => Has(message, "text") && !message.GetProperty("text").GetString()!.Contains('<', StringComparison.Ordinal),
        MessageFormat.GoogleChat => Has(message, "text"),
        MessageFormat.Discord => Has(message, "content", "allowed_mentions") && message.GetProperty("content").GetString()!.Length is > 0 and <= 2000,
        MessageFormat.Teams => Has(message, "type", "attachments") && message.GetProperty("type").GetString() == "message" && message.GetProperty("attachments").EnumerateArray().All(IsCard),
        MessageFormat.Alertmanager => message.EnumerateArray().All(alert =>
            (Has(alert, "labels", "annotations") || (Has(alert, "labels", "annotations", "startsAt", "endsAt")
                && alert.GetProperty("startsAt").GetDateTimeOffset() <= alert.GetProperty("endsAt").GetDateTimeOffset()))
            && IsTexts(alert.GetProperty("labels")) && IsTexts(alert.GetProperty("annotations"))
            && alert.GetProperty("labels").TryGetProperty("alertname", out _)),
        _ => Has(message, "text", "state", "level", "code", "subject", "title", "cause", "next_step", "member", "cluster_uid", "time"),
    };

    private static bool IsCard(JsonElement attachment) =>
        attachment.GetProperty("contentType").GetString() == "application/vnd.microsoft.card.adaptive"
        && Has(attachment.GetProperty("content"), "$schema", "type", "version", "body")
        && attachment.GetProperty("content").GetProperty("type").GetString() == "AdaptiveCard"
        && attachment.GetProperty("content").GetProperty("body").EnumerateArray().All(block => TextRunOf(block).Length > 0);

    private static string TextRunOf(JsonElement block)
    {
        Assert.Equal("RichTextBlock", block.GetProperty("type").GetString());
        JsonElement run = Assert.Single(block.GetProperty("inlines").EnumerateArray());
        Assert.Equal("TextRun", run.GetProperty("type").GetString());
        return run.GetProperty("text").GetString()!;
    }

    private static JsonElement WithTitle(MessageFormat format, string title) => JsonElement.Parse(MessageWriter.Write(
        format, new FindingNotice(Finding with { Title = title }, FindingEnd.Solved), Second, DateTimeOffset.UnixEpoch));

    private static bool IsTexts(JsonElement values) => values.EnumerateObject().All(value => value.Value.ValueKind == JsonValueKind.String);

    /// <summary>Exactly these fields, in any order.</summary>
    private static bool Has(JsonElement message, params string[] names) =>
        message.ValueKind == JsonValueKind.Object && message.EnumerateObject().Select(field => field.Name).Order(StringComparer.Ordinal).SequenceEqual(names.Order(StringComparer.Ordinal));
}
