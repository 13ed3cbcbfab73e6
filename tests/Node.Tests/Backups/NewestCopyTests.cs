using System.Diagnostics;
using System.Security.Cryptography;
using WebEtcd.Cli;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Damage;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Testing;

using static WebEtcd.Node.Tests.Backups.BackedUpNode;

namespace WebEtcd.Node.Tests.Backups;

/// <summary>A whole member whose data directory is older than its backups.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class NewestCopyTests : IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("webetcd-copies-");
    private readonly ShiftedTime _time = new();

    private string Place => PathOf("place");

    public void Dispose() => _root.Delete(recursive: true);

    [Fact]
    public async Task Doctor_prints_the_restore_of_a_backup_that_is_newer_and_changes_no_file()
    {
        string state = await LeaveOldCopyAsync();
        string before = HashOf("old");
        string text = await DoctorAsync("--data-dir", PathOf("old"), "--backup-dir", Place);
        Assert.Equal(before, HashOf("old"));
        Assert.Contains("The newest of these data sets is backup chain", text, StringComparison.Ordinal);
        string withNewest = await DoctorAsync("--data-dir", $"{PathOf("old")},{PathOf("data")}", "--backup-dir", Place);
        Assert.Contains($" with {PathOf("data")}.", withNewest, StringComparison.Ordinal);

        Directory.Move(PathOf("old"), PathOf("aside"));
        string command = text.Split('\n').Single(line => line.Contains("webetcd snapshot restore", StringComparison.Ordinal)).Trim();
        IEnumerable<string> source = ShellWords.Of(command.Split("webetcd snapshot ")[1]).TakeWhile(word => word != "--data-dir");
        await RunAsync(0, [.. source, "--data-dir", PathOf("old"), "--bump-revision=0"]);
        await using AuthNode restored = await AuthNode.StartAsync(PathOf("old"), []);
        Assert.Equal(state, Describe(restored.Runtime.State.Machine));
    }

    [Fact]
    public async Task A_member_that_goes_on_from_old_data_reports_the_later_backups_and_keeps_them()
    {
        await LeaveOldCopyAsync();
        string[] pieces = Directory.GetFiles(Path.Combine(Place, ChainStore.Folder));
        _time.Shift(TimeSpan.FromMinutes(2));
        await using (BackedUpNode old = await StartAsync("old", "--backup-keep=1"))
        {
            for (int i = 0; i < 12; i++)
            {
                Assert.Contains(old.Findings, finding => finding.Code == FindingCodes.BackupsHaveLostWrites);
                Assert.DoesNotContain("lose nothing", old.Backup.State.Loss, StringComparison.Ordinal);
                await old.PutAsync("other");
                await (i % 4 == 0 ? old.TakeFullBackupAsync() : old.SettleAsync());
            }
        }

        Assert.All(pieces, file => Assert.True(File.Exists(file), file));
        string text = await DoctorAsync("--data-dir", PathOf("old"), "--backup-dir", Place);
        Assert.Contains("The timelines have diverged", text, StringComparison.Ordinal);
        Assert.Contains($" with {PathOf("old")}.", text, StringComparison.Ordinal);
        Assert.Contains("webetcd snapshot restore", text, StringComparison.Ordinal);
        Assert.Contains("Choose one with --chain", await RunAsync(1, "restore", Place, "--at=latest", "--data-dir", PathOf("target")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_restore_ends_the_alarms_of_the_old_members_and_keeps_a_fence()
    {
        await using (BackedUpNode member = await StartAsync("data"))
        {
            foreach ((ulong id, AlarmType type) in new[] { (7UL, AlarmType.Nospace), (7UL, AlarmType.Corrupt), (Fence.MemberId, AlarmType.Corrupt) })
            {
                var request = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, MemberID = id, Alarm = type };
                await member.Node.Get<IMaintenanceService>().AlarmAsync(request, CallContext.None);
            }

            await member.TakeFullBackupAsync();
        }

        await RunAsync(0, "restore", Place, "--data-dir", PathOf("target"));
        await using AuthNode restored = await AuthNode.StartAsync(PathOf("target"), []);
        Assert.Equal(Fence.MemberId, Assert.Single(restored.Runtime.State.Machine.Alarms.Get(AlarmType.None)).MemberID);
    }

    [Fact]
    public async Task Doctor_names_what_it_cannot_read()
    {
        string text = await DoctorAsync("--data-dir", _root.FullName, "--backup-dir", Place);
        Assert.Contains("No data set could be read", text, StringComparison.Ordinal);
        Assert.Contains("has no 'member' folder", text, StringComparison.Ordinal);
        Assert.Contains($"There is no backup in {Place}", text, StringComparison.Ordinal);
        Assert.Empty(_root.GetFileSystemInfos());
    }

    [Theory]
    [InlineData("*.changes", "can be restored only up to revision")]
    [InlineData("*.db", "cannot be restored")]
    public async Task Doctor_gives_up_no_data_for_a_backup_whose_files_are_damaged(string pattern, string expected)
    {
        await LeaveOldCopyAsync();
        foreach (string file in Directory.GetFiles(Place, pattern, SearchOption.AllDirectories))
        {
            using FileStream stream = File.OpenWrite(file);
            stream.SetLength(stream.Length - 1);
        }

        string plan = (await DoctorAsync("--data-dir", PathOf("old"), "--backup-dir", Place)).Split("Plan:")[1];
        Assert.Contains(expected, plan.Trim().Split('\n')[0], StringComparison.Ordinal);
        Assert.DoesNotContain("snapshot restore", plan, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Data_that_a_plan_has_set_aside_is_named_compared_and_put_back(bool hasWalDir)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no POSIX shell");
        await LeaveOldCopyAsync();
        if (hasWalDir)
        {
            Directory.Move(Path.Combine(PathOf("old"), "member", "wal"), PathOf("own log"));
            LogDirectory.Place(PathOf("old"), PathOf("own log"));
        }

        string before = HashOf("old");
        string first = await DoctorAsync("--data-dir", PathOf("old"), "--backup-dir", Place);
        await TakeStepAsync(first, "Set the data");
        string kept = Assert.Single(KeptFolders.In(PathOf("old")));
        Assert.NotEmpty(Directory.GetFiles(hasWalDir ? kept : Path.Combine(kept, "wal"), "raft.*"));
        Assert.Contains(
            $"An earlier recovery plan set data aside in {kept}",
            await DoctorAsync("--data-dir", PathOf("old"), "--backup-dir", Place),
            StringComparison.Ordinal);

        string screen = await DoctorAsync("--data-dir", kept);
        Assert.Contains($" in {kept}: revision 2,", screen, StringComparison.Ordinal);

        DirectoryInfo other = Directory.CreateDirectory(Path.Combine(PathOf("old"), "member"));
        await TakeStepAsync(screen, "Move the data of", exitCode: 1);
        if (hasWalDir)
        {
            await TakeStepAsync(first, "Set the data", exitCode: 1);
        }

        other.Delete();
        await TakeStepAsync(screen, "Move the data of");
        Assert.Equal(before, HashOf("old"));
    }

    private static async Task TakeStepAsync(string screen, string words, int exitCode = 0)
    {
        string command = screen.Split('\n').Single(line => line.Contains(words, StringComparison.Ordinal)).Split(": ", 2)[1];
        ProcessExitStatus shell = await Process.RunAsync("sh", ["-c", command], silent: true, TestContext.Current.CancellationToken);
        Assert.Equal(exitCode, shell.ExitCode);
    }

    private static async Task<string> DoctorAsync(params string[] arguments)
    {
        await using StringWriter text = new();
        Assert.Equal(1, await DoctorCommand.RunAsync(arguments, text, text, LocalCopies.ReadAsync));
        return text.ToString();
    }

    /// <summary>Copies the directory "data" to "old", and then saves more writes. Returns the last state.</summary>
    private async Task<string> LeaveOldCopyAsync()
    {
        await using (BackedUpNode early = await StartAsync("data"))
        {
            await early.PutAsync("early");
            await early.SettleAsync();
        }

        foreach (string file in Directory.GetFiles(PathOf("data"), "*", SearchOption.AllDirectories))
        {
            string target = Path.Combine(PathOf("old"), Path.GetRelativePath(PathOf("data"), file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target);
        }

        await using BackedUpNode late = await StartAsync("data");
        for (int i = 0; i < 8; i++)
        {
            await late.PutAsync($"late/{i}");
        }

        await late.SettleAsync();
        return Describe(late.Machine);
    }

    private string HashOf(string folder) => string.Join(
        '\n',
        Directory.GetFiles(PathOf(folder), "*", SearchOption.AllDirectories)
            .Order(StringComparer.Ordinal)
            .Select(file => $"{file} {Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file)))}"));

    private string PathOf(string name) => Path.Combine(_root.FullName, name);

    private Task<BackedUpNode> StartAsync(string data, params string[] flags) => BackedUpNode.StartAsync(PathOf(data), _time, ["--backup-dir", Place, .. flags]);
}
