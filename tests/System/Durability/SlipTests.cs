using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing.Disk;

namespace WebEtcd.SystemTests.Durability;

/// <summary>What a node does after the slip.</summary>
public enum Sequel
{
    Checkpoint,
    Compaction,
    FullSegment,
    Stop,
}

/// <summary>
/// An operator changes the files of a running node. No intact copy is damaged, renamed files have every acknowledged write, and no message
/// blames the disk. The tests of the storage have every combination; here each target meets each action and each sequel once.
/// </summary>
public sealed partial class SlipTests : IDisposable
{
    private const int SnapshotCount = 30;
    private const int SegmentMiB = 64;

    private readonly TestDirectory _directory = new();
    private readonly List<string> _acknowledged = [];

    public SlipTests() => Assert.SkipUnless(OperatingSystem.IsLinux(), "only Linux can reach files through the handle of their directory");

    public static TheoryData<SlipTarget, SlipAction, Sequel> Slips()
    {
        var slips = new TheoryData<SlipTarget, SlipAction, Sequel>();
        foreach (SlipTarget target in Enum.GetValues<SlipTarget>())
        {
            foreach (SlipAction action in Enum.GetValues<SlipAction>())
            {
                slips.Add(target, action, (Sequel)(((int)target + (int)action) % Enum.GetValues<Sequel>().Length));
            }
        }

        return slips;
    }

    public void Dispose() => _directory.Dispose();

    [Theory]
    [MemberData(nameof(Slips))]
    public async Task A_slip_costs_no_data(SlipTarget target, SlipAction action, Sequel sequel)
    {
        var slip = new OperatorSlip(_directory.Root, target, action);
        await using (ServerNode first = await StartAsync(slip))
        {
            await PutAsync(first, count: 3, bytes: 1 << 20);
            Assert.Equal(0, await first.TerminateAsync());
        }

        slip.TakeCopy();
        await using (ServerNode node = await StartAsync(slip, sequel == Sequel.Checkpoint ? [$"--snapshot-count={SnapshotCount}"] : []))
        {
            long revision = await PutAsync(node, count: 3, bytes: 10);
            slip.Commit();
            await ContinueAsync(node, sequel, revision, mayFail: slip.LosesMeta || !slip.KeepsData);
            if (target == SlipTarget.LockFile)
            {
                await AssertSecondNodeIsRefusedAsync(slip);
            }

            int exitCode = node.IsRunning ? await node.TerminateAsync() : await node.WaitForExitAsync();
            if (target != SlipTarget.LockFile)
            {
                slip.AssertCopyIsUnchanged();
            }

            bool mustFail = slip.LosesMeta || !slip.KeepsData;
            Assert.True(exitCode == (mustFail ? 1 : 0), $"exit code {exitCode}:\n{node.Output}");
            Assert.Equal(mustFail, node.Output.Contains("while the member was running", StringComparison.Ordinal));
            Assert.DoesNotMatch(Blame(), node.Output);
        }

        if (slip.KeepsData)
        {
            slip.Undo();
            await using ServerNode again = await StartAsync(slip);
            await AssertAllKeysAsync(again);
        }
    }

    [Fact]
    public async Task A_moved_directory_is_reported_until_it_is_moved_back()
    {
        var slip = new OperatorSlip(_directory.Root, SlipTarget.DataDirectory, SlipAction.Move);
        await using ServerNode node = await StartAsync(slip);
        slip.Commit();
        await PutAsync(node, count: 3, bytes: 10);
        JsonNode finding = await Eventually.GetAsync("the finding", () => FindDisplacementAsync(node));
        Assert.Equal(("warning", "storage"), ((string?)finding["level"], (string?)finding["topic"]));
        Assert.Contains("/moved/member, and its WAL is in", (string?)finding["cause"], StringComparison.Ordinal);
        Assert.StartsWith("Save a backup before any restart", (string?)finding["next_step"], StringComparison.Ordinal);

        // The dashboard's archive has been written meanwhile, and has not created the old path again.
        slip.AssertCopyIsUnchanged();
        slip.Undo();
        await Eventually.TrueAsync("the end of the finding", async () => await FindDisplacementAsync(node) is null);
        await AssertAllKeysAsync(node);
        Assert.Equal(0, await node.TerminateAsync());
    }

