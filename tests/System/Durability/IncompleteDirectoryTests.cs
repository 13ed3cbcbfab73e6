using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Durability;

/// <summary>Real nodes start on directories that an interrupted copy or a bad disk has left.</summary>
public sealed class IncompleteDirectoryTests : IAsyncDisposable
{
    private const string Force = "--force-new-cluster";
    private const int Keys = 60;
    private readonly TestDirectory _directory = new();
    private readonly List<ServerNode> _nodes = [];
    private readonly ServerPorts[] _ports = [ServerPorts.Free(), ServerPorts.Free(), ServerPorts.Free()];

    private string Log => Path.Combine(_directory["n1"], "member", "wal", "raft.wal.00000000");

    private string Cluster => "--initial-cluster=" + string.Join(',', _ports.Select((ports, place) => $"n{place + 1}={ports.PeerUrl}"));

    public async ValueTask DisposeAsync()
    {
        foreach (ServerNode node in _nodes)
        {
            await node.DisposeAsync();
        }

        _directory.Dispose();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_cut_WAL_is_refused_and_ranked_and_starts_only_by_force(bool hasCheckpoint)
    {
        ServerNode node = await StartAsync(1);
        await WriteAsync(node);
        await (hasCheckpoint ? node.TerminateAsync() : node.KillAsync());
        byte[] cut = await CutLogAsync(4096);

        Assert.Contains($"{Log} at offset 4096: the WAL is cut", await RefusalAsync(), StringComparison.Ordinal);
        string report = await DoctorAsync();
        Assert.Contains("Only --force-new-cluster starts this data", report, StringComparison.Ordinal);
        Assert.Matches("(?s)n1.* revision [1-9][0-9].*Plan:.*--force-new-cluster", report);
        Assert.Equal(cut, await File.ReadAllBytesAsync(Log));

        ServerNode forced = await StartAsync(1, Force);
        await Eventually.PrintedAsync("Any acknowledged writes after log entry", () => forced.Output);
        Assert.Contains("log-cut-short", await forced.Http.GetStringAsync("/api/v1/findings"), StringComparison.Ordinal);
        int kept = await CountAsync(forced);
        Assert.True(hasCheckpoint ? kept == Keys : kept is > 0 and < Keys, $"{kept} keys");
        await forced.KillAsync();
        Assert.Equal(kept, await CountAsync(await StartAsync(1)));
    }

    [Fact]
    public async Task A_node_whose_writes_were_all_cut_off_does_not_count_as_unused()
    {
        ServerNode node = await StartAsync(1);
        await WriteAsync(node);
        await node.KillAsync();
        await CutLogAsync(512);

        Assert.Contains("the WAL is cut", await RefusalAsync(Cluster), StringComparison.Ordinal);
        Assert.Contains("the WAL is cut", await RefusalAsync("--discovery-srv=example.invalid"), StringComparison.Ordinal);
        Assert.Equal([Path.Combine(_directory["n1"], "member")], Directory.GetDirectories(_directory["n1"]));
    }

    [Fact]
    public async Task The_flag_does_not_start_a_cut_WAL_beside_a_quorum_and_counts_again_after_a_start_without_it()
    {
        ServerNode[] nodes = await Task.WhenAll(_ports.Select((_, place) => StartAsync(place + 1, Cluster)));
        await WriteAsync(nodes[0]);
        await nodes[0].KillAsync();
        byte[] cut = await CutLogAsync(4096);

        Assert.Contains("the WAL is cut", await RefusalAsync(Cluster, Force), StringComparison.Ordinal);
        await Task.WhenAll(nodes[1].KillAsync(), nodes[2].KillAsync());
        Assert.Contains("the WAL is cut", await RefusalAsync(Cluster), StringComparison.Ordinal);
        Assert.Equal(cut, await File.ReadAllBytesAsync(Log));
        Assert.InRange(await CountAsync(await StartAsync(1, Cluster, Force)), 1, Keys - 1);
    }

    [Fact]
    public async Task A_flag_that_is_left_over_on_a_single_node_gives_up_no_writes()
    {
        await (await StartAsync(1)).TerminateAsync();
        ServerNode node = await StartAsync(1, Force);
        await WriteAsync(node);
        await node.KillAsync();
        byte[] cut = await CutLogAsync(4096);

        Assert.Matches("(?s)previous start.*the WAL is cut", await RefusalAsync(Force));
        Assert.Equal(cut, await File.ReadAllBytesAsync(Log));
    }

    [Fact]
    public async Task Doctor_names_a_damaged_note_and_still_ranks_the_copy()
    {
        ServerNode node = await StartAsync(1);
        await WriteAsync(node);
        await node.TerminateAsync();
        string note = Path.Combine(_directory["n1"], "member", "scratch-join");
        await File.WriteAllBytesAsync(note, new byte[16]);

        Assert.Contains($"{note}: this note cannot be read", await RefusalAsync(), StringComparison.Ordinal);
        string report = await DoctorAsync();
        Assert.Contains($"{note}: this note cannot be read", report, StringComparison.Ordinal);
        Assert.Contains($"revision {Keys + 1}", report, StringComparison.Ordinal);
    }

    private static async Task WriteAsync(ServerNode node)
    {
        for (int i = 0; i < Keys; i++)
        {
            await new StoreClient(node.Http).PutAsync($"key/{i}", "acknowledged");
        }
    }

    private static async Task<int> CountAsync(ServerNode node) => (await new StoreClient(node.Http).ListAsync("key/")).Keys.Count;

    private async Task<byte[]> CutLogAsync(int length)
    {
        byte[] cut = (await File.ReadAllBytesAsync(Log))[..length];
        await File.WriteAllBytesAsync(Log, cut);
        return cut;
    }

    private async Task<string> DoctorAsync()
    {
        var program = ServerProgram.WebEtcd();
        return (await CommandRun.OfAsync(program.File, [.. program.FirstArguments, "doctor", "--data-dir", _directory["n1"]])).Output;
    }

    private async Task<string> RefusalAsync(params string[] flags)
    {
        ServerNode refused = Launch(1, flags);
        Assert.Equal(1, await refused.WaitForExitAsync());
        return refused.Output;
    }

    private async Task<ServerNode> StartAsync(int number, params string[] flags)
    {
        ServerNode node = Launch(number, flags);
        await node.WaitHealthyAsync();
        return node;
    }

    private ServerNode Launch(int number, string[] flags)
    {
        (ServerPorts ports, string name) = (_ports[number - 1], $"n{number}");
        _nodes.Add(ServerNode.LaunchWith(
            ServerProgram.WebEtcd(), ports, [$"--name={name}", $"--data-dir={_directory[name]}", .. ServerNode.AddressFlags(ports, name), .. flags]));
        return _nodes[^1];
    }
}
