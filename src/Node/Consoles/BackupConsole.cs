using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Restores;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.Storage.Bolt;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Consoles;

/// <summary>A console on a backup: restores it into the temporary directory, in a state in which nothing changes.</summary>
internal sealed class BackupConsole(OpenedBackup backup) : IConsoleService
{
    public const string WriteRefusal = "This is a backup: nothing can be changed.";

    public ConsoleSubject Current => backup;

    /// <exception cref="IOException">The backup cannot be read, or the disk is too full.</exception>
    /// <exception cref="Storage.StorageException">The backup is damaged.</exception>
    public static async Task<BackupConsole> RestoreAsync(
        ConsoleOptions options, ConsoleDirectory directory, TextWriter remarks, ConsoleProgress progress, CancellationToken cancellation)
    {
        BackupKey? key = options.SecretFile is null ? null : BackupKey.Read(options.SecretFile);
        var scratch = new ScratchFiles(new PhysicalDisk(), directory.Root);
        if (options.At is not null)
        {
            return new BackupConsole(await RestoreMomentAsync(options, key, scratch, directory, remarks, cancellation));
        }

        FoundBackup found = await BackupPlaces.FindAsync(Locate(options.Backup!), options.S3, TimeProvider.System.GetUtcNow(), cancellation);
        await SnapshotCommand.ExplainChoiceAsync(found, offersAt: true, remarks);
        await using Stream stored = await found.Place.WithPauses(remarks.WriteLine).OpenAsync(found.Name, cancellation);

        // The restore needs as much space again as an unpacked copy, so a disk that is too small shows while that copy grows.
        var reader = new StoredBackup(found.Address, key) { CheckCopy = directory.RequireSpace };
        using IDiskFile file = await reader.UnpackAsync(stored, scratch, cancellation);
        await remarks.WriteLineAsync($"{found.Address} has {Units.Bytes(file.Length)}. Copying it to {directory.Root}.", CancellationToken.None);
        directory.RequireSpace(file.Length);
        return new BackupConsole(await RestoreAsync(file, found, scratch, directory, progress, cancellation));
    }

    /// <summary>Returns the database file for etcd's data directory or a folder in it; otherwise the address itself.</summary>
    private static string Locate(string address)
    {
        string[] databases = [Path.Combine(address, "member", "snap", "db"), Path.Combine(address, "snap", "db"), Path.Combine(address, "db")];
        if (databases.FirstOrDefault(File.Exists) is not { } database)
        {
            return address;
        }

        try
        {
            File.OpenHandle(database).Dispose();
            return database;
        }
        catch (IOException error)
        {
            throw new IOException(
                $"{error.Message} If etcd runs on this directory, name its endpoint instead, or open a clone of the directory.", error);
        }
    }

    private static async Task<OpenedBackup> RestoreAsync(
        IDiskFile file, FoundBackup found, ScratchFiles scratch, ConsoleDirectory directory, ConsoleProgress progress, CancellationToken cancellation)
    {
        bool hasHash = BackupHash.IsThere(file);
        StateTables tables = new BackupReader(file).Tables();
        var request = new RestoreRequest(Bump: 0) { SkipsHashCheck = !hasHash };
        var restorer = new Restorer(found.Place, key: null, scratch, TimeProvider.System, static _ => { }) { BeforeWriting = Prepare };

        // The file is read once for its hash, and once for its records.
        using var observed = new ObservedFile(file, readBytes => progress.Report(readBytes / ((hasHash ? 2.0 : 1.0) * file.Length)), cancellation);
        RestoreResult result = await RestoreDirectory.FillAsync(
            RestoreDirectory.OptionsOfCopy(directory.DataDirectory), target => restorer.RestoreAsync(found.Name, observed, request, target, cancellation));
        return Describe(found.Address, file.Length, tables) with
        {
            IsHashVerified = hasHash,
            AsOf = TimeOf(result),
            IsAsOfLastWrite = BackupName.FindTime(found.Name) is null,
        };

        RestoredState Prepare(RestoredState state, long _)
        {
            Freeze(state.Tables, found.Address);
            return state;
        }
    }

