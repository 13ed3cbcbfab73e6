using System.Security.Claims;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Node.Api.Hubs;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Security;

/// <summary>The streams of the public hub, for a caller whose named token or user ends.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class HubTokenTests
{
    [Theory]
    [InlineData(nameof(ClusterHub.ClusterEvents), "token")]
    [InlineData(nameof(ClusterHub.Metrics), "token")]
    [InlineData(nameof(ClusterHub.WatchKeys), "token")]
    [InlineData(nameof(ClusterHub.ClusterEvents), "user")]
    [InlineData(nameof(ClusterHub.Metrics), "user")]
    [InlineData(nameof(ClusterHub.WatchKeys), "user")]
    [InlineData(nameof(ClusterHub.ClusterEvents), "password")]
    [InlineData(nameof(ClusterHub.Metrics), "password")]
    [InlineData(nameof(ClusterHub.WatchKeys), "password")]
    public async Task A_stream_ends_with_its_token_user_or_password_and_says_why(string method, string ending)
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        await using AuthNode node = await TokenNode.StartAsync();
        CreatedToken token = await node.CreateTokenAsync("alice", "/app/");
        await using ServiceProvider services = new ServiceCollection().AddSingleton(node.Get<ICallerService>()).BuildServiceProvider();
        DefaultHttpContext http = new() { RequestServices = services };
        http.Request.Headers.Authorization = "Bearer " + (ending != "token" ? (await node.LoginAsync("alice", "apw")).Token : token.Secret);
        using ClusterHub hub = new(new OneChange(), node.Get<IWatchService>(), TimeProvider.System) { Context = new Caller(http) };
        IAsyncEnumerable<object> stream = method switch
        {
            nameof(ClusterHub.ClusterEvents) => hub.ClusterEvents(cancellation),
            nameof(ClusterHub.Metrics) => hub.Metrics(ClusterHub.MinIntervalMs, cancellation),
            _ => hub.WatchKeys(AuthNode.Bytes("/app/a").ToBase64(), null, 0, cancellation),
        };
        await using IAsyncEnumerator<object> items = stream.GetAsyncEnumerator(cancellation);
        Assert.True(await items.MoveNextAsync().AsTask().Soon());

        CallContext root = await node.LoginAsync("root", "rpw");
        await (ending switch
        {
            "user" => node.Auth.UserDeleteAsync(new() { Name = "alice" }, root).AsTask(),
            "password" => node.Auth.UserChangePasswordAsync(new() { Name = "alice", Password = "new" }, root).AsTask(),
            _ => node.RevokeAsync(token),
        });
        await node.PutAsync("/app/a", root);

        HubException end = await Assert.ThrowsAsync<HubException>(() => items.MoveNextAsync().AsTask().Soon());
        Assert.Equal(EtcdErrors.InvalidAuthToken.Message, end.Message);
    }

    [Fact]
    public async Task A_watch_ends_as_compacted_if_a_response_exceeds_the_free_memory()
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        await using AuthNode node = await TokenNode.StartAsync();
        CreatedToken token = await node.CreateTokenAsync("alice", "/app/");
        var tiny = new ClientMemory(new MemoryBudget(heapBytes: 600), TimeProvider.System);
        await using ServiceProvider services = new ServiceCollection().AddSingleton(node.Get<ICallerService>()).AddSingleton(tiny).BuildServiceProvider();
        DefaultHttpContext http = new() { RequestServices = services };
        http.Request.Headers.Authorization = "Bearer " + token.Secret;
        using ClusterHub hub = new(new OneChange(), node.Get<IWatchService>(), TimeProvider.System) { Context = new Caller(http) };
        await using IAsyncEnumerator<WatchBatch> batches =
            hub.WatchKeys(AuthNode.Bytes("/app/a").ToBase64(), null, 0, cancellation).GetAsyncEnumerator(cancellation);
        Assert.True(await batches.MoveNextAsync().AsTask().Soon());

        await node.PutAsync("/app/a", await node.LoginAsync("root", "rpw"));

        Assert.True(await batches.MoveNextAsync().AsTask().Soon());
        WatchBatch end = batches.Current;
        Assert.Equal((true, end.Revision + 1, 0), (end.Canceled, end.CompactRevision, end.Events.Count()));
        Assert.False(await batches.MoveNextAsync().AsTask().Soon());
    }

    [Theory]
    [InlineData("root", "rpw", "Cannot write to s3://bucket")]
    [InlineData("alice", "apw", "A backup failed")]
    public async Task Only_root_gets_the_details_of_backups(string user, string password, string expected)
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        await using AuthNode node = await TokenNode.StartAsync();
        await using ServiceProvider services = new ServiceCollection().AddSingleton(node.Get<ICallerService>()).BuildServiceProvider();
        DefaultHttpContext http = new() { RequestServices = services };
        http.Request.Headers.Authorization = (await node.LoginAsync(user, password)).Token;
        OneChange observer = new(new ClusterEvent(1, 1, default, 1, ClusterEventKind.BackupFailed, 0, "Cannot write to s3://bucket"));
        using ClusterHub hub = new(observer, node.Get<IWatchService>(), TimeProvider.System) { Context = new Caller(http) };

        EventBatch first = await hub.ClusterEvents(cancellation).FirstAsync(cancellation);

        Assert.Equal(expected, Assert.Single(first.Events).Text);
    }

    [Theory]
    [InlineData(false, "Cannot write to s3://bucket")]
    [InlineData(true, "A backup failed")]
    public async Task An_open_stream_loses_the_details_of_backups_with_the_role_root(bool isDemoted, string expected)
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        await using AuthNode node = await TokenNode.StartAsync();
        CallContext root = await node.LoginAsync("root", "rpw");
        await node.Auth.UserGrantRoleAsync(new() { User = "alice", Role = "root" }, root);
        await using ServiceProvider services = new ServiceCollection().AddSingleton(node.Get<ICallerService>()).BuildServiceProvider();
        DefaultHttpContext http = new() { RequestServices = services };
        http.Request.Headers.Authorization = (await node.LoginAsync("alice", "apw")).Token;
        OneChange observer = new() { Later = [new(1, 1, default, 1, ClusterEventKind.BackupFailed, 0, "Cannot write to s3://bucket")] };
        using ClusterHub hub = new(observer, node.Get<IWatchService>(), TimeProvider.System) { Context = new Caller(http) };
        await using IAsyncEnumerator<EventBatch> batches = hub.ClusterEvents(cancellation).GetAsyncEnumerator(cancellation);
        Assert.True(await batches.MoveNextAsync().AsTask().Soon());

        if (isDemoted)
        {
            await node.Auth.UserRevokeRoleAsync(new() { Name = "alice", Role = "root" }, root);
        }

        Assert.True(await batches.MoveNextAsync().AsTask().Soon());
        Assert.Equal(expected, Assert.Single(batches.Current.Events).Text);
    }

    private sealed class OneChange(params ClusterEvent[] recent) : IClusterObserver
    {
        public ClusterView Current { get; } = new(1, 1, [], recent, []);

        public ClusterEvent[] Later { get; init; } = [];

        public ClusterSubscription Subscribe() => new(Current, new[] { new ClusterChange(Current, Later, 1) }.ToAsyncEnumerable(), static () => { });
    }

    private sealed class Caller : HubCallerContext, IHttpContextFeature
    {
        public Caller(HttpContext http)
        {
            HttpContext = http;
            Features.Set<IHttpContextFeature>(this);
        }

        public HttpContext? HttpContext { get; set; }

        public override string ConnectionId => "1";

        public override string? UserIdentifier => null;

        public override ClaimsPrincipal? User => null;

        public override IDictionary<object, object?> Items { get; } = new Dictionary<object, object?>();

        public override IFeatureCollection Features { get; } = new FeatureCollection();

        public override CancellationToken ConnectionAborted => CancellationToken.None;

        public override void Abort() => HttpContext?.Abort();
    }
}
