using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Api.Rest.Routing;
using WebEtcd.Node.Notifications;
using WebEtcd.Node.Services;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Api.Rest;

/// <summary>This member sends a test message. The caller chooses neither the address nor the text. It needs no quorum.</summary>
internal sealed class NotifyTestRoute(KeyReadBarrier barrier, ICallerService callers, TimeProvider time, FindingNotifier? notifier = null)
    : IRestRoutes
{
    /// <summary>A chat that gets too many messages would refuse the real ones.</summary>
    private const int MinSecondsBetween = 5;

    private readonly Lock _gate = new();
    private long? _sentAt;

    public static void Map(RouteGroupBuilder api)
    {
        api.DescribeOnlyWith<FindingNotifier>();
        api.MapPost("/notify-test", (NotifyTestRoute route, RestCall call) => route.HandleAsync(call))
            .WithName("sendTestNotification")
            .WithSummary("Sends a test message to this member's --notify-url.")
            .WithDescription("Only for root. 'webetcd notify-test' calls this.")
            .WithResponse<TestMessageBody>("The receiver's answer. If it has not accepted the message, the status is 502.");
    }

    private async Task HandleAsync(RestCall call)
    {
        await barrier.WaitForStateAsync(call.Context);
        if (callers.IsAuthenticationEnabled && !await callers.IsRootAsync(call.Context))
        {
            throw new ProblemException(403, "permission_denied", "Only root may send a test message.");
        }

        if (notifier is null)
        {
            throw new ProblemException(404, "no_notify_url", "This member was started without --notify-url, so it sends no notifications.");
        }

        if (!TryTakeTurn())
        {
            call.Http.Response.Headers.RetryAfter = $"{MinSecondsBetween}";
            throw new ProblemException(429, "too_much", $"A member sends at most one test message in {MinSecondsBetween} seconds.");
        }

        NotificationResult delivery = await notifier.TestAsync(call.Context.Cancellation);
        if (!delivery.IsAccepted)
        {
            string answer = delivery.Answer.Length > 0 ? $" Its answer: {delivery.Answer}" : "";
            throw new ProblemException(
                502, "not_delivered", $"The test message was not delivered to {delivery.Host}: {delivery.Problem}.{answer}");
        }

        await JsonResponse.WriteAsync(call.Http, new TestMessageBody(delivery.Host, delivery.Status, delivery.Answer));
    }

    private bool TryTakeTurn()
    {
        lock (_gate)
        {
            if (_sentAt is { } last && time.GetElapsedTime(last).TotalSeconds < MinSecondsBetween)
            {
                return false;
            }

            _sentAt = time.GetTimestamp();
            return true;
        }
    }
}