    private static async Task<OpenedBackup> RestoreMomentAsync(
        ConsoleOptions options, BackupKey? key, ScratchFiles scratch, ConsoleDirectory directory, TextWriter remarks, CancellationToken cancellation)
    {
        string place = S3Address.IsS3(options.Backup!) ? options.Backup! : Path.GetFullPath(options.Backup!);
        var request = new RestoreRequest(SnapshotOptions.ParseMoment(options.At!), options.Chain.Trim(), Bump: 0);
        OpenedBackup? opened = null;
        var restorer = new Restorer(BackupPlaces.Open(place, options.S3), key, scratch, TimeProvider.System, remarks.WriteLine)
        {
            BeforeWriting = Prepare,
            CheckCopy = directory.RequireSpace,
        };
        RestoreResult result = await RestoreDirectory.FillAsync(
            RestoreDirectory.OptionsOfCopy(directory.DataDirectory), target => restorer.RestoreAsync(request, target, cancellation));
        await remarks.WriteLineAsync(RestoreText.DescribeState(result, request.At), CancellationToken.None);
        return opened! with { AsOf = TimeOf(result) };

        RestoredState Prepare(RestoredState state, long bytes)
        {
            remarks.WriteLine($"Copying {state.Description} to {directory.Root}. Its full backup has {Units.Bytes(bytes)}.");
            directory.RequireSpace(bytes);
            string when = state.TimeMs == 0 ? "" : $" ({BackupPosition.TextOf(state.TimeMs)})";
            opened = Describe($"{place}, {state.Description}{when}", bytes, state.Tables) with { IsHashVerified = true };
            Freeze(state.Tables, place);
            return state with { History = UntilCancelled(state.History, cancellation) };
        }
    }

    private static DateTimeOffset? TimeOf(RestoreResult result) => result.TimeMs == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(result.TimeMs);

    private static IEnumerable<T> UntilCancelled<T>(IEnumerable<T> items, CancellationToken cancellation)
    {
        foreach (T item in items)
        {
            cancellation.ThrowIfCancellationRequested();
            yield return item;
        }
    }

    private static OpenedBackup Describe(string name, long bytes, StateTables tables) => new(name, bytes)
    {
        ClusterVersion = tables.ClusterVersion,
        Members = [.. tables.Members.Select(static row => SourcePicture.MemberOf(row.Id, row.Name, row.IsLearner, row.ClientUrls))],
        Alarms = [.. tables.Alarms.Select(static alarm => new SourceAlarm(alarm.MemberID, alarm.Alarm.ToString().ToUpperInvariant()))],
        IsAuthenticationEnabled = tables.Auth is { Enabled: true },
    };

    /// <summary>The state machine of a copy refuses all changes, lets no lease expire, and is not compacted.</summary>
    private static void Freeze(StateTables tables, string address)
    {
        tables.Follow = new FollowTables { Phase = FollowTables.Types.Phase.Following, Source = address };
        tables.Auth = null;
        tables.Alarms.Clear();
        tables.Limits.Clear();
    }

    /// <summary>Gives a restore its progress and its cancellation. Does not own the file.</summary>
    private sealed class ObservedFile(IDiskFile file, Action<long> report, CancellationToken cancellation) : IDiskFile
    {
        private long _readBytes;

        public string Path => file.Path;

        public long Length => file.Length;

        public PathMatch CompareWithPath() => PathMatch.Unknown;

        public int Read(long offset, Span<byte> buffer)
        {
            cancellation.ThrowIfCancellationRequested();
            int length = file.Read(offset, buffer);
            _readBytes += length;
            report(_readBytes);
            return length;
        }

        public bool IsMissingInCache(long offset, int length) => false;

        /// <summary>Every read must pass <see cref="Read"/>, which counts it.</summary>
        public bool TryReadUncached(long offset, Span<byte> buffer) => false;

        public bool TryReadMany(ReadOnlySpan<FileRead> reads, Span<byte> buffer) => false;

        public void Write(long offset, ReadOnlySpan<byte> data) => throw new NotSupportedException();

        public bool TryWrite(long offset, ReadOnlySpan<byte> data) => throw new NotSupportedException();

        public bool TryWriteWithReserve(long offset, ReadOnlySpan<byte> data) => throw new NotSupportedException();

        public void SetLength(long length) => throw new NotSupportedException();

        public void Allocate(long length) => throw new NotSupportedException();

        public bool TryFree(long offset, long length) => false;

        public void Sync() => throw new NotSupportedException();

        public void StartWriting(long offset, long length)
        {
        }

        public void WaitForWriting(long offset, long length)
        {
        }

        public void DropCache()
        {
        }

        public void Dispose()
        {
        }
    }
}
