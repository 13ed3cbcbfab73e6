using WebEtcd.Node.Background;
using WebEtcd.Node.Backups;
using WebEtcd.Node.Options;
using WebEtcd.Node.Tests.Consensus;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Tests.Background;

/// <summary>Scheduled backups with a clock that was wrong.</summary>
public sealed class BackupPlannerTests : IDisposable
{
    private static readonly TimeSpan Year = TimeSpan.FromDays(365);
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("webetcd-planner-");
    private readonly ManualTime _time = new();
    private readonly MemberBackups _backups;

    public BackupPlannerTests()
    {
        _time.Advance(50 * Year);
        _backups = new MemberBackups(new DirectoryPlace(_folder.FullName), "n1", null, new ScratchFiles(new PhysicalDisk(), _folder.FullName));
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task A_backup_from_the_future_is_a_finding_until_it_is_deleted_and_delays_nothing()
    {
        string future = Store(Year);
        Store(-Hour);
        BackupPlanner planner = await PlanAsync("6h");
        Assert.Equal(5 * Hour, await planner.TimeUntilDueAsync(Cancellation));
        Assert.Equal(_time.GetUtcNow() - Hour, planner.State.LastAt);
        Assert.Contains(future, Assert.Single(planner.FindProblems()).Cause, StringComparison.Ordinal);

        await new DirectoryPlace(_folder.FullName).DeleteAsync(future, Cancellation);
        Assert.Equal(5 * Hour, await planner.TimeUntilDueAsync(Cancellation));
        Assert.Empty(planner.FindProblems());
    }

    [Theory]
    [InlineData("6h", 0)]
    [InlineData("03:00", 3)]
    public async Task A_clock_that_is_set_back_while_the_node_runs_gives_a_new_plan(string schedule, int hoursUntilDue)
    {
        BackupPlanner planner = await PlanAsync(schedule);
        _time.Advance(Year);
        Store(TimeSpan.Zero);
        planner.RecordBackup(_time.GetUtcNow());
        await planner.PlanAsync(problem: null, Cancellation);
        _time.Advance(-Year);
        Assert.Equal(hoursUntilDue * Hour, await planner.TimeUntilDueAsync(Cancellation));
        Assert.Null(planner.State.LastAt);

        // The time of day is not skipped when it has come.
        _time.Advance(hoursUntilDue * Hour);
        Assert.Equal(TimeSpan.Zero, await planner.TimeUntilDueAsync(Cancellation));
    }

    [Fact]
    public async Task A_backup_from_the_future_does_not_postpone_a_retry()
    {
        Store(Year);
        BackupPlanner planner = await PlanAsync("6h");
        await planner.PlanAsync("The disk is full", Cancellation);
        _time.Advance(TimeSpan.FromMinutes(4));
        Assert.Equal(TimeSpan.FromMinutes(1), await planner.TimeUntilDueAsync(Cancellation));
    }

    [Fact]
    public async Task A_backup_that_is_moved_away_is_not_taken_again_at_once()
    {
        BackupPlanner planner = await PlanAsync("6h");
        planner.RecordBackup(_time.GetUtcNow());
        await planner.PlanAsync(problem: null, Cancellation);
        Assert.Equal(6 * Hour, await planner.TimeUntilDueAsync(Cancellation));
    }

    [Fact]
    public async Task Backups_from_the_future_displace_no_others_and_are_kept()
    {
        string[] kept = [Store(TimeSpan.Zero), Store(Year), Store(2 * Year)];
        Store(-Hour);
        await _backups.PruneAsync(1, _time.GetUtcNow(), Cancellation);
        Assert.Equal(kept, _folder.GetFiles().Select(file => file.Name).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task A_misdated_backup_whose_date_has_nearly_come_does_not_displace_the_new_one()
    {
        string saved = Store(TimeSpan.Zero);
        Store(TimeSpan.FromSeconds(1));
        await _backups.PruneAsync(1, _time.GetUtcNow(), Cancellation);
        Assert.Contains(saved, _folder.GetFiles().Select(file => file.Name));
    }

    [Fact]
    public async Task The_newest_backup_is_not_from_the_future_unless_all_are()
    {
        string future = Store(Year);
        string packed = Store(-Hour, ".gz");
        Store(-2 * Hour);
        FoundBackup found = await BackupPlaces.FindAsync(_folder.FullName, new S3Settings(null, null), _time.GetUtcNow(), Cancellation);
        Assert.Equal(packed, found.Name);
        Assert.Equal([future], found.SkippedNames);

        found = await BackupPlaces.FindAsync(_folder.FullName, new S3Settings(null, null), DateTimeOffset.UnixEpoch, Cancellation);
        Assert.Equal(future, found.Name);
    }

    private async Task<BackupPlanner> PlanAsync(string schedule)
    {
        var planner = new BackupPlanner(BackupPace.Parse(schedule)!, _backups, _time);
        await planner.PlanAsync(problem: null, Cancellation);
        return planner;
    }

    private string Store(TimeSpan fromNow, string suffix = "")
    {
        string name = BackupName.Of("n1-", _time.GetUtcNow() + fromNow, isEncrypted: false) + suffix;
        File.WriteAllBytes(Path.Combine(_folder.FullName, name), [1]);
        return name;
    }
}
