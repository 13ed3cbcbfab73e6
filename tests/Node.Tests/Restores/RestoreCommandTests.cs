using System.Globalization;
using System.Text.RegularExpressions;
using Google.Protobuf;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Metrics;
using WebEtcd.Node.Restores;
using WebEtcd.Node.Startup;
using WebEtcd.Node.Tests.Backups;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Raft;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;
using WebEtcd.Storage.Bolt;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Storage.Disk;
using static WebEtcd.Node.Tests.Backups.BackedUpNode;

namespace WebEtcd.Node.Tests.Restores;

/// <summary>What <c>snapshot restore</c>, <c>download</c> and <c>list</c> choose and print, with the backups of a whole member.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed partial class RestoreCommandTests : IDisposable
{
    private static readonly string[] FirstOfTwo =
        ["--name=n1", "--initial-cluster=n1=http://127.0.0.1:1,n2=http://127.0.0.1:2", "--initial-advertise-peer-urls=http://127.0.0.1:1"];

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("webetcd-restore-");
    private readonly Backups.ShiftedTime _time = new();
    private int _restores;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private string Place => PathOf("place");

    public void Dispose() => _root.Delete(recursive: true);

    [Fact]
    public async Task A_restore_without_a_member_list_says_that_it_made_one_member()
    {
        await using BackedUpNode member = await StartAsync("data");
        await member.PutAsync("key");
        await member.SettleAsync();

        Assert.Matches("one member, with the peer URL http://localhost:2380.*--initial-cluster", await RestoreAsync(["--at=latest"]));
        Assert.DoesNotContain("one member", await RestoreAsync(["--at=latest", "--initial-cluster=default=http://localhost:2380"]), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_restore_names_each_user_and_role_whose_name_it_changes()
    {
        await using BackedUpNode member = await StartAsync("data");
        await member.Node.AddUserAsync("ann", "secret");
        EtcdStateMachine machine = member.Node.Runtime.State.Machine;
        StateTables tables = StateTables.Parser.ParseFrom(machine.DescribeTables());
        tables.Auth.Users.Add(new User { Name = ByteString.CopyFrom([(byte)'j', 0xFC, (byte)'\'']) });
        tables.Auth.Roles.Add(new Role { Name = ByteString.CopyFrom([0xE4]) });
        using (FileStream file = File.Create(PathOf("latin1.db")))
        {
            new BackupWriter(tables.ToByteArray(), machine.Kv.OpenHistory()).Write(file.Write);
        }

        string output = await RunAsync(0, ["restore", PathOf("latin1.db"), "--skip-hash-check", "--data-dir", PathOf("restored")]);

        Assert.Contains(@"user $'j\xfc\x27' is not UTF-8, so it is restored as $'j\xef\xbf\xbd\x27'", output, StringComparison.Ordinal);
        Assert.Contains(@"role $'\xe4' is not UTF-8", output, StringComparison.Ordinal);
        Assert.DoesNotContain("'ann'", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_printed_command_gives_another_member_the_same_cluster_also_after_the_chain_has_grown()
    {
        await using BackedUpNode member = await StartAsync("data");
        long revision = await member.PutAsync("key");
        await member.Node.AddUserAsync("ann", "secret");
        await member.SettleAsync();
        string first = await RunAsync(0, ["restore", Place, "--at=latest", "--data-dir", PathOf("n1.webetcd"), .. FirstOfTwo]);
        Assert.Matches(@"It has 1 key, as of \d{4}-", first);

        await member.Node.AddUserAsync("bob", "secret");
        await member.SettleAsync();
        await member.TakeFullBackupAsync();
        string command = first.Split('\n', StringSplitOptions.TrimEntries).Single(line => line.StartsWith("webetcd snapshot ", StringComparison.Ordinal));
        string second = await RunAsync(0, [.. Word().Matches(command).Skip(2).Select(word => word.Value.Trim('\''))]);
        Assert.Equal(ClusterOf(first), ClusterOf(second));
        Assert.True(Directory.Exists(PathOf("n2.webetcd")));

        // Other users, other revisions, or no restore at all give other clusters.
        string[] others =
        [
            await RestoreAsync(["--at=latest", .. FirstOfTwo]),
            await RestoreAsync([$"--at={revision}", .. FirstOfTwo]),
            await RestoreAsync([$"--at={revision}", "--bump-revision=5", .. FirstOfTwo]),
            await RestoreAsync(["--at=latest", "--bump-revision=0"]),
        ];
        string old = member.Node.Runtime.Identity.ClusterId.ToString("x", CultureInfo.InvariantCulture);
        Assert.Distinct(others.Append(first).Select(ClusterOf).Append(old));
    }

    [Fact]
    public async Task Equal_revisions_with_other_values_give_other_clusters()
    {
        List<string> clusters = [];
        foreach (int bytes in (int[])[1, 2])
        {
            await using BackedUpNode member = await BackedUpNode.StartAsync(PathOf($"data{bytes}"), _time, "--backup-dir", PathOf($"place{bytes}"));
            await member.PutAsync("key", bytes);
            await member.SettleAsync();
            clusters.Add(ClusterOf(await RunAsync(
                0, "restore", PathOf($"place{bytes}"), "--at=2", "--bump-revision=9", "--data-dir", PathOf($"restored{bytes}"))));
        }

        Assert.Distinct(clusters);
    }

    [Fact]
    public async Task Latest_asks_after_an_empty_start_with_writes_and_a_second_restore_continues_above_the_first()
    {
        string chain;
        await using (BackedUpNode lost = await StartAsync("lost"))
        {
            await lost.PutAsync("a");
            await lost.PutAsync("b");
            await lost.SettleAsync();
            chain = ChainFile.Parse(Path.GetFileName(Directory.GetFiles(Path.Combine(Place, ChainStore.Folder))[0]))!.Name[..16];
        }

        _time.Shift(TimeSpan.FromMinutes(5));
        await BackedUpNode.FoundElsewhereAsync(PathOf("empty"));
        await using (BackedUpNode empty = await StartAsync("empty"))
        {
            Assert.Contains("It has 2 keys", await RestoreAsync(["--at=latest"]), StringComparison.Ordinal);
            await empty.PutAsync("new");
            await empty.SettleAsync();
        }

        Assert.Contains("Choose one with --chain", await RunAsync(1, "restore", Place, "--at=latest", "--data-dir", PathOf("first")), StringComparison.Ordinal);
        Assert.Contains("no chain covers the time", await RunAsync(0, "list", Place), StringComparison.Ordinal);
        Assert.Contains("needs --chain", await RunAsync(4, "list", Place, "--check=latest"), StringComparison.Ordinal);
        string first = await RunAsync(0, "restore", Place, "--at=latest", "--chain", chain, "--bump-revision=1000000000", "--data-dir", PathOf("first"));
        Assert.Contains("It has 2 keys", first, StringComparison.Ordinal);

        _time.Shift(TimeSpan.FromMinutes(5));
        await using BackedUpNode restored = await StartAsync("first");
        Assert.Equal(1_000_000_004, await restored.PutAsync("c"));
        await restored.SettleAsync();
        Assert.Matches(@"(?s)revision 2000000002,.*It has 1 key, as of", await RestoreAsync(["--at=2", "--chain", chain, .. FirstOfTwo]));
        string tooLow = await RestoreAsync(["--at=2", "--chain", chain, "--bump-revision=1000000000", .. FirstOfTwo]);
        Assert.Contains("--bump-revision 2000000000", tooLow, StringComparison.Ordinal);
        string oldest = Directory.GetFiles(Place, "*.db").Min(StringComparer.Ordinal)!;
        Assert.Contains("revision 2000000001,", await RunAsync(0, ["restore", oldest, "--data-dir", PathOf("file"), .. FirstOfTwo]), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_second_restore_of_a_copied_file_is_ahead_of_the_first_or_warns_that_it_is_not()
    {
        const string Warning = "A second restore therefore needs a higher --bump-revision than 1000000000";
        await (await StartAsync("data")).StopAsync();
        string copy = Path.Combine(_root.CreateSubdirectory("copy").FullName, "backup.db");
        File.Copy(Directory.GetFiles(Place, "*.db")[0], copy);
        Task<string> RestoreCopyAsync(params string[] flags) => RunAsync(0, ["restore", copy, "--data-dir", PathOf($"copy-{_restores++}"), .. flags]);

        string first = await RestoreCopyAsync();
        await Task.Delay(2, Cancellation);
        Assert.True(RevisionOf(await RestoreCopyAsync()) > RevisionOf(first));
        Assert.Contains(Warning, await RestoreCopyAsync(FirstOfTwo), StringComparison.Ordinal);
        string[] others = [first, await RestoreCopyAsync(["--bump-revision=1000000000", .. FirstOfTwo]), await RestoreAsync(FirstOfTwo)];
        Assert.All(others, output => Assert.DoesNotContain("second restore", output, StringComparison.Ordinal));

        static long RevisionOf(string output) => long.Parse(output.Split(": revision ")[1].Split(',')[0], CultureInfo.InvariantCulture);
    }

    [Fact]
    public async Task Latest_names_a_newer_full_backup_and_that_backup_does_not_advise_latest()
    {
        await (await StartAsync("data")).StopAsync();
        string newer = Path.Combine(Place, $"default-{_time.GetUtcNow().AddHours(1):yyyyMMdd'T'HHmmss'Z'}.db");
        File.Copy(Directory.GetFiles(Place, "*.db")[0], newer);
        Assert.Contains($"{newer} is newer", await RestoreAsync(["--at=latest"]), StringComparison.Ordinal);
        Assert.DoesNotContain("--at latest", await RestoreAsync([]), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_restored_log_cannot_be_replayed_from_its_beginning()
    {
        await using BackedUpNode member = await StartAsync("data");
        await member.Node.AddUserAsync("ann", "secret");
        await member.SettleAsync();
        await RunAsync(0, "restore", Place, "--at=latest", "--bump-revision=0", "--data-dir", PathOf("restored"));
        await using AuthNode restored = await AuthNode.StartAsync(PathOf("restored"), []);
        Assert.Equal(2UL, restored.Runtime.Consensus.Log.FirstIndex);
    }

    [Fact]
    public async Task A_start_drops_the_first_entry_of_a_log_that_an_earlier_release_has_restored()
    {
        const long Revision = 1_000_000_001;
        var start = ClusterStart.Found(RestoreDirectory.OptionsOfCopy(PathOf("data")));
        var tables = new StateTables { Format = 1, AppliedIndex = 1, AppliedTerm = 1, CurrentRevision = Revision, ScheduledCompactRevision = Revision };
        tables.Members.Add(new MemberRow { Id = start.Identity.MemberId, PeerUrls = { start.Founders[0].PeerUrls } });
        var options = new WebEtcd.Storage.StorageOptions { DataDirectory = PathOf("data") };
        using (var storage = NodeStorage.Open(options, new PhysicalDisk(), TimeProvider.System, new DeferredStorageObserver(new NodeMeters())))
        {
            storage.Bootstrap(start.Identity);
            storage.Append(new HardState(1, 0, 1), ClusterStart.FirstEntries(start.Founders), sync: true);
            await storage.CheckpointAsync(1, 1, Revision, tables.ToByteArray());
        }

        await using AuthNode node = await AuthNode.StartAsync(PathOf("data"), []);
        Assert.Equal(2UL, node.Runtime.Consensus.Log.FirstIndex);
    }

    [Fact]
    public async Task Root_gets_the_same_new_password_on_every_member()
    {
        string file = PathOf("password");
        await File.WriteAllTextAsync(file, "new password\n", Cancellation);
        string[] flags = ["--at=latest", "--bump-revision=9", $"--root-password-file={file}"];
        await using (BackedUpNode member = await StartAsync("data"))
        {
            Assert.Contains("has no root user", await RestoreAsync(flags), StringComparison.Ordinal);
            await member.Node.AddUserAsync("ann", "secret");
            await member.Node.EnableAsync();
            await member.SettleAsync();
        }

        string output = await RunAsync(0, ["restore", Place, "--data-dir", PathOf("restored"), .. flags]);
        Assert.DoesNotContain("new password", output, StringComparison.Ordinal);
        Assert.Equal(ClusterOf(output), ClusterOf(await RestoreAsync(flags)));
        Assert.NotEqual(ClusterOf(output), ClusterOf(await RestoreAsync(flags[..2])));
        await using AuthNode restored = await AuthNode.StartAsync(PathOf("restored"), []);
        await restored.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes("key") }, await restored.LoginAsync("root", "new password"));
        await restored.LoginAsync("ann", "secret");
        await Assert.ThrowsAsync<EtcdException>(() => restored.LoginAsync("root", "rpw"));
        Assert.Contains("--root-password-file: ", await RunAsync(2, "restore", Place, "--root-password-file", PathOf("missing")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_moment_is_downloaded_as_a_full_backup()
    {
        await using BackedUpNode member = await StartAsync("data");
        await member.Node.Leases.GrantAsync(new LeaseGrantRequest { ID = 7, TTL = 9000 }, CallContext.None);
        await member.PutAsync("leased", bytes: 1_200_000, lease: 7);
        await member.Node.AddUserAsync("ann", "secret");
        (string at, string state) = await member.MarkAsync();
        await member.PutAsync("later");
        await member.SettleAsync();

        string file = Path.Combine(Directory.CreateDirectory(PathOf("out")).FullName, "moment.db");
        Assert.Contains("It has 1 key, as of", await RunAsync(0, "download", Place, file, $"--at={at}"), StringComparison.Ordinal);
        Assert.Equal([file], Directory.GetFileSystemEntries(PathOf("out")));
        await RunAsync(0, "restore", file, "--bump-revision=0", "--data-dir", PathOf("restored"));
        await using AuthNode restored = await AuthNode.StartAsync(PathOf("restored"), []);
        Assert.Equal(state, Describe(restored.Runtime.State.Machine));
    }

    [Fact]
    public async Task A_check_fails_on_damage_in_its_scope()
    {
        await using (BackedUpNode member = await StartAsync("data"))
        {
            await member.PutAsync("key");
            await member.SettleAsync();
            await member.TakeFullBackupAsync();
        }

        string[] backups = [.. Directory.GetFiles(Place, "*.db").Order(StringComparer.Ordinal)];
        Assert.Contains("its files are intact", await RunAsync(0, "list", Place, "--check=all"), StringComparison.Ordinal);

        byte[] older = await File.ReadAllBytesAsync(backups[0], Cancellation);
        await File.WriteAllBytesAsync(backups[0], older[..^512], Cancellation);
        await RunAsync(0, "list", Place, "--check=latest");
        Assert.Contains(backups[0], await RunAsync(4, "list", Place, "--check=all"), StringComparison.Ordinal);

        await File.WriteAllBytesAsync(backups[0], older, Cancellation);
        await File.WriteAllBytesAsync(backups[^1], older, Cancellation);
        Assert.Contains(backups[^1], await RunAsync(4, "list", Place, "--check=latest"), StringComparison.Ordinal);
        Assert.StartsWith("--at latest: reaches", await RunAsync(0, "list", Place), StringComparison.Ordinal);
        string restored = await RunAsync(0, "restore", Place, "--at=latest", "--data-dir", PathOf("target"));
        Assert.Contains($"{backups[^1]} could not be used", restored, StringComparison.Ordinal);

        await File.WriteAllBytesAsync(backups[0], older[..^512], Cancellation);
        Assert.StartsWith("--at latest: fails", await RunAsync(3, "list", Place), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_restore_names_a_damaged_base_and_not_its_full_backup()
    {
        await using (BackedUpNode member = await StartAsync("data"))
        {
            await member.PutAsync("key");
            await member.SettleAsync();
            await member.TakeFullBackupAsync();
        }

        string newest = Directory.GetFiles(Place, "*.base", SearchOption.AllDirectories).Max(StringComparer.Ordinal)!;
        await File.WriteAllTextAsync(newest, "damaged", Cancellation);
        string restored = await RunAsync(0, "restore", Place, "--at=latest", "--data-dir", PathOf("target"));
        Assert.Contains($"{newest} could not be used", restored, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_key_for_an_unencrypted_chain_fails_the_check_as_it_fails_the_restore()
    {
        await (await StartAsync("data")).StopAsync();
        await File.WriteAllTextAsync(PathOf("key"), new string('k', 40), Cancellation);
        string key = $"--key-file={PathOf("key")}";

        await RunAsync(1, "restore", Place, "--at=latest", key, "--data-dir", PathOf("target"));
        Assert.Contains("is not encrypted", await RunAsync(4, "list", Place, "--check=latest", key), StringComparison.Ordinal);
        await RunAsync(4, "list", Place, "--check=all", key);
        Assert.Contains("omit --key-file", await RunAsync(0, "list", Place, key), StringComparison.Ordinal);
        await RunAsync(0, "list", Place, "--check=all");
    }

    private static string ClusterOf(string output) => Assert.Single(ClusterId().Matches(output)).Groups[1].Value;

    [GeneratedRegex("leases, cluster ([0-9a-f]+) of")]
    private static partial Regex ClusterId();

    [GeneratedRegex("'[^']*'|[^ ]+")]
    private static partial Regex Word();

    private string PathOf(string name) => Path.Combine(_root.FullName, name);

    private Task<BackedUpNode> StartAsync(string directory) => BackedUpNode.StartAsync(PathOf(directory), _time, "--backup-dir", Place);

    private Task<string> RestoreAsync(string[] flags) => RunAsync(0, ["restore", Place, "--data-dir", PathOf($"restored-{_restores++}"), .. flags]);
}
