using System.Text;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using WebEtcd.Client;
using WebEtcd.Extensions.Configuration;
using WebEtcd.SystemTests.DotNet.Servers;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.DotNet.Extensions;

/// <summary>Configuration is current, or the log and the health check say why not.</summary>
public sealed class StaleConfigurationTests(SharedServers servers)
{
    private readonly string _own = $"stale/{Guid.NewGuid():N}/";

    [Theory]
    [InlineData("""{"Limit": 6 "Password": "topsecret"}""")]
    [InlineData("""{"Limit": 6, "Password": topsecret}""")]
    [InlineData("""{"Limit": 6, "Name": "\ud800"}""")]
    [InlineData("\"Limit\": 6}")]
    [InlineData("")]
    public async Task A_value_that_stops_parsing_keeps_its_settings(string broken)
    {
        await using EtcdClient etcd = await servers.ConnectAsync("webetcd");
        await etcd.PutAsync(_own + "Shop", "\uFEFF{\"Limit\": 5}");
        using ConfiguredProgram program = new($"{etcd.Endpoint}", new() { Prefix = _own, ExpandJson = true });

        await etcd.PutAsync(_own + "Shop", broken);
        await etcd.PutAsync(_own + "Other", "1");
        await program.UntilAsync("Other", "1");

        Assert.Equal("5", program.Settings["Shop:Limit"]);
        Assert.Equal(1, program.Warnings.AsSpan().Count("'Shop' is not valid JSON"));
        Assert.DoesNotContain("topsecret", program.Warnings + await program.UntilAsync(HealthStatus.Degraded), StringComparison.Ordinal);

        await etcd.DeleteAsync(_own + "Shop");
        await program.UntilAsync("Shop:Limit", null);
        await program.UntilAsync(HealthStatus.Healthy);
    }

    [Fact]
    public async Task Doubtful_values_are_logged_and_used()
    {
        await using EtcdClient etcd = await servers.ConnectAsync("webetcd");
        await etcd.PutAsync(_own + "Place", Encoding.Latin1.GetBytes("""{"City": "Köln"}"""));
        await etcd.PutAsync(_own + "Address", "[::1]:80");
        await etcd.PutAsync(_own + "shop/limit", "1");
        await etcd.PutAsync(_own + "Shop/Limit", "2");

        using ConfiguredProgram program = new($"{etcd.Endpoint}", new() { Prefix = _own, ExpandJson = true });

        Assert.Equal(("K\uFFFDln", "[::1]:80", "1"), (program.Settings["Place:City"], program.Settings["Address"], program.Settings["Shop:Limit"]));
        Assert.Matches("(?s)'Address'.*'Place:City'.*'shop:limit' overrides 'Shop:Limit'", program.Warnings);
        await program.UntilAsync(HealthStatus.Healthy);
    }

    [Fact]
    public async Task A_start_without_the_cluster_names_the_cause()
    {
        string nowhere = ServerPorts.Free().ClientUrl;
        // A process compiles much for its first refused call, which could take longer than the time limit below.
        await using EtcdClient first = new(nowhere);
        await Assert.ThrowsAsync<EtcdException>(() => first.Maintenance.GetStatusAsync(nowhere));
        EtcdConfigurationSource source = new() { Prefix = _own, StartTimeout = TimeSpan.FromSeconds(2) };

        Assert.Contains("Connection refused", Assert.Throws<EtcdException>(() => new ConfiguredProgram(nowhere, source)).Message, StringComparison.Ordinal);

        source.Optional = true;
        using ConfiguredProgram program = new(nowhere, source);
        await Eventually.PrintedAsync("as soon as possible: Connection refused", () => program.Warnings);
        Assert.Contains("never loaded: Connection refused", await program.UntilAsync(HealthStatus.Degraded), StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(SharedServers.Kinds), MemberType = typeof(SharedServers))]
    public async Task An_outage_and_a_fallen_revision_are_noticed(string kind)
    {
        using TestDirectory directory = new();
        await using ServerNode node = await ServerNode.StartAsync(SharedServers.Program(kind), directory["lost"]);
        string endpoint = node.Ports.ClientUrl;
        await using EtcdClient etcd = new(endpoint);
        await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => etcd.PutAsync(_own + "Colour", "lost")));
        await using EtcdLock held = await etcd.LockAsync("lock", TimeSpan.FromHours(1));
        using ConfiguredProgram checking = new(endpoint, new() { Prefix = _own, CheckInterval = TimeSpan.FromMilliseconds(200) });
        using ConfiguredProgram watching = new(endpoint, new() { Prefix = _own, CheckInterval = TimeSpan.FromHours(1) });

        await node.KillAsync();
        Assert.Contains("last known to be current", await checking.UntilAsync(HealthStatus.Degraded), StringComparison.Ordinal);
        await Eventually.PrintedAsync("No member of the cluster answers", () => watching.Warnings);
        await using var restored = ServerNode.Launch(node.Program, directory["empty"], node.Ports);
        await restored.WaitHealthyAsync();
        await etcd.PutAsync(_own + "Colour", "new");

        await watching.UntilAsync("Colour", "new");
        await checking.UntilAsync(HealthStatus.Healthy);
        await Eventually.TrueAsync("the loss of the lock", () => Task.FromResult(held.Lost.IsCancellationRequested));
    }
}
