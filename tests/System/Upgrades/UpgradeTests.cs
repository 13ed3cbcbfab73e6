using System.Text.Json;
using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Keys;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Upgrades;

/// <summary>A cluster is upgraded from a released version to this one, member by member, and serves clients all the while.</summary>
public sealed class UpgradeTests : ClusterTest
{
    private const int WritesOfRound = 300;
    private int _written;

    [Fact]
    public async Task Members_of_the_latest_release_and_of_this_version_follow_and_lead_each_other()
    {
        ServerCluster cluster = await StartAsync(new ClusterOptions
        {
            Program = ServerProgram.Released(),
            Flags = ["--snapshot-count=100", "--experimental-snapshot-catchup-entries=20"],
        });
        await WriteAndCompareAsync(cluster);

        ClusterMember first = cluster.Members[0];
        await cluster.UpgradeAsync(first);
        await cluster.LeadAsync(cluster.Members[1]);
        await WriteAndCompareAsync(cluster);
        await cluster.LeadAsync(first);
        await WriteAndCompareAsync(cluster);

        // A member of the released version returns so late that one of the new version sends it a snapshot.
        ClusterMember released = cluster.Members[2];
        await released.TerminateAsync();
        await WriteAsync(cluster);
        await cluster.RestartAsync(released);
        await WriteAndCompareAsync(cluster);

        // The same with the versions exchanged.
        await cluster.LeadAsync(released);
        await first.TerminateAsync();
        await WriteAsync(cluster);
        await cluster.RestartAsync(first);
        await WriteAndCompareAsync(cluster);

        await cluster.UpgradeAsync(cluster.Members[1]);
        await WriteAndCompareAsync(cluster);
        await cluster.UpgradeAsync(released);
        await WriteAndCompareAsync(cluster);

        using var client = new KeysClient(released.Ports.ClientUrl);
        JsonElement last = (await client.GetAsync("/changes?limit=1")).Ok().Json.GetProperty("changes")[0];
        Assert.Equal(($"key/{_written - 1}", "grpc"), (last.GetProperty("key").GetString(), last.GetProperty("way").GetString()));
    }

    [Fact]
    public async Task A_cluster_goes_back_to_the_latest_release_member_by_member_without_a_step()
    {
        var released = ServerProgram.Released();
        ServerCluster cluster = await StartAsync(new ClusterOptions { Flags = ["--snapshot-count=100"] });
        await WriteAndCompareAsync(cluster);
        foreach (ClusterMember member in cluster.Members)
        {
            await member.TerminateAsync();
            member.Program = released;
            await cluster.RestartAsync(member);
            await cluster.LeadAsync(member);
            await WriteAndCompareAsync(cluster);
        }
    }

    private async Task WriteAsync(ServerCluster cluster)
    {
        for (int i = 0; i < WritesOfRound; i++, _written++)
        {
            var put = new PutRequest { Key = ByteString.CopyFromUtf8($"key/{_written}"), Value = ByteString.CopyFromUtf8($"value {_written}") };
            Answer<PutResponse> answer = await cluster.Running[i % cluster.Running.Count].Client.PutAsync(put, Patience.Long);
            Assert.True(answer.IsOk, answer.ToString());
        }
    }

    private async Task WriteAndCompareAsync(ServerCluster cluster)
    {
        await WriteAsync(cluster);
        await cluster.WaitAppliedAsync(_written + 1);
        HashKVResponse[] hashes = await Task.WhenAll(
            cluster.Members.Select(async member => (await member.Client.HashKvAsync(_written + 1, Patience.Long)).Value));
        Assert.Single(hashes.Select(hash => hash.Hash).Distinct());
        foreach (ClusterMember member in cluster.Members)
        {
            var all = new RangeRequest { Key = ByteString.CopyFromUtf8("key/"), RangeEnd = ByteString.CopyFromUtf8("key0"), CountOnly = true, Serializable = true };
            Assert.Equal(_written, (await member.Client.RangeAsync(all, Patience.Long)).Value.Count);
        }
    }
}

/// <summary>The steps of an upgrade.</summary>
internal static class UpgradeSteps
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    /// <summary>Restarts a member as the version under test.</summary>
    public static async Task UpgradeAsync(this ServerCluster cluster, ClusterMember member)
    {
        await member.TerminateAsync();
        member.Program = ServerProgram.Target();
        await cluster.RestartAsync(member);
    }

    public static Task LeadAsync(this ServerCluster cluster, ClusterMember member) => Eventually.TrueAsync($"{member.Name} leads", async () =>
    {
        ClusterMember leader = await cluster.LeaderAsync();
        return leader == member || ((await leader.Client.MoveLeaderAsync(member.Id, Timeout)).IsOk && await cluster.LeaderAsync() == member);
    });
}
