using System.Net;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using WebEtcd.Node.Api.Rest;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Rest;

/// <summary><c>/api/v1/follow</c> and the paths below it.</summary>
public sealed class FollowRoutesTests
{
    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_node_that_follows_no_cluster_says_so()
    {
        await using WebApplication app = await StartAsync(null);
        using HttpClient client = ClientOf(app);

        using HttpResponseMessage response = await client.GetAsync("/api/v1/follow");

        Assert.Equal(HttpStatusCode.NotFound, response.StatusCode);
        Assert.Contains("--follow", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_status_has_lag_and_last_comparison()
    {
        await using WebApplication app = await StartAsync(new FakeFollow());
        using HttpClient client = ClientOf(app);

        JsonElement status = await client.GetFromJsonAsync<JsonElement>("/api/v1/follow");

        Assert.Equal("taking-over", status.GetProperty("phase").GetString());
        Assert.Equal(4, status.GetProperty("lag").GetInt64());
        Assert.True(status.GetProperty("lastComparison").GetProperty("equal").GetBoolean());
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Steps_of_a_takeover_arrive_one_by_one()
    {
        FakeFollow follow = new();
        await using WebApplication app = await StartAsync(follow);
        using HttpClient client = ClientOf(app);

        using HttpRequestMessage request = new(HttpMethod.Post, "/api/v1/follow/take-over?fence");
        using HttpResponseMessage response = await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead).Soon();
        using StreamReader lines = new(await response.Content.ReadAsStreamAsync());
        Assert.Equal("""{"step":"Fence the source","state":"running","detail":""}""", await lines.ReadLineAsync().Soon());
        follow.SecondStep.SetResult();
        Assert.Equal("""{"step":"Fence the source","state":"done","detail":"refuses writes"}""", await lines.ReadLineAsync().Soon());
        Assert.Null(await lines.ReadLineAsync().Soon());
        Assert.Equal(new TakeOverOptions(IsDryRun: false, FencesSource: true, AcceptsLostSource: false), follow.Options);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("", null)]
    [InlineData("?fence=", null)]
    [InlineData("?withoutSource=", null)]
    [InlineData("?dryRun=false&withoutSource=false", null)]
    [InlineData("?fence=true", true)]
    [InlineData("?fence=false", false)]
    [InlineData("?withoutSource", false)]
    [InlineData("?dryRun", false)]
    public async Task A_takeover_needs_a_choice_about_the_source(string query, bool? fences)
    {
        FakeFollow follow = new();
        follow.SecondStep.SetResult();
        await using WebApplication app = await StartAsync(follow);
        using HttpClient client = ClientOf(app);

        using HttpResponseMessage response = await client.PostAsync("/api/v1/follow/take-over" + query, null);

        Assert.Equal((fences is null ? HttpStatusCode.BadRequest : HttpStatusCode.OK, fences), (response.StatusCode, follow.Options?.FencesSource));
    }

    [Fact]
    public async Task A_refusal_is_a_problem_with_its_reason()
    {
        await using WebApplication app = await StartAsync(new FakeFollow());
        using HttpClient client = ClientOf(app);

        using HttpResponseMessage response = await client.PostAsync("/api/v1/follow/return", null);

        Assert.False(response.IsSuccessStatusCode);
        Assert.Contains("has accepted writes", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        using HttpResponseMessage unknown = await client.PostAsync("/api/v1/follow/none", null);
        Assert.Equal(HttpStatusCode.NotFound, unknown.StatusCode);
    }

    private static HttpClient ClientOf(WebApplication app) => new() { BaseAddress = new Uri(app.Urls.First()), Timeout = Patience.Long };

    private static async Task<WebApplication> StartAsync(IFollowService? follow)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        builder.Services
            .AddSingleton<IKeyValueService, FakeKeyValueService>()
            .AddSingleton(UnusedService.Of<IKeyBrowserService>())
            .AddSingleton(UnusedService.Of<IChangeLogService>())
            .AddSingleton<ILeaseService, FakeLeaseService>()
            .AddSingleton<IWatchService, FakeWatchService>()
            .AddRestApiWithoutNode();
        if (follow is not null)
        {
            builder.Services.AddSingleton(follow);
        }

        WebApplication app = builder.Build();
        app.UseUndecodedPaths();
        app.RequireDeclaredStatuses();
        app.UseRestApi();
        await app.StartAsync();
        return app;
    }

    private sealed class FakeFollow : IFollowService
    {
        private static readonly HistoryComparison Equal = new(DateTimeOffset.UnixEpoch, 5, 7, 7);

        public FollowStatus Current { get; } = new(FollowPhase.TakingOver, "http://etcd:2379", 6, 10, DateTimeOffset.UnixEpoch, null, 0, Equal, null);

        public TaskCompletionSource SecondStep { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TakeOverOptions? Options { get; private set; }

        public Task<HistoryComparison> CompareAsync(CallContext call) => Task.FromResult(Equal);

        public async IAsyncEnumerable<TakeOverStep> TakeOverAsync(TakeOverOptions options, CallContext call)
        {
            Options = options;
            yield return new TakeOverStep("Fence the source", TakeOverStepState.Running, "");
            await SecondStep.Task;
            yield return new TakeOverStep("Fence the source", TakeOverStepState.Done, "refuses writes");
        }

        public Task ReturnToSourceAsync(CallContext call) => throw new EtcdException(StatusCode.FailedPrecondition, "etcdserver: not possible: it has accepted writes");
    }
}
