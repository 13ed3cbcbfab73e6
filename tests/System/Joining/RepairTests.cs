using Google.Protobuf;
using Microsoft.Win32.SafeHandles;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Loads;

namespace WebEtcd.SystemTests.Joining;

/// <summary>A bit flips on the disk of a member with --join while clients write. The test only restarts processes that end, as a supervisor does.</summary>
public sealed class RepairTests : ClusterTest
{
    private const int Writes = 20;

    private static readonly TrafficOptions Traffic = new() { Clients = 2, Rest = TimeSpan.FromMilliseconds(20) };

    [Fact]
    public async Task A_stopped_member_with_a_damaged_log_is_replaced()
    {
        ServerCluster cluster = await FoundAsync();
        await using var run = FaultRun.Start(cluster, Traffic, seed: 1);
        await run.History.AcknowledgedAsync(Writes);
        ClusterMember member = cluster.Members[1];
        await member.KillAsync();

        string file = Path.Combine(member.DataDirectory, "member", "wal", "raft.wal.00000000");
        await ExpectReplacementAsync(run, member, file, offset: 100);

        Assert.Contains($"It waits to be replaced: {file} at offset", member.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_running_leader_with_a_damaged_value_is_replaced()
    {
        string[] flags = ["--verify-every=2s", "--snapshot-count=20"];
        ServerCluster cluster = await FoundAsync(flags);
        await using var run = FaultRun.Start(cluster, Traffic, seed: 2);
        ClusterMember leader = await cluster.LeaderAsync();
        byte[] value = new Random(1).GetItems("0123456789"u8, 32 << 10);
        var put = new PutRequest { Key = ByteString.CopyFromUtf8("cold"), Value = ByteString.CopyFrom(value) };
        Assert.Equal(Outcome.Ok, (await run.History.RunAsync(Traffic.Clients, leader, put, Eventually.Deadline)).Outcome);

        // A checkpoint writes the value into a file of the store.
        string file = "";
        int offset = -1;
        await Eventually.TrueAsync("the value is in the store", () =>
        {
            file = Directory.EnumerateFiles(Path.Combine(leader.DataDirectory, "member", "store-1"), "rev.log.*").Order().FirstOrDefault() ?? "";
            offset = file.Length == 0 ? -1 : ReadStart(file).AsSpan().IndexOf(value.AsSpan(value.Length / 2, 64));
            return Task.FromResult(offset >= 0);
        });
        await ExpectReplacementAsync(run, leader, file, offset, flags);

        Assert.Contains("The leader has damaged data, and hands leadership over", leader.Output, StringComparison.Ordinal);
        Answer<RangeResponse> read = await leader.Client.RangeAsync(new RangeRequest { Key = put.Key }, Eventually.Deadline);
        Assert.Equal(put.Value, read.Value.Kvs.Single().Value);
    }

    private async Task<ServerCluster> FoundAsync(params string[] flags)
    {
        ServerCluster cluster = Prepare(new ClusterOptions { Program = ServerProgram.WebEtcd() });
        foreach (ClusterMember member in cluster.Members)
        {
            JoinTests.Launch(cluster, member, flags);
        }

        await JoinTests.ExpectVotersAsync(cluster);
        return cluster;
    }

    private async Task ExpectReplacementAsync(FaultRun run, ClusterMember member, string file, int offset, params string[] flags)
    {
        ServerCluster cluster = run.Cluster;
        ulong oldId = member.Id;
        byte flipped = (byte)(ReadStart(file)[offset] ^ 1);
        using (SafeFileHandle handle = File.OpenHandle(file, FileMode.Open, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete))
        {
            await RandomAccess.WriteAsync(handle, new[] { flipped }, offset, TestContext.Current.CancellationToken);
        }

        long flippedAt = TimeProvider.System.GetTimestamp();
        string setAside = Path.Combine(member.DataDirectory, $"member.removed-{oldId:x}");
        await Eventually.TrueAsync("the data is set aside", () =>
        {
            if (!member.IsRunning)
            {
                JoinTests.Launch(cluster, member, flags);
            }

            return Task.FromResult(Directory.Exists(setAside));
        });
        await JoinTests.ExpectVotersAsync(cluster, without: oldId);
        Tell($"{member.Name} is a voter again {TimeProvider.System.GetElapsedTime(flippedAt).TotalSeconds:0} s after the flip");

        await Eventually.PrintedAsync($"{member.Name} is replaced: its data is damaged ({file} at offset", () => cluster.Output);
        Assert.Equal(flipped, ReadStart(Path.Combine(setAside, Path.GetRelativePath(Path.Combine(member.DataDirectory, "member"), file)))[offset]);
        await run.History.AcknowledgedAsync(Writes);

        // This also compares the hashes of all members.
        await run.CheckAsync();
    }

    private static byte[] ReadStart(string file)
    {
        using var stream = new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        byte[] bytes = new byte[4 << 20];
        return bytes[..stream.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false)];
    }
}
