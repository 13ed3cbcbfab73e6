using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Restores;
using WebEtcd.Node.Tests.Backups;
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
    public void Latest_takes_the_only_chain_unless_a_file_is_missing()
    {
        Assert.Equal(LatestOutcome.OnlyChain, Latest(Place([Lost])));
        Assert.Equal(LatestOutcome.Incomplete, Latest(Place([new BackupChain([.. Lost.Files], new HashSet<string>())])));
    }

    [Fact]
    public void A_chain_without_a_full_backup_is_no_rival_unless_it_has_come_further()
    {
        static BackupChain Bare(BackupChain chain) => new([.. chain.Files], new HashSet<string>());

        BackupChain[] chains = [Bare(Chain(0xc, 90, 110, 50, 60)), Lost, Bare(Chain(0xd, 0, 5, 1, 9))];
        Assert.Equal(new LatestChoice(LatestOutcome.Successor, Lost), _rules.ChooseLatest(Place(chains), chains, founders: null));
        Assert.Equal(LatestOutcome.Incomplete, Latest(Place([Empty, Bare(Lost)])));
    }

    [Fact]
    public void Latest_does_not_take_a_cluster_that_started_empty_after_the_loss()
    {
        Assert.Equal(LatestOutcome.Unclear, Latest(Place([Empty, Lost])));
        Assert.Equal(LatestOutcome.Unclear, Latest(Place([Chain(0xe, 110, 120, 1, 500), Lost])));
        Assert.Equal(LatestOutcome.OnlyChain, _rules.ChooseLatest(Place([Empty, Lost]), [Lost], founders: null).Outcome);
    }

    [Fact]
    public void Latest_follows_restores_and_passes_over_a_cluster_without_writes()
    {
        BackupChain again = Chain(0xc, 400, 500, (2 * Billion) + 90, (2 * Billion) + 95);
        SavedCluster first = RestoreOf(Restored, Lost, revision: 30);
        Assert.Equal(LatestOutcome.Successor, Latest(Place([Restored, Empty, Lost], first)));
        Assert.Equal(LatestOutcome.Successor, Latest(Place([again, Restored, Lost], first, RestoreOf(again, Restored, Billion + 90))));

        // The second restore has left out the writes after the first one, and an earlier release leaves no notes.
        Assert.Equal(LatestOutcome.Unclear, Latest(Place([again, Restored, Lost], first, RestoreOf(again, Lost, 20))));
        Assert.Equal(LatestOutcome.Unclear, Latest(Place([Restored, Lost])));
    }

    [Theory]
    [InlineData(250)]
    [InlineData(350)]
    public void Latest_does_not_choose_between_a_test_copy_and_a_cluster_that_lives_on(int lastWrite)
    {
        BackupChain production = Chain(0xa, 0, lastWrite, 1, 61);
        Assert.Equal(LatestOutcome.Unclear, Latest(Place([Restored, production], RestoreOf(Restored, Lost, 60))));
    }

    [Fact]
    public void A_chain_with_a_new_key_succeeds_but_that_of_a_copied_directory_does_not()
    {
        var cluster = new SavedCluster(new HashSet<ulong> { 0xa, 0xb }, Restored: null);
        Assert.Equal(LatestOutcome.Successor, Latest(Place([Chain(0xb, 101, 200, 60, 70), Lost], cluster)));
        Assert.Equal(LatestOutcome.Unclear, Latest(Place([Chain(0xb, 50, 200, 30, 70), Lost], cluster)));
        Assert.Equal(LatestOutcome.Unclear, Latest(Place([Chain(0xb, 101, 200, 30, 40), Lost], cluster)));
    }

    [Fact]
    public void Chains_that_overlap_while_the_key_is_replaced_are_one_history_unless_a_note_disowns_one()
    {
        ClusterNote note = ListedFiles.NoteOf(60, ListedFiles.OwnDirectory) with { Chains = [0xa, 0xb] };
        var cluster = new SavedCluster(new HashSet<ulong> { 0xa, 0xb }, Restored: null) { Notes = [note] };
        Assert.Equal(LatestOutcome.Successor, Latest(Place([Chain(0xb, 50, 200, 30, 70), Lost], cluster)));

        // The member with the old key has saved the last write a little later.
        BackupChain withNewKey = Chain(0xb, 50, 99, 30, 60);
        PlaceListing idle = Place([Lost, withNewKey], cluster);
        Assert.Equal(new LatestChoice(LatestOutcome.Successor, withNewKey), _rules.ChooseLatest(idle, [Lost, withNewKey], founders: null));

        SavedCluster setBack = cluster with { Notes = [note with { Chains = [0xb], Disowned = [Lost.Name] }] };
        Assert.Equal(LatestOutcome.Unclear, Latest(Place([Chain(0xb, 101, 200, 30, 70), Lost], setBack)));
    }

    [Fact]
    public void An_abandoned_chain_is_no_rival_if_a_note_shows_that_it_has_the_same_history()
    {
        ClusterNote note = ListedFiles.NoteOf(60, ListedFiles.OwnDirectory) with { Chains = [0xa, 0xb] };
        var cluster = new SavedCluster(new HashSet<ulong> { 0xa, 0xb }, Restored: null) { Notes = [note] };
        BackupChain[] chains = [Lost, Chain(0xb, 1, 2, 1, 9)];
        PlaceListing place = Place(chains, cluster);
        Assert.Equal(new LatestChoice(LatestOutcome.Successor, Lost), _rules.ChooseLatest(place, place.Chains, founders: null));

        ClusterNote ofOne = note with { Chains = [0xb] };
        Assert.Equal(LatestOutcome.Unclear, Latest(Place(chains, cluster with { Notes = [ofOne, note with { Chains = [0xa] }] })));
        Assert.Equal(LatestOutcome.Unclear, Latest(Place(chains, cluster with { Notes = [note, ofOne with { Disowned = [Lost.Name] }] })));

        // A cluster that was set back has continued the abandoned chain, and its note is lost.
        Assert.Equal(LatestOutcome.Unclear, Latest(Place([Lost, Chain(0xb, 1, 101, 1, 50)], cluster)));

        // That chain had begun first, and has now passed the other one.
        BackupChain continued = Chain(0xb, 0, 101, 1, 50);
        ChainFile next = continued.Last with { From = continued.End, To = new BackupPosition(12, 70, 102 * 60_000L) };
        BackupChain passing = new([.. continued.Files, next], new HashSet<string> { NameAt(0) });
        Assert.Equal(LatestOutcome.Unclear, Latest(Place([passing, Chain(0xa, 1, 100, 1, 60)], cluster)));
    }

    [Fact]
    public void The_third_host_does_not_get_the_chain_of_the_first_two_but_their_number()
    {
        PlaceListing place = Place([Restored, Lost], RestoreOf(Restored, Lost, 30) with { StartedMemberIds = new HashSet<ulong> { 1, 2 } });
        Assert.Equal(LatestOutcome.RestoreUnderWay, _rules.ChooseLatest(place, place.Chains, Third).Outcome);
        Assert.Equal((BumpOutcome.AsOtherMembers, Billion), Bump(place, 30, given: null, Third));
        Assert.Equal((BumpOutcome.Given, Billion), Bump(place, 30, Billion, Third));

        // Another moment, a member that has served, and other founders begin a second restore.
        Assert.Equal((BumpOutcome.Raised, 2 * Billion), Bump(place, 20, given: null, Third));
        Assert.Equal((BumpOutcome.Raised, 2 * Billion), Bump(place, 30, given: null, First));
        Assert.Equal((BumpOutcome.Raised, 2 * Billion), Bump(place, 30, given: null, new Founders([3, 4], 3)));
        Assert.Equal(LatestOutcome.Successor, Latest(place));
    }

    [Fact]
    public void A_founder_that_was_replaced_is_not_awaited()
    {
        PlaceListing place = Place([Restored, Lost], RestoreOf(Restored, Lost, 30) with { StartedMemberIds = new HashSet<ulong> { 1, 2, 77 } });
        Assert.Equal(LatestOutcome.Successor, _rules.ChooseLatest(place, place.Chains, Third).Outcome);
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

    [Fact]
    public void A_full_backup_from_the_last_second_of_a_chain_is_named_if_it_has_more_revisions()
    {
        var cluster = new SavedCluster(new HashSet<ulong> { Lost.Id }, Restored: null) { Backups = [new SavedFile(NameAt(100), 61, 1)] };
        Assert.Equal(NameAt(100), RestoreRules.FindNewerBackup(Place([Lost], cluster) with { Backups = [NameAt(100)] }, Lost));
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

    private LatestOutcome Latest(PlaceListing place) => _rules.ChooseLatest(place, place.Chains, First).Outcome;

    private (BumpOutcome Outcome, long Bump) Bump(PlaceListing place, long revision, long? given, Founders founders)
    {
        BumpChoice choice = _rules.ChooseBump(place, revision, given, founders);
        return (choice.Outcome, choice.Bump);
    }
}
