using System.Net;
using System.Threading.Channels;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using WebEtcd.Node.Api.Rest;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Observation;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Rest;

[Trait(Gate.Trait, Gate.Only)]
public sealed class ElectionStreamTests : IDisposable
{
    private readonly string _keyFile = Path.GetTempFileName();

    public void Dispose() => File.Delete(_keyFile);

    /// <summary>A stream outlasts its token, so it does not repeat the check of that token.</summary>
    [Theory]
    [InlineData("alice", true)]
    [InlineData("root", false)]
    public async Task The_stream_of_a_JWT_ends_with_the_password_of_its_user(string changedUser, bool ends)
    {
        await File.WriteAllTextAsync(_keyFile, new string('k', 64));
        await using AuthNode node = await TokenNode.StartAsync(null, $"--auth-token=jwt,sign-method=HS256,priv-key={_keyFile}");
        Observer observer = new();
        await using WebApplication app = await StartAsync(node, observer);
        using HttpClient client = new(new SocketsHttpHandler { UseProxy = false });
        client.DefaultRequestHeaders.Add("Authorization", "Bearer " + (await node.LoginAsync("alice", "apw")).Token);
        using HttpResponseMessage response =
            await client.GetAsync($"{app.Urls.Single()}/api/v1/elections?follow", HttpCompletionOption.ResponseHeadersRead).Soon();
        response.EnsureSuccessStatusCode();

        await node.Auth.UserChangePasswordAsync(new() { Name = changedUser, Password = "new" }, await node.LoginAsync("root", "rpw"));
        observer.SendLastChange();

        Assert.Equal(ends, (await response.Content.ReadAsStringAsync().Soon()).Contains("bad_token", StringComparison.Ordinal));
    }

    private static async Task<WebApplication> StartAsync(AuthNode node, IClusterObserver observer)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(static kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        builder.Services.AddRestApiOf(node).AddSingleton(observer).AddSingleton(new RestApiOptions { Heartbeat = TimeSpan.Zero });
        WebApplication app = builder.Build();
        app.UseUndecodedPaths();
        app.UseRestApi();
        await app.StartAsync();
        return app;
    }

    private sealed class Observer : IClusterObserver
    {
        private readonly Channel<ClusterChange> _changes = Channel.CreateUnbounded<ClusterChange>();

        public ClusterView Current { get; } = new(1, 1, [], [], []);

        public ClusterSubscription Subscribe() => new(Current, _changes.Reader.ReadAllAsync(), static () => { });

        public void SendLastChange()
        {
            _changes.Writer.TryWrite(new ClusterChange(Current, [], 0));
            _changes.Writer.Complete();
        }
    }
}
