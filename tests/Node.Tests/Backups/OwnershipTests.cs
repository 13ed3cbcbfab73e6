using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Shared.Findings;
using WebEtcd.StateMachine;
using static WebEtcd.Node.Tests.Backups.ListedFiles;

namespace WebEtcd.Node.Tests.Backups;

/// <summary>Whose the files of a place are, which of them a member deletes, and what it reports.</summary>
public sealed class OwnershipTests
{
    private static readonly string[] Prefixes = ["n1-"];
    private static readonly DateTimeOffset Later = DateTimeOffset.UnixEpoch.AddDays(30);
    private static readonly OwnCluster Compacted = Cluster with { TimeMsOf = _ => 0 };

    /// <summary>Commands must quote this path on every machine, wherever the tests run.</summary>
    private static readonly DirectoryPlace s_directory = new("/backups of 生产");

    private readonly ListedFiles _place = new();

    [Fact]
    public void Only_own_backups_count_and_are_deleted_although_names_and_revisions_are_equal()
    {
        string oldest = _place.AddBackup(NoteOf(10, OwnDirectory));
        _place.AddBackup(NoteOf(20, OtherDirectory));
        _place.AddBackup(NameAt(25), note: null);
        _place.AddBackup(NoteOf(30, OwnDirectory));
        _place.AddBackup(NoteOf(40, OtherDirectory));
        _place.AddBackup(NoteOf(50, OwnDirectory));
        _place.AddBackup(NameAt(5, "n2"), NoteOf(5, OwnDirectory));

        Assert.Equal([oldest], OldBackups(keepCount: 2));
        Assert.Equal([_place.Notes[0].Name], PruningRules.FindOldNotes(_place.Judge(), Prefixes, [oldest]));
    }

    [Fact]
    public void A_backup_that_two_clusters_claim_is_kept()
    {
        _place.AddBackup(NoteOf(10, OwnDirectory));
        _place.AddBackup(NoteOf(10, OtherDirectory));
        _place.AddBackup(NoteOf(20, OwnDirectory));
        Assert.Empty(OldBackups(keepCount: 1));
    }

    [Fact]
    public void Backups_stay_own_when_all_members_were_replaced_one_by_one()
    {
        string first = _place.AddBackup(NoteOf(10, 1, 2));
        _place.AddBackup(NoteOf(30, OwnDirectory));
        Assert.Empty(OldBackups(keepCount: 1));

        _place.AddNote(NoteOf(20, 2, 3));
        _place.AddNote(NoteOf(25, 3, OwnDirectory));
        Assert.Equal([first], OldBackups(keepCount: 1));
        Assert.Single(Founding.Group(_place.Notes.Select(stored => stored.Note)));
    }

    [Fact]
    public void A_cluster_that_was_set_back_keeps_the_later_backups_also_after_a_compaction()
    {
        string shared = _place.AddBackup(NoteOf(10, OwnDirectory));
        string diverged = _place.AddBackup(NoteOf(50, OwnDirectory) with { RevisionTimeMs = 7 });
        string ahead = _place.AddBackup(NoteOf(150, OwnDirectory));
        Ownership before = _place.Judge();
        Assert.Equal([Owner.Own, Owner.Other, Owner.Other], [before.OwnerOf(shared), before.OwnerOf(diverged), before.OwnerOf(ahead)]);

        // Another process, after the cluster has passed those revisions and lost their times.
        _place.AddBackup(NoteOf(200, OwnDirectory) with { Disowned = before.Memory.Disowned });
        Assert.Equal([shared], OldBackups(keepCount: 1, Compacted with { Index = 200, Revision = 200 }));
    }

    [Theory]
    [InlineData(40, 7, 40, true)]
    [InlineData(40, 8, 40, false)]
    [InlineData(41, 7, 40, false)]
    [InlineData(0, 0, 40, true)]
    [InlineData(40, 8, 0, true)]
    public void After_a_compaction_two_known_term_marks_tell_timelines_apart(ulong index, ulong value, ulong ownIndex, bool isOwn)
    {
        ClusterNote note = NoteOf(50, OwnDirectory) with { TermMarkIndex = index, TermMarkValue = value };
        string backup = _place.AddBackup(note);
        OwnCluster own = Compacted with { TermMarkAt = at => at == 50 ? new TermMark(ownIndex, 7) : default };

        Ownership place = _place.Judge(own);
        Assert.Equal((isOwn ? Owner.Own : Owner.Other, !isOwn), (place.OwnerOf(backup), place.IsAnyWriteLost));
        Assert.Equal(!isOwn, LooseEndRules.IsContradicted(HistoryMark.Of(note), own));
    }

    [Fact]
    public void An_idle_copy_of_a_data_directory_cannot_disown_the_history_of_the_original()
    {
        string later = _place.AddBackup(NoteOf(50, OwnDirectory));
        _place.AddNote(NoteOf(10, OwnDirectory) with { Disowned = [_place.Notes[0].Name] });
        Assert.Equal(Owner.Own, _place.Judge().OwnerOf(later));
    }

