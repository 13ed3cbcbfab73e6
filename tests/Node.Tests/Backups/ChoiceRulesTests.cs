using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Backups.Verdicts;
using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Protos.Backups;
using static WebEtcd.Node.Tests.Backups.ListedFiles;

namespace WebEtcd.Node.Tests.Backups;

/// <summary>Which chain is the newest, and which are replaced. Unless a case says otherwise, revision, index and second are equal.</summary>
public sealed class ChoiceRulesTests
{
    private const string Base = "base.db";

    [Theory]
    [InlineData(18, 25, true)]
    [InlineData(20, 25, false)]
    [InlineData(22, 25, false)]
    [InlineData(12, 15, false)]
    public void A_chain_is_forked_if_a_later_index_has_a_lower_revision(long revision, ulong index, bool isForked)
    {
        // After index 10, one timeline has written up to revision 20, and another one up to this position.
        ChainFile beyond = Piece(1, At(10), At(20));
        ChainFile other = Piece(1, At(10), new BackupPosition(index, revision, 30_000));
        BackupChain chain = ChainOf(BaseOf(1, 0), Piece(1, At(0), At(10)), beyond, other);

        Assert.Equal(isForked ? new ChainFork(beyond, other) : null, ChoiceRules.FindFork(chain));
    }

    [Fact]
    public void Chains_are_ordered_by_their_ends_and_then_by_their_beginnings()
    {
        BackupChain[] chains = [ChainTo(1, 10), ChainTo(2, 30, start: 5), ChainTo(3, 30), ChainTo(4, 20)];

        Assert.Equal<ulong>([2, 3, 4, 1], ChoiceRules.FurthestFirst(chains).Select(chain => chain.Id));
    }

    [Theory]
    [InlineData(30, "usable", "strangers", true)]
    [InlineData(20, "usable", "strangers", true)]
    [InlineData(19, "usable", "one cluster", false)]
    [InlineData(30, "unusable", "one cluster", false)]
    [InlineData(30, "usable", "parted", false)]
    [InlineData(30, "replaced", "strangers", false)]
    [InlineData(30, "replaced", "one cluster", true)]
    public void Only_a_usable_chain_that_is_as_far_may_contain_another(int otherEnd, string state, string relation, bool expected)
    {
        BackupChain other = ChainTo(2, otherEnd);
        ChainStanding standing = state switch
        {
            "usable" => Offering(other),
            "replaced" => new ChainStanding(other) { Container = ChainTo(3, 40) },
            _ => new ChainStanding(other),
        };

        Assert.Equal(expected, ChoiceRules.MayContain(standing, ChainTo(1, 20), LineageOf(relation)));
    }

    [Theory]
    [InlineData(20, 20_000, false, false, true)]
    [InlineData(20, 20_001, false, false, false)]
    [InlineData(20, 20_001, false, true, false)]
    [InlineData(20, 0, false, false, false)]
    [InlineData(20, 0, false, true, true)]
    [InlineData(20, 0, true, true, false)]
    [InlineData(1, 0, true, false, true)]
    public void The_same_mark_proves_containment_and_a_missing_one_counts_only_within_a_cluster(
        int end, long otherMarkMs, bool hasReadFailed, bool isOneCluster, bool expected)
    {
        var overlap = new ChainOverlap(SummaryAt(end), SummaryAt(30), otherMarkMs, hasReadFailed);

        Assert.Equal(expected, ChoiceRules.Contains(overlap, isOneCluster));
    }

    [Theory]
    [InlineData("usable", "usable", 2, "1")]
    [InlineData("replaced", "usable", 2, "")]
    [InlineData("unusable", "usable", 2, "")]
    [InlineData("usable", "unusable", 2, "1")]
    [InlineData("usable", "replaced", 1, "")]
    [InlineData("unusable", "unusable", 2, "")]
    public void The_furthest_chain_that_is_not_replaced_is_the_newest(string shorter, string longer, ulong newest, string rivals)
    {
        BackupChain[] chains = [ChainTo(1, 20), ChainTo(2, 30)];
        ChainStanding StandingOf(int number, string state) => state switch
        {
            "usable" => Offering(chains[number]),
            "replaced" => new ChainStanding(chains[number]) { Container = chains[1 - number] },
            _ => new ChainStanding(chains[number]),
        };

        ChainVerdict verdict = ChoiceRules.Judge(chains, [StandingOf(0, shorter), StandingOf(1, longer)]);

        Assert.Equal((newest, rivals), (verdict.Newest.Id, string.Join(',', verdict.Rivals.Select(chain => chain.Id))));
    }

