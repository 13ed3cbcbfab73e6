using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Jobs;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Tests.Consensus;

namespace WebEtcd.Node.Tests.Backups;

/// <summary>Scheduled backups with a clock that was wrong, and beside files that are no good backups of this cluster.</summary>
public sealed class BackupPlannerTests : IDisposable
{
    private static readonly TimeSpan Year = TimeSpan.FromDays(365);
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("webetcd-planner-");
    private readonly ManualTime _time = new();
    private readonly List<NamedBackup> _backups = [];

    public BackupPlannerTests() => _time.Advance(50 * Year);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private NamedBackup[] Listed => [.. _backups.OrderByDescending(backup => backup.TakenAt)];

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void A_backup_is_not_overdue_for_the_time_in_which_there_was_nothing_to_save()
    {
        BackupPlanner planner = Plan("6h");
        _time.Advance(5 * Hour);
        Assert.Single(planner.FindOverdue(hasLeader: true));

        planner.RestartGrace();
        _time.Advance(Hour);
        Assert.Empty(planner.FindOverdue(hasLeader: true));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Single(planner.FindOverdue(hasLeader: true));
    }

    [Theory]
    [InlineData(true, "There is no successful backup yet")]
    [InlineData(false, "its backups are unknown")]
    public void Only_a_location_that_was_read_is_said_to_have_no_backup(bool isListed, string sentence)
    {
        var planner = new BackupPlanner(BackupPace.Parse("6h")!, _folder.FullName, areEncrypted: false, _time);
        planner.PlanAfterAttempt(isListed ? [] : null, "Access denied");
        Assert.Contains(sentence, Assert.Single(planner.FindProblems()).Cause, StringComparison.Ordinal);
    }

    [Fact]
    public void A_backup_from_the_future_is_a_finding_until_it_is_deleted_and_delays_nothing()
    {
        string future = Store(Year);
        Store(-Hour);
        BackupPlanner planner = Plan("6h");
        Assert.Equal(5 * Hour, TimeUntilDue(planner));
        Assert.Equal(_time.GetUtcNow() - Hour, planner.State.LastAt);
        Assert.Contains(future, Assert.Single(planner.FindProblems()).Cause, StringComparison.Ordinal);

        _backups.RemoveAt(0);
        _time.Advance(Hour);
        Assert.Equal(4 * Hour, TimeUntilDue(planner));
        Assert.Empty(planner.FindProblems());
    }

    [Theory]
    [InlineData("6h", 0)]
    [InlineData("03:00", 3)]
    public void A_clock_that_is_set_back_while_the_node_runs_gives_a_new_plan(string schedule, int hoursUntilDue)
    {
        BackupPlanner planner = Plan(schedule);
        _time.Advance(Year);
        Store(TimeSpan.Zero);
        planner.RecordBackup(_time.GetUtcNow());
        planner.PlanAfterAttempt(Listed, problem: null);
        _time.Advance(-Year);
        Assert.Equal(hoursUntilDue * Hour, TimeUntilDue(planner));
        Assert.Null(planner.State.LastAt);

        // The time of day is not skipped when it has come.
        _time.Advance(hoursUntilDue * Hour);
        Assert.Equal(TimeSpan.Zero, TimeUntilDue(planner));
    }

    [Fact]
    public void A_backup_from_the_future_does_not_postpone_a_retry()
    {
        Store(Year);
        BackupPlanner planner = Plan("6h");
        planner.PlanAfterAttempt(Listed, "The disk is full");
        _time.Advance(TimeSpan.FromMinutes(4));
        Assert.Equal(TimeSpan.FromMinutes(1), TimeUntilDue(planner));
        Assert.Equal("The disk is full", planner.State.Problem);
    }

    [Fact]
    public void A_backup_that_is_moved_away_is_not_taken_again_at_once()
    {
        BackupPlanner planner = Plan("6h");
        planner.RecordBackup(_time.GetUtcNow());
        planner.PlanAfterAttempt(Listed, problem: null);
        Assert.Equal(6 * Hour, TimeUntilDue(planner));
    }

    [Fact]
    public void A_backup_of_another_cluster_postpones_nothing()
    {
        Store(-Hour, owner: Owner.Other);
        Store(-2 * Hour, owner: Owner.Unknown);
        BackupPlanner planner = Plan("6h");
        Assert.Equal(TimeSpan.Zero, TimeUntilDue(planner));
        Assert.Null(planner.State.LastAt);
    }

    [Fact]
    public void A_backup_that_is_cut_later_is_taken_again()
    {
        BackupPlanner planner = Plan("6h");
        Store(TimeSpan.Zero);
        planner.RecordBackup(_time.GetUtcNow());
        planner.PlanAfterAttempt(Listed, problem: null);
        _backups[0] = _backups[0] with { IsCut = true };
        _time.Advance(Hour);
        Assert.Equal(TimeSpan.Zero, TimeUntilDue(planner));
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

    private BackupPlanner Plan(string schedule)
    {
        var planner = new BackupPlanner(BackupPace.Parse(schedule)!, _folder.FullName, areEncrypted: false, _time);
        planner.Review(Listed, listProblem: null);
        return planner;
    }

    private TimeSpan TimeUntilDue(BackupPlanner planner)
    {
        if (planner.NeedsListing)
        {
            planner.Review(Listed, listProblem: null);
        }

        return planner.TimeUntilDue;
    }

    private string Store(TimeSpan fromNow, string suffix = "", Owner owner = Owner.Own)
    {
        DateTimeOffset takenAt = _time.GetUtcNow() + fromNow;
        string name = BackupName.Of("n1-", takenAt, isEncrypted: false) + suffix;
        File.WriteAllBytes(Path.Combine(_folder.FullName, name), [1]);
        _backups.Add(new NamedBackup(new StoredFile(name, 1, takenAt), takenAt, owner, IsCut: false));
        return name;
    }
}
