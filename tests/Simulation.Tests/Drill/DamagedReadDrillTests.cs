using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.Storage;
using WebEtcd.Storage.Revisions;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>
/// The fixed part of the damage drill. A bit flips in each field of a record, in each region of a store with outlines. Then each of the
/// <see cref="ReadWays"/> must give what it gives without the flip, or fail with proven damage.
/// </summary>
public sealed class DamagedReadDrillTests
{
    private const int KeyOffset = LogRecord.ValueOffset + RevisionCodec.HeaderBytes;
    private const int OnePartBytes = 300;
    private const int TwoPartsBytes = 1200;

    /// <summary>The names have one length, so that a field has the same offset in all records.</summary>
    private static readonly string[] s_regions = ["kept", "edge", "cold", "warm", "tail"];

    private static readonly (string Name, int Byte, int Bit)[] s_fields =
    [
        ("deleted flag", 6, 7),
        ("valid flag", 7, 0),
        ("sealed flag", 7, 1),
        ("revision", 8, 0),
        ("part number", 16, 2),
        ("position in the revision", 18, 0),
        ("length", 24, 3),
        ("huge length", 27, 5),
        ("negative length", 27, 7),
        ("number of parts", LogRecord.ValueOffset + 6, 1),
        ("key", KeyOffset, 0),
        ("value", KeyOffset + "kept/1balance=".Length, 3),
    ];

    private static readonly SimulatedDisk s_sound = Fill();

    /// <summary>What happens between the flip and the read.</summary>
    public enum Course
    {
        RunsOn,
        Start,
        StartWithoutOutlines,
        Compaction,
        CompactionAndStart,
        Snapshot,
    }

