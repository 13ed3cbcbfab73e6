using Google.Protobuf;
using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Backups.Verdicts;
using WebEtcd.Node.Restores;
using WebEtcd.Node.Tests.Backups;
using WebEtcd.Shared.Protos.Backups;

namespace WebEtcd.Node.Tests.Restores;

/// <summary>Which chain <c>--at latest</c> takes, by the headers of files and by notes. The time of a revision is that many seconds.</summary>
public sealed class LatestChainTests : IDisposable
{
    private const long Billion = RestoreRules.DefaultBump;
    private const ulong Lost = 0xa;
    private const ulong Second = 0xb;
    private const ulong Third = 0xc;

    /// <summary>The times of another timeline are later by this much.</summary>
    private const long Later = 500_000;

    private static readonly Founders First = new([1, 2, 3], OwnId: 1);
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("webetcd-latest-");
    private readonly List<BackupChain> _chains = [];
    private readonly List<ClusterNote> _notes = [];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _root.Delete(recursive: true);

    [Theory]
    [InlineData(true, "OnlyChain a")]
    [InlineData(false, "Incomplete a")]
    public async Task The_only_chain_is_taken_unless_a_file_is_missing(bool hasBackup, string expected)
    {
        await AddAsync(Lost, [1, 60], hasBackup: hasBackup);
        Assert.Equal(expected, await ChooseAsync());
    }

    [Theory]
    [InlineData(9, "Successor a")]
    [InlineData(60, "Successor a")]
    [InlineData(61, "Incomplete b")]
    public async Task A_chain_without_a_full_backup_is_no_rival_unless_it_has_come_further(long end, string expected)
    {
        await AddAsync(Lost, [1, 60]);
        await AddAsync(Second, [1, end], Later, hasBackup: false);
        Assert.Equal(expected, await ChooseAsync());
    }

    [Theory]
    [InlineData(false, "UnreadNote a")]
    [InlineData(true, "Successor a")]
    public async Task A_note_that_was_not_read_forbids_a_choice_between_chains_unless_it_is_archived(bool isRefused, string expected)
    {
        var note = new FileVerdict(Verdict.NotRead, "note.json") { IsRefused = isRefused };
        await AddAsync(Lost, [1, 60]);
        Assert.Equal("OnlyChain a", await ChooseAsync(note: note));

        await AddAsync(Second, [1, 1], Later);
        Assert.Equal(expected, await ChooseAsync(note: note));
    }

    [Theory]
    [InlineData(1, "Successor a")]
    [InlineData(2, "Unclear a")]
    [InlineData(60, "Unclear b")]
    [InlineData(500, "Unclear b")]
    public async Task A_cluster_that_has_started_empty_is_a_rival_from_its_first_write_on(long end, string expected)
    {
        await AddAsync(Lost, [1, 60]);
        await AddAsync(Second, [1, end], Later);
        Assert.Equal(expected, await ChooseAsync());
    }

    [Theory]
    [InlineData(30, Billion)]
    [InlineData(60, Billion)]
    [InlineData(30, 0)]
    [InlineData(60, 0)]
    public async Task A_restored_cluster_replaces_its_source_and_the_earlier_chains_of_that(long revision, long bump)
    {
        await AddAsync(Lost, [20, 60]);
        await AddAsync(0xd, [1, 9]);
        Note(Lost, 0xd);
        await AddAsync(Second, [revision + bump]);
        NoteRestore(Second, Lost, revision);
        Assert.Equal("Successor b", await ChooseAsync());

        await AddAsync(Third, [3 * Billion, (3 * Billion) + 5]);
        Assert.Equal("Unclear c", await ChooseAsync());
        NoteRestore(Third, Second, revision + bump);
        Assert.Equal("Successor c", await ChooseAsync());
    }

    [Fact]
    public async Task Two_restores_of_one_chain_are_rivals()
    {
        await AddAsync(Lost, [1, 60]);
        await AddAsync(Second, [Billion + 60, Billion + 90]);
        await AddAsync(Third, [(2 * Billion) + 20]);
        NoteRestore(Second, Lost, 60);
        NoteRestore(Third, Lost, 20);
        Assert.Equal("Unclear c", await ChooseAsync());
    }

    [Fact]
    public async Task A_restored_cluster_without_a_chain_replaces_nothing()
    {
        await AddAsync(Lost, [1, 60]);
        await AddAsync(Third, [1], Later);
        NoteRestore(Second, Lost, 60);
        Assert.Equal("Successor a", await ChooseAsync());
    }

    [Theory]
    [InlineData(Billion, true)]
    [InlineData(Billion, false)]
    [InlineData(0, true)]
    [InlineData(0, false)]
    public async Task A_rehearsal_does_not_replace_a_cluster_that_has_written_on_or_has_seen_it(long bump, bool isIdle)
    {
        await AddAsync(Lost, isIdle ? [1, 60] : [1, 61]);
        await AddAsync(Second, [60 + bump, 70 + bump]);
        _notes.Add(NoteOf(Lost) with { SeenRestores = isIdle ? [Second] : [] });
        NoteRestore(Second, Lost, 60, sourceEnd: 60);
        Assert.Equal("Unclear b", await ChooseAsync());
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(0, false, "Successor a")]
    [InlineData(0, true, "Successor a")]
    [InlineData(1, false, "Unclear a")]
    [InlineData(1, true, "Unclear a")]
    public async Task The_mark_decides_whether_an_abandoned_chain_is_contained_whatever_the_notes_claim(long shiftMs, bool isClaimed, string expected)
    {
        await AddAsync(Lost, [1, 9, 60]);
        await AddAsync(Second, [1, 9], shiftMs);
        Note(isClaimed ? [Lost, Second] : [Lost]);
        Assert.Equal(expected, await ChooseAsync());
    }

