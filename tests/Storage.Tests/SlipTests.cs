using WebEtcd.Storage.Checkpoints;
using WebEtcd.Storage.Disk;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Storage.Tests;

/// <summary>An operator changes the files of an open storage, which then writes only into its own data.</summary>
public sealed class SlipTests : IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("webetcd-slip-");

    public SlipTests() => Assert.SkipUnless(OperatingSystem.IsLinux(), "only Linux can reach files through the handle of their directory");

    public static MatrixTheoryData<SlipTarget, SlipAction, string> Slips =>
        new(Enum.GetValues<SlipTarget>(), Enum.GetValues<SlipAction>(), ["checkpoint", "segment", "notes", "scrub"]);

    private string Data => Path.Combine(_root.FullName, "data");

    private string Member => Path.Combine(Data, "member");

    public void Dispose() => _root.Delete(recursive: true);

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [MemberData(nameof(Slips))]
    public void A_slip_damages_no_copy_and_loses_no_write(SlipTarget target, SlipAction action, string sequel)
    {
        var slip = new OperatorSlip(_root.FullName, target, action);
        Fill(slip.WalDirectory).Dispose();
        slip.TakeCopy();
        ulong acknowledged;
        using (RealStorage open = Fill(slip.WalDirectory))
        {
            slip.Commit();
            Exception? error = Record.Exception(() => Continue(open, sequel));
            acknowledged = open.Acknowledged;
            Assert.Null(open.Storage.Verifier.Damage);
            if (slip.KeepsData && !slip.LosesMeta)
            {
                Assert.Null(error ?? open.Observer.Error);
                Assert.Null(open.Storage.Verifier.Failure);
                Assert.Equal(target != SlipTarget.LockFile, open.Storage.Locator.Survey() is { IsMoved: true, LostFiles: [] });
            }
            else
            {
                Assert.NotNull(open.Storage.Locator.FindLoss());
                Assert.True(open.Observer.Error is null or LostFileException, $"{open.Observer.Error}");
                Assert.False(slip.LosesMeta && sequel is "checkpoint" or "segment" && open.Observer.Error is null, "it has not stopped");
            }
        }

        slip.AssertCopyIsUnchanged();
        if (slip.KeepsData)
        {
            slip.Undo();
            using var again = new RealStorage(Data, slip.WalDirectory);
            again.AssertHas(acknowledged);
        }
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Checkpoints_that_delete_files_are_not_reported()
    {
        using RealStorage open = Fill();
        using var done = new CancellationTokenSource();
        Displacement? found = null;
        var surveyor = new Thread(() =>
        {
            while (!done.IsCancellationRequested)
            {
                found ??= open.Storage.Locator.Survey();
            }
        });
        surveyor.Start();
        for (int i = 0; i < 50; i++)
        {
            open.Write(5);
            open.Checkpoint();
        }

        done.Cancel();
        surveyor.Join();
        Assert.Null(found);
    }

    [Fact]
    public void A_moved_directory_is_located_and_gets_the_scratch_files()
    {
        using RealStorage open = Fill();
        Directory.Move(Data, Data + "-moved");
        string member = RealPath.Of(Path.Combine(Data + "-moved", "member"));
        Displacement found = open.Storage.Locator.Survey()!;
        Assert.Equal((member, Path.Combine(member, "wal")), (found.Member.Path, found.Wal.Path));
        Assert.Equal(member, Path.GetDirectoryName(open.Storage.Scratch.NewPath()));
        Assert.True(open.Storage.View().DiskFreeBytes > 0);
        Directory.Move(Data + "-moved", Data);
        Assert.Null(open.Storage.Locator.Survey());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_deleted_log_is_reported_until_it_is_no_longer_needed(bool isSeparate)
    {
        string? wal = isSeparate ? Path.Combine(_root.FullName, "wal") : null;
        ulong acknowledged;
        using (RealStorage open = Fill(wal))
        {
            Assert.True(File.Exists(Path.Combine(Member, "wal", "raft.spare")));
            foreach (string file in Directory.GetFiles(Path.Combine(Member, "wal")).Where(file => Path.GetFileName(file) != "LOCK"))
            {
                File.Delete(file);
            }

            Assert.Contains(open.Storage.Locator.Survey()!.LostFiles, file => file.Contains("raft.wal.", StringComparison.Ordinal));
            open.Write(2 * RealStorage.SegmentEntries);
            open.Checkpoint();
            Assert.Null(open.Storage.Locator.Survey());
            Assert.Null(open.Observer.Error);
            acknowledged = open.Acknowledged;
        }

        using var again = new RealStorage(Data, wal);
        again.AssertHas(acknowledged);
    }

    [Fact]
    public void A_deleted_log_directory_takes_writes_until_its_open_segment_is_full()
    {
        using var open = new RealStorage(Data);
        open.Write(1);
        Directory.Delete(Path.Combine(Member, "wal"), recursive: true);

        // After a quarter of the segment, the log tries to prepare a spare one.
        open.Write(RealStorage.SegmentEntries / 2);
        Assert.Null(open.Observer.Error);

        Assert.NotNull(Record.Exception(() => open.Write(RealStorage.SegmentEntries)));
        Assert.IsType<LostFileException>(open.Observer.Error);
    }

    [Theory]
    [InlineData("rev.log.*")]
    [InlineData("tables-*")]
    public void A_deleted_file_of_the_store_is_reported_and_stops_nothing(string pattern)
    {
        using RealStorage open = Fill();
        string file = Directory.GetFiles(Path.Combine(Member, "store-1"), pattern).Order().First();
        File.Delete(file);
        Assert.Equal([file], open.Storage.Locator.Survey()!.LostFiles);
        open.Scrub();
        Assert.Null(open.Storage.Verifier.Damage);
        Assert.Null(open.Observer.Error);
        open.AssertHas(open.Acknowledged);
    }

    [Theory]
    [InlineData("wal", "raft.wal.*", "segment")]
    [InlineData("store-1", "rev.log.*", "checkpoint")]
    public void A_replaced_file_stops_the_storage_before_it_continues_beside_it(string folder, string pattern, string sequel)
    {
        using RealStorage open = Fill();
        foreach (string file in Directory.GetFiles(Path.Combine(Member, folder), pattern))
        {
            File.WriteAllBytes(file + ".new", []);
            File.Move(file + ".new", file, overwrite: true);
        }

        Assert.NotNull(Record.Exception(() => Continue(open, sequel)));
        Assert.Contains("was replaced by another file", open.Observer.Error?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_scrub_that_reads_a_replaced_segment_reports_no_damage()
    {
        using RealStorage open = Fill();
        string file = Directory.GetFiles(Path.Combine(Member, "wal"), "raft.wal.*").Order().Last();
        File.WriteAllBytes(file + ".new", []);
        File.Move(file + ".new", file, overwrite: true);
        open.Scrub();
        Assert.Null(open.Storage.Verifier.Damage);
        Assert.Contains("was replaced", open.Storage.Verifier.Failure, StringComparison.Ordinal);
    }

    [Fact]
    public void A_deleted_directory_can_be_read_until_the_next_checkpoint()
    {
        using RealStorage open = Fill();
        Directory.Delete(Data, recursive: true);
        Assert.Throws<LostFileException>(() => open.Storage.AddressFile.Write([1]));
        Assert.True(open.Storage.Locator.Survey() is { StopsAtCheckpoint: true, Member.IsDeleted: true });
        Assert.Null(open.Observer.Error);
        open.AssertHas(open.Acknowledged);
        Assert.NotNull(Record.Exception(open.Checkpoint));
        Assert.StartsWith($"{Member} was deleted", open.Observer.Error?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Another_META_stops_an_idle_storage_and_refuses_the_damage_mark()
    {
        using RealStorage open = Fill();
        string meta = Path.Combine(Member, "META");
        File.Copy(meta, meta + ".new");
        File.Move(meta + ".new", meta, overwrite: true);
        open.Storage.Locator.Survey();
        Assert.StartsWith($"{meta} was replaced", open.Observer.Error?.Message, StringComparison.Ordinal);
        Assert.False(open.Storage.DamageMark.TryWrite([1]));
    }

    [Fact]
    public void A_deleted_lock_file_admits_no_second_storage()
    {
        using (Fill())
        {
            File.Delete(Path.Combine(Member, "LOCK"));
            StorageException error = Assert.Throws<StorageException>(() => new RealStorage(Data));
            Assert.Equal((true, Member), (error.IsInUse, error.Path));
        }

        Fill().Dispose();
    }

    private static void Continue(RealStorage open, string sequel)
    {
        switch (sequel)
        {
            case "checkpoint":
                open.Write(1);
                open.Checkpoint();
                break;
            case "segment":
                open.Write(RealStorage.SegmentEntries);
                break;
            case "notes":
                open.Storage.AddressFile.Write([1]);
                open.Storage.JoinFile.Write([2]);
                break;
            default:
                open.Scrub();
                break;
        }
    }

    private RealStorage Fill(string? wal = null)
    {
        var open = new RealStorage(Data, wal);
        open.Write(RealStorage.SegmentEntries);
        open.Checkpoint();
        open.Write(2);
        return open;
    }
}
