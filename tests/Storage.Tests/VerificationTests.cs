using System.Text;
using Microsoft.Extensions.Time.Testing;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Storage.Disk;
using WebEtcd.Storage.Revisions;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Storage.Tests;

/// <summary>A pass over the disk finds damage in each kind of file, and calls nothing else damage.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class VerificationTests : IDisposable
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private readonly SnapshotSender _member = new();
    private readonly FakeTimeProvider _clock = new(new DateTimeOffset(2030, 1, 31, 0, 0, 0, TimeSpan.Zero));

    public VerificationTests()
    {
        _member.Live(entries: 120, compactBelow: 40);
        _member.Write(entries: 21);
        _member.Storage.Append(null, [], sync: true);
    }

    private SimulatedDisk Disk => _member.Disk;

    private IEnumerable<string> StoreFiles => Disk.Files().Where(path => path.Contains("rev.log", StringComparison.Ordinal));

    public void Dispose() => _member.Dispose();

    /// <summary>Runs one whole pass, unless it finds damage or fails.</summary>
    private static DiskVerifier Verify(NodeStorage storage, Action? pause = null, TimeProvider? time = null)
    {
        storage.Verifier.RequestPassSince((time ?? TimeProvider.System).GetTimestamp());
        CountSteps(storage, TimeSpan.Zero, pause);
        return storage.Verifier;
    }

    [Fact]
    public void A_sound_member_is_read_past_the_page_cache()
    {
        long cachedBytes = Disk.CachedReadBytes;
        long since = TimeProvider.System.GetTimestamp();
        Assert.False(_member.Storage.Verifier.IsSoundSince(since));

        Assert.True(Verify(_member.Storage).IsSoundSince(since));

        Assert.Equal(cachedBytes, Disk.CachedReadBytes);
        Assert.InRange(Disk.UncachedReadBytes, _member.Storage.Revisions.SizeBytes / 2, long.MaxValue);
        Assert.NotNull(_member.Storage.View().VerifiedAt);
    }

    [Theory]
    [InlineData("META", 30, 0)]
    [InlineData("META", 4096 + 30, 4096)]
    [InlineData("tables-", 100, 0)]
    public void A_flipped_bit_in_a_small_file_is_found_with_its_place(string name, long offset, long reported)
    {
        string file = FileNamed(name);
        Disk.FlipBit(file, offset * 8);

        StorageException damage = Verify(_member.Storage).Damage!;

        Assert.Equal((file, reported), (damage.Path, damage.Offset!.Value));
        Assert.StartsWith($"{file} at offset {reported}: ", _member.Storage.View().Damage, StringComparison.Ordinal);
        Assert.False(_member.Storage.View().IsDamageInStore);
        Assert.Null(_member.Storage.View().VerifiedAt);
    }

    [Theory]
    [InlineData("101 vvv", 5)]
    [InlineData("96 vvv", 5)]
    [InlineData("96 vvv", 1500)]
    public void A_flipped_bit_in_a_value_is_found_and_the_member_runs_on(string value, int distance)
    {
        byte[] text = Encoding.ASCII.GetBytes(value);
        string file = StoreFiles.Last(path => Disk.Contents(path).AsSpan().IndexOf(text) >= 0);
        Disk.FlipBit(file, 8L * (Disk.Contents(file).AsSpan().LastIndexOf(text) + distance));

        Assert.Contains("rev.log", Verify(_member.Storage).Damage!.Path, StringComparison.Ordinal);

        Assert.True(_member.Storage.View().IsDamageInStore);
        _member.Write(entries: 5);
    }

    [Fact]
    public void A_page_of_zeros_is_damage()
    {
        string file = StoreFiles.ElementAt(2);
        using (IDiskFile opened = Disk.Open(file, DiskOpenMode.Existing))
        {
            opened.Write(0, new byte[opened.Length]);
        }

        Assert.Equal(file, Verify(_member.Storage).Damage?.Path);
    }

    [Fact]
    public void Each_flipped_bit_of_the_log_that_a_start_would_refuse_is_found()
    {
        string file = Disk.Files().Last(path => path.Contains("raft.wal", StringComparison.Ordinal));
        int end = Disk.Contents(file).AsSpan().LastIndexOfAnyExcept((byte)0);
        int found = 0;
        for (long offset = end; offset > Math.Max(0, end - 2000); offset -= 13)
        {
            found += IsFoundOrHarmless(file, (offset * 8) + (offset % 8)) ? 1 : 0;
        }

        Assert.InRange(found, 100, int.MaxValue);
    }

    [Fact]
    public void Each_flipped_bit_of_the_store_is_found_or_changes_no_record()
    {
        int found = 0;
        foreach (string file in StoreFiles)
        {
            for (long offset = 0; offset < Disk.Contents(file).Length; offset += 509)
            {
                found += IsFoundOrHarmless(file, (offset * 8) + (offset % 8)) ? 1 : 0;
            }
        }

        Assert.InRange(found, 50, int.MaxValue);
    }

    [Theory]
    [InlineData(45)]
    [InlineData(49)]
    public void Each_flipped_bit_before_the_checksum_of_a_record_is_found_or_changes_no_record(long revision)
    {
        (string file, int offset) = FindRecord(revision);
        for (int bit = 0; bit < LogRecord.ValueOffset * 8; bit++)
        {
            IsFoundOrHarmless(file, (offset * 8L) + bit);
        }
    }

    [Fact]
    public void A_start_that_reads_a_record_with_a_flipped_flag_never_loses_it_silently()
    {
        (string file, int offset) = FindRecord(45);
        int refused = 0;
        for (int bit = 48; bit < 64; bit++)
        {
            SimulatedDisk disk = Copy();
            disk.Files().Where(path => path.Contains("rev.outline", StringComparison.Ordinal)).ToList().ForEach(disk.Delete);
            disk.FlipBit(file, (offset * 8L) + bit);
            using NodeStorage storage = StorageWorld.OpenOn(disk);
            Exception? error = Record.Exception(() => _member.AssertSameRecords(storage.Revisions, applied: 120));
            Assert.True(error is null || StorageException.FindDamage(error)?.Path == file, $"bit {bit}: {error}");
            refused += error is null ? 0 : 1;
        }

        Assert.NotEqual(0, refused);
    }

    [Fact]
    public void A_bit_that_only_one_read_shows_is_no_damage()
    {
        string file = FileNamed("tables-");
        DiskVerifier verifier = _member.Storage.Verifier;
        verifier.RequestPassSince(TimeProvider.System.GetTimestamp());
        Disk.FlipBit(file, 800);
        Assert.True(verifier.Step(TimeSpan.Zero, static () => { }));
        Disk.FlipBit(file, 800);

        CountSteps(_member.Storage, TimeSpan.Zero);

        Assert.Null(verifier.Damage);
        Assert.NotNull(verifier.VerifiedAt);
    }

    [Theory]
    [InlineData("tables-")]
    [InlineData("raft.wal")]
    [InlineData("rev.log.00000003")]
    public void A_missing_file_is_neither_damage_nor_sound_until_it_is_back(string name)
    {
        SimulatedDisk disk = Copy();
        using NodeStorage storage = Open(disk);
        string file = disk.Files().Last(path => path.Contains(name, StringComparison.Ordinal));
        disk.Rename(file, file + ".away");

        DiskVerifier verifier = Verify(storage, time: _clock);

        Assert.Null(verifier.Damage);
        Assert.False(verifier.IsSoundSince(0));
        Assert.NotEmpty(storage.View().VerificationFailure);
        Assert.Null(StorageException.FindDamage(Assert.Throws<StorageException>(() =>
        {
            using NodeStorage incomplete = Open(CopyWithout(file));
            incomplete.ThrowIfLogLost();
        })));

        disk.Rename(file + ".away", file);
        _clock.Advance(TimeSpan.FromMinutes(1));
        CountSteps(storage, TimeSpan.Zero);
        Assert.True(verifier.IsSoundSince(0));
        Assert.Null(verifier.Failure);
    }

    [Fact]
    public void A_pass_ends_on_a_full_disk()
    {
        Disk.Capacity = 0;
        DiskVerifier verifier = Verify(_member.Storage);
        Disk.Capacity = 1L << 40;

        Assert.Null(verifier.Damage);
        Assert.NotNull(verifier.VerifiedAt);
    }

    [Fact]
    public void A_restart_neither_begins_a_pass_anew_nor_moves_the_next_one()
    {
        SimulatedDisk disk = Copy();
        int wholeSteps;
        using (NodeStorage storage = Open(disk))
        {
            Assert.Equal(0, CountSteps(storage, Day));
            _clock.Advance(TimeSpan.FromMinutes(1));
            wholeSteps = CountSteps(storage, Day);
        }

        DateTimeOffset verifiedAt = _clock.GetUtcNow();
        _clock.Advance(Day / 2);
        using (NodeStorage storage = Open(disk))
        {
            Assert.Equal(0, CountSteps(storage, Day));
            Assert.Equal(verifiedAt, storage.Verifier.VerifiedAt);
            _clock.Advance(Day / 2);
            for (int step = 0; step < wholeSteps - 4; step++)
            {
                Assert.True(storage.Verifier.Step(Day, () => _clock.Advance(TimeSpan.FromSeconds(10))));
            }
        }

        using (NodeStorage storage = Open(disk))
        {
            Assert.InRange(CountSteps(storage, Day), 1, wholeSteps / 2);
            Assert.Equal(_clock.GetUtcNow(), storage.Verifier.VerifiedAt);
        }
    }

    [Fact]
    public void The_next_process_finds_known_damage_without_an_interval()
    {
        SimulatedDisk disk = Copy();
        (string file, int offset) = FindRecord(45);
        disk.FlipBit(file, (offset + LogRecord.ValueOffset) * 8L);
        using (NodeStorage storage = Open(disk))
        {
            Assert.NotNull(Verify(storage, time: _clock).Damage);
        }

        using NodeStorage restarted = Open(disk);
        CountSteps(restarted, TimeSpan.Zero);
        Assert.Equal((file, offset), (restarted.Verifier.Damage!.Path, restarted.Verifier.Damage.Offset!.Value));
    }

    [Fact]
    public void A_rejected_snapshot_begins_a_pass_at_once_and_further_ones_after_a_rest()
    {
        using NodeStorage storage = Open(Copy());
        void Work() => _clock.Advance(TimeSpan.FromSeconds(1));
        Verify(storage, Work, _clock);
        storage.Verifier.OnSnapshotRejected();
        Assert.NotEqual(0, CountSteps(storage, TimeSpan.Zero, Work));

        storage.Verifier.OnSnapshotRejected();
        Assert.Equal(0, CountSteps(storage, TimeSpan.Zero));
        _clock.Advance(TimeSpan.FromHours(1));
        Assert.NotEqual(0, CountSteps(storage, TimeSpan.Zero));
    }

    /// <summary>Each pause of the pass lets the member append, replace entries, compact, checkpoint and recycle segments.</summary>
    [Fact]
    public void A_pass_between_the_steps_of_a_busy_member_and_after_its_crashes_finds_nothing()
    {
        for (int seed = 0; seed < 20; seed++)
        {
            var world = new StorageWorld(seed) { IsFollower = seed % 2 == 1 };
            var random = new Random(seed);
            for (int life = 0; life < 4; life++)
            {
                world.LiveUntilCrash(steps: 60, crashAfter: random.Next(400));
                world.Restart(random.Next(), CrashStyle.Shuffle);
                world.Open();
                int steps = 200;
                void Work()
                {
                    for (int count = random.Next(12); count > 0 && steps-- > 0; count--)
                    {
                        world.Step();
                    }
                }

                do
                {
                    DiskVerifier verifier = Verify(world.Storage!, Work);
                    Assert.True(verifier is { Damage: null, Failure: null }, $"seed {seed}: {verifier.Damage?.Message}{verifier.Failure}");
                    Work();
                }
                while (steps > 0);
                world.RestartProcess();
            }
        }
    }

    [Fact]
    public void A_pass_between_compactions_of_large_values_finds_nothing()
    {
        int rounds = 0;
        void Work()
        {
            if (rounds++ < 150 && rounds % 3 == 0)
            {
                _member.Live(entries: 9, compactBelow: (long)_member.Last - 60);
            }
        }

        while (rounds < 150)
        {
            DiskVerifier verifier = Verify(_member.Storage, Work);
            Assert.True(verifier is { Damage: null, Failure: null }, $"{verifier.Damage?.Message}{verifier.Failure}");
        }
    }

    private static int CountSteps(NodeStorage storage, TimeSpan interval, Action? pause = null)
    {
        int steps = 0;
        while (storage.Verifier.Step(interval, pause ?? (static () => { })))
        {
            Assert.InRange(++steps, 0, 100_000);
        }

        return steps;
    }

    /// <summary>Flips a bit under a running member. If the pass finds nothing, the next start must have all records and entries.</summary>
    private bool IsFoundOrHarmless(string file, long bit)
    {
        SimulatedDisk disk = Copy();
        int entries;
        using (NodeStorage running = StorageWorld.OpenOn(disk))
        {
            entries = running.Recovered.Entries.Count;
            disk.FlipBit(file, bit);
            DiskVerifier verifier = Verify(running);
            Assert.Null(verifier.Failure);
            if (verifier.Damage is not null)
            {
                return true;
            }
        }

        disk.Files().Where(path => path.Contains("rev.outline", StringComparison.Ordinal)).ToList().ForEach(disk.Delete);
        Exception? error = Record.Exception(() =>
        {
            using NodeStorage restarted = StorageWorld.OpenOn(disk);
            Assert.Equal(entries, restarted.Recovered.Entries.Count);
            _member.AssertSameRecords(restarted.Revisions, applied: 120);
        });
        Assert.True(error is null, $"the pass has missed bit {bit % 8} at offset {bit / 8} of {file}: {error}");
        return false;
    }

    /// <summary>The place of the first part of a record.</summary>
    private (string File, int Offset) FindRecord(long revision)
    {
        byte[] key = [.. BitConverter.GetBytes(revision), .. BitConverter.GetBytes(0L)];
        int OffsetIn(string path)
        {
            byte[] bytes = Disk.Contents(path);
            return Enumerable.Range(1, Math.Max(0, (bytes.Length / 8) - 1)).Select(word => word * 8).LastOrDefault(at => bytes.AsSpan(at).StartsWith(key)) - 8;
        }

        return StoreFiles.Select(path => (File: path, Offset: OffsetIn(path))).Last(found => found.Offset >= 0);
    }

    private string FileNamed(string name) => Disk.Files().Single(path => Path.GetFileName(path).StartsWith(name, StringComparison.Ordinal));

    private NodeStorage Open(SimulatedDisk disk) => NodeStorage.Open(StorageWorld.Options, disk, _clock, new NullObserver());

    private SimulatedDisk CopyWithout(string file)
    {
        SimulatedDisk copy = Copy();
        copy.Delete(file);
        return copy;
    }

    private SimulatedDisk Copy()
    {
        var copy = new SimulatedDisk();
        foreach (string path in Disk.Files())
        {
            copy.CreateDirectory(Path.GetDirectoryName(path)!);
            using IDiskFile file = copy.Open(path, DiskOpenMode.CreateNew);
            file.Write(0, Disk.Contents(path));
            file.Sync();
        }

        return copy;
    }
}
