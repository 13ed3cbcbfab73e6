using System.Security.Cryptography;
using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Histories;
using WebEtcd.SystemTests.Keys;

namespace WebEtcd.SystemTests.Upgrades;

/// <summary>Another program is started on a member's data: etcd must fail, and the previous release must work.</summary>
public sealed class GoingBackTests : IDisposable
{
    private readonly TestDirectory _directory = new();
    private readonly ServerPorts _ports = ServerPorts.Free();

    public GoingBackTests() => Assert.SkipWhen(ServerProgram.TargetIsEtcd, "these are rules of WebEtcd's data directory");

    private string Data => _directory["own/data"];

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Etcd_fails_and_changes_no_file(bool hasLogDirectory)
    {
        var etcd = ServerProgram.Etcd();
        string[] logFlags = hasLogDirectory ? [$"--wal-dir={_directory["own/log"]}"] : [];
        await CountAndWriteAsync(ServerProgram.WebEtcd(), logFlags);
        string[] before = HashFiles();

        await FailAsync(etcd, Data, []);
        if (hasLogDirectory)
        {
            await FailAsync(etcd, Data, logFlags);
            await FailAsync(etcd, _directory["new"], logFlags);
        }

        Assert.Equal(before, HashFiles());
        Assert.Equal(1, await CountAndWriteAsync(ServerProgram.WebEtcd(), logFlags));
    }

    [Fact]
    public async Task The_latest_release_and_this_version_open_the_directory_in_turn_also_with_join()
    {
        var released = ServerProgram.Released();
        IEnumerable<string> addresses = ServerNode.AddressFlags(_ports).Where(flag => !flag.StartsWith("--initial-cluster=", StringComparison.Ordinal));
        string[] flags = ["--name=n1", $"--data-dir={Data}", .. addresses, $"--join={_ports.PeerUrl}", "--cluster-size=1"];
        for (int starts = 0; starts < 4; starts++)
        {
            await using var node = ServerNode.LaunchWith(starts % 2 == 0 ? ServerProgram.WebEtcd() : released, _ports, flags);
            Assert.Equal(starts, await CountAndWriteAsync(node));
        }
    }

    [Fact]
    public async Task Authors_and_notes_outlive_a_compaction_by_the_latest_release()
    {
        // More than one block of origins, so that the compaction rewrites one.
        const int Writes = 2200;
        string[] current = [];
        await UseAsync(ServerProgram.WebEtcd(), async client =>
        {
            await Parallel.ForAsync(0, Writes, new ParallelOptions { MaxDegreeOfParallelism = 32 }, async (i, _) =>
                (await client.PutAsync(i % 100 == 0 ? $"/keys/kept{i}" : "/keys/busy", "v", ("Etcd-Note", $"OPS-{i}"))).Ok());
            current = await KeptChangesAsync(client);
        });
        await UseAsync(
            ServerProgram.Released(),
            client => client.GatewayAsync("/v3/kv/compaction", $$"""{"revision":{{Writes + 1}},"physical":true}"""));
        await UseAsync(ServerProgram.WebEtcd(), async client => Assert.Equal(current, await KeptChangesAsync(client)));
        Assert.Equal(Writes / 100, current.Count(change => change.Contains("OPS-", StringComparison.Ordinal)));

        static async Task<string[]> KeptChangesAsync(KeysClient client) =>
            [.. (await client.AllChangesAsync()).Where(change => change.Contains("kept", StringComparison.Ordinal))];
    }

    /// <summary>Starts a program, and stops it cleanly after some work, so that it writes a checkpoint.</summary>
    private async Task UseAsync(ServerProgram program, Func<KeysClient, Task> work)
    {
        await using var node = ServerNode.Launch(program, Data, _ports);
        await node.WaitHealthyAsync();
        using KeysClient client = new(_ports.ClientUrl);
        await work(client);
        await node.TerminateAsync();
    }

    /// <summary>Starts a program, counts the keys, adds one and kills the program, so that the key is only in the log.</summary>
    private async Task<long> CountAndWriteAsync(ServerProgram program, params string[] flags)
    {
        await using var node = ServerNode.Launch(program, Data, _ports, flags);
        return await CountAndWriteAsync(node);
    }

    private async Task<long> CountAndWriteAsync(ServerNode node)
    {
        await node.WaitHealthyAsync();
        using var client = new EtcdClient(_ports.ClientUrl);
        var all = new RangeRequest { Key = ByteString.CopyFromUtf8("k"), RangeEnd = ByteString.CopyFromUtf8("l"), CountOnly = true };
        long count = (await client.RangeAsync(all, Eventually.Deadline)).Value.Count;
        Assert.True((await client.PutAsync(Requests.Put($"k{count}", "v"), Eventually.Deadline)).IsOk);
        await node.KillAsync();
        return count;
    }

    private async Task FailAsync(ServerProgram program, string data, string[] flags)
    {
        await using var node = ServerNode.Launch(program, data, _ports, flags);
        Assert.NotEqual(0, await node.WaitForExitAsync());
    }

    private string[] HashFiles() =>
    [
        .. Directory.GetFileSystemEntries(_directory["own"], "*", SearchOption.AllDirectories)
            .Order(StringComparer.Ordinal)
            .Select(path => File.Exists(path) ? $"{path} {Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(path)))}" : path),
    ];
}
