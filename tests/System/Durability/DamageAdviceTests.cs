using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Durability;

/// <summary>Real nodes without --join find a flipped bit, and the commands that they print bring the data back.</summary>
public sealed class DamageAdviceTests : IAsyncDisposable
{
    private const string Value = "a-value-that-no-client-reads";
    private const string Title = "The data of n1 is damaged";
    private readonly TestDirectory _directory = new();
    private readonly List<ServerNode> _nodes = [];

    public DamageAdviceTests() => Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd does not verify its disk");

    private string StoreFile => Directory.GetFiles(_directory["n1"], "rev.log.00000000", SearchOption.AllDirectories).Single();

    public async ValueTask DisposeAsync()
    {
        foreach (ServerNode node in _nodes)
        {
            await node.DisposeAsync();
        }

        _directory.Dispose();
    }

    [Fact]
    public async Task A_single_node_names_its_newest_sound_backup_while_it_runs_and_when_it_fails_to_start()
    {
        ServerPorts ports = await StoreValueAsync();
        string[] flags = ["--verify-every=1s", "--backup-schedule=6h", $"--backup-dir={_directory["my backups"]}"];
        ServerNode node = await StartAsync("n1", ports, flags);
        await Eventually.PrintedAsync("Backup saved", () => node.Output);
        string sound = Assert.Single(Directory.GetFiles(_directory["my backups"], "*.db"));
        string time = DateTime.UtcNow.AddSeconds(5).ToString("yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture);
        string newer = Path.Combine(_directory["my backups"], $"n1-{time}.db");
        File.Copy(sound, newer);
        FlipValue(newer);
        string note = Directory.GetFiles(Path.Combine(_directory["my backups"], "clusters"), $"{Path.GetFileName(sound)}.*").Single();
        string AsNewer(string text) => text.Replace(Path.GetFileName(sound), Path.GetFileName(newer), StringComparison.Ordinal);
        await File.WriteAllTextAsync(AsNewer(note), AsNewer(await File.ReadAllTextAsync(note)));
        await Eventually.TrueAsync("a pass", async () => !await HasMetricAsync(node, "webetcd_disk_verified_timestamp_seconds 0"));

        string file = FlipValue(StoreFile);

        JsonNode finding = await FindingAsync(node, "snapshot restore");
        Assert.StartsWith($"{file} at offset ", (string?)finding["cause"], StringComparison.Ordinal);
        string steps = StepOf(finding);
        Assert.Contains($"Its newest intact backup is {sound}.", steps, StringComparison.Ordinal);
        Assert.True(await HasMetricAsync(node, "webetcd_disk_damaged 1"));
        await Eventually.PrintedAsync($"Damaged data: {file} at offset ", () => node.Output);

        await node.TerminateAsync();
        ServerNode refused = Launch("n1", ports, flags);
        Assert.Equal(1, await refused.WaitForExitAsync());
        await Eventually.PrintedAsync(steps, () => refused.Output);

        await RunAsync(After(steps, "aside: "));
        await RunAsync(After(steps, "Restore: "));
        await AssertValueAsync(await StartAsync("n1", ports, flags));
    }

    [Theory]
    [InlineData("--backup-schedule=6h")]
    [InlineData("--backup-continuous")]
    public async Task A_single_node_never_names_the_backup_of_another_founding(string schedule)
    {
        ServerPorts ports = await StoreValueAsync();
        string[] flags = [schedule, $"--backup-dir={_directory["backups"]}"];
        await SaveBackupAsync(ports, flags);

        // The node starts without its volume and its backups, takes a write, and then saves a newer backup beside them.
        Directory.Move(_directory["n1"], _directory["volume"]);
        ServerNode other = await StartAsync("n1", ports);
        await new StoreClient(other.Http).PutAsync("other", "write");
        await other.TerminateAsync();
        await SaveBackupAsync(ports, flags);
        Directory.Move(_directory["n1"], _directory["empty"]);
        Directory.Move(_directory["volume"], _directory["n1"]);
        FlipValue(StoreFile);

        string steps = await RefusalAsync(ports, flags);

        // Without the notes, nothing proves whose the backups are.
        Directory.Move(Path.Combine(_directory["backups"], "clusters"), _directory["notes"]);
        string unproven = await RefusalAsync(ports, flags);
        Assert.Contains("snapshot restore BACKUP.db", unproven, StringComparison.Ordinal);
        Assert.Contains($"webetcd snapshot list {_directory["backups"]}", unproven, StringComparison.Ordinal);
        Directory.Move(_directory["notes"], Path.Combine(_directory["backups"], "clusters"));

        Assert.Equal(schedule == "--backup-continuous", steps.Contains(" --chain ", StringComparison.Ordinal));
        await RunAsync(After(steps, "aside: "));
        await RunAsync(After(steps, "Restore: "));
        await AssertValueAsync(await StartAsync("n1", ports));
    }

    [Fact]
    public async Task A_single_node_with_a_damaged_log_loses_nothing()
    {
        ServerPorts ports = await StoreValueAsync();
        ServerNode node = await StartAsync("n1", ports, "--verify-every=1s");
        Flip(Directory.GetFiles(_directory["n1"], "raft.wal.*", SearchOption.AllDirectories).Single(), 100);

        string steps = StepOf(await FindingAsync(node, "snapshot save"));

        await RunAsync(After(steps, "backup: "));
        await node.TerminateAsync();
        await RunAsync(After(steps, "aside: "));
        await RunAsync(After(steps, "Restore: "));
        await AssertValueAsync(await StartAsync("n1", ports));
    }

    [Fact]
    public async Task A_read_of_a_damaged_value_stops_the_node_with_the_place_and_the_commands()
    {
        ServerNode node = await StartAsync("n1", await StoreValueAsync(), "--verify-every=0");

        // More than the newest values that stay in memory.
        for (int i = 0; i < 40; i++)
        {
            await PutValueAsync(node, $"large{i}", new string('x', 1 << 20));
        }

        string file = FlipValue(StoreFile);
        await Record.ExceptionAsync(() => node.Http.GetAsync("/api/v1/keys/cold"));

        Assert.Equal(1, await node.WaitForExitAsync());
        await Eventually.PrintedAsync($"Damaged data: {file} at offset ", () => node.Output);
        await Eventually.PrintedAsync("webetcd snapshot restore BACKUP.db", () => node.Output);
    }

    [Fact]
    public async Task Damage_that_the_comparison_of_a_start_reads_ends_the_member_with_the_steps_and_doctor_finds_it()
    {
        ServerPorts[] ports = [ServerPorts.Free(), ServerPorts.Free()];
        string[] flags = [$"--initial-cluster=n1={ports[0].PeerUrl},n2={ports[1].PeerUrl}", "--verify-every=0"];
        ServerNode[] nodes = [Launch("n1", ports[0], flags), Launch("n2", ports[1], flags)];
        await Task.WhenAll(nodes.Select(node => node.WaitHealthyAsync()));
        await PutValueAsync(nodes[0], value: Value + new string('x', 300_000));

        // So many that the first file has an outline, and opening the directory does not read its values.
        for (int i = 0; i < 100; i++)
        {
            await PutValueAsync(nodes[0], $"large{i}", new string('x', 1 << 20));
        }

        await nodes[0].TerminateAsync();
        string file = FlipValue(StoreFile);
        ServerNode damaged = Launch("n1", ports[0], flags);

        Assert.Equal(1, await damaged.WaitForExitAsync());
        await Eventually.PrintedAsync($"This member's data is damaged: {file} at offset ", () => damaged.Output);
        await Eventually.PrintedAsync("Remove n1: etcdctl --endpoints=CLIENT_URL member remove ", () => damaged.Output);
        string plan = await RunAsync($"webetcd doctor --data-dir '{_directory["n1"]}' --endpoints {ports[1].ClientUrl} || true");
        Assert.Contains(", damaged", plan, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_leader_whose_snapshot_is_refused_verifies_itself()
    {
        string[] flags = ["--verify-every=0", "--snapshot-catchup-entries=1"];
        ServerPorts ports = await StoreValueAsync(flags);
        ServerNode leader = await StartAsync("n1", ports, flags);
        string file = FlipValue(StoreFile);

        var second = ServerPorts.Free();
        await RunAsync($"etcdctl --endpoints={ports.ClientUrl} member add n2 --learner --peer-urls={second.PeerUrl}");
        Launch("n2", second, "--initial-cluster-state=existing", $"--initial-cluster=n1={ports.PeerUrl},n2={second.PeerUrl}");

        Assert.StartsWith(file, (string?)(await FindingAsync(leader, "snapshot restore"))["cause"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Another_member_has_the_commands_that_replace_a_damaged_one()
    {
        const string Repeat = "If the command fails at first, repeat it after a few seconds";
        ServerPorts[] ports = [ServerPorts.Free(), ServerPorts.Free(), ServerPorts.Free()];
        string cluster = "--initial-cluster=" + string.Join(',', ports.Select((member, place) => $"n{place + 1}={member.PeerUrl}"));
        ServerNode[] nodes = [.. ports.Select((member, place) => Launch($"n{place + 1}", member, cluster, "--verify-every=1s"))];
        await Task.WhenAll(nodes.Select(node => node.WaitHealthyAsync()));
        await PutValueAsync(nodes[1]);
        Flip(Directory.GetFiles(_directory["n1"], "raft.wal.*", SearchOption.AllDirectories).Single(), 100);

        string steps = StepOf(await FindingAsync(nodes[1], "member remove"));

        await RunAsync(After(steps, "Remove n1: "));
        await nodes[0].WaitForExitAsync();
        await RunAsync(After(steps, "aside: "));
        string added = await RunAsync(After(steps, $"learner. {Repeat}: "));
        ServerNode learner = await StartAsync("n1", ports[0], "--initial-cluster-state=existing", cluster);
        string newId = added.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1];
        await RunAsync(After(steps, $"printed. {Repeat}: ").Replace("NEW_ID", newId, StringComparison.Ordinal));
        await Eventually.TrueAsync("the new voter serves", async () =>
            (await learner.Http.GetAsync("/api/v1/keys/cold")).IsSuccessStatusCode);
        await AssertValueAsync(learner);
        Assert.DoesNotContain(Title, await nodes[1].Http.GetStringAsync("/api/v1/findings"), StringComparison.Ordinal);
    }

    /// <summary>The rest of the line.</summary>
    private static string After(string text, string before) => text.Split(before)[1].Split('\n')[0];

    private static string FlipValue(string file)
    {
        using var content = new MemoryStream();
        using (var stream = new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite))
        {
            stream.CopyTo(content);
        }

        Flip(file, content.ToArray().AsSpan().IndexOf(Encoding.ASCII.GetBytes(Value)));
        return file;
    }

    private static void Flip(string file, long offset)
    {
        using var stream = new FileStream(file, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite, bufferSize: 0);
        stream.Position = offset;
        int old = stream.ReadByte();
        stream.Position = offset;
        stream.WriteByte((byte)(old ^ 1));
    }

    private static string StepOf(JsonNode finding) => (string)finding["next_step"]!;

    private static Task<JsonNode> FindingAsync(ServerNode node, string command) => Eventually.GetAsync($"a finding with '{command}'", async () =>
        JsonNode.Parse(await node.Http.GetStringAsync("/api/v1/findings"))!["findings"]!.AsArray()
            .FirstOrDefault(finding => (string?)finding!["title"] == Title && StepOf(finding).Contains(command, StringComparison.Ordinal)));

    private static async Task<bool> HasMetricAsync(ServerNode node, string line) => (await node.Http.GetStringAsync("/metrics")).Split('\n').Contains(line);

    private static async Task PutValueAsync(ServerNode node, string key = "cold", string value = Value)
    {
        using var content = new StringContent(value);
        using HttpResponseMessage response = await node.Http.PutAsync($"/api/v1/keys/{key}", content);
        response.EnsureSuccessStatusCode();
    }

    private static async Task AssertValueAsync(ServerNode node) =>
        Assert.Contains(Value, await node.Http.GetStringAsync("/api/v1/keys/cold"), StringComparison.Ordinal);

    /// <summary>Runs a printed command in a shell. The members refuse a change of the membership in their first seconds.</summary>
    private async Task<string> RunAsync(string command)
    {
        var program = ServerProgram.Target();
        string webetcd = string.Join(' ', program.FirstArguments.Prepend(program.File).Select(word => $"'{word}'"));
        string script = $"webetcd() {{ {webetcd} \"$@\"; }}; etcdctl() {{ '{ServerProgram.EtcdTool("etcdctl")}' --command-timeout=2m \"$@\"; }}; "
            + $"cd '{_directory.Root}'; {command}";
        CommandRun run = await Eventually.GetAsync(command, async () =>
        {
            CommandRun attempt = await CommandRun.OfAsync("sh", ["-c", script]);
            bool isEarly = attempt.Errors.Contains("unhealthy cluster", StringComparison.Ordinal)
                || attempt.Errors.Contains("in sync with leader", StringComparison.Ordinal);
            return isEarly ? null : attempt;
        });
        Assert.True(run.ExitCode == 0, $"{command}: {run.Errors}");
        return run.Output;
    }

    /// <summary>The stop of the node takes a checkpoint, so that the value is in a file of the store.</summary>
    private async Task<ServerPorts> StoreValueAsync(params string[] flags)
    {
        ServerNode node = await StartAsync("n1", ServerPorts.Free(), flags);
        await PutValueAsync(node);
        await node.TerminateAsync();
        return node.Ports;
    }

    private async Task SaveBackupAsync(ServerPorts ports, string[] flags)
    {
        ServerNode node = await StartAsync("n1", ports, flags);
        await Eventually.PrintedAsync("Backup saved", () => node.Output);
        if (flags.Contains("--backup-continuous"))
        {
            await Eventually.TrueAsync("the chain can be restored", async () =>
                (await node.Http.GetStringAsync("/api/v1/findings")).Contains("would lose nothing", StringComparison.Ordinal));
        }

        await node.TerminateAsync();
    }

    /// <summary>Returns what a start with damaged data prints.</summary>
    private async Task<string> RefusalAsync(ServerPorts ports, string[] flags)
    {
        ServerNode refused = Launch("n1", ports, flags);
        Assert.Equal(1, await refused.WaitForExitAsync());
        await Eventually.PrintedAsync("Start n1 with the usual flags.", () => refused.Output);
        return refused.Output;
    }

    private async Task<ServerNode> StartAsync(string name, ServerPorts ports, params string[] flags)
    {
        ServerNode node = Launch(name, ports, flags);
        await node.WaitHealthyAsync();
        return node;
    }

    private ServerNode Launch(string name, ServerPorts ports, params string[] flags)
    {
        _nodes.Add(ServerNode.LaunchWith(
            ServerProgram.Target(), ports, [$"--name={name}", $"--data-dir={_directory[name]}", .. ServerNode.AddressFlags(ports, name), .. flags]));
        return _nodes[^1];
    }
}
