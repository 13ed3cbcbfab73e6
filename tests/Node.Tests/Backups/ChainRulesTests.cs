using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Jobs;
using static WebEtcd.Node.Tests.Backups.ListedFiles;

namespace WebEtcd.Node.Tests.Backups;

/// <summary>Which chain member 1 continues, and whether it writes. It is at revision 100.</summary>
public sealed class ChainRulesTests
{
    private const ulong NewChain = 99;
    private static readonly ChainState Start = new(CompleteAtMs: 0);
    private readonly ListedFiles _place = new();
    private readonly Changes _changes = new();

    [Fact]
    public void A_leader_begins_a_chain_beside_that_of_another_cluster_and_asks_for_its_base_ever_more_rarely()
    {
        AddChain(7, end: 50, writer: 1, OtherDirectory);
        ChainState state = List(Start, Moment(leader: 1));
        Assert.Equal((ChainRole.Writing, NewChain, true), (state.Role, state.Chain!.Value, state.NeedsPiece));
        Assert.True(ChainRules.IsFullBackupDue(state, Moment(leader: 1)));

        state = ChainRules.OnBackupRequested(state, Moment(leader: 1));
        Assert.False(ChainRules.IsFullBackupDue(state, Moment(leader: 1, nowMs: 9999)));
        Assert.Equal(30_000, ChainRules.OnBackupRequested(state, Moment(leader: 1, nowMs: 10_000)).Due.BackupMs);
    }

    [Theory]
    [InlineData(true, null, true)]
    [InlineData(true, true, true)]
    [InlineData(true, false, false)]
    [InlineData(false, null, false)]
    public void The_first_compaction_waits_for_the_first_listing_unless_the_place_fails(bool isFirst, bool? isMemberBehind, bool isDelayed)
    {
        _changes.IsFirstCompactionWaiting = isFirst;
        ChainState state = isMemberBehind is { } isBehind ? ChainRules.OnFailed(Start, Moment(leader: 2), "a reason", isBehind) : Start;
        Assert.Equal(isDelayed, ChainRules.DelaysCompaction(state, _changes));

        AddChain(7, end: 100, writer: 2);
        Assert.False(ChainRules.DelaysCompaction(List(state, Moment(leader: 2)), _changes));
    }

