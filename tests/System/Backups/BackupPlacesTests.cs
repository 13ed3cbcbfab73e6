using System.Collections.Concurrent;
using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;
using static WebEtcd.SystemTests.Backups.BackupCommands;

namespace WebEtcd.SystemTests.Backups;

/// <summary>Members take scheduled backups under load: in clear into a directory, and encrypted into a bucket. Each backup contains all writes that were acknowledged before it.</summary>
public sealed class BackupPlacesTests : ClusterTest
{
    /// <summary>Makes the backup large enough for an upload in several parts.</summary>
    private const int LargeValues = 20;
    private const int LargeBytes = 1_000_000;
    private const int WritesBefore = 50;
    private readonly ConcurrentDictionary<string, long> _acknowledged = new(StringComparer.Ordinal);

    [Fact]
    public async Task Backups_under_load_have_all_that_was_acknowledged()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd takes no backups by itself");
        using TestDirectory directory = new();
        await using S3Bucket bucket = new(directory);
        ServerCluster cluster = await StartAsync();
        for (int i = 0; i < LargeValues; i++)
        {
            byte[] value = new byte[LargeBytes];
            new Random(i).NextBytes(value);
            Assert.True((await cluster.Members[0].Client.PutAsync(
                new PutRequest { Key = ByteString.CopyFromUtf8($"large/{i}"), Value = ByteString.CopyFrom(value) }, Patience.Long)).IsOk);
        }

        using CancellationTokenSource end = new();
        var writing = Task.Run(() => WriteAsync(cluster.Members[0].Client, end.Token), CancellationToken.None);
        long beforeFirst = await RestartAsync(cluster, cluster.Members[1], ["--backup-schedule=1h", $"--backup-dir={directory["backups"]}"]);
        string file = await Eventually.GetAsync("a backup in the directory", () => Task.FromResult(
            Directory.Exists(directory["backups"]) && Directory.GetFiles(directory["backups"], "*.db") is [{ } found] ? found : null));
        long beforeSecond = await RestartAsync(cluster, cluster.Members[2], bucket.NodeFlags);
        string stored = await Eventually.GetAsync("a backup in the bucket", () => Task.FromResult(
            bucket.Server.Files.Keys.SingleOrDefault(name => name.EndsWith(".db.enc", StringComparison.Ordinal))));
        await end.CancelAsync();
        await writing;
        Assert.Matches(@"^bucket/some/folder/n3-\d{8}T\d{6}Z\.db\.enc$", stored);
        Assert.Contains(bucket.Server.Requests, request => request.Contains("partNumber=2", StringComparison.Ordinal));

        var ports = ServerPorts.Free();
        await EtcdutlAsync(["snapshot", "restore", file, "--data-dir", directory["etcd"], .. MemberFlags(ports)]);
        await CheckAsync(ServerProgram.Etcd(), directory["etcd"], ports, beforeFirst);

        ports = ServerPorts.Free();
        CommandRun restored = await WebEtcdAsync(["snapshot", "restore", S3Bucket.Folder, .. bucket.CommandFlags, "--bump-revision=0", "--data-dir", directory["webetcd"], .. MemberFlags(ports)]);
        Assert.Contains($"The newest backup there is s3://{stored}.", restored.Errors, StringComparison.Ordinal);
        await CheckAsync(ServerProgram.Target(), directory["webetcd"], ports, beforeSecond);

        await WebEtcdAsync(["snapshot", "download", $"s3://{stored}", directory["clear.db"], .. bucket.CommandFlags]);
        Assert.Equal((await EtcdutlAsync("snapshot", "status", directory["clear.db"])).Output, (await WebEtcdAsync(["snapshot", "status", $"s3://{stored}", .. bucket.CommandFlags])).Output);
        Assert.Contains("give its key with --key-file", (await WebEtcdAsync(1, ["snapshot", "status", $"s3://{stored}", bucket.CommandFlags[0]])).Errors, StringComparison.Ordinal);
    }

    /// <summary>Restarts a member, which then takes a backup at once. Returns the last revision that was acknowledged before.</summary>
    private async Task<long> RestartAsync(ServerCluster cluster, ClusterMember member, string[] flags)
    {
        int goal = _acknowledged.Count + WritesBefore;
        await Eventually.TrueAsync("writes", () => Task.FromResult(_acknowledged.Count >= goal));
        await member.TerminateAsync();
        long last = _acknowledged.Values.Max();
        member.Launch(cluster.InitialCluster, "new", flags);
        await member.WaitHealthyAsync();
        return last;
    }

    private async Task WriteAsync(EtcdClient client, CancellationToken end)
    {
        for (int i = 0; !end.IsCancellationRequested; i++)
        {
            string key = $"load/{i:D7}";
            Answer<PutResponse> answer = await client.PutAsync(
                new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(key) }, Patience.Long);
            if (answer.IsOk)
            {
                _acknowledged[key] = answer.Value.Header.Revision;
            }
        }
    }

    private async Task CheckAsync(ServerProgram program, string data, ServerPorts ports, long least)
    {
        await using var node = ServerNode.Launch(program, data, ports);
        await node.WaitHealthyAsync();
        using EtcdClient client = new(ports.ClientUrl);
        RangeResponse load = (await client.RangeAsync(
            new RangeRequest { Key = ByteString.CopyFromUtf8("load/"), RangeEnd = ByteString.CopyFromUtf8("load0") }, Patience.Long)).Value;
        RangeResponse large = (await client.RangeAsync(
            new RangeRequest { Key = ByteString.CopyFromUtf8("large/"), RangeEnd = ByteString.CopyFromUtf8("large0"), CountOnly = true },
            Patience.Long)).Value;
        Assert.Equal(LargeValues, large.Count);
        Assert.True(load.Header.Revision >= least, $"the backup ends with revision {load.Header.Revision}, although {least} was acknowledged before");
        var there = load.Kvs.ToDictionary(kv => kv.Key.ToStringUtf8(), kv => kv.ModRevision);
        Assert.Empty(_acknowledged.Where(write => write.Value <= load.Header.Revision && there.GetValueOrDefault(write.Key) != write.Value));
        Assert.NotEmpty(there);
    }
}
