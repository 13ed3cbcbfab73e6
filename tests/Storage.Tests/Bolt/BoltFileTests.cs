using WebEtcd.Storage.Bolt;
using WebEtcd.Testing;

namespace WebEtcd.Storage.Tests.Bolt;

/// <summary>Reads back what was written to a bbolt file, and refuses damaged files.</summary>
[Trait(Needs.Trait, Needs.Time)]
public sealed class BoltFileTests
{
    private const int Seeds = 30;
    private const int MaxBufferBytes = 16 << 10;

    [Fact]
    public void The_revision_of_a_backup_is_read_without_its_leases()
    {
        // The rows are not valid, so reading them fails.
        var backup = new BackupReader(Write(new(StringComparer.Ordinal) { ["key"] = [], ["lease"] = SmallPairs(1000) }), MaxBufferBytes);
        Assert.Equal(1, backup.CurrentRevision());
        Assert.Throws<StorageException>(backup.Tables);
    }

    [Theory]
    [InlineData("one of its pages")]
    [InlineData("its bucket 'meta'")]
    [InlineData("its list of buckets")]
    public void No_buffer_exceeds_its_limit(string part)
    {
        SortedDictionary<string, List<(byte[] Key, byte[] Value)>> buckets = new(StringComparer.Ordinal)
        {
            ["key"] = part == "one of its pages" ? [([1], new byte[2 * MaxBufferBytes])] : [],
            ["meta"] = SmallPairs(part == "its bucket 'meta'" ? 1000 : 1),
        };
        for (int i = 0; part == "its list of buckets" && i < 200; i++)
        {
            buckets[$"other{i}"] = [];
        }

        StorageException error = Assert.Throws<StorageException>(() => new BackupReader(Write(buckets), MaxBufferBytes).CurrentRevision());
        Assert.Contains($"{part} takes more than", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Written_records_are_read_in_order()
    {
        for (int seed = 0; seed < Seeds; seed++)
        {
            var random = new Random(seed);
            SortedDictionary<string, List<(byte[] Key, byte[] Value)>> buckets = Content(random);
            MemoryFile file = Write(buckets);
            Assert.Equal(0, file.Length % BoltFormat.PageBytes);
            var reader = new BoltFileReader(file);
            Assert.Equal(buckets.Keys, reader.Buckets);
            foreach ((string name, List<(byte[] Key, byte[] Value)> pairs) in buckets)
            {
                List<(byte[], byte[])> read = [.. reader.Read(name).Select(pair => (pair.Key.ToArray(), pair.Value.ToArray()))];
                Assert.True(pairs.Select(pair => pair.Key).SequenceEqual(read.Select(pair => pair.Item1), BytesEqual), $"keys of {name}, seed {seed}");
                Assert.Equal(pairs.Select(pair => pair.Key).Reverse(), reader.Read(name, isReversed: true).Select(pair => pair.Key.ToArray()), BytesEqual);
                Assert.True(pairs.Select(pair => pair.Value).SequenceEqual(read.Select(pair => pair.Item2), BytesEqual), $"values of {name}, seed {seed}");
            }
        }
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Damage_is_an_error_of_the_file_and_never_another()
    {
        MemoryFile file = Write(Content(new Random(1)));
        byte[] whole = file.Bytes;
        int read = 0;
        for (int seed = 0; seed < LongRun.Count(quick: 600, medium: 3000, large: 3000); seed++)
        {
            var random = new Random(seed);
            byte[] bytes = [.. whole];
            for (int i = 0; i < 4; i++)
            {
                // Page headers contain the numbers that point to other pages.
                int page = random.Next(bytes.Length / BoltFormat.PageBytes) * BoltFormat.PageBytes;
                bytes[page + random.Next(64)] = (byte)random.Next(256);
            }

            file.Bytes = random.Next(4) == 0 ? bytes[..random.Next(bytes.Length)] : bytes;
            try
            {
                var reader = new BoltFileReader(file);
                foreach (string bucket in reader.Buckets)
                {
                    read += reader.Read(bucket).Count();
                }
            }
            catch (StorageException)
            {
                // The damage was found and reported.
            }
        }

        Assert.True(read > 0);
    }

    [Fact]
    public void Each_branch_has_at_least_two_children()
    {
        for (int leaves = 2; leaves < 120; leaves++)
        {
            MemoryFile file = Write(new(StringComparer.Ordinal) { ["key"] = Leaves(leaves) });
            Assert.Equal(leaves, new BoltFileReader(file).Read("key").Count());
            Assert.InRange(file.Bytes.Chunk(BoltFormat.PageBytes).Where(page => page[8] == BoltFormat.BranchPage).Min(page => page[10]), 2, 7);
        }
    }

    [Theory]
    [InlineData(99)]
    [InlineData(101)]
    [InlineData(250)]
    public void A_file_that_differs_from_its_measurement_stays_incomplete(int leaves)
    {
        static Action<BoltFileWriter> BucketOf(int count) => writer => writer.WriteBucket("key", Leaves(count).Select(pair => KeyValuePair.Create(pair.Key, pair.Value)));
        using var output = new MemoryStream();
        BoltLayout layout = BoltFileWriter.Measure(BucketOf(100));
        Assert.Throws<InvalidOperationException>(() => BoltFileWriter.Write(layout, BucketOf(leaves), output.Write));
        Assert.InRange(output.Length, 1, layout.Bytes - 1);
    }

    [Fact]
    public void One_meta_page_is_enough()
    {
        MemoryFile file = Write(Content(new Random(2)));
        string[] names = [.. new BoltFileReader(file).Buckets];
        foreach (int meta in (int[])[0, BoltFormat.PageBytes])
        {
            byte[] whole = [.. file.Bytes];
            file.Bytes[meta + 60] ^= 1;
            Assert.Equal(names, new BoltFileReader(file).Buckets);
            file.Bytes = whole;
        }

        file.Bytes[60] ^= 1;
        file.Bytes[BoltFormat.PageBytes + 60] ^= 1;
        Assert.Throws<StorageException>(() => new BoltFileReader(file));
    }

    private static SortedDictionary<string, List<(byte[] Key, byte[] Value)>> Content(Random random)
    {
        var buckets = new SortedDictionary<string, List<(byte[] Key, byte[] Value)>>(StringComparer.Ordinal);
        for (int bucket = 0; bucket < 4; bucket++)
        {
            int count = random.Next(4) == 0 ? 0 : random.Next(3000);
            var pairs = new SortedSet<byte[]>(Comparer<byte[]>.Create((left, right) => left.AsSpan().SequenceCompareTo(right)));
            for (int i = 0; i < count; i++)
            {
                byte[] key = new byte[random.Next(20) == 0 ? random.Next(1, 3000) : random.Next(1, 30)];
                random.NextBytes(key);
                pairs.Add(key);
            }

            buckets[$"bucket{bucket}"] = [.. pairs.Select(key => (key, new byte[random.Next(200) == 0 ? random.Next(20_000) : random.Next(100)]))];
        }

        return buckets;
    }

    private static List<(byte[] Key, byte[] Value)> SmallPairs(int count) =>
        [.. Enumerable.Range(0, count).Select(number => (BackupSchema.EncodeNumber((ulong)number), new byte[10]))];

    private static MemoryFile Write(SortedDictionary<string, List<(byte[] Key, byte[] Value)>> buckets)
    {
        void AddBuckets(BoltFileWriter writer)
        {
            foreach ((string name, List<(byte[] Key, byte[] Value)> pairs) in buckets)
            {
                writer.WriteBucket(name, pairs.Select(pair => KeyValuePair.Create(pair.Key, pair.Value)));
            }
        }

        using var output = new MemoryStream();
        BoltLayout layout = BoltFileWriter.Measure(AddBuckets);
        BoltFileWriter.Write(layout, AddBuckets, output.Write);
        Assert.Equal(layout.Bytes, output.Length);
        return new MemoryFile { Bytes = output.ToArray() };
    }

    /// <summary>Pairs that need a leaf each, and of whose keys seven fit into a branch.</summary>
    private static List<(byte[] Key, byte[] Value)> Leaves(int count) => [.. Enumerable.Range(0, count).Select(number => (Enumerable.Repeat((byte)number, 500).ToArray(), new byte[3000]))];

    private static readonly IEqualityComparer<byte[]> BytesEqual = EqualityComparer<byte[]>.Create((left, right) => left.AsSpan().SequenceEqual(right));
}
