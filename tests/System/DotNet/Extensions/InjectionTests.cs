using Medallion.Threading;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using WebEtcd.Client;
using WebEtcd.DistributedLock;
using WebEtcd.SystemTests.DotNet.Servers;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.DotNet.Extensions;

/// <summary>The client from dependency injection.</summary>
public sealed class InjectionTests(SharedServers servers)
{
    [Fact]
    public async Task One_client_has_two_types()
    {
        ServiceCollection services = new();
        services.AddLogging().AddWebEtcd(await servers.EndpointAsync("webetcd")).AddSingleton<IDistributedLockProvider, EtcdDistributedLockProvider>();
        await using ServiceProvider provider = services.BuildServiceProvider();
        Assert.Same(provider.GetRequiredService<EtcdClient>(), provider.GetRequiredService<IEtcdClient>());
        await using IDistributedSynchronizationHandle held = await provider.GetRequiredService<IDistributedLockProvider>().AcquireLockAsync($"{Guid.NewGuid():N}");
    }

    [Theory]
    [MemberData(nameof(SharedServers.Kinds), MemberType = typeof(SharedServers))]
    public async Task A_user_without_root_is_healthy(string kind)
    {
        using TestDirectory directory = new();
        await using ServerNode node = await ServerNode.StartAsync(SharedServers.Program(kind), directory["data"], "--bcrypt-cost=4");
        await using (EtcdClient root = new(new EtcdClientOptions { Endpoints = node.Ports.ClientUrl, User = "root", Password = "rpw" }))
        {
            await root.Users.AddAsync("root", "rpw");
            await root.Users.GrantRoleAsync("root", "root");
            await root.Users.AddAsync("al", "pw");
            await root.Users.EnableAuthenticationAsync();
        }

        ServiceCollection services = new();
        services.AddLogging().AddWebEtcd(options => (options.Endpoints, options.User, options.Password) = (node.Ports.ClientUrl, "al", "pw"));
        services.AddHealthChecks().AddWebEtcd();
        await using ServiceProvider provider = services.BuildServiceProvider();
        HealthCheckService health = provider.GetRequiredService<HealthCheckService>();
        await Eventually.TrueAsync("a healthy report", async () => (await health.CheckHealthAsync()).Status == HealthStatus.Healthy);

        await node.KillAsync();
        Assert.Equal(HealthStatus.Unhealthy, (await health.CheckHealthAsync()).Status);
    }
}
