using WebEtcd.Node.Backups.Jobs;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Tests.Backups;

public sealed class ContinuousBackupFindingsTests
{
    /// <summary>A member that has found no full backup counts all its revisions as unsaved, also the billion that a restore skips.</summary>
    private static readonly ContinuousBackupState WithoutBase = new("/backups", IsStandby: false)
    {
        AwaitsFullBackup = true,
        UnsavedRevisions = 1_000_000_017,
        UnsavedTime = TimeSpan.FromMinutes(2),
    };

    [Theory]
    [InlineData(20_000, 0)]
    [InlineData(20_001, 1)]
    public void Changes_from_before_the_start_of_the_backup_get_the_usual_time(int runMs, int count) =>
        Assert.Equal(count, ContinuousBackupFindings.Of(WithoutBase, DateTimeOffset.UnixEpoch, TimeSpan.FromMilliseconds(runMs)).Count());

    [Fact]
    public void A_restored_member_does_not_report_the_skipped_revisions_as_unsaved_changes()
    {
        Finding finding = Assert.Single(ContinuousBackupFindings.Of(WithoutBase, DateTimeOffset.UnixEpoch, TimeSpan.MaxValue));
        Assert.EndsWith("so a disaster may lose all of them.", finding.Cause, StringComparison.Ordinal);
    }

    [Fact]
    public void A_member_that_starts_without_a_quorum_neither_calls_saved_changes_lost_nor_blames_the_place()
    {
        ContinuousBackupState state = WithoutBase with { IsWithoutLeader = true, Problem = "etcdserver: request timed out" };
        Finding finding = Assert.Single(ContinuousBackupFindings.Of(state, DateTimeOffset.UnixEpoch, TimeSpan.MaxValue));
        Assert.EndsWith("does not know what a disaster would lose.", finding.Cause, StringComparison.Ordinal);
        Assert.StartsWith("This member has no leader, so resolve that first.", finding.NextStep, StringComparison.Ordinal);
    }

    [Fact]
    public void A_member_that_does_not_save_the_changes_names_the_age_of_its_check_and_blames_no_location()
    {
        ContinuousBackupState state = new("/backups", IsStandby: true) { UnsavedTime = TimeSpan.FromSeconds(30), UnseenTime = TimeSpan.FromSeconds(42) };
        Finding finding = Assert.Single(ContinuousBackupFindings.Of(state, DateTimeOffset.UnixEpoch, TimeSpan.MaxValue));
        Assert.Contains("last check, 42 s ago, a disaster would have lost 30 s", finding.Cause, StringComparison.Ordinal);
        Assert.DoesNotContain("slowly", finding.Cause, StringComparison.Ordinal);
    }
}
