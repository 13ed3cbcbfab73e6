using Google.Protobuf;
using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using static WebEtcd.SystemTests.Backups.BackupCommands;

namespace WebEtcd.SystemTests.Backups;

/// <summary>The section "Restore after a disaster" of docs/troubleshooting.md, by an operator who goes host by host and makes a mistake.</summary>
public sealed class DisasterTests : ClusterTest
{
    [Fact]
    public async Task A_cluster_that_has_started_empty_is_restored_host_by_host()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd takes no backups by itself");
        using TestDirectory directory = new();
        string place = directory["place"];
        ServerCluster cluster = Prepare(new ClusterOptions { Flags = ["--backup-continuous", "--backup-keep=1"] });
        await StartWithBackupsAsync(cluster, place);
        (ClusterMember first, ClusterMember second, ClusterMember third) = (cluster.Members[0], cluster.Members[1], cluster.Members[2]);
        await PutAsync(first, "a");
        long saved = await PutAsync(first, "b");
        BackupChain lost = await FindChainAsync(place, chain => chain.Periods[^1].End.Revision >= saved);

        await Task.WhenAll(cluster.Members.Select(WipeAsync));
        DateTimeOffset disaster = DateTimeOffset.UtcNow;
        cluster.Launch(first);
        Assert.Equal(1, await first.Process.WaitForExitAsync());
        Assert.Contains("has backups of an earlier cluster", first.Process.Output, StringComparison.Ordinal);

        // The members start as if they could not read the backups.
        await StartWithBackupsAsync(cluster, directory["elsewhere"]);
        long unwanted = await PutAsync(first, "unwanted");
        await Task.WhenAll(cluster.Members.Select(member => member.KillAsync()));
        await StartWithBackupsAsync(cluster, place);
        await FindChainAsync(place, chain => chain.Periods[0].Start.Time > disaster && chain.Periods[^1].End.Revision >= unwanted);
        Assert.Contains("--chain", (await WebEtcdAsync(1, RestoreOf(cluster, first, place, directory["unused"], "--at=latest"))).Errors, StringComparison.Ordinal);

        // The third member of the empty cluster runs on while the others are restored.
        await Task.WhenAll(WipeAsync(first), WipeAsync(second));
        string printed = (await WebEtcdAsync(RestoreOf(cluster, first, place, first.DataDirectory, "--at=latest", $"--chain={lost.Name}"))).Output;
        Assert.Contains("It has 2 keys", printed, StringComparison.Ordinal);
        cluster.Launch(first);
        await WebEtcdAsync(PrintedFor(second, printed));
        await cluster.RestartAsync(second);
        long later = await PutAsync(first, "c");
        await WaitForLogAsync(first, "and the other one was not");
        await WaitForLogAsync(third, "and this one was not");
        await FindChainAsync(place, chain => chain.Periods[^1].End.Revision >= later);

        await WipeAsync(third);
        await WebEtcdAsync(RestoreOf(cluster, third, place, third.DataDirectory, $"--at={saved - 1}", $"--chain={lost.Name}"));
        cluster.Launch(third);
        await WaitForLogAsync(first, "restored to different states");
        await WaitForLogAsync(third, "restored to different states");

        await WipeAsync(third);
        await WebEtcdAsync(PrintedFor(third, printed));
        await cluster.RestartAsync(third);
        await cluster.WaitAppliedAsync(later);
        Answer<HashKVResponse>[] hashes = await Task.WhenAll(cluster.Members.Select(member => member.Client.HashKvAsync(later, Eventually.Deadline)));
        Assert.Single(hashes.DistinctBy(hash => (hash.Value.Hash, hash.Value.CompactRevision)));
        var all = new RangeRequest { Key = ByteString.CopyFromUtf8("a"), RangeEnd = ByteString.CopyFromUtf8("z") };
        Assert.Equal(["a", "b", "c"], (await third.Client.RangeAsync(all, Eventually.Deadline)).Value.Kvs.Select(pair => pair.Key.ToStringUtf8()));
    }

    private static Task StartWithBackupsAsync(ServerCluster cluster, string place)
    {
        foreach (ClusterMember member in cluster.Members)
        {
            member.OwnFlags = [$"--backup-dir={place}"];
        }

        return cluster.StartAsync();
    }

    private static string[] RestoreOf(ServerCluster cluster, ClusterMember member, string place, string data, params string[] flags) =>
    [
        "snapshot", "restore", place, .. flags, $"--data-dir={data}", $"--name={member.Name}",
        $"--initial-cluster={cluster.InitialCluster}", $"--initial-advertise-peer-urls={member.AdvertisedPeerUrl}",
    ];

    private static string[] PrintedFor(ClusterMember member, string printed)
    {
        string command = printed.Split('\n').Single(line => line.Contains($" --name {member.Name} ", StringComparison.Ordinal));
        return [.. command.Trim().Split(' ').Skip(1).Select(word => word.Trim('\'')), $"--data-dir={member.DataDirectory}"];
    }

    private static async Task WipeAsync(ClusterMember member)
    {
        await member.KillAsync();
        Directory.Delete(member.DataDirectory, recursive: true);
    }

    private static Task WaitForLogAsync(ClusterMember member, string text) => Eventually.PrintedAsync(text, () => member.Process.Output);

    private static Task<BackupChain> FindChainAsync(string place, Func<BackupChain, bool> isWanted) => Eventually.GetAsync("a chain", async () =>
    {
        IReadOnlyList<BackupChain> chains = (await new ChainStore(new DirectoryPlace(place)).ListAsync(TestContext.Current.CancellationToken)).Chains;
        return chains.FirstOrDefault(chain => chain.Periods.Count > 0 && isWanted(chain));
    });

    private static async Task<long> PutAsync(ClusterMember member, string key)
    {
        var request = new PutRequest { Key = ByteString.CopyFromUtf8(key) };
        PutResponse response = await Eventually.GetAsync(
            "a write", async () => await member.Client.PutAsync(request, Eventually.Deadline) is { IsOk: true } put ? put.Value : null);
        return response.Header.Revision;
    }
}
