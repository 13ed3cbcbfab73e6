using System.Text.Json;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Keys;

namespace WebEtcd.SystemTests.Upgrades;

/// <summary>Members of a released version apply the large transactions of runs, and ignore what these say about the run.</summary>
public sealed class MixedRunTests : ClusterTest
{
    [Fact]
    public async Task A_run_in_a_half_upgraded_cluster_writes_the_same_on_all_members()
    {
        ServerCluster cluster = await StartAsync(new ClusterOptions { Program = ServerProgram.Released() });
        await cluster.UpgradeAsync(cluster.Members[0]);
        await cluster.LeadAsync(cluster.Members[1]);
        using KeysClient upgraded = new(cluster.Members[0].Ports.ClientUrl);

        // The first file is one revision, and the second takes several steps.
        foreach ((string folder, int valueLength) in new[] { ("small", 10), ("large", 1000) })
        {
            byte[] file = JsonSerializer.SerializeToUtf8Bytes(Enumerable.Range(0, 2000).ToDictionary(i => $"{i:d4}", _ => new string('v', valueLength)));
            KeysAnswer answer = await upgraded.SendAsync("POST", $"/import/{folder}", file, ("Etcd-Note", "OPS-12"));
            Assert.Equal(2000, answer.Ok().Json.GetProperty("written").GetInt32());
        }

        List<string> contents = [];
        foreach (ClusterMember member in cluster.Members)
        {
            using KeysClient client = new(member.Ports.ClientUrl);
            JsonElement keys = (await client.GatewayAsync("/v3/kv/range", """{"key": "AA==", "range_end": "AA=="}""")).GetProperty("kvs");
            Assert.Equal(2000, keys.EnumerateArray().Count(kv => kv.GetProperty("mod_revision").GetString() == "2"));
            JsonElement hash = (await client.GatewayAsync("/v3/maintenance/hashkv", "{}")).GetProperty("hash");
            contents.Add($"{hash} {keys}");
        }

        Assert.Single(contents.Distinct());
        Assert.Contains("OPS-12", (await upgraded.GetAsync("/changes?limit=1")).Ok().Text, StringComparison.Ordinal);
        Assert.Equal(0, (await upgraded.GetAsync("/runs")).Ok().Json.GetProperty("runs").GetArrayLength());
    }
}
