using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using WebEtcd.Node.Notifications;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Node.Tests.Notifications;

/// <summary>A receiver of notifications on loopback, whose answer the test sets.</summary>
internal sealed class FakeReceiver(WebApplication app) : IAsyncDisposable
{
    public ConcurrentQueue<ReceivedRequest> Requests { get; } = new();

    /// <summary>The statuses of the next answers. <see cref="Status"/> follows them.</summary>
    public ConcurrentQueue<int> FirstStatuses { get; } = new();

    public int Status { get; set; } = StatusCodes.Status200OK;

    public string Body { get; set; } = "";

    /// <summary>The time in the Date header of each answer.</summary>
    public DateTimeOffset Date { get; } = new(2030, 1, 31, 14, 0, 0, TimeSpan.Zero);

    public static async Task<FakeReceiver> StartAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        WebApplication app = builder.Build();
        app.Urls.Add("http://127.0.0.1:0");
        var receiver = new FakeReceiver(app);
        app.Run(receiver.AnswerAsync);
        await app.StartAsync();
        return receiver;
    }

    public Uri Url(string path, string login = "") => new($"http://{login}{new Uri(app.Urls.Single()).Authority}{path}");

    public ValueTask DisposeAsync() => app.DisposeAsync();

    private async Task AnswerAsync(HttpContext http)
    {
        using var reader = new StreamReader(http.Request.Body);
        string target = http.Request.Path + http.Request.QueryString;
        IHeaderDictionary headers = http.Request.Headers;
        Requests.Enqueue(new ReceivedRequest(target, headers.Authorization.ToString(), headers.UserAgent.ToString(), await reader.ReadToEndAsync()));
        http.Response.StatusCode = FirstStatuses.TryDequeue(out int status) ? status : Status;
        http.Response.Headers.Location = Url("/moved" + target).ToString();
        http.Response.GetTypedHeaders().Date = Date;
        await http.Response.WriteAsync(Body);
    }
}

internal sealed record ReceivedRequest(string Target, string Authorization, string UserAgent, string Body)
{
    public JsonElement Json => JsonElement.Parse(Body);
}

/// <summary>The view of a single leading member, with the results of its notifications.</summary>
internal sealed class LoneObserver(NotificationSender sender, TimeProvider time) : IClusterObserver
{
    private static readonly MemberView s_member = new()
    {
        MemberId = 1,
        Name = "n1",
        Reachable = true,
        SendsNotifications = true,
        Raft = new RaftView { Role = "leader", LeaderId = 1, Term = 2 },
    };

    public ClusterView Current => new(1, 1, [sender.AddTo(s_member with { ObservedAt = time.GetUtcNow() })], [], []);

    public ClusterSubscription Subscribe() => throw new NotSupportedException();
}
