using Microsoft.Extensions.Primitives;
using WebEtcd.Node.Metrics;
using WebEtcd.Node.Options;
using WebEtcd.Node.Services.Members;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Api.Operations;

/// <summary>Maps the endpoints for operators and load balancers: version, health and metrics.</summary>
internal static class OperationsExtensions
{
    /// <summary>
    /// Maps <c>/version</c>, <c>/health</c>, <c>/livez</c> and <c>/readyz</c>. Also <c>/metrics</c> and <see cref="LogLevelEndpoint.Path"/>, if the
    /// container has a <see cref="MetricsPage"/> and an <see cref="INodeLogService"/>. Needs an <see cref="INodeHealth"/>.
    /// </summary>
    public static IEndpointRouteBuilder MapOperations(this IEndpointRouteBuilder endpoints)
    {
        INodeHealth node = endpoints.ServiceProvider.GetRequiredService<INodeHealth>();
        OperationsOptions options = endpoints.ServiceProvider.GetService<OperationsOptions>() ?? new OperationsOptions();
        HealthChecks checks = new(node);
        endpoints.Map("/version", http => WriteVersionAsync(http, node));
        endpoints.Map("/health", new HealthEndpoint(node, options, endpoints.ServiceProvider.GetService<HealthCounts>() ?? new HealthCounts()).InvokeAsync);
        if (endpoints.ServiceProvider.GetService<MetricsPage>() is { } metrics)
        {
            endpoints.Map("/metrics", new MetricsEndpoint(metrics).InvokeAsync);
        }

        if (endpoints.ServiceProvider.GetService<INodeLogService>() is { } logs)
        {
            ILogger<LogLevelEndpoint> logger = endpoints.ServiceProvider.GetRequiredService<ILogger<LogLevelEndpoint>>();
            endpoints.Map(LogLevelEndpoint.Path, new LogLevelEndpoint(logs, logger).InvokeAsync);
        }

        MapProbe(endpoints, "/livez", new ProbeEndpoint(checks.Live, options));
        MapProbe(endpoints, "/readyz", new ProbeEndpoint(checks.Ready, options));
        return endpoints;
    }

    private static void MapProbe(IEndpointRouteBuilder endpoints, string path, ProbeEndpoint probe)
    {
        endpoints.Map(path, probe.InvokeAllAsync);
        endpoints.Map(path + "/{check}", probe.InvokeOneAsync);
    }

    private static async Task WriteVersionAsync(HttpContext http, INodeHealth node)
    {
        if (!await PlainText.RequireGetAsync(http))
        {
            return;
        }

        http.Response.Headers[ApiVersion.Header] = ApiVersion.WebEtcd;
        string body = $"{{\"etcdserver\":\"{ApiVersion.EtcdServer}\",\"etcdcluster\":\"{node.ClusterVersion ?? ApiVersion.NotDecided}\"}}";
        await PlainText.WriteAsync(http, StatusCodes.Status200OK, body, "application/json");
    }
}

/// <summary>The checks behind <c>/livez</c> and <c>/readyz</c>, as etcd names them.</summary>
internal sealed class HealthChecks
{
    public const string NonLearner = "non_learner";

    private readonly INodeHealth _node;

    public HealthChecks(INodeHealth node)
    {
        _node = node;
        HealthCheck serializable = new("serializable_read", node.SerializableReadAsync);
        Live = [serializable];
        Ready =
        [
            new HealthCheck("data_corruption", _ => FailIf(HasAlarm(AlarmType.Corrupt), "alarm activated: CORRUPT")),
            serializable,
            new HealthCheck("linearizable_read", node.LinearizableReadAsync),
            new HealthCheck(NonLearner, _ => FailIf(node.IsLearner, "not supported for learner")),
            new HealthCheck("peer_connections", _ => FailIfAwaiting(node.FindAwaitedVoters())) { IsListedWhenOk = false },
        ];
    }

    /// <summary>Checks whether the process works. If a check fails, a restart may help.</summary>
    public IReadOnlyList<HealthCheck> Live { get; }

    /// <summary>Checks whether the member can serve clients.</summary>
    public IReadOnlyList<HealthCheck> Ready { get; }

    private bool HasAlarm(AlarmType type) => _node.Alarms.Any(alarm => alarm.Alarm == type);

    private static ValueTask FailIfAwaiting(IReadOnlyList<ulong> voters) =>
        FailIf(voters.Count > 0, $"not yet connected both ways with member {string.Join(", ", voters.Select(id => $"{id:x}"))}; DNS may have an old address");

    private static ValueTask FailIf(bool hasFailed, string reason) =>
        hasFailed ? ValueTask.FromException(new InvalidOperationException(reason)) : ValueTask.CompletedTask;
}

/// <summary>Serves <c>/livez</c> or <c>/readyz</c>, and a path below it for each check.</summary>
internal sealed class ProbeEndpoint(IReadOnlyList<HealthCheck> checks, OperationsOptions options)
{
    public Task InvokeAllAsync(HttpContext http)
    {
        StringValues excluded = http.Request.Query["exclude"];
        return RespondAsync(http, checks.Where(check => !excluded.Contains(check.Name)));
    }

    public Task InvokeOneAsync(HttpContext http)
    {
        string name = (string)http.Request.RouteValues["check"]!;
        HealthCheck? check = checks.FirstOrDefault(check => check.Name == name);
        return check is null ? PlainText.WriteErrorAsync(http, StatusCodes.Status404NotFound, "404 page not found") : RespondAsync(http, [check]);
    }

    private async Task RespondAsync(HttpContext http, IEnumerable<HealthCheck> selectedChecks)
    {
        if (!await PlainText.RequireGetAsync(http))
        {
            return;
        }

        HealthReport report = await HealthReport.RunAsync(selectedChecks, options.CheckTimeout, http.RequestAborted);
        if (!report.IsHealthy)
        {
            await PlainText.WriteErrorAsync(http, StatusCodes.Status503ServiceUnavailable, report.Text);
            return;
        }

        http.Response.Headers.XContentTypeOptions = "nosniff";
        string details = http.Request.Query.ContainsKey("verbose") ? report.Text : "";
        await PlainText.WriteAsync(http, StatusCodes.Status200OK, details + "ok\n");
    }
}

/// <summary>Settings of the health endpoints.</summary>
internal sealed class OperationsOptions
{
    /// <summary>Time limit of a health check. The default is 7 s: etcd's limit of 5 s and two election timeouts.</summary>
    public TimeSpan CheckTimeout { get; set; } = TimeSpan.FromSeconds(7);
}

/// <summary>Serves <c>/metrics</c> in Prometheus' text format.</summary>
internal sealed class MetricsEndpoint(MetricsPage page)
{
    public async Task InvokeAsync(HttpContext http)
    {
        http.Response.ContentType = MetricWriter.ContentType;
        if (HttpMethods.IsHead(http.Request.Method))
        {
            return;
        }

        page.Write(http.Response.BodyWriter);
        await http.Response.BodyWriter.FlushAsync(http.RequestAborted);
    }
}