    [Theory]
    [InlineData(49, true)]
    [InlineData(50, false)]
    public void A_chain_with_an_own_last_file_is_disowned_only_by_a_note_that_has_reached_that_file(int revision, bool isOwn)
    {
        _place.AddPiece(7, 10, 50);
        _place.AddNote(NoteOf(revision, OwnDirectory) with { Index = 60, Disowned = [$"{7:x16}"] });
        Ownership place = _place.Judge();
        Assert.Equal(isOwn ? Owner.Own : Owner.Other, place.OwnerOf(place.Content.Chains[0]));
    }

    [Fact]
    public void An_unread_base_keeps_the_other_backups_of_its_chain_until_its_own_one_is_pruned()
    {
        _place.AddBase(7, 10, _place.AddBackup(NoteOf(10, OwnDirectory)));
        ChainFile unread = _place.AddBase(7, 20, _place.AddBackup(NoteOf(20, OwnDirectory)));
        _place.AddBase(7, 30, _place.AddBackup(NoteOf(30, OwnDirectory)));
        _place.UnreadEnds.Add(unread);
        Assert.Empty(OldBackups(keepCount: 2));
        Assert.Equal([unread.Backup!], OldBackups(keepCount: 1));
    }

    [Fact]
    public void An_own_backup_stays_while_another_history_continues_it()
    {
        _place.AddBase(7, 10, _place.AddBackup(NoteOf(10, OwnDirectory)));
        _place.AddPiece(7, 10, 150);
        _place.AddBackup(NoteOf(20, OwnDirectory));
        Assert.Empty(OldBackups(keepCount: 1));
    }

    [Fact]
    public void A_backup_of_a_released_version_is_own_by_its_base_its_event_or_a_note_that_adopts_it()
    {
        string[] names = [.. Enumerable.Range(1, 5).Select(seconds => _place.AddBackup(NameAt(seconds), note: null))];
        _place.AddBase(7, 1, names[0]);
        _place.AddBase(8, 4, names[3], OtherDirectory);
        _place.AddNote(NoteOf(60, OwnDirectory) with { Adopted = [names[2]] });
        Ownership place = _place.Judge(Cluster with { SavedBackups = new HashSet<string> { names[1] } });
        Assert.Equal([Owner.Own, Owner.Own, Owner.Own, Owner.Other, Owner.Unknown], names.Select(place.OwnerOf));
    }

    [Fact]
    public void A_cut_backup_displaces_no_good_one()
    {
        _place.AddBackup(NoteOf(10, OwnDirectory));
        string cut = _place.AddBackup(NoteOf(20, OwnDirectory));
        _place.Backups[cut] = _place.Backups[cut] with { Bytes = 1 };
        _place.AddBackup(NoteOf(30, OwnDirectory));
        Assert.Empty(OldBackups(keepCount: 2));
        Assert.Equal(PlaceFindings.CutTitle, Assert.Single(FindingsOf(ownSince: 10, emptyAt: null)).Title);
    }

    [Fact]
    public void Backups_from_the_future_displace_no_others_and_are_kept()
    {
        string old = _place.AddBackup(NoteOf(10, OwnDirectory));
        Array.ForEach([20, 21, 90], revision => _place.AddBackup(NoteOf(revision, OwnDirectory)));
        Assert.Equal([old], PruningRules.FindOldBackups(_place.Judge(), Prefixes, 1, At(20).Time));
    }

    [Fact]
    public void Only_pieces_of_own_chains_are_deleted_also_those_of_an_earlier_key()
    {
        ChainFile own = _place.AddPiece(1, 1, 10);
        ChainFile earlierKey = _place.AddPiece(2, 1, 10, directoryId: null);
        _place.AddNote(NoteOf(20, OwnDirectory) with { Chains = [2] });
        _place.AddPiece(3, 1, 10, OtherDirectory);
        _place.AddPiece(4, 1, 10, directoryId: null);
        _place.AddPiece(5, 1, 150);
        Assert.Equal([own, earlierKey], PruningRules.FindObsoleteFiles(_place.Judge(), 9, _ => false, ["n1"], 1, Later));
    }

    [Fact]
    public void A_damaged_file_makes_no_other_one_obsolete()
    {
        _place.AddBase(1, 1, _place.AddBackup(NoteOf(1, OwnDirectory)));
        ChainFile[] small = [_place.AddPiece(1, 1, 5), _place.AddPiece(1, 5, 9)];
        ChainFile merged = _place.AddPiece(1, 1, 9);
        Assert.Equal(small, PruningRules.FindObsoleteFiles(_place.Judge(), 1, _ => false, ["n1"], 1, Later));
        Assert.Empty(PruningRules.FindObsoleteFiles(_place.Judge(), 1, merged.Equals, ["n1"], 1, Later));
    }

