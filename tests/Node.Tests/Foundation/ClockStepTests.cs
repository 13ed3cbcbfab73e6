using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Jobs;
using WebEtcd.Node.Observation.Peers;
using WebEtcd.Node.Tests.Consensus;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos.Observation;

namespace WebEtcd.Node.Tests.Foundation;

/// <summary>Durations across a step of the wall clock.</summary>
public sealed class ClockStepTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);
    private readonly ManualTime _time = new() { WallOffset = TimeSpan.FromDays(20_000) };

    [Theory]
    [InlineData(-8)]
    [InlineData(8)]
    public void A_moment_keeps_its_age_and_ignores_drift(int hours)
    {
        var moment = new MonotonicMoment(_time);
        _time.Advance(Minute);
        _time.WallOffset += TimeSpan.FromHours(hours);
        DateTimeOffset corrected = moment.WallTime;
        Assert.Equal(Minute, _time.GetUtcNow() - corrected);

        _time.WallOffset += TimeSpan.FromMilliseconds(300);
        Assert.Equal(corrected, moment.WallTime);
    }

    [Fact]
    public void The_last_report_of_a_dead_member_keeps_its_age()
    {
        var peer = new ObservedPeer(2);
        var view = new MemberView { StartedAt = _time.GetUtcNow() - Minute };
        var answer = new ObserveAnswer { NowMicros = Micros.Of(_time.GetUtcNow()), Member = RecordMessage<MemberView>.Write(view) };
        peer.Answered(answer, new MonotonicMoment(_time), TimeSpan.Zero);
        _time.Advance(Minute);
        _time.WallOffset -= TimeSpan.FromHours(8);
        Assert.Equal((Minute, 2 * Minute), (_time.GetUtcNow() - peer.View!.ObservedAt, _time.GetUtcNow() - peer.View.StartedAt));
    }

    [Fact]
    public void A_backup_that_hangs_becomes_overdue()
    {
        var planner = new BackupPlanner(BackupPace.Parse("6h")!, "backups", areEncrypted: false, _time);
        planner.Review([], listProblem: null);
        _time.WallOffset -= TimeSpan.FromHours(8);
        Assert.Empty(planner.FindOverdue(hasLeader: true));
        _time.Advance(61 * Minute);
        Assert.Single(planner.FindOverdue(hasLeader: true));
    }

    [Theory]
    [InlineData(9998, 600_000, 2000, 3000)]
    [InlineData(9998, 2500, 2500, 2500)]
    [InlineData(9000, -600_000, 870_000, 1_000_000)]
    [InlineData(1, 99_000_000, 99_000_000, 99_000_000)]
    public void The_age_of_an_unsaved_revision_is_what_the_member_has_seen(long revision, long wallAgeMs, long minMs, long maxMs)
    {
        var ages = new RevisionAges();
        for (int second = 1; second <= 10_000; second++)
        {
            ages.Record(second, 1000L * second);
        }

        Assert.InRange(ages.Correct(revision, wallAgeMs, nowMs: 10_000_000), minMs, maxMs);
    }
}