    [Theory]
    [InlineData(true, null, true)]
    [InlineData(false, null, false)]
    [InlineData(false, "", true)]
    [InlineData(false, "damaged", false)]
    public void A_restored_cluster_replaces_its_source_only_with_a_usable_backup(bool isChainUsable, string? backupProblem, bool expected)
    {
        ClusterNote note = NoteOf(30, OtherDirectory) with { Chains = [2] };
        var restored = new Founding([note]);
        ChainStanding[] chains = [Offering(ChainTo(1, 20)), isChainUsable ? Offering(ChainTo(2, 30)) : new ChainStanding(ChainTo(2, 30))];
        BackupStanding[] backups = backupProblem is null
            ? []
            : [new BackupStanding(restored, note, IsNewest: true)
            {
                Problem = backupProblem.Length > 0 ? new FileVerdict(Verdict.Damaged, backupProblem) : null,
            }];

        Assert.Equal(expected, ChoiceRules.Holds(new Succession(restored, new RestoreRecord()), chains, backups));
    }

    [Theory]
    [InlineData(40, false, "")]
    [InlineData(20, false, "b30")]
    [InlineData(10, false, "b30,b15")]
    [InlineData(40, true, "b30")]
    public void Full_backups_count_unless_a_chain_of_their_timeline_has_them(int chainEnd, bool isNewestDisowned, string expected)
    {
        StoredNote Stored(int revision) => new($"{revision}.json", NoteOf(revision, OwnDirectory) with { Backup = $"b{revision}", Chains = [1] });
        ClusterNote own = NoteOf(50, OwnDirectory) with { Disowned = isNewestDisowned ? ["30.json"] : [] };
        StoredNote[] notes = [Stored(15), Stored(30), Stored(35), new("own.json", own)];
        HashSet<string> existing = ["b15", "b30"];

        IEnumerable<ClusterNote[]> timelines = ChoiceRules.FindBackupsAfterChains(
            new Founding([.. notes.Select(stored => stored.Note)]), notes, existing, [Offering(ChainTo(1, chainEnd))]);

        Assert.Equal(expected, string.Join(',', timelines.SelectMany(timeline => timeline).Select(note => note.Backup)));
    }

    [Theory]
    [InlineData(20_000, "strangers", true)]
    [InlineData(20_000, "parted", false)]
    [InlineData(20_001, "parted", true)]
    [InlineData(0, "strangers", false)]
    public void A_mark_proves_nothing_about_the_end_of_a_chain_that_has_parted(long markMs, string relation, bool expected) =>
        Assert.Equal(expected, ChoiceRules.IsProof(ChainTo(2, 30), 20, markMs, [Offering(ChainTo(1, 20))], LineageOf(relation)));

    /// <summary>The relation of the chains 1 and 2.</summary>
    private static Lineage LineageOf(string relation) => new(
    [
        NoteOf(20, OwnDirectory) with { Chains = [1], Disowned = relation == "parted" ? [$"{2:x16}"] : [] },
        NoteOf(30, relation == "strangers" ? OtherDirectory : OwnDirectory) with { Chains = [2] },
    ]);

    private static ChainFile Piece(ulong chain, BackupPosition from, BackupPosition to) => new(chain, from, to, Writer: 1, IsEncrypted: false);

    private static ChainFile BaseOf(ulong chain, int at) => Piece(chain, At(at), At(at)) with { Backup = Base };

    private static BackupChain ChainOf(params ChainFile[] files) => new(files, new HashSet<string> { Base });

    private static BackupChain ChainTo(ulong id, int end, int start = 0) => ChainOf(BaseOf(id, start), Piece(id, At(start), At(end)));

    private static CopySummary SummaryAt(long revision) => new(revision, 1000 * revision, KeyCount: 1, Term: 0, LastIndex: (ulong)revision);

    private static ChainStanding Offering(BackupChain chain) =>
        new(chain) { Offer = new ChainOffer(chain.End, SummaryAt(chain.End.Revision), IsUnchecked: false) };
}
