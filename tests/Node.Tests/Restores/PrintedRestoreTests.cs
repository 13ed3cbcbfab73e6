using System.Globalization;
using WebEtcd.Node.Joining;
using WebEtcd.Node.Options;
using WebEtcd.Node.Startup;
using WebEtcd.Node.Tests.Backups;
using static WebEtcd.Node.Tests.Backups.BackedUpNode;

namespace WebEtcd.Node.Tests.Restores;

/// <summary>The restores that a refused start prints, beside etcd's data directory and beside backups, run as they are printed.</summary>
public sealed class PrintedRestoreTests : IDisposable
{
    private const string Three = "--initial-cluster=n1=http://127.0.0.1:1,n2=http://127.0.0.1:2,n3=http://127.0.0.1:3";
    private const string SameList = "with one --initial-cluster that lists every member";

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("webetcd-printed-");

    private string Place => PathOf("place");

    public void Dispose() => _root.Delete(recursive: true);

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(1, true)]
    [InlineData(3, true)]
    [InlineData(1, false)]
    [InlineData(3, false)]
    public async Task The_commands_of_all_members_give_one_cluster_of_those_members(int size, bool isBesideEtcd)
    {
        await (await BackedUpNode.StartAsync(PathOf("data"), new Backups.ShiftedTime(), "--backup-dir", Place)).StopAsync();
        List<string> clusters = [];
        for (int number = 1; number <= size; number++)
        {
            (string data, string log) = (PathOf($"data {number}"), PathOf($"log {number}"));
            string[] list = size == 1 ? [] : [Three, "--initial-cluster-token=own"];
            string[] backups = isBesideEtcd ? [] : [$"--data-dir={data}", "--backup-continuous", $"--backup-dir={Place}"];
            NodeOptions options = Parse(
                [$"--name=n{number}", $"--initial-advertise-peer-urls=http://127.0.0.1:{number}", $"--wal-dir={log}", .. list, .. backups]);
            string step = isBesideEtcd ? RefuseBesideEtcd(options) : RefuseBesideBackups(options);

            string file = Directory.GetFiles(Place, "*.db")[0];
            string restored = await RunAsync(
                0, [.. PrintedCommand.RestoreIn(step).Select(word => word switch { "FILE" => file, "NEW" => data, "NEW_WAL" => log, _ => word })]);

            IEnumerable<ulong> ids = ClusterStart.Found(options).Founders.Select(founder => founder.Id).Order();
            Assert.Contains($" of {string.Join(", ", ids.Select(id => id.ToString("x", CultureInfo.InvariantCulture)))}.", restored, StringComparison.Ordinal);
            Assert.Equal(size > 1, step.Contains(SameList, StringComparison.Ordinal));
            Assert.Equal(size > 1, step.Contains("If the cluster has grown", StringComparison.Ordinal));
            Assert.All([data, log], folder => Assert.NotEmpty(Directory.GetFileSystemEntries(folder)));
            clusters.Add(restored.Split("leases, cluster ")[1].Split(' ')[0]);
        }

        Assert.Single(clusters.Distinct());
    }

    [Fact]
    public void A_default_node_gets_the_short_command() =>
        Assert.Equal(["restore", "FILE", "--data-dir", "NEW"], PrintedCommand.RestoreIn(RefuseBesideEtcd(Parse([]))));

    [Theory]
    [InlineData("--join=http://localhost:2380 --cluster-size=3", "", true)]
    [InlineData("--join=http://localhost:2380 --cluster-size=1", "", false)]
    [InlineData("--name=n1", "n2", true)]
    public async Task Members_that_the_flags_do_not_list_must_be_filled_in(string flags, string other, bool isRefused)
    {
        NodeOptions options = Parse([.. flags.Split(' '), "--backup-continuous", $"--backup-dir={Place}"]);
        string step = other.Length == 0 ? RefuseBesideEtcd(options) : RefuseBesideBackups(options, other);

        Assert.Equal(isRefused, step.Contains($"{SameList}. Replace MEMBERS", StringComparison.Ordinal));
        string output = await RunAsync(isRefused ? 2 : 1, [.. PrintedCommand.RestoreIn(step), "--data-dir", PathOf("target")]);
        Assert.Equal(isRefused, output.Contains("--initial-cluster", StringComparison.Ordinal));
    }

    [Fact]
    public void A_cluster_size_without_join_leaves_the_list_complete()
    {
        NodeOptions options = Parse(["--name=n1", "--initial-advertise-peer-urls=http://127.0.0.1:1", Three, "--cluster-size=3"]);

        Assert.Contains(Three.Split('=', 2)[1], PrintedCommand.RestoreIn(RefuseBesideEtcd(options)));
    }

    private static NodeOptions Parse(string[] flags)
    {
        NodeOptionsResult parsed = NodeOptionsParser.Parse(flags, new Dictionary<string, string?>());
        Assert.Empty(parsed.Errors);
        return parsed.Options!;
    }

    private static string RefuseBesideBackups(NodeOptions options, params string[] others) =>
        PredecessorRules.Explain(new Predecessor(others, HasChain: true), options).NextStep;

    private string RefuseBesideEtcd(NodeOptions options)
    {
        _root.CreateSubdirectory($"{options.Member.Name}.etcd");
        return Assert.Single(UnusedEtcdData.Check(options, _root.FullName, imageRoot: null).Errors);
    }

    private string PathOf(string name) => Path.Combine(_root.FullName, name);
}
