using WebEtcd.Node.Backups.Chains;

namespace WebEtcd.Node.Tests.Backups;

/// <summary>What a listing covers, and what may be deleted. In these files the revision equals the index, and the time is that many seconds.</summary>
public sealed class BackupChainTests
{
    [Fact]
    public void Overlapping_pieces_of_two_writers_form_one_period()
    {
        BackupChain chain = ChainOf(Base(5), Piece(0, 10), Piece(10, 20), Piece(10, 17, writer: 2), Piece(17, 30, writer: 2), Piece(20, 25));
        CoveredPeriod period = Assert.Single(chain.Periods);
        Assert.Equal([10, 20, 30], period.Pieces.Select(piece => piece.To.Revision));
        Assert.Null(chain.FindLastGap());
        Assert.Empty(chain.FindObsolete(DateTimeOffset.UnixEpoch));
    }

    [Fact]
    public void A_hole_ends_a_period_and_the_next_base_begins_one()
    {
        BackupChain chain = ChainOf(Base(0), Piece(0, 10), Piece(20, 30), Base(25), Piece(30, 40));
        Assert.Equal([(0, 10), (25, 40)], chain.Periods.Select(period => (period.Start.Revision, period.End.Revision)));
        Assert.Equal(new BackupGap(At(10), At(20)), chain.FindLastGap());
    }

    [Fact]
    public void Neither_a_pruning_under_way_nor_the_first_backups_of_new_members_show_a_gap()
    {
        Assert.Null(ChainOf(Piece(0, 10), Piece(20, 30), Base(25), Piece(30, 40)).FindLastGap());

        BackupPosition earlier = At(5) with { Index = 3 };
        BackupChain chain = ChainOf(Base(5) with { From = earlier, To = earlier }, Base(5), Piece(5, 10));
        Assert.Equal(At(5), Assert.Single(chain.Periods).Start);
        Assert.Equal(2, ChainOf(Base(3), Base(5), Piece(5, 10)).Periods.Count);
    }

    [Fact]
    public void Pieces_without_a_base_are_kept_while_their_full_backup_may_be_under_way()
    {
        BackupChain chain = ChainOf(Piece(0, 10), Base(5) with { Backup = "deleted.db" });
        Assert.Empty(chain.Periods);
        Assert.Empty(chain.FindObsolete(DateTimeOffset.UnixEpoch.AddHours(23)));
        Assert.Equal(2, chain.FindObsolete(DateTimeOffset.UnixEpoch.AddHours(25)).Count());
    }

    [Theory]
    [InlineData("gone-20300101", 3, false)]
    [InlineData("gone-20300101", 2, true)]
    [InlineData("gone-20300101", 1, true)]
    [InlineData("n1-20360101", 3, false)]
    [InlineData("n1-20360101", 2, true)]
    [InlineData("n1-20300101", 1, false)]
    public void A_backup_that_is_never_pruned_keeps_changes_only_until_others_replace_it(string first, int keepCount, bool isReplaced)
    {
        string[] backups = [$"{first}T000000Z.db", "n1-20300102T000000Z.db", "n1-20300103T000000Z.db"];
        ChainFile[] files = [Piece(0, 10), Piece(10, 20), .. backups.Select((name, number) => Base(10 * number) with { Backup = name })];
        var chain = new BackupChain(files, backups.ToHashSet());
        ChainFile[] obsolete = [.. chain.FindObsolete(DateTimeOffset.UnixEpoch, chain.FindFirstCountingBase(["n1", "n2"], keepCount))];
        ChainFile[] expected = isReplaced ? [files[2], files[0]] : [];
        Assert.Equal(expected, obsolete);
        Assert.Single(new BackupChain([.. files.Except(obsolete)], backups.ToHashSet()).Periods);
    }

    [Fact]
    public void Pruning_never_changes_what_is_covered()
    {
        for (int seed = 0; seed < 500; seed++)
        {
            var random = new Random(seed);
            ChainFile[] files =
            [
                .. Enumerable.Range(0, 20).Select(_ => random.Next(40)).Select(from => Piece(from, from + random.Next(1, 9), (ulong)random.Next(2))).Distinct(),
                .. Enumerable.Range(0, 3).Select(_ => Base(random.Next(40))).Distinct(),
            ];
            BackupChain chain = ChainOf(files);
            BackupChain pruned = ChainOf([.. files.Except(chain.FindObsolete(DateTimeOffset.UnixEpoch))]);
            Assert.True(
                chain.Periods.Select(period => (period.Start, period.End)).SequenceEqual(pruned.Periods.Select(period => (period.Start, period.End))),
                $"seed {seed}");
        }
    }

    [Fact]
    public void Names_are_read_back_and_other_files_are_ignored()
    {
        ChainFile file = Base(5) with { Backup = "my_node.1-20300131T030000Z.db.enc", IsEncrypted = true };
        Assert.Equal(file, ChainFile.Parse(file.Name));
        Assert.Equal(Piece(1, 2), ChainFile.Parse(Piece(1, 2).Name));
        string[] others = ["", "notes.txt", "._" + file.Name, file.Name + ".partial", Piece(1, 2).Name + ".gz", "a_b_c_d_e_f_g_h.changes"];
        Assert.All(others, name => Assert.Null(ChainFile.Parse(name)));
    }

    [Theory]
    [InlineData(1970, 0)]
    [InlineData(2000, 0)]
    [InlineData(2029, 1)]
    public void A_backup_of_a_clock_that_was_reset_replaces_no_base(int laterYear, int firstBase)
    {
        string[] backups = ["n1-20300101T000000Z.db", $"n1-{laterYear}0102T000000Z.db"];
        ChainFile[] files = [Piece(0, 10), Base(0) with { Backup = backups[0] }, Base(10) with { Backup = backups[1] }];
        Assert.Equal(firstBase, new BackupChain(files, backups.ToHashSet()).FindFirstCountingBase(["n1"], keepCount: 1));
    }

    private static BackupPosition At(int index) => new((ulong)index, index, 1000L * index);

    private static ChainFile Piece(int from, int to, ulong writer = 1) => new(9, At(from), At(to), writer, IsEncrypted: false);

    private static ChainFile Base(int index) => Piece(index, index) with { Backup = "full.db" };

    private static BackupChain ChainOf(params ChainFile[] files) => new(files, new HashSet<string> { "full.db" });
}
