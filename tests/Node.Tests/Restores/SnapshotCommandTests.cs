using System.Formats.Tar;
using System.IO.Compression;
using System.IO.Pipelines;
using System.Reflection;
using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Restores;
using WebEtcd.Node.Tests.Backups;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Storage.Bolt;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Disk;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Node.Tests.Restores;

/// <summary>The command with the directories and the compressed files that it meets on real machines.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class SnapshotCommandTests : IDisposable
{
    private static readonly Lazy<Task<byte[]>> Backup = new(SaveAsync);
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("webetcd-snapshot-");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private string Data => PathOf("data");

    public void Dispose() => _root.Delete(recursive: true);

    [Theory]
    [InlineData("lost+found")]
    [InlineData(".snapshot")]
    [InlineData("member")]
    [InlineData("member.old")]
    [InlineData("restoring/member/store-1")]
    public async Task A_volume_is_filled_also_from_a_backup_that_lies_in_it(string folder)
    {
        Directory.CreateDirectory(Path.Combine(Data, folder));
        await SucceedAsync("restore", Write("data/nightly.db.gz", Gzip(await Backup.Value)), "--data-dir", Data);
        string[] others = [.. new PhysicalDisk().List(Data).Except([folder, "member"])];
        Assert.Equal(["nightly.db.gz"], others);
        Assert.True(File.Exists(Path.Combine(Data, "member", "snap")));
        await AssertRestoredAsync(Data);
    }

    [Theory]
    [InlineData("data/fast")]
    [InlineData("data/member/wal")]
    [InlineData("fast")]
    public async Task The_log_may_lie_inside_or_outside_the_data_directory(string log)
    {
        SymbolicLinks.SkipUnlessAllowed();
        await SucceedAsync("restore", Write("a.db", await Backup.Value), "--data-dir", Data, "--wal-dir", PathOf(log));
        Assert.NotEmpty(Directory.GetFiles(PathOf(log), "raft.wal.*"));
        await AssertRestoredAsync(Data);
    }

    [Theory]
    [InlineData(8192, "cut short")]
    [InlineData(8292, "cut short")]
    [InlineData(-10, "cut short")]
    [InlineData(-32, "--skip-hash-check")]
    public async Task Only_a_whole_database_gets_the_advice_to_skip_the_hash_check(int end, string expected)
    {
        byte[] backup = await Backup.Value;

        string error = await FailAsync("restore", Write("a.db", backup[..(end > 0 ? end : backup.Length + end)]), "--data-dir", Data);

        Assert.Contains(expected, error, StringComparison.Ordinal);
        Assert.Equal(end == -32, error.Contains("--skip-hash-check", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Damaged_origins_are_refused_with_the_name_of_the_file()
    {
        byte[] backup = [.. await Backup.Value];
        using (var file = BackupFile.Open(Write("good.db", backup)))
        {
            // The block ends with its entries.
            byte[] block = new BackupReader(file).Origins().Single().ToArray();
            backup[backup.AsSpan().IndexOf(block) + block.Length - 1] |= 0x83;
        }

        string error = await FailAsync("restore", Write("bad.db", backup), "--data-dir", Data, "--skip-hash-check");

        Assert.Matches("bad.db.* is damaged: the times and origins", error);
    }

    [Fact]
    public async Task A_second_copy_is_dated_by_its_name_and_a_side_file_is_ignored()
    {
        Write("place/n1-20200102T000000Z.db", await Backup.Value);
        Write("place/._n1-20200103T000000Z.db", [0]);
        Write("place/clusters/._member-1.00000001.json", [0]);
        string copy = Write("place/n1-20200101T000000Z (1).db", await Backup.Value);

        Assert.Contains("n1-20200102T000000Z.db.", await SucceedAsync("status", PathOf("place")), StringComparison.Ordinal);
        Assert.Empty((await PlaceListing.ReadAsync(new DirectoryPlace(PathOf("place")), DateTimeOffset.UtcNow, Cancellation)).UnusableNotes);
        Assert.Contains("2020-01-01", await SucceedAsync("restore", copy, "--data-dir", Data), StringComparison.Ordinal);
        Assert.Null(BackupName.TimeOfOwn(Path.GetFileName(copy), ["n1-"]));
        Assert.False(BackupName.IsSideFile(BackupName.PrefixesOf("._n1", [])[0]));
    }

    [Fact]
    public async Task A_link_is_followed_and_stays_a_link()
    {
        SymbolicLinks.SkipUnlessAllowed();
        string file = Write("a.db", await Backup.Value);
        Directory.CreateSymbolicLink(Data, PathOf("disk"));
        Assert.Contains("is a link to", await FailAsync("restore", file, "--data-dir", Data), StringComparison.Ordinal);

        Directory.CreateDirectory(PathOf("disk"));
        await SucceedAsync("restore", file, "--data-dir", Data);
        Assert.NotNull(new DirectoryInfo(Data).LinkTarget);
        await AssertRestoredAsync(PathOf("disk"));
    }

    [Theory]
    [InlineData("thesis.doc")]
    [InlineData("member/META")]
    public async Task A_directory_with_other_content_is_refused_and_left_alone(string name)
    {
        string other = Write("data/" + name, [1]);
        Assert.Contains("not empty", await FailAsync("restore", Write("a.db", await Backup.Value), "--data-dir", Data), StringComparison.Ordinal);
        Assert.Equal([other], Directory.GetFiles(Data, "*", SearchOption.AllDirectories));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_failed_restore_leaves_the_directory_as_it_was(bool exists)
    {
        if (exists)
        {
            Directory.CreateDirectory(Data);
        }

        Write("log/notes.txt", [1]);
        await FailAsync("restore", Write("a.db", await Backup.Value), "--data-dir", Data, "--wal-dir", PathOf("log"));
        Assert.Equal(exists ? [] : null, Directory.Exists(Data) ? Directory.GetFileSystemEntries(Data) : null);
    }

    [Fact]
    public void A_restore_is_complete_only_when_its_last_rename_is_durable()
    {
        IDisk disk = DispatchProxy.Create<IDisk, CallRecorder>();
        var recorder = (CallRecorder)disk;
        using var restore = new RestoreDirectory(Data, logDirectory: null, disk);
        restore.Begin();
        Write("data/restoring/member/META", [1]);
        recorder.Calls.Clear();
        recorder.FailingCall = nameof(IDisk.SyncDirectory);

        Assert.Throws<IOException>(restore.Commit);

        // The failed sync has ended the commit, so the rename came before it.
        Assert.Equal([$"SyncDirectory {Data}"], recorder.Calls);
        Assert.True(File.Exists(PathOf("data/member/META")));
    }

    [Fact]
    public async Task A_second_restore_does_not_disturb_a_running_one()
    {
        using var running = new RestoreDirectory(Data, logDirectory: null, new PhysicalDisk());
        running.Begin();
        string written = Write("data/restoring/member/META", [1]);
        string errors = await FailAsync("restore", Write("a.db", await Backup.Value), "--data-dir", Data);
        Assert.Contains("another process", errors, StringComparison.Ordinal);
        Assert.True(File.Exists(written));
    }

    [Theory]
    [InlineData("gzip")]
    [InlineData("gzip in two parts")]
    [InlineData("zip")]
    [InlineData("zip in gzip")]
    public async Task Every_action_unpacks_a_compressed_backup(string packing)
    {
        byte[] backup = await Backup.Value;
        string file = Write("packed", packing switch
        {
            "gzip" => Gzip(backup),
            "gzip in two parts" => [.. Gzip(backup[..1000]), .. Gzip(backup[1000..])],
            "zip" => Zip("{}"u8.ToArray(), backup),
            _ => Gzip(Zip(backup)),
        });
        Assert.Equal(await SucceedAsync("status", Write("a.db", backup)), await SucceedAsync("status", file));
        await SucceedAsync("download", file, PathOf("b.db"));
        Assert.Equal(backup, await File.ReadAllBytesAsync(PathOf("b.db"), Cancellation));
        await SucceedAsync("restore", file, "--data-dir", Data);
        await AssertRestoredAsync(Data);
    }

    [Fact]
    public async Task An_encrypted_backup_is_unpacked_before_it_is_decrypted()
    {
        byte[] backup = await Backup.Value;
        string keyFile = Write("key", [.. Enumerable.Repeat((byte)'k', 40)]);
        using MemoryStream encrypted = new();
        ReadOnlyMemory<byte>[] parts = [backup];
        await foreach (ReadOnlyMemory<byte> part in BackupEncryption.EncryptAsync(parts.ToAsyncEnumerable(), BackupKey.Read(keyFile), Cancellation))
        {
            encrypted.Write(part.Span);
        }

        string file = Write("a.db.enc.gz", Gzip(encrypted.ToArray()));
        Assert.Contains("--key-file", await FailAsync("status", file), StringComparison.Ordinal);
        Assert.Equal(await SucceedAsync("status", Write("a.db", backup)), await SucceedAsync("status", file, "--key-file", keyFile));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_download_or_a_pipe_is_read_without_seeking(bool isZip)
    {
        byte[] backup = await Backup.Value;
        await using Stream stored = PipeReader.Create(new MemoryStream(isZip ? Zip(backup) : backup)).AsStream();
        using MemoryStream content = new();
        using (var packed = new PackedBackup("pipe", new ScratchFiles(new PhysicalDisk(), _root.FullName)))
        {
            await (await packed.OpenAsync(stored, Cancellation)).CopyToAsync(content, Cancellation);
        }

        Assert.Equal(backup, content.ToArray());
        Assert.Empty(_root.GetFiles());
    }

    [Theory]
    [InlineData("28B52FFD", "compressed with zstd")]
    [InlineData("FD377A585A00", "compressed with xz")]
    [InlineData("425A6839", "compressed with bzip2")]
    [InlineData("04224D18", "compressed with lz4")]
    [InlineData("1F8B08FFFFFFFFFFFFFF", "cannot be unpacked")]
    [InlineData("504B0304", "cannot be unpacked")]
    [InlineData("tar", "tar archive")]
    [InlineData("tar.gz", "tar archive")]
    [InlineData("cut gzip", "is incomplete")]
    [InlineData("gzip of zeros", "does not contain a backup")]
    [InlineData("zip of two", "with 2 backups")]
    [InlineData("zip of none", "with 0 backups")]
    [InlineData("zip with a large directory", "too many files")]
    public async Task Every_action_names_what_it_cannot_unpack(string kind, string message)
    {
        byte[] backup = await Backup.Value;
        string file = Write("a.db", kind switch
        {
            "tar" => Tar(backup),
            "tar.gz" => Gzip(Tar(backup)),
            "cut gzip" => Gzip(backup, CompressionLevel.NoCompression)[..3000],
            "gzip of zeros" => Gzip(new byte[1 << 20]),
            "zip of two" => Zip(backup, backup),
            "zip of none" => Zip([1, 2]),
            "zip with a large directory" => ZipOfLongNames(),
            _ => [.. Convert.FromHexString(kind), .. new byte[1000]],
        });
        Assert.Contains(message, await FailAsync("status", file), StringComparison.Ordinal);
        Assert.Contains(message, await FailAsync("restore", file, "--data-dir", Data), StringComparison.Ordinal);
        Assert.Contains(message, await FailAsync("download", file, PathOf("b.db"), "--skip-hash-check"), StringComparison.Ordinal);
        Assert.Equal([file], Directory.GetFileSystemEntries(_root.FullName));
    }

    [Fact]
    public async Task A_download_to_a_directory_asks_for_a_file() =>
        Assert.Contains("name the file", await FailAsync("download", Write("a.db", await Backup.Value), _root.FullName), StringComparison.Ordinal);

    private static async Task<byte[]> SaveAsync()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        await node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes("colour"), Value = AuthNode.Bytes("blue") }, CallContext.None);
        using MemoryStream file = new();
        await foreach (SnapshotResponse part in node.Get<IMaintenanceService>().SnapshotAsync(new SnapshotRequest(), CallContext.None))
        {
            part.Blob.WriteTo(file);
        }

        return file.ToArray();
    }

    private static async Task AssertRestoredAsync(string directory)
    {
        await using AuthNode node = await AuthNode.StartAsync(directory, []);
        RangeResponse found = await node.Keys.RangeAsync(new RangeRequest { Key = AuthNode.Bytes("colour") }, CallContext.None);
        Assert.Equal("blue", Assert.Single(found.Kvs).Value.ToStringUtf8());
    }

    private static Task<string> SucceedAsync(params string[] arguments) => RunAsync(0, arguments);

    private static Task<string> FailAsync(params string[] arguments) => RunAsync(1, arguments);

    private static async Task<string> RunAsync(int expectedCode, string[] arguments)
    {
        await using StringWriter text = new();
        int code = await SnapshotCommand.RunAsync(arguments, text, text);
        Assert.True(code == expectedCode, $"exit code {code}: {text}");
        return text.ToString();
    }

    private static byte[] Gzip(byte[] content, CompressionLevel level = CompressionLevel.Fastest)
    {
        using MemoryStream file = new();
        using (var gzip = new GZipStream(file, level))
        {
            gzip.Write(content);
        }

        return file.ToArray();
    }

    private static byte[] Zip(params byte[][] contents)
    {
        using MemoryStream file = new();
        using (var zip = new ZipArchive(file, ZipArchiveMode.Create))
        {
            zip.CreateEntry("backup/");
            using (Stream attributes = zip.CreateEntry("__MACOSX/backup/._1").Open())
            {
                attributes.Write("\0\u0005\u0016\a\0\u0002\0\0Mac OS X        "u8);
            }

            foreach ((int number, byte[] content) in contents.Index())
            {
                using Stream entry = zip.CreateEntry($"backup/{number}").Open();
                entry.Write(content);
            }
        }

        return file.ToArray();
    }

    private static byte[] ZipOfLongNames()
    {
        using MemoryStream file = new();
        using (var zip = new ZipArchive(file, ZipArchiveMode.Create))
        {
            for (int i = 0; i < 600; i++)
            {
                zip.CreateEntry($"{i}".PadRight(2000, 'x'));
            }
        }

        return file.ToArray();
    }

    private static byte[] Tar(byte[] content)
    {
        using MemoryStream file = new();
        using (var tar = new TarWriter(file))
        {
            tar.WriteEntry(new GnuTarEntry(TarEntryType.RegularFile, "a.db") { DataStream = new MemoryStream(content) });
        }

        return file.ToArray();
    }

    private string PathOf(string name) => Path.GetFullPath(name, _root.FullName);

    private string Write(string name, byte[] content)
    {
        string path = PathOf(name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllBytes(path, content);
        return path;
    }
}
