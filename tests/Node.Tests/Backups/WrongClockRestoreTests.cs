using System.Globalization;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Services;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Membership;
using static WebEtcd.Node.Tests.Backups.BackedUpNode;

namespace WebEtcd.Node.Tests.Backups;

/// <summary>A whole member saves its changes with a wrong clock, and the command restores a time.</summary>
public sealed class WrongClockRestoreTests : IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("webetcd-clock-");
    private readonly ShiftedTime _time = new();

    private string Place => Path.Combine(_root.FullName, "place");

    private string Target => Path.Combine(_root.FullName, "target");

    public void Dispose() => _root.Delete(recursive: true);

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(-20_000)]
    [InlineData(3000)]
    public async Task Times_before_and_after_a_jump_give_their_revisions_with_their_own_times(int days)
    {
        await using BackedUpNode member = await StartMemberAsync();
        List<(string At, string State)> marks = await WriteAsync(member, 0, 0, 24 * days, -24 * days, 0);
        foreach (int number in (int[])[0, 3, 4])
        {
            string made = BackupPosition.TextOf(member.Machine.Browser.OriginOf(number + 2)!.TimeMs);
            Assert.Matches($"(?s)Restored revision {number + 2} of.*as of {made}", await RestoreAsync(0, marks[number].At));
            await RequireStateAsync(marks[number].State);
        }

        await RestoreAsync(1, "1h");
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_time_that_two_revisions_may_have_is_refused_with_a_command_for_each()
    {
        await using BackedUpNode member = await StartMemberAsync();
        List<(string At, string State)> marks = await WriteAsync(member, 0, 10, -10, 0);
        Assert.Matches("(?s)Cannot tell which revision.*--at 2 .*--at 4 ", await RestoreAsync(1, marks[2].At));
    }

    [Fact]
    public async Task A_clock_that_goes_back_inside_one_piece_is_noticed()
    {
        await using BackedUpNode member = await StartMemberAsync();
        List<string> times = [];
        foreach (int hours in (int[])[0, 5, -4, 9])
        {
            _time.Shift(TimeSpan.FromHours(hours));
            await member.PutAsync("key");
            times.Add((await member.MarkAsync()).At);
        }

        await member.StepAsync();
        Assert.Single(Directory.GetFiles(Path.Combine(Place, ChainStore.Folder), "*_1_5_????????T*.changes"));
        Assert.Contains("Cannot tell which revision", await RestoreAsync(1, times[1]), StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_restore_repeats_the_time_that_it_has_understood()
    {
        await using BackedUpNode member = await StartMemberAsync();
        List<(string At, string State)> marks = await WriteAsync(member, 0, 1);
        DateTimeOffset wanted = DateTimeOffset.Parse(marks[0].At, CultureInfo.InvariantCulture).AddMinutes(30);

        string output = await RestoreAsync(0, wanted.ToOffset(TimeSpan.FromHours(9)).ToString("O", CultureInfo.InvariantCulture));

        string made = BackupPosition.TextOf(member.Machine.Browser.OriginOf(2)!.TimeMs);
        string understood = BackupPosition.TextOf(wanted.ToUnixTimeMilliseconds());
        Assert.Contains($"as of {made}. --at was read as {understood}.", output, StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_damaged_piece_costs_only_the_times_that_need_it()
    {
        await using BackedUpNode member = await StartMemberAsync();
        List<(string At, string State)> marks = await WriteAsync(member, 0, 0, 0);
        string piece = FindPieceOf(revision: 4);
        await File.WriteAllTextAsync(piece, "damaged", TestContext.Current.CancellationToken);
        Assert.Contains($"{piece} is damaged", await RestoreAsync(1, marks[2].At), StringComparison.Ordinal);
        Assert.Matches("(?s)a gap follows revision 3 .*--at 3@", await RestoreAsync(1, marks[1].At));
        await RestoreAsync(0, marks[0].At);
        await RequireStateAsync(marks[0].State);
    }

    [Fact]
    public async Task The_check_names_the_files_beside_a_gap_before_the_last_piece()
    {
        await using BackedUpNode member = await StartMemberAsync();
        await WriteAsync(member, 0, 0, 0);
        File.Delete(FindPieceOf(revision: 3));
        Assert.Matches(@"has a gap between .*\.changes and .*\.changes", await RunAsync(4, "list", Place, "--check=all"));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task An_unreadable_piece_costs_only_the_times_that_need_it()
    {
        await using BackedUpNode member = await StartMemberAsync();
        List<(string At, string State)> marks = await WriteAsync(member, 0, 0, 0);
        await using FileStream locked = File.Open(FindPieceOf(revision: 4), FileMode.Open, FileAccess.ReadWrite, FileShare.None);
        await RestoreAsync(1, marks[2].At);
        await RestoreAsync(0, marks[0].At);
        await RequireStateAsync(marks[0].State);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_backup_with_an_early_date_brings_back_no_later_user()
    {
        await using BackedUpNode member = await StartMemberAsync();
        List<(string At, string State)> marks = await WriteAsync(member, 0);
        await member.Node.AddUserAsync("ann", "secret");
        await member.StepAsync();
        _time.Shift(-TimeSpan.FromHours(1));
        await member.TakeFullBackupAsync();
        await RestoreAsync(0, marks[0].At);
        await RequireStateAsync(marks[0].State);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_backup_from_the_future_stays_but_keeps_no_changes_and_is_not_called_newer()
    {
        await using BackedUpNode member = await StartMemberAsync("--backup-keep=1");
        var announcement = new ClusterMemberAttrSetRequest
        {
            MemberID = member.Node.Runtime.Headers.MemberId,
            MemberAttributes = new() { Name = "default" },
        };
        await member.Node.Get<Proposer>().ProposeAsNodeAsync<EmptyResponse>(
            new() { ClusterMemberAttrSet = announcement }, TestContext.Current.CancellationToken);
        string future = "";
        foreach (int hours in (int[])[10, -10, 0])
        {
            await WriteAsync(member, hours);
            await member.TakeFullBackupAsync();
            future = hours > 0 ? member.FullBackups.LastSaved!.Name : future;
        }

        await member.StepAsync();
        Assert.True(File.Exists(Path.Combine(Place, future)));
        Assert.Empty(Directory.GetFiles(Path.Combine(Place, ChainStore.Folder), "*_2_3_*.changes"));
        Assert.DoesNotContain("is newer", await RunAsync(0, "list", Place, "--check=all"), StringComparison.Ordinal);
    }

    private string FindPieceOf(int revision) => Assert.Single(
        Directory.GetFiles(Path.Combine(Place, ChainStore.Folder), $"*_{revision - 1}_{revision}_????????T*.changes"));

    private Task<BackedUpNode> StartMemberAsync(params string[] flags) =>
        StartAsync(Path.Combine(_root.FullName, "data"), _time, ["--backup-dir", Place, .. flags]);

    /// <summary>Shifts the clock before each write. Returns the state after each, with a time.</summary>
    private async Task<List<(string At, string State)>> WriteAsync(BackedUpNode member, params int[] shiftHours)
    {
        List<(string At, string State)> marks = [];
        foreach (int hours in shiftHours)
        {
            _time.Shift(TimeSpan.FromHours(hours));
            await member.PutAsync("key");
            marks.Add(await member.MarkAsync());
            await member.StepAsync();
        }

        return marks;
    }

    private Task<string> RestoreAsync(int exitCode, string at) =>
        RunAsync(exitCode, "restore", Place, $"--at={at}", "--bump-revision=0", "--data-dir", Target);

    /// <summary>Also deletes the restored data directory.</summary>
    private async Task RequireStateAsync(string state)
    {
        await using AuthNode node = await AuthNode.StartAsync(Target, []);
        Assert.Equal(state, Describe(node.Runtime.State.Machine));
    }
}
