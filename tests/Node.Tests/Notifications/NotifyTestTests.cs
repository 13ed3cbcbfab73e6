using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Cli;
using WebEtcd.Node.Api.Rest;
using WebEtcd.Node.Notifications;
using WebEtcd.Node.Options;
using WebEtcd.Node.Tests.Consensus;
using WebEtcd.Node.Tests.Rest;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Findings;

namespace WebEtcd.Node.Tests.Notifications;

/// <summary><c>webetcd notify-test</c>, through the REST API of a member with users.</summary>
public sealed class NotifyTestTests
{
    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Root_sends_a_test_message_now_and_then_and_sees_the_answer()
    {
        await using FakeReceiver chat = await FakeReceiver.StartAsync();
        await using AuthNode node = await TokenNode.StartAsync();
        ManualTime time = new();
        using NotificationSender sender = new(chat.Url("/s3cret"), MessageFormat.Json, time, NullLogger.Instance);
        using FindingNotifier notifier = new(sender, new LoneObserver(sender, time), new NoFindings(), () => "00c1", time);
        await using WebApplication api = await ServeAsync(node, notifier, time);
        async Task<string> RunAsync(params string[] flags)
        {
            await using StringWriter output = new();
            int code = await NotifyTestCommand.RunAsync(["--endpoints", api.Urls.Single(), .. flags], output, output);
            return $"{code} {output.ToString().Split(": ", 2)[1].Trim()}";
        }

        Assert.StartsWith("1 authentication is on", await RunAsync(), StringComparison.Ordinal);
        Assert.Equal("1 Only root may send a test message.", await RunAsync("--user=alice:apw"));
        Assert.Empty(chat.Requests);

        chat.Body = "stored";
        Assert.Equal("0 127.0.0.1 has accepted the test message, with status 200. Its answer: stored", await RunAsync("--user=root:rpw"));
        Assert.Equal("1 A member sends at most one test message in 5 seconds.", await RunAsync("--user=root:rpw"));
        Assert.Equal("test", Assert.Single(chat.Requests).Json.GetProperty("state").GetString());
        Assert.Matches(@"^WebEtcd/\d+\.\S+$", Assert.Single(chat.Requests).UserAgent);

        time.Advance(TimeSpan.FromSeconds(5));
        (chat.Status, chat.Body) = (404, "Cannot POST /s3cret");
        Assert.Equal(
            "1 The test message was not delivered to 127.0.0.1: it answered with status 404. Its answer: Cannot POST ***",
            await RunAsync("--user=root:rpw"));
    }

    private static async Task<WebApplication> ServeAsync(AuthNode node, FindingNotifier notifier, TimeProvider time)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddRestApiOf(node).AddSingleton(time).AddSingleton(notifier);
        WebApplication api = builder.Build();
        api.Urls.Add("http://127.0.0.1:0");
        api.UseUndecodedPaths();
        api.RequireDeclaredStatuses();
        api.UseRestApi();
        await api.StartAsync(TestContext.Current.CancellationToken);
        return api;
    }

    private sealed class NoFindings : IFindingSource
    {
        public IEnumerable<Finding> FindProblems() => [];
    }
}
