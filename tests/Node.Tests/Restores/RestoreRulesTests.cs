using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Restores;
using WebEtcd.Shared.Protos.Backups;

namespace WebEtcd.Node.Tests.Restores;

/// <summary>The choices of a restore. Times are minutes.</summary>
public sealed class RestoreRulesTests
{
    private const long Billion = RestoreRules.DefaultBump;
    private static readonly Founders First = new([1, 2, 3], OwnId: 1);
    private static readonly Founders Third = First with { OwnId = 3 };
    private static readonly BackupChain Lost = Chain(0xa, from: 0, to: 100, firstRevision: 1, lastRevision: 60);
    private static readonly BackupChain Restored = Chain(0xb, from: 200, to: 300, Billion + 30, Billion + 90);
    private static readonly BackupChain Empty = Chain(0xe, from: 110, to: 120, firstRevision: 1, lastRevision: 1);
    private readonly RestoreRules _rules = new();

    [Fact]
    public void The_third_host_gets_the_number_of_the_first_two()
    {
        PlaceListing place = Place([Restored, Lost], RestoreOf(Restored, Lost, 30) with { StartedMemberIds = new HashSet<ulong> { 1, 2 } });
        Assert.Equal((BumpOutcome.AsOtherMembers, Billion), Bump(place, 30, given: null, Third));
        Assert.Equal((BumpOutcome.Given, Billion), Bump(place, 30, Billion, Third));

        // Another moment, a member that has served, and other founders begin a second restore.
        Assert.Equal((BumpOutcome.Raised, 2 * Billion), Bump(place, 20, given: null, Third));
        Assert.Equal((BumpOutcome.Raised, 2 * Billion), Bump(place, 30, given: null, First));
        Assert.Equal((BumpOutcome.Raised, 2 * Billion), Bump(place, 30, given: null, new Founders([3, 4], 3)));
    }

    [Fact]
    public void A_founder_that_was_replaced_is_not_awaited()
    {
        PlaceListing place = Place([Restored, Lost], RestoreOf(Restored, Lost, 30) with { StartedMemberIds = new HashSet<ulong> { 1, 2, 77 } });
        Assert.Equal((BumpOutcome.Raised, 2 * Billion), Bump(place, 30, given: null, Third));
    }

    [Theory]
    [InlineData(60, 20, 1)]
    [InlineData(Billion + 60, 20, 2)]
    [InlineData(Billion + 20, 50, 2)]
    [InlineData((2 * Billion) + 25, 50, 3)]
    [InlineData(Billion + 60, Billion + 40, 1)]
    [InlineData(Billion - 5, 1, 2)]
    public void The_revisions_continue_far_above_all_that_the_place_shows(long highest, long revision, int billions)
    {
        var noted = new SavedCluster(new HashSet<ulong>(), Restored: null) { Revision = highest };
        Assert.Equal(billions * Billion, Bump(Place([Chain(0xa, 0, 1, 1, highest)]), revision, given: null, First).Bump);
        Assert.Equal(billions * Billion, Bump(Place([], noted), revision, given: null, First).Bump);
    }

    [Fact]
    public void A_given_number_is_used_and_is_reported_if_it_is_too_low()
    {
        PlaceListing place = Place([Restored, Lost]);
        Assert.Equal((BumpOutcome.GivenTooLow, Billion), Bump(place, 20, Billion, First));
        Assert.Equal((BumpOutcome.Given, 5 * Billion), Bump(place, 20, 5 * Billion, First));
        Assert.Equal((BumpOutcome.Given, 0), Bump(place, 20, given: 0, First));
    }

    [Fact]
    public void A_newer_full_backup_is_named_unless_a_chain_continues_it()
    {
        string[] names = [NameAt(50), NameAt(110), NameAt(150), NameAt(160), "other.db"];
        Assert.Equal(NameAt(160), RestoreRules.FindNewerBackup(Place([Empty, Lost]) with { Backups = names }, Lost));
        Assert.Null(RestoreRules.FindNewerBackup(Place([Empty, Lost]) with { Backups = names[..2] }, Lost));
    }

    [Theory]
    [InlineData(-1, Billion + 20)]
    [InlineData(10_000_000, Billion + 20)]
    [InlineData(10_000_001, Billion + 100)]
    [InlineData(31_536_000_000, 3_153_600_000_000)]
    [InlineData(200_000_000_000_000, 1L << 52)]
    public void One_founder_starts_at_the_clock_if_that_is_higher(long msSince2026, long start)
    {
        DateTimeOffset now = new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero).AddMilliseconds(msSince2026);
        var alone = new Founders([1], OwnId: 1);

        BumpChoice choice = _rules.ChooseBump(Place([]), 20, given: null, alone, now);
        Assert.Equal((start, start == Billion + 20 ? BumpOutcome.Default : BumpOutcome.ByClock), (20 + choice.Bump, choice.Outcome));
        Assert.Equal(7, _rules.ChooseBump(Place([]), 20, given: 7, alone, now).Bump);
        Assert.Equal(Billion, _rules.ChooseBump(Place([]), 20, given: null, new Founders([1, 2], OwnId: 1), now).Bump);
    }

    [Fact]
    public void The_list_marks_the_time_between_chains()
    {
        Assert.Equal(
            "no chain covers the time from 1970-01-01T02:00:00.000Z to 1970-01-01T03:20:00.000Z",
            PlaceText.DescribeHoleBefore(Restored, [Restored, Empty, Lost]));
        Assert.Null(PlaceText.DescribeHoleBefore(Restored, [Restored, Empty, Chain(0xa, 0, 250, 1, 60)]));
        Assert.Null(PlaceText.DescribeHoleBefore(Lost, [Restored, Lost]));
    }

    private static string NameAt(int minute) => BackupName.Of("n1-", DateTimeOffset.UnixEpoch.AddMinutes(minute), isEncrypted: false);

    private static BackupChain Chain(ulong id, int from, int to, long firstRevision, long lastRevision)
    {
        var start = new BackupPosition(5, firstRevision, from * 60_000L);
        var piece = new ChainFile(id, start, new BackupPosition(9, lastRevision, to * 60_000L), Writer: 1, IsEncrypted: false);
        return new BackupChain([piece, piece with { To = start, Backup = NameAt(from) }], new HashSet<string> { NameAt(from) });
    }

    private static SavedCluster RestoreOf(BackupChain chain, BackupChain source, long revision)
    {
        var record = new RestoreRecord
        {
            SourceChain = source.Id,
            SourceEndRevision = source.End.Revision,
            SourceRevision = revision,
            StartRevision = chain.Periods[0].Start.Revision,
            FounderIds = { First.Ids },
        };
        return new SavedCluster(new HashSet<ulong> { chain.Id }, record) { StartedMemberIds = First.Ids.ToHashSet() };
    }

    private static PlaceListing Place(BackupChain[] chains, params SavedCluster[] clusters) =>
        new([.. chains.OrderByDescending(chain => chain.End.TimeMs)], clusters, []);

    private (BumpOutcome Outcome, long Bump) Bump(PlaceListing place, long revision, long? given, Founders founders)
    {
        BumpChoice choice = _rules.ChooseBump(place, revision, given, founders, DateTimeOffset.MaxValue);
        return (choice.Outcome, choice.Bump);
    }
}