    [GeneratedRegex(@"disk may be failing|disk has failed|is damaged|/proc/self", RegexOptions.IgnoreCase)]
    private static partial Regex Blame();

    private static Task<ServerNode> StartAsync(OperatorSlip slip, params string[] flags) => ServerNode.StartAsync(
        ServerProgram.WebEtcd(), slip.DataDirectory, slip.WalDirectory is { } wal ? [$"--wal-dir={wal}", .. flags] : flags);

    private static async Task AssertSecondNodeIsRefusedAsync(OperatorSlip slip)
    {
        await using var second = ServerNode.Launch(ServerProgram.WebEtcd(), slip.DataDirectory, ServerPorts.Free());
        bool IsDecided() => !second.IsRunning || second.Output.Contains("NodeStarted", StringComparison.Ordinal);
        await Eventually.TrueAsync("the start of the second node", () => Task.FromResult(IsDecided()));
        Assert.False(second.IsRunning, second.Output);
        Assert.Equal(1, await second.WaitForExitAsync());
        Assert.Contains("another process uses this data directory", second.Output, StringComparison.Ordinal);
    }

    private static async Task<JsonNode?> FindDisplacementAsync(ServerNode node)
    {
        JsonNode? answer = await node.Http.GetFromJsonAsync<JsonNode>("/api/v1/findings");
        return answer!["findings"]!.AsArray().SingleOrDefault(finding => (string?)finding!["code"] == "data-displaced");
    }

    private static async Task<bool> HasCheckpointAsync(ServerNode node)
    {
        const string Metric = "etcd_debugging_snap_save_total_duration_seconds_count ";
        string metrics = await node.Http.GetStringAsync(new Uri("/metrics", UriKind.Relative));
        string line = metrics.Split('\n').Single(line => line.StartsWith(Metric, StringComparison.Ordinal));
        return double.Parse(line[Metric.Length..], CultureInfo.InvariantCulture) > 0;
    }

    private async Task ContinueAsync(ServerNode node, Sequel sequel, long revision, bool mayFail)
    {
        try
        {
            switch (sequel)
            {
                case Sequel.Checkpoint:
                    await PutAsync(node, SnapshotCount, bytes: 10);
                    await Eventually.TrueAsync("a checkpoint", () => HasCheckpointAsync(node));
                    break;
                case Sequel.Compaction:
                    (await node.Http.PostAsJsonAsync("/v3/kv/compaction", new { revision, physical = true })).EnsureSuccessStatusCode();
                    break;
                case Sequel.FullSegment:
                    await PutAsync(node, SegmentMiB, bytes: 1 << 20);
                    break;
            }
        }
        catch (HttpRequestException) when (mayFail)
        {
            await node.WaitForExitAsync();
        }
    }

    /// <summary>Each put also overwrites one value, which leaves work for a compaction. Returns the last revision.</summary>
    private async Task<long> PutAsync(ServerNode node, int count, int bytes)
    {
        var client = new StoreClient(node.Http);
        for (int i = 0; i < count; i++)
        {
            string key = $"slip/{_acknowledged.Count:D4}";
            await client.PutAllAsync([(key, "v"), ("ballast", new string('b', bytes))]);
            _acknowledged.Add(key);
        }

        return await client.PutAsync("ballast", "");
    }

    private async Task AssertAllKeysAsync(ServerNode node)
    {
        (IReadOnlyList<StoredKey> keys, _) = await new StoreClient(node.Http).ListAsync("slip/");
        Assert.Empty(_acknowledged.Except(keys.Select(stored => stored.Key)));
    }
}