    public static TheoryData<Course> Courses => [.. Enum.GetValues<Course>()];

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [MemberData(nameof(Courses))]
    public void After_a_flip_in_a_record_each_read_is_right_or_fails(Course course)
    {
        var wrong = new List<string>();

        // The compaction moves only the first region.
        string[] regions = course is Course.Compaction or Course.CompactionAndStart ? s_regions[..1] : s_regions;
        foreach (KeyValue pair in regions.SelectMany(PairsOf).Where(pair => pair.Key.Span[^1] is (byte)'1' or (byte)'2'))
        {
            byte[]?[] right = ReadEachWay(course, pair, static _ => { });
            Assert.All(right, answer => Assert.NotEmpty(answer!));
            (string path, int record) = Find(s_sound, pair);
            foreach ((string field, int offset, int bit) in s_fields)
            {
                string flip = $"{field} of {pair.Key.ToStringUtf8()}";
                byte[]?[] answers = [];
                if (Record.Exception(() => answers = ReadEachWay(course, pair, disk => disk.FlipBit(path, (8L * (record + offset)) + bit))) is { } error)
                {
                    wrong.Add($"{flip}: {error.Message}");
                }

                wrong.AddRange(answers.Index()
                    .Where(answer => answer.Item?.SequenceEqual(right[answer.Index]) == false)
                    .Select(answer => $"{flip}: wrong {ReadWays.All[answer.Index].Name}"));
            }
        }

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Each_way_meets_a_damaged_value_that_no_start_reads()
    {
        KeyValue pair = PairsOf("cold")[1];
        (string path, int record) = Find(s_sound, pair);
        using var store = new DrillStore(s_sound.Copy());
        Flip(store.Disk);
        store.Start();

        Assert.All(ReadEachWay(Course.Start, pair, Flip), Assert.Null);

        void Flip(SimulatedDisk disk) => disk.FlipBit(path, 8L * (record + s_fields[^1].Byte));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void After_a_flip_in_an_outline_each_read_is_right()
    {
        KeyValue pair = PairsOf("cold")[1];
        byte[]?[] right = ReadEachWay(Course.Start, pair, static _ => { });
        foreach (string path in FilesOf(s_sound, "rev.outline"))
        {
            long bit = 8L * (s_sound.Contents(path).Length - 1);
            Assert.Equal(right, ReadEachWay(Course.Start, pair, disk => disk.FlipBit(path, bit)));
            Assert.Equal(right, ReadEachWay(Course.RunsOn, pair, disk => disk.FlipBit(path, bit)));
        }
    }

    /// <summary>Returns null for each way that has failed. A failure stops the store, so the next way begins anew.</summary>
    private static byte[]?[] ReadEachWay(Course course, KeyValue pair, Action<SimulatedDisk> flip)
    {
        byte[]?[] answers = new byte[ReadWays.All.Length][];
        for (int way = 0; way < answers.Length; way++)
        {
            using var store = new DrillStore(s_sound.Copy());
            if (FindsDamage(() => Run(course, store, flip)))
            {
                break;
            }

            while (way < answers.Length && !FindsDamage(() => answers[way] = ReadWays.All[way].Read(store, pair)))
            {
                way++;
            }
        }

        return answers;
    }

    private static bool FindsDamage(Action action)
    {
        try
        {
            action();
            return false;
        }
        catch (StorageException error) when (StorageException.FindDamage(error) is { Path: not null })
        {
            return true;
        }
    }

    private static void Run(Course course, DrillStore store, Action<SimulatedDisk> flip)
    {
        if (course is Course.StartWithoutOutlines)
        {
            Array.ForEach(FilesOf(store.Disk, "rev.outline"), store.Disk.Delete);
        }

        if (course is Course.Start or Course.StartWithoutOutlines)
        {
            flip(store.Disk);
            store.Start();
            return;
        }

        store.Start();
        flip(store.Disk);
        if (course is Course.Compaction or Course.CompactionAndStart)
        {
            long sizeBytes = store.Storage.Revisions.SizeBytes;
            store.Machine.Kv.RequestPurge();
            Assert.True(store.Machine.Kv.CompactPhysically(static () => false));
            Assert.True(store.Storage.Revisions.SizeBytes > sizeBytes, "the compaction has moved no record");
        }

        if (course is Course.CompactionAndStart)
        {
            store.Restart();
        }
        else if (course is Course.Snapshot)
        {
            store.MoveBySnapshot();
        }
    }

    private static SimulatedDisk Fill()
    {
        using var store = new DrillStore(new SimulatedDisk());
        store.Start();

        // Live records before an obsolete one: the compaction, which is still to run, moves them into memory.
        Put(PairsOf("kept"));
        Put(Pair("filler", 10));
        Put(Pair("filler", 10));

        // The compacted revision. A watch may begin there, and tolerates missing records.
        Put(PairsOf("edge"));
        store.Apply(new InternalRaftRequest { Compaction = new CompactionRequest { Revision = store.Machine.Kv.CurrentRevision } });
        Put(PairsOf("cold"));

        // The last complete file has an outline, and a start loads its pages.
        FillUntil(files: 6);
        Put(PairsOf("warm"));
        FillUntil(files: 7);
        Put(PairsOf("tail"));

        Assert.Equal(6, FilesOf(store.Disk, "rev.outline").Length);
        Assert.Equal(FilesOf(store.Disk, "rev.log")[^2], Find(store.Disk, PairsOf("warm")[2]).Path);
        return store.Disk;

        void FillUntil(int files)
        {
            while (FilesOf(store.Disk, "rev.log").Length < files)
            {
                Put(Pair("filler", 900));
            }
        }

        void Put(params KeyValue[] pairs)
        {
            IEnumerable<RequestOp> puts = pairs.Select(pair => new RequestOp { RequestPut = new PutRequest { Key = pair.Key, Value = pair.Value } });
            store.Apply(new InternalRaftRequest { Txn = new TxnRequest { Success = { puts } } });
            store.Checkpoint();
        }
    }

    /// <summary>One transaction. Bits flip in the two middle records, which can then pass for their neighbours.</summary>
    private static KeyValue[] PairsOf(string region) =>
        [Pair($"{region}/0", OnePartBytes), Pair($"{region}/1", OnePartBytes), Pair($"{region}/2", TwoPartsBytes), Pair($"{region}/3", TwoPartsBytes)];

    private static KeyValue Pair(string key, int valueBytes) =>
        new() { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8("balance=100".PadRight(valueBytes, '.')) };

    private static (string Path, int Offset) Find(SimulatedDisk disk, KeyValue pair) =>
        FilesOf(disk, "rev.log")
            .Select(path => (Path: path, Offset: disk.Contents(path).AsSpan().IndexOf(pair.Key.Span) - KeyOffset))
            .Single(found => found.Offset >= 0);

    private static string[] FilesOf(SimulatedDisk disk, string prefix) =>
        [.. disk.Files().Where(path => Path.GetFileName(path).StartsWith(prefix, StringComparison.Ordinal))];
}
