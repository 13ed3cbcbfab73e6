using System.Net;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.OpenApi;
using Swashbuckle.AspNetCore.Swagger;
using WebEtcd.Node.Api.Gateway;
using WebEtcd.Node.Api.Rest;
using WebEtcd.Node.Api.Rest.Routing;
using WebEtcd.Node.Notifications;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Rest;

/// <summary>How calls of <c>/api/v1</c> find their route, and what the routes declare.</summary>
public sealed class RoutingTests
{
    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("GET", "KEYS/a", 404, "no_such_path", null)]
    [InlineData("GET", "k%65ys/a", 404, "no_such_path", null)]
    [InlineData("GET", "../v1/keys/a", 404, "no_such_path", null)]
    [InlineData("POST", "txn/", 404, "no_such_path", null)]
    [InlineData("GET", "txn/a", 404, "no_such_path", null)]
    [InlineData("GET", "txn", 405, "wrong_method", "POST")]
    [InlineData("POST", "keys/a", 405, "wrong_method", "GET, HEAD, PUT, DELETE")]
    [InlineData("PUT", "leases/7/renew", 405, "wrong_method", "GET, POST, DELETE")]
    [InlineData("GET", "leases/7/renew", 404, "no_such_path", null)]
    [InlineData("POST", "leases/7/RENEW", 404, "no_such_path", null)]
    [InlineData("POST", "leases/7/renew/", 404, "no_such_path", null)]
    [InlineData("POST", "leases/renew", 404, "no_such_path", null)]
    [InlineData("GET", "leases/7/?keys=false", 404, "no_such_path", null)]
    [InlineData("DELETE", "leases", 404, "no_such_path", null)]
    [InlineData("POST", "leases/a/b/renew", 400, "bad_lease", null)]
    [InlineData("POST", "leases/x%2Frenew", 400, "bad_lease", null)]
    [InlineData("GET", "leases/%zz", 400, "bad_encoding", null)]
    [InlineData("GET", "leases?key=7", 400, "bad_parameter", null)]
    [InlineData("PUT", "keys/a?tll=1", 400, "bad_parameter", null)]
    [InlineData("DELETE", "tokens/", 400, "bad_request", null)]
    [InlineData("GET", "tokens/a", 404, "no_such_path", null)]
    public async Task A_call_that_fits_no_route_is_refused_as_in_released_versions(
        string method, string path, int status, string code, string? allowed)
    {
        await using WebApplication app = await StartAsync(new CapturedLogs());

        using HttpResponseMessage answer = await SendAsync(app, method, path);

        var problem = JsonElement.Parse(await answer.Content.ReadAsStringAsync());
        Assert.Equal((status, code), ((int)answer.StatusCode, problem.GetProperty("code").GetString()));
        Assert.Equal(allowed ?? "", string.Join(", ", answer.Content.Headers.Allow));
    }

    [Theory]
    [InlineData("PUT", "keys/a?x", "known are key, ttl, lease.")]
    [InlineData("GET", "leases?x", "known are limit, cursor.")]
    [InlineData("POST", "txn?x", "this path takes none.")]
    public async Task An_unknown_parameter_is_refused_with_those_that_the_route_declares(string method, string path, string known)
    {
        await using WebApplication app = await StartAsync(new CapturedLogs());

        using HttpResponseMessage answer = await SendAsync(app, method, path);

        var problem = JsonElement.Parse(await answer.Content.ReadAsStringAsync());
        Assert.Equal($"The parameter 'x' is not known here; {known}", problem.GetProperty("detail").GetString());
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("PUT", "keys/hush/../%2F%FF/renew", "/api/v1/keys/*")]
    [InlineData("POST", "keys/hush", "/api/v1/keys/*")]
    [InlineData("POST", "leases/hush/renew", "/api/v1/leases/*/renew")]
    [InlineData("GET", "hush/hush", "/api/v1")]
    public async Task The_router_sees_no_key(string method, string path, string seen)
    {
        CapturedLogs logs = new();
        await using WebApplication app = await StartAsync(logs);

        using HttpResponseMessage answer = await SendAsync(app, method, path);

        Assert.Contains(logs.Lines, line => line.Text.Contains($"request path '{seen}'", StringComparison.Ordinal));
        Assert.DoesNotContain(logs.Lines, line => line.Text.Contains("hush", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Each_operation_has_what_a_generated_client_needs()
    {
        await using WebApplication app = await StartAsync(new CapturedLogs());

        OpenApiDocument document = app.Services.GetRequiredService<ISwaggerProvider>().GetSwagger(RestDescription.Document);

        Assert.Equal(["/api/v1/keys/{key}", "/api/v1/keys", "/api/v1/txn"], document.Paths.Keys.Take(3));
        Assert.Contains("/api/v1/follow/take-over", document.Paths.Keys);
        Assert.Contains("/api/v1/notify-test", document.Paths.Keys);
        Assert.All(document.Paths, static path => Assert.All(path.Value.Operations!.Values, operation =>
        {
            Assert.NotEmpty(operation.OperationId ?? "");
            Assert.Contains(operation.Responses!.Keys, static status => status.StartsWith('2'));
            IEnumerable<string> inPath = operation.Parameters!
                .Where(static one => one.In == ParameterLocation.Path)
                .Select(static one => $"{{{one.Name}}}");
            Assert.Equal(path.Key.Split('/').Where(static segment => segment.StartsWith('{')), inPath);
        }));
    }

    /// <summary>Generated clients take the names of their classes and methods from these, so released ones must stay.</summary>
    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task The_operations_are_in_groups_with_keys_and_watches_first_and_keep_their_IDs()
    {
        string[] expected =
        [
            "Keys: checkKey deleteKey deleteKeyByQuery getValue listKeys putValue putValueByQuery runTransaction",
            "Watches: listWatchers listWatchersOfKey watch watchKey",
            "Changes: listChanges listChangesOfKey",
            "Leases: getLease grantLease listLeases renewLease revokeLease",
            "Files: exportFolder exportKeys importFolder importKeys",
            "Search: replaceInFolder replaceInKeys searchFolder searchKeys",
            "Backups: listBackups restore restoreFolder",
            "Runs: dismissRun finishRun listRuns undoRun",
            "Limits: getLimit listLimits removeLimit setLimit",
            "Cluster: getCluster listCopies listElections",
            "Monitoring: getSupportFile listBusiest listBusiestOfPrefix listFindings listSlowRequests sendTestNotification",
            "Following: compareHistories getFollowStatus returnToSource takeOver",
            "Access: changePassword createToken listTokens revokeToken",
        ];
        await using WebApplication app = await StartAsync(new CapturedLogs());

        OpenApiDocument document = app.Services.GetRequiredService<ISwaggerProvider>().GetSwagger(RestDescription.Document);

        ILookup<string?, string?> ids = OperationsOf(document)
            .ToLookup(static operation => Assert.Single(operation.Tags!).Name, static operation => operation.OperationId);
        Assert.Equal(expected, ids.Select(static group => $"{group.Key}: {string.Join(' ', group.Order(StringComparer.Ordinal))}"));
        Assert.Equal(document.Tags!.Select(static tag => tag.Name), ids.Select(static group => group.Key));
        Assert.All(document.Tags!, static tag => Assert.NotEmpty(tag.Description ?? ""));
    }

    [Fact]
    public async Task Each_operation_has_its_own_summary_of_one_line()
    {
        await using WebApplication app = await StartAsync(new CapturedLogs());

        OpenApiDocument document = app.Services.GetRequiredService<ISwaggerProvider>().GetSwagger(RestDescription.Document);

        string[] summaries = [.. OperationsOf(document).Select(static operation => operation.Summary ?? "")];
        Assert.Distinct(summaries);
        Assert.All(summaries, static summary => Assert.InRange(summary.Length, 1, 80));
    }

    private static IEnumerable<OpenApiOperation> OperationsOf(OpenApiDocument document) =>
        document.Paths.Values.SelectMany(static path => path.Operations!.Values);

    private static async Task<WebApplication> StartAsync(CapturedLogs logs)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders().AddProvider(logs).SetMinimumLevel(LogLevel.None);
        builder.Logging.AddFilter(typeof(RouteEndpoint).Namespace, LogLevel.Trace);
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        builder.Services
            .AddSingleton<IKeyValueService, FakeKeyValueService>()
            .AddSingleton(UnusedService.Of<IKeyBrowserService>())
            .AddSingleton(UnusedService.Of<IChangeLogService>())
            .AddSingleton(UnusedService.Of<ILeaseService>())
            .AddSingleton(UnusedService.Of<IFollowService>())
            .AddSingleton<FindingNotifier>(static _ => null!)
            .AddGatewayDescription()
            .AddRestApiWithoutNode();
        WebApplication app = builder.Build();
        app.UseUndecodedPaths();
        app.UseRestApi();
        await app.StartAsync();
        return app;
    }

    private static async Task<HttpResponseMessage> SendAsync(WebApplication app, string method, string path)
    {
        using HttpClient client = new() { Timeout = Patience.Long };
        UriCreationOptions exact = new() { DangerousDisablePathAndQueryCanonicalization = true };
        using HttpRequestMessage request = new(new HttpMethod(method), new Uri($"{app.Urls.First()}/api/v1/{path}", exact));
        return await client.SendAsync(request);
    }
}
