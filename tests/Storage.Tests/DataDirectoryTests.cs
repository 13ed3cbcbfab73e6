using WebEtcd.Raft;
using WebEtcd.Shared.Values;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Disk;
using WebEtcd.Storage.Wal;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Storage.Tests;

/// <summary>Which directories can be opened, and the errors for the others.</summary>
public sealed class DataDirectoryTests
{
    private readonly SimulatedDisk _disk = new();

    [Theory]
    [InlineData("snap", "db")]
    [InlineData("wal", "0000000000000000-0000000000000000.wal")]
    public void A_directory_of_etcd_is_refused_with_the_way_to_migrate(string room, string file)
    {
        string path = Path.Combine(StorageWorld.Root, "member", room);
        _disk.CreateDirectory(path);
        _disk.Open(Path.Combine(path, file), DiskOpenMode.CreateNew).Dispose();
        StorageException error = Assert.Throws<StorageException>(Open);
        Assert.Contains("webetcd snapshot restore", error.Message, StringComparison.Ordinal);
        Assert.Contains("--name and --initial-advertise-peer-urls", error.Message, StringComparison.Ordinal);
        Assert.Contains("one --initial-cluster that lists every member", error.Message, StringComparison.Ordinal);
        Assert.Single(_disk.Files());
    }

    [Fact]
    public void A_directory_of_something_else_is_refused_and_left_alone()
    {
        _disk.CreateDirectory(StorageWorld.Root);
        _disk.Open(Path.Combine(StorageWorld.Root, "thesis.doc"), DiskOpenMode.CreateNew).Dispose();
        StorageException error = Assert.Throws<StorageException>(Open);
        Assert.Contains("thesis.doc", error.Message, StringComparison.Ordinal);
        Assert.False(_disk.DirectoryExists(Path.Combine(StorageWorld.Root, "member")));
    }

    [Theory]
    [InlineData("before-upgrade.db")]
    [InlineData("thesis.doc")]
    [InlineData("member_id")]
    [InlineData("member/META.bak")]
    [InlineData("member/store-1.tar")]
    public void A_file_beside_the_data_is_listed_and_left_alone(string name)
    {
        Live();
        string path = CreateFile(name.Split('/'));
        CreateFile("member", ".DS_Store");
        _disk.CreateDirectory(Path.Combine(StorageWorld.Root, "member.etcdutl"));
        using NodeStorage storage = Open();
        Assert.Single(storage.Recovered.Entries);
        Assert.Equal([Path.Combine(name.Split('/'))], storage.ListForeignFiles());
        Assert.True(_disk.FileExists(path));
    }

    [Theory]
    [InlineData("lost+found/1")]
    [InlineData(".snapshot/hourly.0")]
    [InlineData("System Volume Information/1")]
    [InlineData("member_id")]
    [InlineData("member.old/META")]
    [InlineData("member/lost+found/1")]
    [InlineData("nightly.db.gz")]
    [InlineData("audit.log")]
    public void A_new_member_starts_beside_the_usual_files_of_a_volume(string name)
    {
        CreateFile(name.Split('/'));
        Live();
        using NodeStorage storage = Open();
        Assert.Single(storage.Recovered.Entries);
    }

    [Theory]
    [InlineData("META", "create a 'member' folder")]
    [InlineData("default.etcd/member/META", "it holds 'default.etcd'")]
    [InlineData("member/list.txt", "it holds 'list.txt'")]
    [InlineData("restoring/LOCK", "a restore into this directory")]
    public void No_empty_member_is_founded_in_a_directory_that_suggests_a_mistake(string name, string message)
    {
        CreateFile(name.Split('/'));
        Assert.Contains(message, Assert.Throws<StorageException>(Open).Message, StringComparison.Ordinal);
        Assert.Single(_disk.Files());
    }

    [Fact]
    public void No_empty_member_is_founded_below_the_data_of_another()
    {
        string inner = Path.Combine(StorageWorld.Root, "data");
        ForeignFiles.ThrowIfBesideOtherData(_disk, inner);
        Live();
        StorageException refusal = Assert.Throws<StorageException>(() => ForeignFiles.ThrowIfBesideOtherData(_disk, inner + "/"));
        Assert.Contains("move the 'member' folder into this directory", refusal.Message, StringComparison.Ordinal);

        CreateFile("data", "member", "META");
        ForeignFiles.ThrowIfBesideOtherData(_disk, inner);
    }

