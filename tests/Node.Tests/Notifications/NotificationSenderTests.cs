using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Notifications;
using WebEtcd.Node.Options;
using WebEtcd.Node.Tests.Consensus;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Observation;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Notifications;

public sealed class NotificationSenderTests
{
    private static readonly FindingNotice s_notice =
        new(new Finding(FindingLevel.Error, FindingCodes.NoQuorum, "No quorum", "Two are gone.", "Start them."));

    private static readonly Reporter s_reporter = new("n1", "00c1");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(-10)]
    [InlineData(10)]
    public async Task An_alert_fires_and_ends_by_the_clock_of_the_receiver(int minutesAhead)
    {
        await using FakeReceiver receiver = await FakeReceiver.StartAsync();
        var time = new ManualTime { WallOffset = receiver.Date.AddMinutes(minutesAhead) - DateTimeOffset.UnixEpoch };
        using NotificationSender sender = new(receiver.Url("/api/v2/alerts"), MessageFormat.Alertmanager, time, NullLogger.Instance);
        await sender.SendOnceAsync(s_notice, s_reporter, Cancellation);
        Assert.Equal(["labels", "annotations"], receiver.Requests.Last().Json[0].EnumerateObject().Select(field => field.Name));

        time.Advance(TimeSpan.FromSeconds(30));
        await sender.SendOnceAsync(new FindingNotice(s_notice.Finding, FindingEnd.Solved), s_reporter, Cancellation);
        Assert.Equal(receiver.Date.AddSeconds(30), receiver.Requests.Last().Json[0].GetProperty("endsAt").GetDateTimeOffset());

        await sender.SendOnceAsync(s_notice, s_reporter, Cancellation);
        Assert.Equal(receiver.Date.AddMinutes(5), receiver.Requests.Last().Json[0].GetProperty("endsAt").GetDateTimeOffset());
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_solved_alert_ends_in_the_past_while_the_clock_of_the_receiver_is_unknown()
    {
        await using FakeReceiver receiver = await FakeReceiver.StartAsync();
        var time = new ManualTime { WallOffset = receiver.Date.AddYears(1) - DateTimeOffset.UnixEpoch };
        using NotificationSender sender = new(receiver.Url("/api/v2/alerts"), MessageFormat.Alertmanager, time, NullLogger.Instance);
        await sender.SendOnceAsync(new FindingNotice(s_notice.Finding, FindingEnd.Solved), s_reporter, Cancellation);
        Assert.Equal(DateTimeOffset.UnixEpoch, receiver.Requests.Last().Json[0].GetProperty("endsAt").GetDateTimeOffset());
    }

    [Fact]
    public async Task A_rejected_message_is_sent_again()
    {
        await using FakeReceiver chat = await FakeReceiver.StartAsync();
        chat.FirstStatuses.Enqueue(503);
        using NotificationSender sender = new(chat.Url("/hook"), MessageFormat.Json, TimeProvider.System, NullLogger.Instance)
        {
            RetryDelays = [TimeSpan.Zero, TimeSpan.Zero],
        };
        Assert.True((await sender.SendAsync(s_notice, s_reporter, Cancellation)).IsAccepted);
        Assert.Equal(2, chat.Requests.Count);
        JsonElement message = chat.Requests.Last().Json;
        Assert.Equal("No quorum. Two are gone. What to do: Start them. (reported by n1)", message.GetProperty("text").GetString());
        Assert.Equal(("begins", "error"), (message.GetProperty("state").GetString(), message.GetProperty("level").GetString()));
        Assert.True(sender.AddTo(new MemberView()) is { NotifiedAt: not null, NotificationFailure: "" });
    }

    [Theory]
    [InlineData(200, "Accepted", true)]
    [InlineData(303, "", true)]
    [InlineData(200, """{"ok":false}""", false)]
    [InlineData(200, "Microsoft Teams endpoint returned HTTP error 429", false)]
    [InlineData(308, "", false)]
    [InlineData(503, "<html>", false)]
    public void Only_an_unclear_answer_prevents_the_next_attempt(int status, string body, bool mayHaveArrived) =>
        Assert.Equal(mayHaveArrived, AnswerRules.MayHaveArrived(status, body));

    [Fact]
    public async Task A_redirect_is_a_failure_and_is_not_followed()
    {
        await using FakeReceiver chat = await FakeReceiver.StartAsync();
        using NotificationSender sender = new(chat.Url("/s3cret"), MessageFormat.Json, TimeProvider.System, NullLogger.Instance);
        foreach (int status in new[] { 301, 302, 303, 307, 308 })
        {
            chat.FirstStatuses.Enqueue(status);
            NotificationResult delivery = await sender.SendOnceAsync(s_notice, s_reporter, Cancellation);
            Assert.Equal($"it answered with status {status}, a redirect. Give --notify-url the final address", delivery.Problem);
            Assert.Equal($"Location: {chat.Url("/")}…", delivery.Answer);
        }

        Assert.All(chat.Requests, request => Assert.Equal("/s3cret", request.Target));
        Assert.Contains("The first of them was “No quorum”", sender.AddTo(new MemberView()).NotificationFailure, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_password_is_sent_and_no_secret_is_shown_even_if_the_receiver_repeats_it()
    {
        await using FakeReceiver chat = await FakeReceiver.StartAsync();
        string basic = Convert.ToBase64String(Encoding.UTF8.GetBytes("etcd:hunter2@ä+:x"));
        chat.Status = 404;
        chat.Body = $"Cannot POST /hooks/T0KEN77?sig=a1b2c3%2Fd4e5f6 \u001b[2J\r\nsig: a1b2c3\\/d4e5f6, {basic}, HUNTER2&#64; "
            + new string('x', 200_000);
        CapturedLogs logs = new();
        Uri url = chat.Url("/hooks/T0KEN77?sig=a1b2c3%2Fd4e5f6", login: "etcd:hunter2%40%C3%A4+:x@");
        using NotificationSender sender = new(url, MessageFormat.Json, TimeProvider.System, logs);

        NotificationResult delivery = await sender.SendOnceAsync(s_notice, s_reporter, Cancellation);

        ReceivedRequest request = Assert.Single(chat.Requests);
        Assert.Equal(("/hooks/T0KEN77?sig=a1b2c3%2Fd4e5f6", $"Basic {basic}"), (request.Target, request.Authorization));
        Assert.StartsWith("Cannot POST *** [2J sig: ***\\/***, ***", delivery.Answer, StringComparison.Ordinal);
        Assert.InRange(delivery.Answer.Length, 400, 501);
        string shown = $"{delivery} {sender.AddTo(new MemberView()).NotificationFailure} {Assert.Single(logs.Lines).Text}";
        Assert.All(
            ["hunter2", "T0KEN77", "a1b2c3", "d4e5f6", basic[..12]],
            secret => Assert.DoesNotContain(secret, shown, StringComparison.OrdinalIgnoreCase));
    }

    [Theory]
    [InlineData("https://discord.com/api/webhooks/1/x", "?wait=true")]
    [InlineData("https://discord.com/api/webhooks/1/x?thread_id=2", "?thread_id=2&wait=true")]
    [InlineData("https://discord.com/api/webhooks/1/x?wait=true", "?wait=true")]
    public void Discord_is_asked_to_confirm(string url, string query) =>
        Assert.Equal(query, new ReceiverAddress(new Uri(url), MessageFormat.Discord).Target.Query);

    [Theory]
    [InlineData("Slack", 200, "ok", true)]
    [InlineData("Slack", 200, """{"ok":true}""", true)]
    [InlineData("Slack", 200, """{"ok":false,"error":"channel_not_found"}""", false)]
    [InlineData("Slack", 200, "no_service", false)]
    [InlineData("Slack", 200, """{"success":false}""", false)]
    [InlineData("Teams", 202, "", true)]
    [InlineData("Teams", 200, "1", true)]
    [InlineData("Teams", 200, "Microsoft Teams endpoint returned HTTP error 429", false)]
    [InlineData("Discord", 200, """{"id":"1","content":"<html>"}""", true)]
    [InlineData("GoogleChat", 200, """{"name":"spaces/a/messages/b"}""", true)]
    [InlineData("Alertmanager", 200, "", true)]
    [InlineData("Alertmanager", 400, "\"start time must be before end time\"", false)]
    [InlineData("Json", 201, "Thank you", true)]
    [InlineData("Json", 200, "<!DOCTYPE html><title>Sign in</title>", false)]
    [InlineData("Json", 200, "Webhook message delivery failed with error: 413", false)]
    [InlineData("Json", 200, """{"code":19002,"msg":"params error"}""", false)]
    [InlineData("Json", 200, """{"code":0,"msg":"success"}""", true)]
    [InlineData("Json", 200, """{"code":200,"msg":"success"}""", true)]
    [InlineData("Json", 200, """{"errcode":40008,"errmsg":"invalid message type"}""", false)]
    [InlineData("Json", 200, """{"errcode":0,"errmsg":"ok"}""", true)]
    [InlineData("Json", 200, """{"code":"no-quorum","msg":"an echo"}""", true)]
    public void Only_an_acceptance_counts(string format, int status, string body, bool isAccepted) =>
        Assert.Equal(isAccepted, AnswerRules.FindProblem(Enum.Parse<MessageFormat>(format), status, body) is null);
}
