using System.Text.Json;
using WebEtcd.SystemTests.Backups;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Keys;
using static WebEtcd.SystemTests.Backups.BackupCommands;

namespace WebEtcd.SystemTests.Limits;

/// <summary>Limits of folders and the busiest keys, over REST, on real members.</summary>
public sealed class FolderLimitTests : ClusterTest
{
    private const string Limit = """{"maxBytes":"1KiB"}""";

    private static readonly string Value = new('v', 600);

    [Fact]
    public async Task A_member_gets_limits_with_a_snapshot_and_counts_the_writes_of_the_others()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has no limits");
        ServerCluster cluster = await StartAsync(new ClusterOptions { Flags = ["--snapshot-count=20", "--experimental-snapshot-catchup-entries=5"] });
        ClusterMember leader = await cluster.LeaderAsync();
        ClusterMember late = cluster.Members.First(member => member != leader);
        using KeysClient client = new(leader.Ports.ClientUrl);
        (await client.PutAsync("/limits/first", Limit)).Ok();
        await late.TerminateAsync();
        (await client.PutAsync("/limits/a", Limit)).Ok();
        (await client.PutAsync("/keys/a/1", Value)).Ok();
        for (int i = 0; i < 100; i++)
        {
            (await client.PutAsync("/keys/other", "")).Ok();
        }

        await cluster.RestartAsync(late);
        using KeysClient lateClient = new(late.Ports.ClientUrl);
        KeysAnswer refused = await lateClient.PutAsync("/keys/a/2", Value);
        Assert.Equal((507, "folder_full"), (refused.Status, refused.Problem));
        Assert.Contains("The folder a/ uses 667 of its 1024 bytes", refused.Text, StringComparison.Ordinal);

        for (int i = 0; i < 5; i++)
        {
            (await client.PutAsync("/keys/app/state", $$"""{"name":"app","last-sync":{{i}}}""", ("User-Agent", "syncer"))).Ok();
        }

        (await lateClient.GetAsync("/keys/app/state")).Ok();
        JsonElement key = (await lateClient.GetAsync("/busiest/app/?period=1h")).Ok().Json.GetProperty("keys")[0];
        Assert.Equal((5, "syncer"), (key.GetProperty("writes").GetInt32(), key.GetProperty("client").GetString()));
        Assert.Equal("""["last-sync"]""", key.GetProperty("repeat").GetProperty("fields").GetRawText());
    }

    [Fact]
    public async Task Limits_are_restored_from_a_backup_that_etcd_restores_too()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has no limits");
        using TestDirectory directory = new();
        string file = directory["backup.db"];
        string expected;
        await using (ServerNode node = await ServerNode.StartAsync(ServerProgram.Target(), directory["source"]))
        {
            using KeysClient client = new(node.Ports.ClientUrl);
            (await client.PutAsync("/keys/a/1", Value)).Ok();
            (await client.PutAsync("/limits/a/", Limit)).Ok();
            using BackupStore store = new(node);
            expected = await store.DescribeAsync();
            await SaveFromAsync(node, file);
        }

        var etcdPorts = ServerPorts.Free();
        await EtcdutlAsync(["snapshot", "restore", file, "--data-dir", directory["etcd"], .. MemberFlags(etcdPorts)]);
        await using (var etcd = ServerNode.Launch(ServerProgram.Etcd(), directory["etcd"], etcdPorts))
        {
            await etcd.WaitHealthyAsync();
            using BackupStore store = new(etcd);
            Assert.Equal(expected, await store.DescribeAsync());
        }

        var ports = ServerPorts.Free();
        await WebEtcdAsync(["snapshot", "restore", file, "--data-dir", directory["restored"], .. MemberFlags(ports)]);
        await using var restored = ServerNode.Launch(ServerProgram.Target(), directory["restored"], ports);
        await restored.WaitHealthyAsync();
        using KeysClient restoredClient = new(ports.ClientUrl);
        Assert.Equal("folder_full", (await restoredClient.PutAsync("/keys/a/2", Value)).Problem);
    }
}
