using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Owners;
using static WebEtcd.Node.Tests.Backups.ListedFiles;

namespace WebEtcd.Node.Tests.Backups;

/// <summary>A chain with two full backups, of which the listing lacks the older one.</summary>
public sealed class AbsenceRulesTests
{
    private static readonly DateTimeOffset Later = DateTimeOffset.UnixEpoch.AddDays(2);
    private static readonly TimeSpan SixHours = TimeSpan.FromHours(6);

    private readonly ListedFiles _place = new();
    private readonly string _missing;
    private readonly string _newer;
    private readonly ChainFile[] _dependents;

    public AbsenceRulesTests()
    {
        _missing = _place.AddBackup(NoteOf(10, OwnDirectory));
        _newer = _place.AddBackup(NoteOf(20, OwnDirectory));
        _dependents = [_place.AddBase(1, 10, _missing), _place.AddPiece(1, 10, 20)];
        _place.AddBase(1, 20, _newer);
        _place.AddPiece(1, 20, 30);
        _place.Backups.Remove(_missing);
    }

    [Fact]
    public void One_listing_deletes_nothing_even_if_it_lacks_all_backups()
    {
        AssertKept(keepCount: 2);
        _place.Backups.Clear();
        AssertKept(keepCount: 1);
    }

    [Fact]
    public void A_backup_that_this_process_has_deleted_needs_no_wait()
    {
        Remember(MissedBackups.None.OnDeleted(_missing).OnListed(_place.List(), TimeSpan.Zero), TimeSpan.Zero);
        AssertPruned(keepCount: 2);
    }

    [Fact]
    public void The_wait_ends_after_six_hours()
    {
        MissedBackups missed = MissedBackups.None.OnListed(_place.List(), TimeSpan.Zero).OnListed(_place.List(), SixHours / 2);
        Remember(missed, SixHours - TimeSpan.FromSeconds(1));
        AssertKept(keepCount: 2);
        Remember(missed, SixHours);
        AssertPruned(keepCount: 2);
    }

    [Fact]
    public void A_listing_that_shows_the_backup_starts_the_wait_again()
    {
        MissedBackups missed = MissedBackups.None.OnDeleted(_missing).OnListed(_place.List(), TimeSpan.Zero);
        Remember(missed.OnSeen([_missing]).OnListed(_place.List(), SixHours), SixHours);
        AssertKept(keepCount: 2);
    }

    [Fact]
    public void Only_good_later_backups_of_the_same_member_displace_it()
    {
        _place.AddBackup(NameAt(21, "n2"), NoteOf(21, OwnDirectory));
        _place.AddBackup(NoteOf(22, OtherDirectory));
        _place.AddBackup(NameAt(1_000_000), NoteOf(23, OwnDirectory));
        string cut = _place.AddBackup(NoteOf(24, OwnDirectory));
        _place.Backups[cut] = _place.Backups[cut] with { Bytes = 1 };
        Assert.Equal(BackupAbsence.InDoubt, AbsenceRules.Judge(_place.Judge(), _missing, keepCount: 2, Later));
        _place.AddBackup(NoteOf(25, OwnDirectory));
        AssertPruned(keepCount: 2);
    }

    [Fact]
    public void The_last_base_of_a_member_is_displaced_only_by_a_later_base()
    {
        _place.Backups.Remove(_newer);
        string newest = _place.AddBackup(NoteOf(30, OwnDirectory));
        Assert.Equal(BackupAbsence.InDoubt, AbsenceRules.Judge(_place.Judge(), _newer, keepCount: 1, Later));
        _place.AddBase(1, 30, newest);
        Assert.Equal(BackupAbsence.Displaced, AbsenceRules.Judge(_place.Judge(), _newer, keepCount: 1, Later));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void The_backup_before_the_newest_is_kept_while_a_listing_shows_no_base()
    {
        var place = new ListedFiles();
        place.AddBackup(NoteOf(10, OwnDirectory));
        string previous = place.AddBackup(NoteOf(20, OwnDirectory));
        string newest = place.AddBackup(NoteOf(30, OwnDirectory));
        Assert.Equal(previous, PruningRules.FindLastBase(place.Judge(), ["n1-"], Later));
        place.AddBase(1, 30, newest);
        Assert.Equal(newest, PruningRules.FindLastBase(place.Judge(), ["n1-"], Later));
    }

    [Fact]
    public void Merged_pieces_wait_only_for_the_check_of_the_piece_that_contains_them()
    {
        ChainFile[] small = [_place.AddPiece(1, 10, 15), _place.AddPiece(1, 15, 20)];
        Assert.Equal(small, ObsoleteFiles(_place, keepCount: 2));
        Assert.Equal([_dependents[1]], PruningRules.FindMergedPieces(_place.List(), 1, small));
    }

    [Fact]
    public void Pieces_stay_while_their_full_backup_exists_although_the_listing_lacks_its_base()
    {
        var place = new ListedFiles();
        string older = place.AddBackup(NoteOf(10, OwnDirectory));
        ChainFile piece = place.AddPiece(1, 10, 20);
        place.AddBase(1, 20, place.AddBackup(NoteOf(20, OwnDirectory)));
        place.AddPiece(1, 20, 30);
        Assert.Empty(ObsoleteFiles(place, keepCount: 2));
        place.Backups.Remove(older);
        Assert.Equal([piece], ObsoleteFiles(place, keepCount: 2));
    }

    private static IEnumerable<ChainFile> ObsoleteFiles(ListedFiles place, int keepCount) =>
        PruningRules.FindObsoleteFiles(place.Judge(), 1, _ => false, ["n1"], keepCount, Later);

    private void Remember(MissedBackups missed, TimeSpan now) => _place.Absences[_missing] = missed.Judge(now, AbsenceRules.Wait)[_missing];

    private void AssertKept(int keepCount)
    {
        Assert.Empty(ObsoleteFiles(_place, keepCount));
        Assert.Empty(PruningRules.FindOldNotes(_place.Judge(), ["n1-"], []));
    }

    private void AssertPruned(int keepCount)
    {
        Assert.Equal(_dependents, ObsoleteFiles(_place, keepCount));

        // A backup that is only displaced may exist, and keeps its note.
        bool isGone = _place.Absences.GetValueOrDefault(_missing) != BackupAbsence.InDoubt;
        Assert.Equal(isGone ? [_place.Notes[0].Name] : [], PruningRules.FindOldNotes(_place.Judge(), ["n1-"], []));
    }
}
