using System.Text;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using WebEtcd.Client;
using WebEtcd.SystemTests.DotNet.Servers;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.DotNet.Extensions;

/// <summary>A whole appsettings.json in one key.</summary>
public sealed class SettingsFileTests(SharedServers servers)
{
    private const string Json = """
        // The shop.
        {
          "Routes": { "/api/{**rest}": { "Order": 1.50, "On": true }, "a:b": "Köln" }, /* lists */
          "Hosts": ["a", ["b"], { "Name": "c" },], "None": null, "NoItems": [], "NoMembers": {},
        }
        """;

    private readonly string _own = $"settings/{Guid.NewGuid():N}.json";

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("latin1")]
    public async Task A_key_gives_the_settings_of_AddJsonFile(string encoding)
    {
        using TestDirectory directory = new();
        string file = directory["appsettings.json"];
        await File.WriteAllTextAsync(file, Json, Encoding.GetEncoding(encoding));
        await using EtcdClient etcd = await servers.ConnectAsync("webetcd");
        await etcd.PutAsync(_own, await File.ReadAllBytesAsync(file));

        using var ofFile = (ConfigurationRoot)new ConfigurationBuilder().AddJsonFile(file).Build();
        using var ofKey = (ConfigurationRoot)new ConfigurationBuilder().AddWebEtcdJson($"{etcd.Endpoint}", _own).Build();
        using ConfiguredProgram ofPrefix = new($"{etcd.Endpoint}", new() { Prefix = _own, ExpandJson = true });

        Assert.Equal(ofFile.AsEnumerable(), ofKey.AsEnumerable());
        Assert.Equal("1.50", ofKey["routes:/api/{**rest}:order"]);
        Assert.Empty(ofPrefix.Settings.AsEnumerable());
    }

    [Theory]
    [InlineData(null, "does not exist")]
    [InlineData("{\n\"Limit\": 6 \"Open\": true}", "line 2")]
    [InlineData("""{"Limit": 6, "limit": 7}""", "duplicate")]
    [InlineData("[1]", "not a valid settings file")]
    public async Task A_bad_file_fails_a_start_and_leaves_a_running_program_its_settings(string? value, string cause)
    {
        await using EtcdClient etcd = await servers.ConnectAsync("webetcd");
        await etcd.PutAsync(_own, """{"Limit": 5}""");
        using ConfiguredProgram running = new($"{etcd.Endpoint}", new() { JsonKey = _own });

        await (value is null ? (Task)etcd.DeleteAsync(_own) : etcd.PutAsync(_own, value));

        Assert.Contains(cause, await running.UntilAsync(HealthStatus.Degraded), StringComparison.Ordinal);
        EtcdException refusal = Assert.Throws<EtcdException>(new ConfigurationBuilder().AddWebEtcdJson($"{etcd.Endpoint}", _own).Build);
        Assert.Contains(cause, refusal.Message, StringComparison.Ordinal);
        using ConfiguredProgram optional = new($"{etcd.Endpoint}", new() { JsonKey = _own, Optional = true });
        Assert.Equal(("5", null), (running.Settings["Limit"], optional.Settings["Limit"]));

        await etcd.PutAsync(_own, """{"Limit": 8}""");
        await running.UntilAsync("Limit", "8");
        await optional.UntilAsync("Limit", "8");
    }
}
