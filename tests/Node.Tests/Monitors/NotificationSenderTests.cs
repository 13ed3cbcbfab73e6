using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Monitors;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Findings;

namespace WebEtcd.Node.Tests.Monitors;

public sealed class NotificationSenderTests
{
    [Fact]
    public async Task A_rejected_message_is_sent_again()
    {
        List<JsonElement> received = [];
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        await using WebApplication chat = builder.Build();
        chat.Urls.Add("http://127.0.0.1:0");
        chat.MapPost("/hook", async (HttpContext http) =>
        {
            received.Add(await JsonSerializer.DeserializeAsync<JsonElement>(http.Request.Body));
            http.Response.StatusCode = received.Count == 1 ? StatusCodes.Status503ServiceUnavailable : StatusCodes.Status200OK;
        });
        await chat.StartAsync(TestContext.Current.CancellationToken);
        using NotificationSender sender = new(new HttpClient(), new Uri(chat.Urls.Single() + "/hook"), MessageFormat.Json, TimeProvider.System, NullLogger.Instance);
        Finding finding = new(FindingLevel.Error, FindingCodes.NoQuorum, "No quorum", "Two are gone.", "Start them.");
        await sender.SendAsync(new FindingNotice(finding), "n1", TestContext.Current.CancellationToken);
        Assert.Equal(2, received.Count);
        Assert.Equal("No quorum. Two are gone. What to do: Start them. (reported by n1)", received[1].GetProperty("text").GetString());
        Assert.Equal(("begins", "error"), (received[1].GetProperty("state").GetString(), received[1].GetProperty("level").GetString()));
    }
}
