using System.Text.RegularExpressions;
using WebEtcd.Cli;
using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Verdicts;
using WebEtcd.Node.Damage;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.Testing;
using static WebEtcd.Node.Tests.Backups.BackedUpNode;

namespace WebEtcd.Node.Tests.Backups;

/// <summary>A whole member and a clone of its data directory write into one chain.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed partial class CloneTests : IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("webetcd-clone-");
    private readonly ShiftedTime _time = new();

    private string Place => PathOf("place");

    private string[] ChainFiles => Directory.GetFiles(Path.Combine(Place, ChainStore.Folder));

    public void Dispose() => _root.Delete(recursive: true);

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public async Task A_wrong_link_is_refused_and_the_original_leaves_the_chain(int writesPerPiece)
    {
        // The clone writes three times. So the next piece of the original overlaps with its end, or begins exactly there.
        await using BackedUpNode original = await StartBesideCloneAsync(cloneWrites: 3);
        for (int write = 1; write <= 6; write++)
        {
            await original.PutAsync($"late/{write}");
            await (write % writesPerPiece == 0 ? original.Backup.SaveLastChangesAsync() : Task.CompletedTask);
        }

        if (writesPerPiece == 3)
        {
            // An earlier release has pruned the piece that the clone's one covers.
            ChainFile covered = ChainFiles.Select(Parse).Where(file => file.To.Revision == 5).MaxBy(file => file.To.TimeMs)!;
            File.Delete(Path.Combine(Place, ChainStore.Folder, covered.Name));
        }

        string[] files = ChainFiles;
        string refusal = await RunAsync(1, "restore", Place, "--at=latest", "--data-dir", PathOf("refused"));
        string lastGood = LastGoodMoment().Match(refusal).Groups[1].Value;
        Assert.StartsWith("5@", lastGood, StringComparison.Ordinal);
        Assert.Contains("It has 4 keys", await RunAsync(0, "restore", Place, $"--at={lastGood}", "--data-dir", PathOf("good")), StringComparison.Ordinal);
        Assert.Contains($"--at {lastGood}", await RunAsync(4, "list", Place, "--check=latest"), StringComparison.Ordinal);
        Assert.Contains("different timelines", await RunAsync(4, "list", Place, "--check=all"), StringComparison.Ordinal);
        Assert.Contains("can be restored only up to revision 5", await DoctorAsync(), StringComparison.Ordinal);

        _time.Shift(TimeSpan.FromSeconds(2));
        await original.SettleAsync();
        await original.PutAsync("last");
        await original.SettleAsync();
        Assert.Contains(original.Findings, finding => finding.Code == FindingCodes.BackupsHaveLostWrites);
        Assert.Empty(files.Except(ChainFiles));

        // The first choice is the chain that has come furthest.
        refusal = await RunAsync(1, "restore", Place, "--at=latest", "--bump-revision=0", "--data-dir", PathOf("chosen"));
        string[] commands = refusal.TrimEnd().Split("\n  webetcd snapshot ")[1..];
        Assert.Equal(2, commands.Length);
        await RunAsync(0, [.. ShellWords.Of(commands[0])]);
        await using AuthNode restored = await AuthNode.StartAsync(PathOf("chosen"), []);
        Assert.Equal(Describe(original.Machine), Describe(restored.Runtime.State.Machine));
    }

    [Fact]
    public async Task A_piece_of_the_clone_that_no_restore_needs_fails_the_whole_check_and_is_not_pruned()
    {
        await using BackedUpNode original = await StartBesideCloneAsync(cloneWrites: 1);
        await original.PutAsync("late/1");
        await original.PutAsync("late/2");
        await original.Backup.SaveLastChangesAsync();
        string[] files = ChainFiles;

        await RunAsync(0, "list", Place, "--check=latest");
        Assert.Contains("belongs to a different timeline", await RunAsync(4, "list", Place, "--check=all"), StringComparison.Ordinal);

        _time.Shift(TimeSpan.FromSeconds(2));
        await original.SettleAsync();
        Assert.Contains(original.Findings, finding => finding.Code == FindingCodes.BackupsHaveLostWrites);
        Assert.Empty(files.Except(ChainFiles));
    }

    [Fact]
    public async Task A_piece_that_cannot_be_read_stops_the_pruning_of_its_chain_but_not_the_backup()
    {
        await using BackedUpNode original = await StartBesideCloneAsync(cloneWrites: 1);
        string ofClone = ChainFiles.Single(path => Parse(path).To.Revision == 3);
        await original.PutAsync("late/1");
        await original.PutAsync("late/2");
        await original.Backup.SaveLastChangesAsync();
        string[] files = ChainFiles;

        await using (new FileStream(ofClone, FileMode.Open, FileAccess.ReadWrite, FileShare.None))
        {
            await original.SettleAsync();
            Assert.DoesNotContain(original.Findings, finding => finding.Code == FindingCodes.BackupsHaveLostWrites);
            Assert.Empty(files.Except(ChainFiles));
        }

        _time.Shift(TimeSpan.FromSeconds(2));
        await original.SettleAsync();
        Assert.Contains(original.Findings, finding => finding.Code == FindingCodes.BackupsHaveLostWrites);
    }

    [Fact]
    public async Task A_chain_with_a_piece_of_the_clone_is_not_pruned_after_a_compaction_and_a_restart()
    {
        string[] files;
        await using (BackedUpNode original = await StartBesideCloneAsync(cloneWrites: 1))
        {
            // A compaction drops only the times in full blocks, and none that a key still has.
            for (int batch = 0; batch < 32; batch++)
            {
                await Task.WhenAll(Enumerable.Range(0, 64).Select(_ => original.PutAsync("late")));
            }

            long last = await original.PutAsync("late");
            await original.Backup.SaveLastChangesAsync();
            files = ChainFiles;
            _time.Shift(TimeSpan.FromSeconds(2));
            await original.SettleAsync();
            await original.CompactAsync(last);
            await original.TakeFullBackupAsync();
        }

        await using BackedUpNode restarted = await StartAsync("data");
        await restarted.TakeFullBackupAsync();
        Assert.Equal(0, new HistoryTail(restarted.Machine.Kv).TimeMsOf(3));
        Assert.Empty(files.Except(ChainFiles));
    }

    [Fact]
    public async Task A_base_of_the_clone_is_named_and_without_it_the_original_is_restored()
    {
        await using BackedUpNode original = await StartBesideCloneAsync(cloneWrites: 1, savesFullBackup: true);
        for (int write = 1; write <= 6; write++)
        {
            await original.PutAsync($"late/{write}");
        }

        await original.Backup.SaveLastChangesAsync();
        string ofClone = ChainFiles.Single(path => Parse(path) is { Backup: not null, To.Revision: 3 });
        string refusal = await RunAsync(1, "restore", Place, "--at=latest", "--data-dir", PathOf("refused"));
        Assert.Contains($"does not continue {ofClone}", refusal, StringComparison.Ordinal);

        File.Delete(ofClone);
        await RunAsync(0, "restore", Place, "--at=latest", "--bump-revision=0", "--data-dir", PathOf("chosen"));
        await using AuthNode restored = await AuthNode.StartAsync(PathOf("chosen"), []);
        Assert.Equal(Describe(original.Machine), Describe(restored.Runtime.State.Machine));
    }

    [Fact]
    public async Task A_clone_that_is_ahead_only_by_its_index_is_not_restored_unasked()
    {
        await using BackedUpNode original = await StartBesideCloneAsync(cloneWrites: 1, cloneLeases: 12);
        string ofClone = ChainFiles.Single(path => Parse(path).To.Revision == 3);
        for (int write = 1; write <= 5; write++)
        {
            await original.PutAsync($"late/{write}");
        }

        await original.Backup.SaveLastChangesAsync();
        string end = $"--at 3@{Parse(ofClone).To.Index}";
        Assert.Contains(end, await RunAsync(1, "restore", Place, "--at=latest", "--data-dir", PathOf("refused")), StringComparison.Ordinal);
        Assert.Contains(end, await RunAsync(4, "list", Place, "--check=latest"), StringComparison.Ordinal);
        Assert.Contains("has revision 7, but the chain ends with revision 3", await DoctorAsync(), StringComparison.Ordinal);
        Assert.Contains("It has 2 keys", await RunAsync(0, ["restore", Place, .. end.Split(' '), "--data-dir", PathOf("end")]), StringComparison.Ordinal);

        File.Delete(ofClone);
        await RunAsync(0, "restore", Place, "--at=latest", "--bump-revision=0", "--data-dir", PathOf("chosen"));
        await using AuthNode restored = await AuthNode.StartAsync(PathOf("chosen"), []);
        Assert.Equal(Describe(original.Machine), Describe(restored.Runtime.State.Machine));
    }

    [Fact]
    public async Task A_merged_piece_has_the_mark_of_the_beginning_of_its_first_part()
    {
        await using BackedUpNode member = await StartAsync("data");
        for (int i = 0; i < 3; i++)
        {
            await member.PutAsync("small");
            _time.Shift(TimeSpan.FromSeconds(1));
            await member.StepAsync();
        }

        // A large piece ends each run of small ones.
        for (int run = 0; run < 2; run++)
        {
            await member.PutAsync("large", bytes: 1_200_000);
            await member.PutAsync("large", bytes: 1_200_000);
            await member.StepAsync();
            for (int i = 0; i < 2; i++)
            {
                _time.Shift(TimeSpan.FromSeconds(1));
                await member.PutAsync("small");
                await member.StepAsync();
            }
        }

        ChainFile merged = ChainFiles.Select(Parse).Single(file => file is { From.Revision: 6, To.Revision: 8 });
        var reader = new BackupFileReader(new ChainStore(new DirectoryPlace(Place)), key: null);
        long markMs = await reader.ReadMarkAsync(merged, 6, TestContext.Current.CancellationToken);
        Assert.Equal(member.Machine.Browser.OriginOf(6)!.TimeMs, markMs);
    }

    private static ChainFile Parse(string path) => ChainFile.Parse(Path.GetFileName(path))!;

    [GeneratedRegex("The last state before this change file is --at ([0-9@]+)")]
    private static partial Regex LastGoodMoment();

    /// <summary>Returns the original at revision 2. It has not listed the place since the clone has written.</summary>
    private async Task<BackedUpNode> StartBesideCloneAsync(int cloneWrites, bool savesFullBackup = false, int cloneLeases = 0)
    {
        await using (BackedUpNode early = await StartAsync("data"))
        {
            await early.PutAsync("early");
            await early.SettleAsync();
        }

        foreach (string file in Directory.GetFiles(PathOf("data"), "*", SearchOption.AllDirectories))
        {
            string target = Path.Combine(PathOf("clone"), Path.GetRelativePath(PathOf("data"), file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target);
        }

        BackedUpNode original = await StartAsync("data");
        await using BackedUpNode clone = await StartAsync("clone");
        for (int write = 0; write < cloneWrites; write++)
        {
            await clone.PutAsync($"test/{write}");
        }

        for (int lease = 0; lease < cloneLeases; lease++)
        {
            await clone.Node.Leases.GrantAsync(new LeaseGrantRequest { TTL = 9000 }, CallContext.None);
        }

        await (savesFullBackup ? clone.TakeFullBackupAsync() : clone.Backup.SaveLastChangesAsync());
        _time.Shift(TimeSpan.FromSeconds(1));
        return original;
    }

    private async Task<string> DoctorAsync()
    {
        await using StringWriter text = new();
        await DoctorCommand.RunAsync(["--backup-dir", Place], text, text, LocalCopies.ReadAsync);
        return text.ToString();
    }

    private string PathOf(string name) => Path.Combine(_root.FullName, name);

    private Task<BackedUpNode> StartAsync(string data) => BackedUpNode.StartAsync(PathOf(data), _time, "--backup-dir", Place);
}