    [Fact]
    public async Task Equal_revisions_with_other_marks_are_rivals()
    {
        await AddAsync(Lost, [1, 60]);
        await AddAsync(Second, [1, 60], Later);
        Note(Lost, Second);
        Assert.Equal("Unclear b", await ChooseAsync());
    }

    [Theory]
    [InlineData(50)]
    [InlineData(60)]
    public async Task A_chain_with_another_key_is_replaced_only_within_its_cluster(long end)
    {
        await AddAsync(Lost, [1, end], isReadable: false);
        await AddAsync(Second, [55, 60]);
        Assert.Equal("Unclear b", await ChooseAsync());
        Note(Lost, Second);
        Assert.Equal("Successor b", await ChooseAsync());
        _notes.Add(NoteOf(Lost) with { Chains = [Second], Disowned = [$"{Lost:x16}"] });
        Assert.Equal("Unclear b", await ChooseAsync());
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(Lost, false)]
    [InlineData(Lost, true)]
    [InlineData(Second, false)]
    [InlineData(Second, true)]
    public async Task A_mark_that_cannot_be_read_does_not_count_as_pruned(ulong chain, bool isDamaged)
    {
        await AddAsync(Lost, [1, 9, 60]);
        await AddAsync(Second, [1, 9], shiftMs: 1);
        Note(Lost, Second);
        ChainFile holder = _chains.Single(known => known.Id == chain).Files.Single(file => file.To.Revision == 9);
        string path = Path.Combine(_root.FullName, ChainStore.Folder, holder.Name);
        await using FileStream held = isDamaged
            ? new(path, FileMode.Truncate, FileAccess.Write, FileShare.ReadWrite)
            : new(path, FileMode.Open, FileAccess.Write, FileShare.None);
        Assert.Equal("Unclear a", await ChooseAsync());
    }

    [Fact]
    public async Task The_chain_that_a_clone_has_continued_does_not_replace_the_idle_original()
    {
        await AddAsync(Lost, [1, 60, 65]);
        await AddAsync(Second, [60]);
        _notes.Add(NoteOf(Second) with { Disowned = [$"{Lost:x16}"] });
        Assert.Equal("Unclear a", await ChooseAsync());
    }

    [Theory]
    [InlineData(0, "RestoreUnderWay b")]
    [InlineData(77, "Successor b")]
    public async Task The_third_host_does_not_get_the_chain_of_the_first_two_unless_it_was_replaced(ulong replacement, string expected)
    {
        await AddAsync(Lost, [1, 60]);
        await AddAsync(Second, [Billion + 30]);
        NoteRestore(Second, Lost, 30);
        _notes[0] = _notes[0] with { StartedMemberIds = replacement == 0 ? [1, 2] : [1, 2, replacement] };
        Assert.Equal(expected, await ChooseAsync(First with { OwnId = 3 }));
        Assert.Equal("Successor b", await ChooseAsync());
    }

    /// <summary>The ID of its first chain also serves as the ID and the data directory of a cluster.</summary>
    private static ClusterNote NoteOf(params ulong[] chains) =>
        ListedFiles.NoteOf(1, chains[0]) with { ClusterId = chains[0], Chains = chains, StartedMemberIds = First.Ids };

    private void Note(params ulong[] chains) => _notes.Add(NoteOf(chains));

    private void NoteRestore(ulong chain, ulong source, long revision, long? sourceEnd = null)
    {
        var record = new RestoreRecord
        {
            ClusterId = chain,
            SourceChain = source,
            SourceEndRevision = sourceEnd ?? _chains.Single(known => known.Id == source).End.Revision,
            SourceRevision = revision,
            FounderIds = { First.Ids },
        };
        _notes.Add(NoteOf(chain) with { Restore = record.ToByteArray() });
    }

    /// <summary>Saves the headers of a base at the first revision, and of a piece up to each further one.</summary>
    private async Task AddAsync(ulong chain, long[] revisions, long shiftMs = 0, bool hasBackup = true, bool isReadable = true)
    {
        BackupPosition At(long revision) => new((ulong)revision, revision, (1000 * revision) + shiftMs);
        string backup = $"{chain:x}.db";
        ChainFile[] files =
        [
            new(chain, At(revisions[0]), At(revisions[0]), Writer: 1, IsEncrypted: false, backup),
            .. revisions.Zip(revisions.Skip(1), (from, to) => new ChainFile(chain, At(from), At(to), Writer: 1, IsEncrypted: false)),
        ];
        var store = new ChainStore(new DirectoryPlace(_root.FullName));
        foreach (ChainFile file in files.Where(_ => isReadable))
        {
            var header = new PieceHeader { ToRevisionTimeMs = file.To.Revision == 1 ? 0 : file.To.TimeMs, KeyCount = 1 };
            await store.SaveAsync(file, header, AsyncEnumerable.Empty<ReadOnlyMemory<byte>>(), key: null, onRead: null, Cancellation);
        }

        _chains.Add(new BackupChain(files, hasBackup ? [backup] : new HashSet<string>()));
    }

    private async Task<string> ChooseAsync(Founders? founders = null, FileVerdict? note = null)
    {
        var place = new PlaceListing(_chains, [.. Founding.Group(_notes).Select(founding => SavedCluster.Of(founding, [], []))], [])
        {
            UnusableNotes = note is null ? [] : [note],
        };
        ChainVerdict verdict = await place.CompareAsync(new DirectoryPlace(_root.FullName), key: null, _chains, Cancellation);
        LatestChoice choice = new RestoreRules().ChooseLatest(place, verdict, founders ?? First);
        return $"{choice.Outcome} {choice.Chain.Id:x}";
    }
}
