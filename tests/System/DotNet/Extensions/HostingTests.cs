using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Client;
using WebEtcd.Extensions.Hosting;
using WebEtcd.SystemTests.DotNet.Servers;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.DotNet.Extensions;

/// <summary>The client, its health check and leader services in a hosted program.</summary>
public sealed class HostingTests(SharedServers servers)
{
    [Fact]
    public async Task One_client_is_made_of_the_configuration_and_watched()
    {
        Dictionary<string, string?> settings = new() { ["WebEtcd:Endpoints"] = await servers.EndpointAsync("webetcd"), ["WebEtcd:CallTimeout"] = "00:00:05" };
        ServiceCollection services = new();
        services.AddLogging().AddWebEtcd(new ConfigurationBuilder().AddInMemoryCollection(settings).Build().GetSection("WebEtcd"));
        services.AddHealthChecks().AddWebEtcd(tags: ["ready"]);
        await using ServiceProvider provider = services.BuildServiceProvider();
        Assert.Same(provider.GetRequiredService<EtcdClient>(), provider.GetRequiredService<EtcdClient>());
        HealthCheckService health = provider.GetRequiredService<HealthCheckService>();
        HealthReport report = await Eventually.GetAsync(
            "a healthy report", async () => await health.CheckHealthAsync() is { Status: HealthStatus.Healthy } healthy ? healthy : null);
        Assert.Equal("webetcd", Assert.Single(report.Entries).Key);
    }

    [Fact]
    public async Task A_cluster_that_does_not_answer_is_unhealthy()
    {
        ServiceCollection services = new();
        services.AddLogging().AddWebEtcd($"http://127.0.0.1:{ServerPorts.Free().Client}");
        services.AddHealthChecks().AddWebEtcd(failureStatus: HealthStatus.Degraded);
        await using ServiceProvider provider = services.BuildServiceProvider();
        Assert.Equal(HealthStatus.Degraded, (await provider.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status);
    }

    [Fact]
    public async Task Leader_services_take_turns()
    {
        await using EtcdClient etcd = await servers.ConnectAsync("webetcd");
        string election = $"hosting/{Guid.NewGuid():N}";
        using Worker first = new(etcd, election, NullLogger.Instance), second = new(etcd, election, NullLogger.Instance);
        await ((IHostedService)first).StartAsync(default);
        long before = await first.Leads.Task.WaitAsync(Eventually.Deadline);
        await ((IHostedService)second).StartAsync(default);
        await Eventually.TrueAsync("both candidates", async () => await etcd.CountAsync(EtcdRange.Prefix(election + "/")) == 2);
        Assert.False(second.Leads.Task.IsCompleted);

        await ((IHostedService)first).StopAsync(default);
        Assert.True(await second.Leads.Task.WaitAsync(Eventually.Deadline) > before);
        await ((IHostedService)second).StopAsync(default);
        Assert.Equal(0, await etcd.CountAsync(EtcdRange.Prefix(election + "/")));
    }

    private sealed class Worker(EtcdClient client, string election, ILogger log) : EtcdLeaderService(client, election, log)
    {
        public TaskCompletionSource<long> Leads { get; } = new();

        protected override Task LeadAsync(EtcdLeadership leadership, CancellationToken cancellationToken)
        {
            Leads.SetResult(leadership.FencingToken);
            return Task.Delay(Timeout.Infinite, cancellationToken);
        }
    }
}