    [Fact]
    public void A_follower_waits_for_the_leader_then_writes_and_gives_way_again()
    {
        AddChain(7, end: 50, writer: 2);
        ChainState state = List(Start, Moment(leader: 2));
        Assert.Equal((ChainRole.Waiting, ChainRules.TakeOverDelayMs), (state.Role, state.Due.ListMs));

        state = List(state, Moment(leader: 2, ChainRules.TakeOverDelayMs));
        Assert.Equal((ChainRole.Writing, At(50)), (state.Role, state.Position));

        _changes.Position = (101, 101);
        _place.AddPiece(7, 50, 101, writer: 2);
        Assert.Equal(ChainRole.Standby, List(state, Moment(leader: 2, 2 * ChainRules.TakeOverDelayMs)).Role);
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 2)]
    public void A_member_on_standby_never_names_itself_as_the_writer(ulong lastWriter, ulong named)
    {
        AddChain(7, end: 100, lastWriter);
        ChainState state = List(Start with { Listing = new ChainListing(0, 0, 0, 0, [], []) }, Moment(leader: 2));
        Assert.Equal((ChainRole.Standby, named), (state.Role, state.Listing!.Writer));
    }

    [Theory]
    [InlineData(1, 0, 7)]
    [InlineData(1, 60, 8)]
    [InlineData(2, 0, 7)]
    [InlineData(2, 60, 8)]
    public void Of_two_chains_a_member_keeps_its_own_unless_that_leaves_a_gap(ulong leader, int compacted, ulong expected)
    {
        AddChain(7, end: 50, writer: 1);
        AddChain(8, end: 70, writer: 3);
        _changes.CompactedRevision = compacted;
        Assert.Equal(expected, List(Start with { Role = ChainRole.Writing, Chain = 7, Position = At(50) }, Moment(leader)).Chain);
    }

    [Theory]
    [InlineData(40, 7)]
    [InlineData(100, 8)]
    public void A_follower_gives_up_its_chain_once_the_leader_writes_another_one(ulong listedIndex, ulong expected)
    {
        AddChain(7, end: 50, writer: 2);
        AddChain(8, end: 70, writer: 1);
        ChainState writing = Start with { Role = ChainRole.Writing, Chain = 8, Position = At(70), ListedIndex = listedIndex };
        Assert.Equal(expected, List(writing, Moment(leader: 2)).Chain);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_member_that_starts_does_not_take_a_chain_that_the_leader_has_abandoned(ulong leader)
    {
        AddChain(7, end: 50, writer: leader);
        AddChain(8, end: 70, writer: 3);
        Assert.Equal(8UL, List(Start, Moment(leader)).Chain);
    }

    [Theory]
    [InlineData(1, 50)]
    [InlineData(1, 70)]
    [InlineData(1, 71)]
    [InlineData(2, 50)]
    [InlineData(2, 70)]
    [InlineData(2, 71)]
    public void A_member_keeps_its_chain_while_the_leader_adds_nothing_to_another_one(ulong leader, int otherEnd)
    {
        AddChain(7, otherEnd, writer: leader);
        AddChain(8, end: 70, writer: 3);
        Assert.Equal(8UL, List(Start with { Role = ChainRole.Standby, Chain = 8, ListedIndex = 100 }, Moment(leader)).Chain);
    }

    [Theory]
    [InlineData(1, 31_000, true)]
    [InlineData(1, 36_000, false)]
    [InlineData(3, 74_000, true)]
    [InlineData(3, 75_000, false)]
    public void A_new_leader_whose_step_hangs_soon_stops_trusting_its_last_listing(ulong leader, long nowMs, bool isTrusted)
    {
        AddChain(7, end: 100, writer: 2);
        ChainState state = ChainRules.OnStep(List(Start, Moment(leader: 2)), Moment(leader: 2, nowMs: 30_000));
        Assert.Equal(isTrusted, ChainRules.FindStandbyListing(state, Moment(leader, nowMs)) is not null);
    }

    [Theory]
    [InlineData(50, 1)]
    [InlineData(70, 70)]
    public void A_base_that_waits_for_its_piece_begins_no_new_period(int position, long start)
    {
        AddChain(7, end: 50, writer: 1);
        _place.AddBase(7, 70, _place.AddBackup(NoteOf(70, OwnDirectory)), OwnDirectory);
        ChainState writing = Start with { Role = ChainRole.Writing, Chain = 7, Position = At(position), PeriodStart = At(1) };
        Assert.Equal(start, List(writing, Moment(leader: 1)).PeriodStart!.Revision);
    }

    [Fact]
    public void A_writer_leaves_its_chain_for_good_when_another_history_continues_it()
    {
        AddChain(7, end: 50, writer: 1);
        ChainState state = List(Start, Moment(leader: 1));
        _place.AddPiece(7, 50, 150);
        state = List(state, Moment(leader: 1));
        Assert.Equal(NewChain, state.Chain);

        _changes.Position = (200, 200);
        Assert.Equal(NewChain, List(state, Moment(leader: 1)).Chain);
    }

    [Fact]
    public void A_damaged_piece_ends_what_can_be_restored_until_a_full_backup_follows()
    {
        AddChain(7, end: 50, writer: 1);
        ChainFile damaged = _place.AddPiece(7, 50, 60);
        _place.AddPiece(7, 60, 100);
        ChainState state = List(Start, Moment(leader: 1), damaged);
        Assert.Equal(At(50), state.Restorable);
        Assert.Equal(50, ChainLoss.After(state.Restorable, state, Moment(leader: 1)).Revisions);
        Assert.True(ChainRules.IsFullBackupDue(state, Moment(leader: 1)));

        ChainFile newBase = _place.AddBase(7, 100, _place.AddBackup(NoteOf(100, OwnDirectory)));
        state = List(state, Moment(leader: 1), damaged);
        Assert.True(state.HasBase);
        Assert.Equal([newBase], state.Listing!.NeededFiles);
    }

    [Fact]
    public void A_follower_that_has_seen_no_base_soon_lists_again()
    {
        _place.AddPiece(7, 100, 100, writer: 2);
        ChainState state = List(Start, Moment(leader: 2));
        Assert.Equal((ChainRole.Standby, false, ChainRules.TakeOverDelayMs), (state.Role, state.HasBase, state.Due.ListMs));

        _place.AddBase(7, 100, _place.AddBackup(NoteOf(100, OwnDirectory)));
        state = List(state, Moment(leader: 2, ChainRules.TakeOverDelayMs));
        Assert.Equal((true, ChainRules.TakeOverDelayMs + ChainRules.ListIntervalMs), (state.HasBase, state.Due.ListMs));
    }

    [Theory]
    [InlineData(99, false)]
    [InlineData(100, true)]
    [InlineData(101, true)]
    public void A_backup_from_before_the_beginning_of_a_chain_does_not_become_its_base(int index, bool joins)
    {
        ChainState leader = List(Start, Moment(leader: 1));
        Assert.Equal(joins, ChainRules.JoinsChain(leader, At(index)));

        _changes.Position = (120, 120);
        _place.AddPiece(NewChain, 100, 110);
        _place.AddPiece(NewChain, 110, 120);
        leader = List(ChainRules.OnPieceSaved(leader, At(120), bytes: 0, startedAtMs: 0), Moment(leader: 1));
        Assert.Equal(joins, ChainRules.JoinsChain(leader, At(index)));
        Assert.Equal(joins, ChainRules.JoinsChain(List(Start, Moment(leader: 2)), At(index)));
    }

    [Fact]
    public void A_chain_that_begins_at_a_backup_under_way_takes_it_as_its_base()
    {
        ChainState state = List(Start, Moment(leader: 1) with { LastCaptured = At(99) });
        Assert.Equal((At(99), true), (state.Position, ChainRules.JoinsChain(state, At(99))));
    }

    [Fact]
    public void A_slow_listing_is_repeated_more_rarely()
    {
        var listed = new ListedPlace(_place.Judge(), _ => false, NewChain, TookMs: 30_000);
        Assert.Equal(600_000, ChainRules.OnListed(Start, Moment(leader: 1), listed).Due.ListMs);
    }

    [Fact]
    public void After_a_change_of_the_key_only_new_backups_are_bases_whatever_their_dates()
    {
        ChainState state = ChainRules.OnKeyChanged(Start, Moment(leader: 1) with { LastSaved = At(90), LastCaptured = At(100) });
        Assert.False(ChainRules.CanBeBase(state, At(90)) || ChainRules.CanBeBase(state, At(100)));
        Assert.True(ChainRules.CanBeBase(state, At(100) with { TimeMs = 1 }));
    }

    [Theory]
    [InlineData(-600_000, 30_000)]
    [InlineData(600_000, 31_000)]
    public void The_clock_of_the_leader_neither_hides_nor_causes_a_delay(long aheadMs, long expectedMs)
    {
        MemberMoment now = Moment(leader: 2, nowMs: 31_000) with { WallMs = At(130).TimeMs + aheadMs };
        now.Ages.Record(99, 0);
        now.Ages.Record(100, 1000);
        Assert.Equal((1L, expectedMs), ChainLoss.After(At(99), Start, now));
        Assert.Equal(expectedMs, ChainLoss.AgeMsAfter(At(99), now));
    }

    private void AddChain(ulong chain, int end, ulong writer, ulong directoryId = OwnDirectory)
    {
        _place.AddBase(chain, 1, _place.AddBackup(NameAt((int)chain), NoteOf(1, directoryId)), directoryId);
        _place.AddPiece(chain, 1, end, directoryId, writer);
    }

    [Theory]
    [InlineData(99, OwnDirectory, nameof(LastPiece.Due))]
    [InlineData(100, OwnDirectory, nameof(LastPiece.NotNeeded))]
    [InlineData(101, OwnDirectory, nameof(LastPiece.NotNeeded))]
    [InlineData(99, OtherDirectory, nameof(LastPiece.WithoutChain))]
    public void A_stopping_follower_adds_only_to_its_own_chain_and_only_what_it_lacks(int end, ulong directory, string expected)
    {
        AddChain(7, end, writer: 2, directory);
        ChainState state = Start with { Role = ChainRole.Standby, Chain = 7, Position = At(50) };

        Assert.True(ChainRules.NeedsListingAtStop(state, Moment(leader: 0)));
        Assert.False(ChainRules.NeedsListingAtStop(state with { Position = At(100) }, Moment(leader: 0)));
        Assert.Equal(expected, ChainRules.ChooseLastPiece(state, Moment(leader: 0), _place.Judge()).GetType().Name);
    }

    private MemberMoment Moment(ulong leader, long nowMs = 0) =>
        new(1, 1, leader, nowMs, At(300).TimeMs + nowMs, _changes, LastCaptured: null) { Ages = new() };

    private ChainState List(ChainState state, MemberMoment now, ChainFile? damaged = null)
    {
        (ulong index, long revision) = _changes.Position;
        return ChainRules.OnListed(
            state, now, new ListedPlace(_place.Judge(Cluster with { Index = index, Revision = revision }), file => file == damaged, NewChain, TookMs: 0));
    }

    private sealed class Changes : IRecentChanges
    {
        public (ulong Index, long Revision) Position { get; set; } = (100, 100);

        public long CompactedRevision { get; set; }

        public bool IsFirstCompactionWaiting { get; set; }

        public bool IsFilling => false;

        public bool IsCopy => false;

        public bool HasTableChanges(ulong afterIndex, ulong lastIndex = ulong.MaxValue) => false;

        public bool Reaches(BackupPosition position) => position.Revision >= CompactedRevision;

        public long TimeMsOf(long revision) => revision <= Position.Revision ? 1000 * revision : 0;
    }
}
