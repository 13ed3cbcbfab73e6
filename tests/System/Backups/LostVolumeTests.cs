using WebEtcd.SystemTests.Durability;
using WebEtcd.SystemTests.Harness;
using static WebEtcd.SystemTests.Backups.BackupCommands;

namespace WebEtcd.SystemTests.Backups;

/// <summary>A single node that has lost its data starts beside its backups.</summary>
public sealed class LostVolumeTests : IAsyncDisposable
{
    private const string Refusal = "has backups of an earlier cluster with a member named n1";
    private readonly TestDirectory _directory = new();
    private readonly ServerPorts _ports = ServerPorts.Free();
    private readonly List<ServerNode> _nodes = [];

    public async ValueTask DisposeAsync()
    {
        foreach (ServerNode node in _nodes)
        {
            await node.DisposeAsync();
        }

        _directory.Dispose();
    }

    [Fact]
    public async Task It_serves_no_empty_store_and_each_way_out_works()
    {
        ServerNode node = await StartAsync("original", "place");
        await Eventually.GetAsync("a base", () => Task.FromResult(FindFiles("*.base").FirstOrDefault()));
        await new StoreClient(node.Http).PutAsync("key", "saved");
        await node.TerminateAsync();
        await AssertRefusedAsync("empty");

        // A node that was never written to is still empty, but one with a key is not.
        await (await StartAsync("empty", "elsewhere")).TerminateAsync();
        await AssertRefusedAsync("empty");
        node = await StartAsync("empty", "elsewhere");
        await new StoreClient(node.Http).PutAsync("key", "new");
        await node.TerminateAsync();

        await WebEtcdAsync(["snapshot", "restore", _directory["place"], "--at=latest", "--data-dir", _directory["restored"], .. MemberFlags(_ports)]);
        foreach (string data in new[] { "original", "restored", "empty" })
        {
            node = await StartAsync(data, "place");
            Assert.Single((await new StoreClient(node.Http).ListAsync("key")).Keys);
            await node.TerminateAsync();
        }

        ServerNode joining = Launch("joining", "place", $"--join={_ports.PeerUrl}", "--cluster-size=1");
        await Eventually.PrintedAsync(Refusal, () => joining.Output);
        Directory.Move(_directory["place"], _directory["moved"]);
        await joining.WaitHealthyAsync();
    }

    private string[] FindFiles(string pattern) =>
        Directory.Exists(_directory["place"]) ? Directory.GetFiles(_directory["place"], pattern, SearchOption.AllDirectories) : [];

    private async Task AssertRefusedAsync(string data)
    {
        ServerNode refused = Launch(data, "place");
        Assert.Equal(1, await refused.WaitForExitAsync());
        Assert.Contains(Refusal, refused.Output, StringComparison.Ordinal);
    }

    private async Task<ServerNode> StartAsync(string data, string place)
    {
        ServerNode node = Launch(data, place);
        await node.WaitHealthyAsync();
        return node;
    }

    private ServerNode Launch(string data, string place, params string[] flags)
    {
        string[] storage = [$"--data-dir={_directory[data]}", "--backup-continuous", $"--backup-dir={_directory[place]}"];
        IEnumerable<string> addresses = ServerNode.AddressFlags(_ports, "n1").Where(flag => !flag.StartsWith("--initial-cluster", StringComparison.Ordinal));
        _nodes.Add(ServerNode.LaunchWith(ServerProgram.WebEtcd(), _ports, ["--name=n1", .. storage, .. addresses, .. flags]));
        return _nodes[^1];
    }
}
