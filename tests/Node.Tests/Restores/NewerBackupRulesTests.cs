using Google.Protobuf;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Backups.Verdicts;
using WebEtcd.Node.Restores;
using WebEtcd.Node.Tests.Backups;
using WebEtcd.Shared.Protos.Backups;
using WebEtcd.Testing;
using static WebEtcd.Node.Tests.Backups.ListedFiles;

namespace WebEtcd.Node.Tests.Restores;

/// <summary>Full backups beside a chain that ends at revision, index and second 50.</summary>
public sealed class NewerBackupRulesTests
{
    private const ulong Chain = 0xa;
    private static readonly ClusterNote OfChain = NoteOf(10, OwnDirectory) with { Chains = [Chain] };

    private readonly ListedFiles _files = new();
    private readonly string _base;

    public NewerBackupRulesTests()
    {
        _base = _files.AddBackup(OfChain);
        _files.AddBase(Chain, 10, _base);
        _files.AddPiece(Chain, 10, 50);
    }

    [Theory]
    [InlineData(49, 49, 900, "Older Position", "OnlyChain", "LaterChanges")]
    [InlineData(50, 49, 900, "Older Position", "OnlyChain", "LaterChanges")]
    [InlineData(50, 50, 900, "Same Position", "OnlyChain", "Newest")]
    [InlineData(50, 51, 20, "Newer Position", "FullBackup", "Newest")]
    [InlineData(51, 51, 20, "Newer Position", "FullBackup", "Newest")]
    [InlineData(51, 50, 900, "Newer Branch", "DisputedBackup", "LaterChanges")]
    [InlineData(49, 60, 900, "Older Branch", "OnlyChain", "LaterChanges")]
    public void Within_a_cluster_the_revision_and_then_the_index_decide(int revision, ulong index, int second, string rank, string latest, string folder)
    {
        string backup = _files.AddBackup(NameAt(second), NoteOf(revision, OwnDirectory) with { Index = index });

        PlaceListing place = _files.ToListing();
        Assert.Equal((rank, latest, folder), (RankOf(backup), $"{Choose().Outcome}", $"{FolderRules.Judge(place, backup).Outcome}"));
        bool isReplaced = rank is "Same Position" or "Newer Position";
        Assert.Equal(isReplaced ? Chain : null, RestoreRules.FindReplacedChain(place, backup)?.Id);
    }

    [Theory]
    [InlineData(false, 51, "Newer Time")]
    [InlineData(false, 50, "Older Time")]
    [InlineData(true, 51, "Newer Time")]
    [InlineData(true, 49, "Older Time")]
    public void A_file_without_a_note_or_of_another_cluster_is_only_remarked_on(bool hasNote, int second, string rank)
    {
        string backup = _files.AddBackup(NameAt(second), hasNote ? NoteOf(900, OtherDirectory) : null);

        PlaceListing place = _files.ToListing();
        Assert.Equal((rank, LatestOutcome.OnlyChain), (RankOf(backup), Choose().Outcome));
        Assert.Equal(second > 50 ? backup : null, RestoreRules.FindNewerBackup(place, place.Chains[0]));
        Assert.Null(RestoreRules.FindReplacedChain(place, backup));
    }

    [Theory]
    [InlineData(true, false, "Newer Branch")]
    [InlineData(false, true, "Newer Branch")]
    [InlineData(true, true, "Newer Disowned")]
    public void A_disowned_note_or_chain_needs_a_choice(bool isNoteDisowned, bool isChainDisowned, string rank)
    {
        string backup = _files.AddBackup(NoteOf(60, OwnDirectory));
        Disown(OwnDirectory, isNoteDisowned ? _files.Notes[^1].Name : "", isChainDisowned ? $"{Chain:x16}" : "");

        Assert.Equal((rank, LatestOutcome.DisputedBackup), (RankOf(backup), Choose().Outcome));
    }

    [Fact]
    public void The_furthest_uncut_file_is_taken_and_the_others_follow_it()
    {
        string older = _files.AddBackup(NameAt(99), NoteOf(60, OwnDirectory));
        string newest = _files.AddBackup(NoteOf(70, OwnDirectory));
        string cut = _files.AddBackup(NoteOf(80, OwnDirectory));
        _files.Backups[cut] = _files.Backups[cut] with { Bytes = 1 };

        Assert.Equal((LatestOutcome.FullBackup, newest), (Choose().Outcome, Assert.Single(Choose().Backups).Name));
        Assert.Equal(older, NextAfter(newest));
        Disown(OwnDirectory, _files.Notes[1].Name);
        Assert.Null(NextAfter(newest));
    }

    [Fact]
    public void A_newer_file_is_taken_although_the_chain_has_a_gap_and_a_file_in_the_gap_follows_it()
    {
        _files.AddPiece(Chain, 60, 70);
        string inGap = _files.AddBackup(NoteOf(55, OwnDirectory));
        Assert.Equal(LatestOutcome.Incomplete, Choose().Outcome);

        string newest = _files.AddBackup(NoteOf(71, OwnDirectory));
        Assert.Equal((LatestOutcome.FullBackup, inGap), (Choose().Outcome, NextAfter(newest)));
    }

