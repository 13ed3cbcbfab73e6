using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Primitives;
using WebEtcd.Client;
using WebEtcd.Extensions.Configuration;
using WebEtcd.SystemTests.DotNet.Servers;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.DotNet.Extensions;

/// <summary>Keys as configuration.</summary>
public sealed class ConfigurationTests(SharedServers servers)
{
    private readonly string _own = $"configuration/{Guid.NewGuid():N}";

    [Fact]
    public async Task Keys_become_sections_and_changes_reload()
    {
        await using EtcdClient etcd = await servers.ConnectAsync("webetcd");
        await etcd.PutAsync(_own + "/Database/Host", "db1");
        await etcd.PutAsync(_own + "/Limits", """{ "Users": 5, "Names": ["a", "b"], "On": true, }""");
        await etcd.PutAsync(_own + "/Limits/Users", "6");
        await etcd.PutAsync(_own + "/Text", "{ is no JSON");
        await etcd.PutAsync(_own + "-other/Database/Host", "not mine");
        string endpoint = await servers.EndpointAsync("webetcd");
        IConfigurationRoot configuration = new ConfigurationBuilder().AddWebEtcd(source => (source.Client.Endpoints, source.Prefix, source.ExpandJson) = (endpoint, _own, true)).Build();
        using var owned = (IDisposable)configuration;
        Assert.Equal(
            ["Database:Host=db1", "Limits:Names:0=a", "Limits:Names:1=b", "Limits:On=True", "Limits:Users=6", "Text={ is no JSON"],
            configuration.AsEnumerable().Where(pair => pair.Value is not null).Select(pair => $"{pair.Key}={pair.Value}").Order(StringComparer.Ordinal));

        TaskCompletionSource reloaded = new();
        using IDisposable listener = ChangeToken.OnChange(configuration.GetReloadToken, () => reloaded.TrySetResult());
        await etcd.Transaction().Then(EtcdOperation.Put(_own + "/Database/Host", "db2"), EtcdOperation.Delete(_own + "/Text")).CommitAsync();
        await reloaded.Task.WaitAsync(Eventually.Deadline);
        Assert.Equal(("db2", null), (configuration["database:host"], configuration["Text"]));
    }

    [Fact]
    public async Task A_program_starts_without_the_cluster_only_if_the_source_is_optional()
    {
        using TestDirectory directory = new();
        var ports = ServerPorts.Free();
        EtcdConfigurationSource source = new() { Prefix = _own, StartTimeout = TimeSpan.FromMilliseconds(300), Client = new EtcdClientOptions { Endpoints = ports.ClientUrl } };
        EtcdException missing = Assert.Throws<EtcdException>(() => new ConfigurationBuilder().Add(source).Build());
        Assert.Contains("Optional", missing.Message, StringComparison.Ordinal);

        source.Optional = true;
        IConfigurationRoot configuration = new ConfigurationBuilder().Add(source).Build();
        using var owned = (IDisposable)configuration;
        Assert.Null(configuration["Late"]);
        await using var node = ServerNode.Launch(ServerProgram.Target(), directory["data"], ports);
        await node.WaitHealthyAsync();
        await using EtcdClient etcd = new(ports.ClientUrl);
        await etcd.PutAsync(_own + "/Late", "but there");
        await Eventually.TrueAsync("the value", () => Task.FromResult(configuration["Late"] == "but there"));
    }
}
