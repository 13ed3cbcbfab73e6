using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Origins;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.StateMachine.Tests.Origins;

/// <summary>The times of revisions after the leader's clock was wrong for a while.</summary>
public sealed class WrongClockTests
{
    private const long Hour = 3_600_000;
    private const long Year = 365 * 24 * Hour;
    private const long Today = 55 * Year;
    private readonly TestMachine _machine = new();

    private OriginLog Log => _machine.Machine.Kv.Origins;

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(Year, 1)]
    [InlineData(Year, 2500)]
    [InlineData(Hour, 2500)]
    [InlineData(-50 * Year, 1)]
    [InlineData(-50 * Year, 2500)]
    public void Changes_before_and_after_have_their_times_and_are_found_by_them(long wrongByMs, int changes)
    {
        List<(long Revision, long TimeMs)> right = [];
        long now = Today;
        foreach (long errorMs in new[] { 0, wrongByMs, 0, wrongByMs, 0 })
        {
            for (int i = 0; i < changes; i++)
            {
                now += 10;
                long revision = Put(now + errorMs);
                Assert.Equal(now + errorMs, Log.Find(revision)?.TimeMs);
                if (errorMs == 0 && i % 97 == 0 && (i + 1 < changes || wrongByMs > 0))
                {
                    right.Add((revision, now));
                }
            }

            _machine.Restart();
        }

        right.Add((_machine.Revision, now));
        var cursor = new OriginCursor(Log);
        foreach ((long revision, long timeMs) in right)
        {
            Assert.Equal(timeMs, cursor.Find(revision)?.TimeMs);
            Assert.Equal(revision, Log.RevisionAt(timeMs + 5));
            Assert.Equal(revision == _machine.Revision ? long.MaxValue : revision + 1, Log.FirstSince(timeMs + 5));
        }
    }

    [Fact]
    public void The_newest_change_is_still_found_when_the_wrong_time_has_come()
    {
        Put(Today + Hour);
        long newest = Put(Today);
        Assert.Equal(new ClockStep(newest, Today + Hour, Today), Log.LastClockStep);
        Assert.Equal(newest, Log.RevisionAt(Today + (2 * Hour)));
    }

    [Fact]
    public void A_restart_does_not_change_the_times_that_follow()
    {
        Put(Today + Year);
        Put(Today);
        _machine.Restart();
        Assert.Equal(Today, Log.Find(Put(Today - 500))?.TimeMs);
    }

    [Fact]
    public void A_compaction_keeps_the_times_and_stored_times_never_decrease()
    {
        long ahead = Put(Today + Year, "ahead");
        long corrected = Put(Today, "corrected");
        for (int i = 1; i < 5000; i++)
        {
            Put(Today + i);
        }

        _machine.Compact(_machine.Revision);
        _machine.CompactPhysically();
        _machine.Restart();
        Assert.Equal((Today + Year, Today), (Log.Find(ahead)?.TimeMs, Log.Find(corrected)?.TimeMs));

        // Releases that do not know the offset rely on this.
        long[] stored = [.. Log.Blocks().SelectMany(block => new[] { block.FirstTimeMs, block.LastTimeMs })];
        Assert.Equal(stored.Order(), stored);
    }

    private long Put(long timeMs, string key = "a")
    {
        var origin = new OriginRow { Way = (uint)ChangeSource.Rest }.ToByteString();
        Assert.Null(_machine.Apply(new InternalRaftRequest { Put = TestMachine.PutOf(key), Origin = origin, TimeMs = (ulong)timeMs }).Error);
        return _machine.Revision;
    }
}
