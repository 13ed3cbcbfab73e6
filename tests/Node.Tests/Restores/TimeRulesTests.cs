using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Restores;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Node.Tests.Restores;

/// <summary>Times are minutes. A row has the name of the base, the revisions from 2 on, and the name of the last piece.</summary>
public sealed class TimeRulesTests
{
    private const int Year = 525_600;

    [Theory]
    [InlineData("NotCovered", -1, 0, 10, 20, 30)]
    [InlineData("Found 1", 0, 0, 10, 20, 30)]
    [InlineData("Found 2", 10, 0, 10, 20, 30)]
    [InlineData("Found 3", 10, 0, 10, 10, 30)]
    [InlineData("Found 3", 30, 0, 10, 20, 30)]
    [InlineData("NotCovered", 31, 0, 10, 20, 30)]
    [InlineData("Found 2", 500, 0, 10, Year, Year)]
    public void With_right_clocks_each_covered_time_has_one_revision(string expected, int wanted, params int[] times) =>
        Assert.Equal(expected, Choose(wanted, times));

    [Theory]
    [InlineData("Found 2", 15, -Year, 10, 20, -Year)]
    [InlineData("Found 2", 15, Year, 10, 20, Year)]
    [InlineData("Found 2", 15, 0, 10, 20, -Year, 40, 50)]
    [InlineData("Found 4", 35, 0, 10, Year, 30, 40, 50)]
    [InlineData("Found 2", 15, 0, 10, 20, 80, 30, 50)]
    public void Neither_wrong_names_nor_a_jump_elsewhere_change_the_revision(string expected, int wanted, params int[] times) =>
        Assert.Equal(expected, Choose(wanted, times));

    [Theory]
    [InlineData("Ambiguous 3 6", 25, 0, 10, 20, 30, 12, 22, 32, 40)]
    [InlineData("Ambiguous 2 4", 65, 0, 60, 70, 15, 4000, 4000)]
    [InlineData("Ambiguous 3 4", 30, 0, 10, 20, -Year, 40, 50)]
    [InlineData("Ambiguous 2 3 4", 20, 0, 10, Year, 30, 40)]
    [InlineData("Ambiguous 2 5", 60, 0, 10, Year, 30, 40, 50)]
    public void A_time_that_occurs_twice_or_had_no_right_clock_is_ambiguous(string expected, int wanted, params int[] times) =>
        Assert.Equal(expected, Choose(wanted, times));

    [Theory]
    [InlineData("Ambiguous 2 4", Year + 10)]
    [InlineData("Found 4", Year - 10)]
    public void A_long_pause_is_no_jump_if_the_chain_reaches_its_end(string expected, int last) =>
        Assert.Equal(expected, Choose(Year - 50, [0, 10, Year, Year - 100, last, last]));

    /// <summary>Revision 2 is made at minute 10, and saved at 11. An idle piece follows until minute 20.</summary>
    [Theory]
    [InlineData(0, 19, true)]
    [InlineData(0, 20, false)]
    [InlineData(30, 19, true)]
    [InlineData(30, 25, false)]
    public void A_writer_that_is_ahead_does_not_lengthen_a_period(int ahead, int wanted, bool isReached)
    {
        BackupPosition[] ends = [new(1, 1, MsOf(ahead)), new(2, 2, MsOf(ahead + 11)), new(3, 2, MsOf(ahead + 20))];
        ChainFile[] pieces = [.. ends.Zip(ends[1..], (from, to) => new ChainFile(9, from, to, 1, IsEncrypted: false))];
        var period = new CoveredPeriod([pieces[0] with { To = ends[0], Backup = "full.db" }], pieces);
        Assert.Equal(isReached, TimeRules.SurelyReaches(period, new RevisionTime(2, MsOf(10)), MsOf(wanted)));
    }

    private static long MsOf(int minutes) => 60_000L * ((2 * Year) + minutes);

    private static string Choose(int wanted, int[] times)
    {
        var start = new BackupPosition(1, 1, MsOf(times[0]));
        var piece = new ChainFile(9, start, new BackupPosition(99, times.Length - 1, MsOf(times[^1])), 1, IsEncrypted: false);
        var period = new CoveredPeriod([piece with { To = start, Backup = "full.db" }], [piece]);
        RevisionTime[] later = [.. times[1..^1].Select((time, number) => new RevisionTime(number + 2, MsOf(time)))];
        TimeChoice choice = TimeRules.Choose([PeriodTimes.Of(period, baseMarkMs: 0, later)], MsOf(wanted));
        return $"{choice.Outcome} {string.Join(' ', choice.Revisions.Select(time => time.Revision))}".TrimEnd();
    }
}