    [Theory]
    [InlineData(false, "Newer Succession", "FullBackup")]
    [InlineData(true, "Older Time", "OnlyChain")]
    public void The_file_of_a_restored_cluster_is_taken_unless_its_source_has_lived_on(bool hasLivedOn, string rank, string outcome)
    {
        string backup = AddRestored(2, _base, second: 5);
        _files.AddNote(OfChain with { SeenRestores = hasLivedOn ? [2] : [] });

        Assert.Equal((rank, outcome), (RankOf(backup), $"{Choose().Outcome}"));
    }

    [Fact]
    public void The_last_of_several_restores_is_taken_and_two_restores_of_one_source_need_a_choice()
    {
        string own = _files.AddBackup(NoteOf(900, OwnDirectory));
        string last = AddRestored(3, AddRestored(2, own, second: 7), second: 6);
        Assert.Equal((LatestOutcome.FullBackup, last), (Choose().Outcome, Choose().Backups[0].Name));

        AddRestored(4, own, second: 8);
        Assert.Equal(LatestOutcome.DisputedBackup, Choose().Outcome);
    }

    [Fact]
    public async Task A_cluster_whose_backup_has_the_name_of_its_source_ends_the_search()
    {
        string backup = AddRestored(2, source: NameAt(60), second: 60);

        Assert.Equal("Newer Time", await Task.Run(() => RankOf(backup)).Soon());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_restored_cluster_is_not_taken_if_its_note_or_the_chain_is_disowned(bool isNote)
    {
        AddRestored(2, _base, second: 5);
        Disown(isNote ? 2 : OwnDirectory, isNote ? _files.Notes[^1].Name : $"{Chain:x16}");

        Assert.Equal(LatestOutcome.DisputedBackup, Choose().Outcome);
    }

    [Theory]
    [InlineData(1, "FullBackup")]
    [InlineData(9, "RestoreUnderWay")]
    public void A_founder_that_is_awaited_does_not_get_the_file_of_the_others(ulong ownId, string outcome)
    {
        AddRestored(2, _base, second: 5);

        LatestChoice choice = Choose(founders: new Founders([1, 9], ownId));
        Assert.Equal((outcome, ownId == 9), ($"{choice.Outcome}", choice.UnfinishedRestore is not null));
    }

    [Theory]
    [InlineData("none", "OnlyChain")]
    [InlineData("unnoted", "UnreadNote")]
    [InlineData("noted", "UnreadNote")]
    public void An_unread_note_stops_the_choice_only_beside_a_newer_file(string newer, string outcome)
    {
        if (newer != "none")
        {
            _files.AddBackup(NameAt(60), newer == "noted" ? NoteOf(60, OwnDirectory) : null);
        }

        Assert.Equal(outcome, $"{Choose(_files.ToListing() with { UnusableNotes = [new FileVerdict(Verdict.NotRead, "note")] }).Outcome}");
    }

    [Fact]
    public void An_unread_note_does_not_hide_the_gap_of_a_chain()
    {
        _files.AddPiece(Chain, 60, 70);
        _files.AddBackup(NameAt(80), null);

        PlaceListing place = _files.ToListing() with { UnusableNotes = [new FileVerdict(Verdict.NotRead, "note")] };
        Assert.Equal(LatestOutcome.Incomplete, Choose(place).Outcome);
    }

    [Fact]
    public void A_newer_file_does_not_settle_a_rival_chain_or_a_fork()
    {
        _files.AddBackup(NoteOf(60, OwnDirectory));
        PlaceListing place = _files.ToListing();
        BackupChain chain = place.Chains[0];
        var clone = new ChainFile(Chain, At(10), new BackupPosition(55, 20, 0), Writer: 1, IsEncrypted: false);
        var forked = new BackupChain([.. chain.Files, clone], new HashSet<string> { _base });

        var rules = new RestoreRules();
        Assert.Equal(LatestOutcome.Unclear, rules.ChooseLatestOfAll(place, new ChainVerdict([chain], chain, [chain]), founders: null).Outcome);
        Assert.Equal(LatestOutcome.Forked, rules.ChooseLatestOfAll(place, new ChainVerdict([forked], forked, []), founders: null).Outcome);
    }

    private void Disown(ulong directoryId, params string[] names) => _files.AddNote(NoteOf(1, directoryId) with { Disowned = names });

    /// <summary>Adds a backup of a cluster that has kept its revisions. Its ID is also that of its data directory.</summary>
    private string AddRestored(ulong id, string source, int second)
    {
        var record = new RestoreRecord { ClusterId = id, SourceBackup = source, FounderIds = { 1, 9 } };
        return _files.AddBackup(NameAt(second), NoteOf(second, id) with { ClusterId = id, Restore = record.ToByteArray() });
    }

    private string RankOf(string backup)
    {
        PlaceListing place = _files.ToListing();
        (BackupAge age, RankEvidence evidence) = place.Ranking.Compare(backup, place.Chains[0]);
        return $"{age} {evidence}";
    }

    private string? NextAfter(string failed)
    {
        PlaceListing place = _files.ToListing();
        return RestoreRules.FindNextBackup(place, place.Chains[0], failed)?.Name;
    }

    private LatestChoice Choose(PlaceListing? place = null, Founders? founders = null)
    {
        place ??= _files.ToListing();
        return new RestoreRules().ChooseLatestOfAll(place, new ChainVerdict(place.Chains, place.Chains[0], []), founders);
    }
}
