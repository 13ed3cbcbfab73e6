using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Jobs;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Tests.Backups;

public sealed class PieceSpaceTests
{
    private const int MiB = 1 << 20;
    private const long HourMs = 3_600_000;

    [Fact]
    public void Pieces_leave_the_end_of_the_data_disk_to_the_store_and_may_fill_another_disk()
    {
        const long FreeBytes = PieceSpace.ReservedBytes + MiB;
        var sameDisk = new PieceSpace(() => FreeBytes, () => FreeBytes);
        sameDisk.Take(MiB, 0);
        Assert.Throws<IOException>(() => sameDisk.Take(MiB + 1, 0));
        new PieceSpace(() => MiB, () => long.MaxValue).Take(MiB, 0);
        new PieceSpace(() => long.MaxValue, () => MiB).Take(MiB, 0);
    }

    [Fact]
    public void A_rate_that_fills_the_disk_within_hours_is_a_finding_until_it_falls()
    {
        var space = new PieceSpace(() => 1000L * MiB, () => long.MaxValue);
        space.Take(100 * MiB, 0);
        Assert.Null(space.FindShortage(0));

        space.Take(100 * MiB, 0);
        var state = new ContinuousBackupState("/backups", IsStandby: false) { Shortage = space.FindShortage(0) };
        string cause = Assert.Single(ContinuousBackupFindings.Of(state, DateTimeOffset.UnixEpoch, TimeSpan.MaxValue)).Cause;
        Assert.Equal("The changes of about the last hour took 200 MiB, and /backups has 1000 MiB left.", cause);
        Assert.Null(space.FindShortage(HourMs));
    }
}
