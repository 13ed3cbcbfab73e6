using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Api.Rest.Routing;
using WebEtcd.Shared.Protos.Watchers;
using WebEtcd.Shared.Services;
using static WebEtcd.Node.Api.Rest.Routing.RestParameter;

namespace WebEtcd.Node.Api.Rest;

/// <summary>Lists the watchers of keys, or waits until a revision has been sent to them.</summary>
internal sealed class WatchersRoute(IClientInspector inspector) : IRestRoutes
{
    private const int DefaultTimeoutSeconds = 10;
    private const int MaxNamedClients = 5;
    private static readonly long MaxTimeoutSeconds = (long)DeliveryWait.MaxTimeout.TotalSeconds;

    public static void Map(RouteGroupBuilder api)
    {
        api.WithMetadata(RouteTrait.EndsWhenServerStops);
        MapList(api, "/watchers/{key}", "listWatchersOfKey", PathKey())
            .WithSummary("Lists the watchers of a key, or waits until they were sent a revision.");
        MapList(api, "/watchers", "listWatchers", QueryKey("The watched key. By default, all keys."))
            .WithSummary("Lists the watchers of all keys, or of those named in the query.");
    }

    private static RouteHandlerBuilder MapList(RouteGroupBuilder api, string path, string name, RestParameter key) =>
        api.MapGet(path, (WatchersRoute route, RestCall call) => route.HandleAsync(call))
            .WithName(name)
            .WithDescription("Queries all members. With 'revision', waits until it is sent to the watchers, which may not have applied it yet.")
            .WithParameters(
                key,
                Flag("prefix", "Selects the watchers of all keys that begin with the key."),
                Number("revision", "Waits until all events up to this revision were handed to the watchers' connections.").Within(1),
                Number("from", "The first revision of a change that has several; by default 'revision'.").Within(1),
                Number("min", "Minimum number of watchers that must get the change; default 1.").Within(0),
                Number("timeout", $"Seconds to wait, 0 to {MaxTimeoutSeconds}; default {DefaultTimeoutSeconds}.").Within(0, MaxTimeoutSeconds))
            .WithResponse<KeyWatchersBody>("The watchers. Only root gets programs, addresses and users.")
            .WithResponse(
                "The wait has timed out. 'code' is not_sent, not_known or too_few_watchers.",
                [RestContent.Of<NotSentBody>(ProblemResponse.ContentType)],
                StatusCodes.Status409Conflict);

    private async Task HandleAsync(RestCall call)
    {
        KeyWatchersQuery query = QueryOf(call);
        KeyWatchersReport report = await inspector.FindWatchersAsync(query, call.Context);
        if (query.Wait is not { } wait || wait.IsMetBy(report))
        {
            await JsonResponse.WriteAsync(call.Http, new KeyWatchersBody(report));
            return;
        }

        ProblemBody problem = ProblemResponse.BodyOf(ProblemOf(report, wait, isOneKey: call.Key.Length > 0 && !call.IsPrefix));
        var body = new NotSentBody(problem.Title, problem.Status, problem.Code, problem.Detail, new KeyWatchersBody(report));
        await JsonResponse.WriteAsync(call.Http, body, problem.Status, ProblemResponse.ContentType);
    }

    /// <summary>Says everything that is missing. The code names the first reason.</summary>
    private static Problem ProblemOf(KeyWatchersReport report, DeliveryWait wait, bool isOneKey)
    {
        WatcherCounts counts = report.Counts;
        string known = report.UnknownMembers.Count > 0 ? "known " : "";
        string keys = isOneKey ? "this key ('prefix' selects a folder)" : "these keys";
        int receivers = counts.Sent + counts.Pending + report.Ended;
        List<string> sentences =
        [
            receivers == 0
                ? $"No {known}watcher gets a change of {keys} at revision {report.Revision}."
                : $"Revision {report.Revision} was sent to {counts.Sent} of {receivers} {known}watchers.",
        ];
        sentences.AddRange(PendingClients(report).Take(MaxNamedClients));
        sentences.AddRange(report.UnknownMembers.Select(static member => $"Member {member.Name} does not answer, so its watchers are not known."));
        AddCount(report.Ended, "Watchers that ended while they were pending");
        if (receivers < wait.MinSent)
        {
            sentences.Add($"The least number is {wait.MinSent} ('min').");
            AddCount(counts.StartedLater, "Watchers that begin after this revision");
            AddCount(counts.Unaffected, "Watchers with no event at this revision ('from' includes earlier ones)");
        }

        string code = report.Delivery switch
        {
            Delivery.Pending => "not_sent",
            Delivery.Unknown => "not_known",
            _ => "too_few_watchers",
        };
        return new Problem(StatusCodes.Status409Conflict, code, string.Join(' ', sentences));

        void AddCount(int count, string subject)
        {
            if (count > 0)
            {
                sentences.Add($"{subject}: {count}.");
            }
        }
    }

    private static IEnumerable<string> PendingClients(KeyWatchersReport report) =>
        from program in report.Programs ?? []
        from client in program.Clients
        where client.Counts.Pending > 0
        let name = program.Program.Length > 0 ? program.Program : "A client"
        let state = client.Counts.NotReading > 0 ? "does not read" : "is behind"
        select $"{name} at {client.Address} on {client.MemberName} {state}.";

    private static KeyWatchersQuery QueryOf(RestCall call)
    {
        QueryParameters parameters = call.Query;
        var query = new KeyWatchersQuery([new WatchedRange(call.RangeStart, call.RangeEnd)]);
        if (parameters.GetNumber("revision", 1, long.MaxValue) is not { } revision)
        {
            // A script that forgot the revision must not take the list for a finished wait.
            string? ofWait = Array.Find(["from", "min", "timeout"], parameters.Has);
            return ofWait is null ? query : throw QueryParameters.Invalid(ofWait, "needs 'revision'");
        }

        long seconds = parameters.GetSeconds("timeout", 0, MaxTimeoutSeconds) ?? DefaultTimeoutSeconds;
        return query with
        {
            Revision = revision,
            FromRevision = parameters.GetNumber("from", 1, revision) ?? 0,
            Wait = new DeliveryWait(TimeSpan.FromSeconds(seconds), (int)(parameters.GetNumber("min", 0, int.MaxValue) ?? 1)),
        };
    }
}
