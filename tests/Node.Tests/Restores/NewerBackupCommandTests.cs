using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Damage;
using WebEtcd.Node.Options;
using WebEtcd.Node.Restores;
using WebEtcd.Node.Startup;
using WebEtcd.Node.Tests.Backups;
using WebEtcd.Shared.Copies;
using WebEtcd.Testing;
using static WebEtcd.Node.Tests.Backups.BackedUpNode;

namespace WebEtcd.Node.Tests.Restores;

/// <summary>A chain has stopped with one key, and a later full backup has two.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class NewerBackupCommandTests : IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("webetcd-newer-");
    private readonly Backups.ShiftedTime _time = new();
    private ulong _directoryId;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private string Place => PathOf("place");

    public void Dispose() => _root.Delete(recursive: true);

    [Fact]
    public async Task Every_entrance_names_the_file_unless_the_chain_is_named()
    {
        string file = Assert.Single(await SaveAsync(newerBackups: 1));
        string chain = await ReadChainAsync();

        string restored = await RunAsync(0, "restore", Place, "--at=latest", "--data-dir", PathOf("latest"));
        Assert.Contains($"{file} is used, because it is newer than the end of chain {chain}", restored, StringComparison.Ordinal);
        Assert.DoesNotContain("pass its name", restored, StringComparison.Ordinal);
        Assert.Contains("It has 2 keys", restored, StringComparison.Ordinal);
        Assert.Contains("It has 2 keys", await RunAsync(0, "restore", Place, "--data-dir", PathOf("folder")), StringComparison.Ordinal);
        Assert.Contains("It has 2 keys", await RunAsync(0, "download", Place, PathOf("copy.db"), "--at=latest"), StringComparison.Ordinal);
        string list = await RunAsync(0, "list", Place, "--check=latest");
        Assert.StartsWith($"--at latest: the full backup {Path.GetFileName(file)} at revision 3; it is intact", list, StringComparison.Ordinal);
        Assert.DoesNotContain("not included", await RunAsync(0, "status", Place), StringComparison.Ordinal);
        CopyListing copies = await SavedCopies.ReadAsync(new DirectoryPlace(Place), key: null, "", [], Cancellation, Cancellation);
        Assert.Equal(file, CopyRules.Choose(copies.Copies).Newest.Name);
        Assert.Contains($"snapshot restore {file} ", (await AdviseAfterDamageAsync()).Replace("'", "", StringComparison.Ordinal), StringComparison.Ordinal);

        string ofChain = await RunAsync(0, "restore", Place, "--at=latest", "--chain", chain, "--data-dir", PathOf("chain"));
        Assert.Matches("(?s)pass its name.*It has 1 key", ofChain);
        Assert.StartsWith("--at latest: chain", await RunAsync(0, "list", Place, "--check=latest", "--chain", chain), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_other_member_gets_the_file_and_both_replace_the_chain()
    {
        string file = Assert.Single(await SaveAsync(newerBackups: 1));
        string first = await RunAsync(
            0, "restore", Place, "--at=latest", "--data-dir", PathOf("n1.webetcd"), "--name=n1",
            "--initial-cluster=n1=http://127.0.0.1:1,n2=http://127.0.0.1:2", "--initial-advertise-peer-urls=http://127.0.0.1:1");

        string[] printed = PrintedCommand.RestoreIn(first);
        Assert.Equal(["restore", file, "--bump-revision"], printed[..3]);
        Assert.Equal(ClusterOf(first), ClusterOf(await RunAsync(0, printed)));

        await RunAsync(0, "restore", file, "--data-dir", PathOf("restored"));
        _time.Shift(TimeSpan.FromMinutes(5));
        await using BackedUpNode restored = await BackedUpNode.StartAsync(PathOf("restored"), _time, "--backup-dir", Place);
        Assert.NotEqual(0UL, RestoreRecords.Parse(restored.Node.Runtime.State.Storage.RestoreFile.Read())!.SourceChain);
        await restored.TakeFullBackupAsync();
        await restored.PutAsync("later");
        await restored.SettleAsync();
        Assert.Contains("It has 3 keys", await RunAsync(0, "restore", Place, "--at=latest", "--data-dir", PathOf("again")), StringComparison.Ordinal);

        static string ClusterOf(string output) => output.Split("leases, cluster ")[1].Split(' ')[0];
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_damaged_file_fails_the_restore_which_prints_the_next_newest_state(int newerBackups)
    {
        string file = (await SaveAsync(newerBackups))[^1];
        byte[] bytes = await File.ReadAllBytesAsync(file, Cancellation);
        bytes[^1] ^= 1;
        await File.WriteAllBytesAsync(file, bytes, Cancellation);

        Assert.Contains($"{Path.GetFileName(file)} cannot be used", await RunAsync(4, "list", Place, "--check=latest"), StringComparison.Ordinal);
        string refusal = await RunAsync(1, "restore", Place, "--at=latest", "--data-dir", PathOf("target"));
        Assert.Contains($"It has {newerBackups} key", await RunAsync(0, PrintedCommand.RestoreIn(refusal)), StringComparison.Ordinal);
        Assert.Equal(newerBackups == 1, (await AdviseAfterDamageAsync()).Contains("--at latest", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_file_passes_the_check_although_the_base_of_the_chain_was_pruned()
    {
        string file = Assert.Single(await SaveAsync(newerBackups: 1));
        File.Delete(Assert.Single(Directory.GetFiles(Place, "*.db"), other => other != file));

        await RunAsync(0, "list", Place, "--check=latest");
        var place = new DirectoryPlace(Place);
        ChainReport unread = await new ChainCheck(new ChainStore(place), key: null, TimeSpan.Zero) { Scope = CheckScope.Latest }
            .RunAsync(() => PlaceListing.ReadAsync(place, _time.GetUtcNow(), Cancellation), Cancellation);
        Assert.EndsWith("which was not checked", unread.Failure, StringComparison.Ordinal);

        await File.WriteAllBytesAsync(file, new byte[new FileInfo(file).Length], Cancellation);
        await RunAsync(3, "list", Place, "--check=latest");
    }

    [Fact]
    public async Task The_check_of_the_latest_state_reads_only_the_file()
    {
        await SaveAsync(newerBackups: 1);

        Assert.Matches(@"not checked for damage: (\d+) of \1 files", await RunAsync(0, "list", Place, "--check=latest"));
    }

    [Fact]
    public async Task The_check_lists_again_if_the_file_is_pruned_meanwhile()
    {
        string[] files = await SaveAsync(newerBackups: 2);
        var place = new DirectoryPlace(Place);

        ChainReport report = await new ChainCheck(new ChainStore(place), key: null, Timeout.InfiniteTimeSpan) { Scope = CheckScope.Latest }.RunAsync(
            async () =>
            {
                PlaceListing listing = await PlaceListing.ReadAsync(place, _time.GetUtcNow(), Cancellation);
                File.Delete(files[1]);
                return listing;
            },
            Cancellation);

        Assert.StartsWith($"--at latest: the full backup {Path.GetFileName(files[0])} ", report.Text, StringComparison.Ordinal);
    }

    private string PathOf(string name) => Path.Combine(_root.FullName, name);

    private async Task<string> ReadChainAsync() =>
        Assert.Single((await new ChainStore(new DirectoryPlace(Place)).ListAsync(Cancellation)).Chains).Name;

    private Task<string> AdviseAfterDamageAsync()
    {
        NodeOptions options = NodeOptionsParser.Parse(["--backup-continuous", "--backup-dir", Place], new Dictionary<string, string?>()).Options!;
        return new DamageAdvice(options).PrepareRestoreAsync(memberId: 1, _directoryId, canSaveBackup: false, Cancellation);
    }

    /// <summary>Returns the newer full backups, of which each has one more key.</summary>
    private async Task<string[]> SaveAsync(int newerBackups)
    {
        await using BackedUpNode member = await BackedUpNode.StartAsync(PathOf("data"), _time, "--backup-dir", Place);
        _directoryId = member.Node.Runtime.State.Storage.Identities.Own;
        await member.PutAsync("old");
        await member.SettleAsync();
        for (int number = 0; number < newerBackups; number++)
        {
            await member.PutAsync($"new{number}");
            _time.Shift(TimeSpan.FromMinutes(1));
            member.FullBackups.RequestBackup();
            await Patience.UntilAsync(() => !member.FullBackups.IsBusy);
        }

        return [.. Directory.GetFiles(Place, "*.db").Order(StringComparer.Ordinal).TakeLast(newerBackups)];
    }
}
