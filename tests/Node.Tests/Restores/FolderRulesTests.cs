using Google.Protobuf;
using WebEtcd.Node.Backups.Verdicts;
using WebEtcd.Node.Restores;
using WebEtcd.Node.Tests.Backups;
using WebEtcd.Shared.Protos.Backups;
using WebEtcd.Testing;
using static WebEtcd.Node.Tests.Backups.ListedFiles;

namespace WebEtcd.Node.Tests.Restores;

public sealed class FolderRulesTests
{
    private const ulong Chain = 0xa;
    private readonly ListedFiles _files = new();

    [Theory]
    [InlineData(true, 50, false)]
    [InlineData(true, 51, true)]
    [InlineData(false, 50, false)]
    [InlineData(false, 51, true)]
    public void A_chain_of_the_same_cluster_counts_if_it_goes_further(bool hasBase, int end, bool isRefused)
    {
        // The clock of the backup's member is ahead, so the times say nothing.
        string backup = _files.AddBackup(NameAt(900), NoteOf(50, OwnDirectory) with { Chains = hasBase ? [] : [Chain] });
        _files.AddPiece(Chain, 10, end);
        if (hasBase)
        {
            _files.AddBase(Chain, 50, backup);
        }

        FolderChoice choice = FolderRules.Judge(_files.ToListing(), backup);

        Assert.Equal((isRefused ? FolderOutcome.LaterChanges : FolderOutcome.Newest, isRefused ? 1 : 0), (choice.Outcome, choice.Chains.Count));
        Assert.Equal([backup], choice.Backups);
    }

    [Theory]
    [InlineData(49, true)]
    [InlineData(50, true)]
    [InlineData(51, false)]
    public void A_file_without_a_note_is_compared_by_its_time(int takenAt, bool isRefused)
    {
        _files.AddPiece(Chain, 10, 50);
        Assert.Equal(isRefused, Judge(_files.AddBackup(NameAt(takenAt), note: null)) == FolderOutcome.LaterChanges);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public void A_file_without_a_time_is_refused_beside_any_saved_change(int end, bool isRefused)
    {
        _files.AddPiece(Chain, 1, end);
        Assert.Equal(isRefused, Judge(_files.AddBackup("snapshot.db", note: null)) == FolderOutcome.LaterChanges);
    }

    [Theory]
    [InlineData(1, true, false)]
    [InlineData(2, true, true)]
    [InlineData(2, false, false)]
    public void Another_cluster_counts_if_it_was_written_to_and_has_files(int revision, bool hasFile, bool isRefused)
    {
        string other = _files.AddBackup(NoteOf(revision, OtherDirectory));
        string newest = _files.AddBackup(NoteOf(60, OwnDirectory));
        if (!hasFile)
        {
            _files.Backups.Remove(other);
        }

        FolderChoice choice = FolderRules.Judge(_files.ToListing(), newest);

        Assert.Equal(isRefused ? FolderOutcome.OtherCluster : FolderOutcome.Newest, choice.Outcome);
        Assert.Equal(isRefused ? [newest, other] : [newest], choice.Backups);
    }

    [Fact]
    public void The_chain_of_another_cluster_is_a_choice_and_its_cut_backup_is_none()
    {
        string lost = _files.AddBackup(NoteOf(20, OtherDirectory) with { Chains = [Chain] });
        _files.AddBase(Chain, 20, lost);
        string newest = _files.AddBackup(NameAt(60), NoteOf(1, OwnDirectory));
        _files.Backups[lost] = _files.Backups[lost] with { Bytes = 1 };

        FolderChoice choice = FolderRules.Judge(_files.ToListing(), newest);

        Assert.Equal((FolderOutcome.OtherCluster, Chain), (choice.Outcome, Assert.Single(choice.Chains).Id));
        Assert.Equal([newest], choice.Backups);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Restored_clusters_replace_their_sources_unless_one_has_lived_on(bool hasLivedOn)
    {
        string first = _files.AddBackup(NoteOf(20, 1) with { SeenRestores = hasLivedOn ? [7] : [] });
        string second = _files.AddBackup(NoteOf(40, 2) with { Restore = RestoreOf(first, 7) });
        string third = _files.AddBackup(NoteOf(60, 3) with { Restore = RestoreOf(second, 8) });

        Assert.Equal(hasLivedOn ? FolderOutcome.OtherCluster : FolderOutcome.Newest, Judge(third));
        Assert.Equal(FolderOutcome.OtherCluster, Judge(first));

        static byte[] RestoreOf(string source, ulong clusterId) => new RestoreRecord { SourceBackup = source, ClusterId = clusterId }.ToByteArray();
    }

    [Fact]
    public async Task A_cluster_whose_backup_has_the_name_of_its_source_ends_the_search()
    {
        string name = NameAt(20);
        _files.AddBackup(NoteOf(20, OwnDirectory) with { Restore = new RestoreRecord { SourceBackup = name }.ToByteArray() });

        Assert.Equal(FolderOutcome.Newest, await Task.Run(() => Judge(name)).Soon());
    }

    [Fact]
    public void A_file_without_a_note_passes_beside_one_cluster_but_not_beside_two()
    {
        string manual = _files.AddBackup(NameAt(90, "manual"), note: null);
        Assert.Equal(FolderOutcome.Newest, Judge(manual));
        _files.AddBackup(NoteOf(20, OwnDirectory));
        Assert.Equal(FolderOutcome.Newest, Judge(manual));
        _files.AddBackup(NoteOf(30, OtherDirectory));
        Assert.Equal(FolderOutcome.OtherCluster, Judge(manual));
    }

    [Theory]
    [InlineData("failed", true)]
    [InlineData("refused", false)]
    [InlineData("damaged", false)]
    [InlineData("refused folder", true)]
    public void An_unlisted_folder_or_a_note_that_a_later_attempt_may_read_stops_the_choice(string fault, bool isRefused)
    {
        string backup = _files.AddBackup(NoteOf(20, OwnDirectory));
        var note = new FileVerdict(fault == "damaged" ? Verdict.Damaged : Verdict.NotRead, "note")
        {
            IsRefused = fault.StartsWith("refused", StringComparison.Ordinal),
            IsOfFolder = fault == "refused folder",
        };

        FolderChoice choice = FolderRules.Judge(_files.ToListing() with { UnusableNotes = [note] }, backup);

        Assert.Equal(isRefused ? FolderOutcome.UnreadNote : FolderOutcome.Newest, choice.Outcome);
    }

    private FolderOutcome Judge(string backup) => FolderRules.Judge(_files.ToListing(), backup).Outcome;
}