    [Theory]
    [InlineData("member")]
    [InlineData("member/")]
    public void The_member_folder_as_a_data_directory_is_refused_with_the_right_path(string folder)
    {
        Live();
        string given = Path.Combine(StorageWorld.Root, folder);
        StorageException refusal = Assert.Throws<StorageException>(() => ForeignFiles.ThrowIfBesideOtherData(_disk, given));
        Assert.EndsWith($"Use --data-dir {Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(given))}", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_member_that_is_being_replaced_starts_below_other_data()
    {
        string inner = Path.Combine(StorageWorld.Root, "data");
        Live();
        CreateFile("data", "member.unused-1", "META");
        Assert.Throws<StorageException>(() => ForeignFiles.ThrowIfBesideOtherData(_disk, inner));

        CreateFile("data", "member.removed-2", "META");
        ForeignFiles.ThrowIfBesideOtherData(_disk, inner);
    }

    [Fact]
    public void A_link_that_Windows_refuses_is_explained() =>
        Assert.Contains("Developer Mode", LogDirectory.AdviceFor(new IOException("", unchecked((int)0x80070522))), StringComparison.Ordinal);

    [Fact]
    public void After_a_start_of_etcd_the_refusal_says_whether_the_log_is_lost()
    {
        Live();
        CreateFile("member", "snap", "db");
        Assert.Contains("WebEtcd's log and store are still there", Assert.Throws<StorageException>(Open).Message, StringComparison.Ordinal);

        _disk.Delete(_disk.Files().Single(file => file.Contains("raft.wal", StringComparison.Ordinal)));
        CreateFile("member", "wal", "0000000000000000-0000000000000000.wal");
        string message = Assert.Throws<StorageException>(Open).Message;
        Assert.Contains("has replaced its log", message, StringComparison.Ordinal);
        Assert.DoesNotContain("run etcd on it", message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_first_start_with_the_guard_makes_it_durable_and_a_start_without_leaves_it()
    {
        Live();
        string marker = Path.Combine(StorageWorld.Root, "member", "snap");
        _disk.CreateDirectory(marker);
        SimulatedDisk disk = _disk;
        foreach (bool isGuarded in new[] { true, true, false })
        {
            StorageOptions options = StorageWorld.Options with { GuardsAgainstEtcd = isGuarded };
            using (var storage = NodeStorage.Open(options, disk, TimeProvider.System, new NullObserver()))
            {
                Assert.Single(storage.Recovered.Entries);
                Assert.Empty(storage.ListForeignFiles());
            }

            disk = disk.Restart(1, CrashStyle.LoseAll);
            Assert.True(disk.FileExists(marker));
        }
    }

    [Fact]
    public void The_event_history_survives_a_start_and_unused_stores_are_deleted()
    {
        string history;
        using (NodeStorage first = Open())
        {
            first.Bootstrap(StorageWorld.Identity);
            history = first.HistoryDirectory;
        }

        string left = Path.Combine(Path.GetDirectoryName(history)!, "store-9");
        foreach (string directory in new[] { history, left })
        {
            _disk.CreateDirectory(directory);
            _disk.Open(Path.Combine(directory, "events-00000001"), DiskOpenMode.CreateNew).Dispose();
        }

        Open().Dispose();
        Assert.Equal((true, false), (_disk.FileExists(Path.Combine(history, "events-00000001")), _disk.DirectoryExists(left)));
    }

    [Fact]
    public void A_second_opener_is_told_that_the_directory_is_locked()
    {
        using NodeStorage first = Open();
        StorageException error = Assert.Throws<StorageException>(Open);
        Assert.Contains("another process", error.Message, StringComparison.Ordinal);
        Assert.EndsWith("LOCK", error.Path, StringComparison.Ordinal);
    }

    [Fact]
    public void On_the_real_file_system_the_lock_and_the_permissions_hold()
    {
        string root = Path.Combine(Path.GetTempPath(), "webetcd-lock-" + Guid.NewGuid().ToString("N"));
        try
        {
            var options = new StorageOptions { DataDirectory = root };
            using var first = NodeStorage.Open(options, new PhysicalDisk(), TimeProvider.System, new NullObserver());
            first.Bootstrap(StorageWorld.Identity);
            first.Append(new HardState(1, 1, 0), [], sync: true);
            Assert.Throws<StorageException>(() => NodeStorage.Open(options, new PhysicalDisk(), TimeProvider.System, new NullObserver()));
            if (!OperatingSystem.IsWindows())
            {
                Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute, File.GetUnixFileMode(root));
                foreach (string file in Directory.GetFiles(root, "*", SearchOption.AllDirectories))
                {
                    Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
                }
            }
        }
        finally
        {
            Directory.Delete(root, recursive: true);
        }
    }

    [Fact]
    public void Another_format_version_is_refused_by_number()
    {
        Live();
        string meta = Path.Combine(StorageWorld.Root, "member", "META");
        byte[] slot = _disk.Contents(meta)[4096..(4096 + MetaRecord.Bytes)];
        slot[8] = 77;
        BitConverter.TryWriteBytes(slot, Crc32C.Compute(slot.AsSpan(4)));
        using (IDiskFile file = _disk.Open(meta, DiskOpenMode.Existing))
        {
            file.Write(4096, slot);
        }

        StorageException error = Assert.Throws<StorageException>(Open);
        Assert.Contains("version 77", error.Message, StringComparison.Ordinal);
        Assert.Null(StorageException.FindDamage(error));
    }

    [Fact]
    public void A_log_without_META_and_a_META_without_readable_slot_are_refused()
    {
        Live();
        string meta = Path.Combine(StorageWorld.Root, "member", "META");
        _disk.FlipBit(meta, (4096 + 30) * 8);
        Assert.Contains("both records are unreadable", Assert.Throws<StorageException>(Open).Message, StringComparison.Ordinal);
        _disk.Delete(meta);
        Assert.Equal(meta, Assert.Throws<StorageException>(Open).Path);
    }

    [Fact]
    public void A_damaged_newest_slot_of_META_is_an_error_that_names_it_at_every_start()
    {
        int errors = 0;
        for (int slot = 0; slot < 2; slot++)
        {
            var world = new StorageWorld(45);
            world.LiveUntilCrash(60);
            world.Storage!.Dispose();
            string meta = Path.Combine(StorageWorld.Root, "member", "META");
            world.Disk.FlipBit(meta, ((slot * 4096) + 20) * 8);
            for (int start = 0; start < 2; start++)
            {
                if (Record.Exception(() => NodeStorage.Open(StorageWorld.Options, world.Disk, TimeProvider.System, new NullObserver()).Dispose()) is { } error)
                {
                    Assert.Equal((meta, slot * 4096L), (Assert.IsType<StorageException>(error).Path, ((StorageException)error).Offset));
                    errors++;
                }
            }
        }

        Assert.Equal(2, errors);
    }

    [Fact]
    public void Damage_anywhere_in_the_tables_of_a_checkpoint_is_an_error()
    {
        var world = new StorageWorld(45);
        world.LiveUntilCrash(60);
        world.Storage!.Dispose();
        string tables = world.Disk.Files().Single(file => file.Contains("tables-", StringComparison.Ordinal));
        for (long bit = 0; bit < world.Disk.Contents(tables).Length * 8; bit += 13)
        {
            world.Disk.FlipBit(tables, bit);
            StorageException error = Assert.Throws<StorageException>(() => NodeStorage.Open(StorageWorld.Options, world.Disk, TimeProvider.System, new NullObserver()));
            Assert.Equal(tables, error.Path);
            world.Disk.FlipBit(tables, bit);
        }
    }

    [Fact]
    public void A_damaged_log_stops_the_start_with_file_and_offset()
    {
        Live();
        string log = _disk.Files().First(file => file.Contains("raft.wal", StringComparison.Ordinal));
        _disk.FlipBit(log, 70 * 8);
        StorageException error = Assert.Throws<StorageException>(Open);
        Assert.Equal(log, error.Path);
        Assert.NotNull(error.Offset);
        Assert.NotNull(StorageException.FindDamage(error));
    }

    [Fact]
    public void A_record_of_the_log_in_a_newer_format_is_no_damage()
    {
        Live();
        string log = _disk.Files().First(file => file.Contains("raft.wal", StringComparison.Ordinal));
        long address = WalPosition.Start.Address;
        Span<byte> record = _disk.Contents(log).AsSpan((int)address);
        Span<byte> frame = record.Slice(WalFrame.PrefixBytes, BitConverter.ToInt32(record));
        frame[15]++;
        BitConverter.TryWriteBytes(frame[4..], Crc32C.Compute(frame[8..], Crc32C.Compute(frame[..4])));
        using (IDiskFile file = _disk.Open(log, DiskOpenMode.Existing))
        {
            file.Write(address + WalFrame.PrefixBytes, frame);
        }

        StorageException error = Assert.Throws<StorageException>(Open);
        Assert.Contains("a newer version may have written it", error.Message, StringComparison.Ordinal);
        Assert.Null(StorageException.FindDamage(error));
    }

    [Fact]
    public void The_identities_of_directories_outlive_crashes_and_a_damaged_slot()
    {
        string meta = Path.Combine(StorageWorld.Root, "member", "META");
        Live();
        var known = new DirectoryIdentities(7, new Dictionary<ulong, ulong> { [1] = 11, [2] = 22 });
        using (NodeStorage storage = Open())
        {
            Assert.Equal(0ul, storage.Identities.Own);
            storage.Remember(DirectoryIdentities.None with { Own = 7 });
            storage.Remember(known);
        }

        SimulatedDisk disk = _disk.Restart(1, CrashStyle.LoseAll);
        for (int slot = 2; slot < 4; slot++)
        {
            using (var storage = NodeStorage.Open(StorageWorld.Options, disk, TimeProvider.System, new NullObserver()))
            {
                Assert.Equal(known.Own, storage.Identities.Own);
                Assert.Equal(known.Others, storage.Identities.Others);
            }

            // The start has written both slots, so either one is enough.
            disk.FlipBit(meta, ((slot * 4096) + 20) * 8);
        }
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void An_identity_that_was_written_only_once_outlives_a_damaged_slot(int slot)
    {
        Live();
        using (NodeStorage first = Open())
        {
            first.Remember(DirectoryIdentities.None with { Own = 7 });
        }

        SimulatedDisk disk = _disk.Restart(1, CrashStyle.LoseAll);
        disk.FlipBit(Path.Combine(StorageWorld.Root, "member", "META"), ((slot * 4096) + 20) * 8);

        using var storage = NodeStorage.Open(StorageWorld.Options, disk, TimeProvider.System, new NullObserver());
        Assert.Equal(7ul, storage.Identities.Own);
    }

    [Fact]
    public void The_directory_ids_of_the_largest_number_of_members_are_stored()
    {
        Live();
        var others = Enumerable.Range(1, DirectoryIdentities.MaxOthers).ToDictionary(id => (ulong)id, id => ulong.MaxValue - (ulong)id);
        using (NodeStorage storage = Open())
        {
            storage.Remember(new DirectoryIdentities(1, others));
        }

        using NodeStorage again = Open();
        Assert.Equal(others, again.Identities.Others);
    }

    private string CreateFile(params string[] names)
    {
        string path = Path.Combine([StorageWorld.Root, .. names]);
        _disk.CreateDirectory(Path.GetDirectoryName(path)!);
        _disk.Open(path, DiskOpenMode.CreateNew).Dispose();
        return path;
    }

    private void Live()
    {
        using NodeStorage storage = Open();
        storage.Bootstrap(StorageWorld.Identity);
        storage.Append(new HardState(1, 1, 0), [new Entry(1, 1, EntryType.Normal, new byte[100])], sync: true);
    }

    private NodeStorage Open() => StorageWorld.OpenOn(_disk);
}