    [Fact]
    public void A_founder_that_has_not_announced_itself_is_no_other_cluster()
    {
        string backup = _place.AddBackup(NameAt(10, "n2"), NoteOf(1, OtherDirectory) with { MemberId = 2 });
        Assert.Equal(Owner.Unknown, _place.Judge(Cluster with { UnannouncedIds = [2] }).OwnerOf(backup));
        Assert.Equal(Owner.Other, _place.Judge().OwnerOf(backup));
    }

    [Fact]
    public void A_new_cluster_names_the_restore_of_the_most_data_and_ignores_other_empty_ones()
    {
        _place.AddBackup(NameAt(70), NoteOf(1, 33));
        Assert.Empty(FindingsOf(ownSince: 90, emptyAt: 90));

        string backup = _place.AddBackup(NoteOf(20, OtherDirectory));
        _place.AddBackup(NameAt(80), NoteOf(2, 44));
        string command = $"webetcd snapshot restore '{s_directory.AddressOf(backup)}' --key-file k\n";
        Assert.Contains(command, Assert.Single(FindingsOf(ownSince: 90, emptyAt: 90)).NextStep, StringComparison.Ordinal);

        _place.AddBase(7, 20, backup, OtherDirectory);
        _place.AddPiece(7, 20, 60, OtherDirectory);
        Finding finding = Assert.Single(FindingsOf(ownSince: 90, emptyAt: 90));
        Assert.Equal((FindingLevel.Warning, PlaceFindings.NewClusterTitle), (finding.Level, finding.Title));
        Assert.Contains("--chain 0000000000000007 --at latest", finding.NextStep, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(150, 7, "at least 50 more than this cluster")]
    [InlineData(50, 7, "their writes differ")]
    public void Backups_with_writes_that_the_cluster_lacks_are_reported_and_never_called_deletable(int revision, long timeMs, string cause)
    {
        string backup = _place.AddBackup(NoteOf(revision, OwnDirectory) with { RevisionTimeMs = timeMs });
        _place.AddBackup(NameAt(900), NoteOf(90, OwnDirectory));
        foreach (int now in (int[])[1000, 1_000_000])
        {
            Finding finding = Assert.Single(FindingsOf(ownSince: 10, emptyAt: 200, now));
            Assert.Equal(FindingCodes.BackupsHaveLostWrites, finding.Code);
            Assert.Contains(cause, finding.Cause, StringComparison.Ordinal);
            Assert.Contains(backup, finding.Cause, StringComparison.Ordinal);
            Assert.StartsWith($"Run {RecoverySteps.Doctor}", finding.NextStep, StringComparison.Ordinal);
        }

        Assert.Empty(OldBackups(keepCount: 1));
    }

    [Fact]
    public void A_backup_that_is_ahead_only_in_the_log_has_no_lost_writes()
    {
        _place.AddBackup(NoteOf(100, OwnDirectory) with { Index = 105 });
        Assert.False(_place.Judge().IsAnyWriteLost);
    }

    [Fact]
    public void A_restored_cluster_only_advises_to_delete_the_old_backups_once_it_has_its_own()
    {
        _place.AddBackup(NoteOf(20, OtherDirectory));
        Assert.Empty(FindingsOf(ownSince: 90, emptyAt: null));

        _place.AddBackup(NoteOf(90, OwnDirectory));
        Finding finding = Assert.Single(FindingsOf(ownSince: 90, emptyAt: null));
        Assert.Equal((FindingLevel.Advice, PlaceFindings.KeptTitle), (finding.Level, finding.Title));
    }

    [Fact]
    public void Another_cluster_that_writes_is_reported_for_a_day_and_a_member_without_notes_is_not()
    {
        _place.AddBackup(NameAt(500, "n2"), note: null);
        Assert.Empty(FindingsOf(ownSince: 10, emptyAt: null));

        _place.AddBackup(NameAt(500), NoteOf(20, OtherDirectory));
        Assert.Equal(PlaceFindings.SharedTitle, Assert.Single(FindingsOf(ownSince: 10, emptyAt: null)).Title);
        Assert.Empty(FindingsOf(ownSince: 10, emptyAt: null, now: 100_000));
    }

    private IEnumerable<string> OldBackups(int keepCount, OwnCluster? own = null) =>
        PruningRules.FindOldBackups(_place.Judge(own), Prefixes, keepCount, Later);

    private IEnumerable<Finding> FindingsOf(int ownSince, int? emptyAt, int now = 1000)
    {
        var view = new PlaceView(
            s_directory, _place.Judge(), Prefixes, ["n2-"], At(ownSince).Time, _place.Backups.Keys.Concat(LastNames()).ToHashSet(),
            emptyAt is { } seconds ? At(seconds).Time : null);
        return PlaceFindings.Of(view, keepCount: 1, " --key-file k", At(now).Time);

        IEnumerable<string> LastNames() => _place.Judge().Content.Chains.Select(chain => chain.Last.Name);
    }
}
