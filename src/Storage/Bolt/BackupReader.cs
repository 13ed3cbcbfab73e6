using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Microsoft.Win32.SafeHandles;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Limits;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Storage.Bolt;

/// <summary>
/// Reads a backup that etcd or this program wrote. Damage throws a <see cref="StorageException"/> with the file's path. It does not check the hash at the end
/// of the file; see <see cref="BackupHash"/>.
/// </summary>
public sealed class BackupReader
{
    private readonly IDiskFile _file;
    private readonly BoltFileReader _boltFile;

    /// <param name="maxBufferBytes">Limit for each buffer of <see cref="CurrentRevision"/> and <see cref="History"/>.</param>
    public BackupReader(IDiskFile file, long maxBufferBytes = long.MaxValue)
    {
        ArgumentNullException.ThrowIfNull(file);
        _file = file;
        _boltFile = new BoltFileReader(file, maxBufferBytes);
        if (!_boltFile.Buckets.Contains(BackupSchema.Key))
        {
            throw new StorageException("is not a backup of etcd: it has no bucket 'key'", file.Path);
        }
    }

    /// <summary>The names of users and roles that <see cref="Tables"/> has had to change. Empty before that call.</summary>
    public IReadOnlyList<ChangedName> ChangedNames { get; private set; } = [];

    /// <summary>The last revision of the history, or that of the last compaction if it is higher. Reads no leases and no users.</summary>
    public long CurrentRevision()
    {
        IReadOnlyDictionary<string, byte[]> meta = _boltFile.ReadSmall(BackupSchema.Meta);
        long compacted = Math.Max(CompactRevision(meta, BackupSchema.ScheduledCompact), CompactRevision(meta, BackupSchema.FinishedCompact));
        return Math.Max(1, Math.Max(LastRevision(), compacted));
    }

    /// <summary>
    /// The tables for the state machine: all state except the history. Applied index and term are missing, because they belong to another log.
    /// </summary>
    public StateTables Tables()
    {
        try
        {
            return ReadTables();
        }
        catch (Exception e) when (e is InvalidProtocolBufferException or JsonException or InvalidOperationException or KeyNotFoundException or FormatException)
        {
            throw new StorageException($"is damaged: {e.Message}", _file.Path, inner: e);
        }
    }

    /// <summary>The records of the history, ordered by revision.</summary>
    /// <param name="raftIndex">Index of the log entry that the records are assigned to.</param>
    public IEnumerable<RevisionRecord> History(ulong raftIndex)
    {
        foreach (BoltElement element in _boltFile.Read(BackupSchema.Key))
        {
            (Revision revision, bool isTombstone) = ParseRevision(element);
            KeyValue keyValue = ParseKeyValue(element, revision);

            // etcdutl marks a revision that it has increased with a record without a key.
            if (keyValue.Key.IsEmpty)
            {
                continue;
            }

            if (isTombstone)
            {
                keyValue = new KeyValue { Key = keyValue.Key, ModRevision = revision.Main };
            }

            yield return new RevisionRecord(revision, raftIndex, isTombstone, keyValue);
        }
    }

    /// <summary>The last revision to which etcdutl has raised the history; 0 for none. <see cref="History"/> leaves out its record.</summary>
    /// <param name="compactedRevision">The last compaction. etcdutl marks the raised revision as compacted, so later records are not read.</param>
    public long RaisedRevision(long compactedRevision) => _boltFile.Read(BackupSchema.Key)
        .TakeWhile(element => ParseRevision(element).Revision.Main <= compactedRevision)
        .Where(static element => element.Value.IsEmpty)
        .Select(element => ParseRevision(element).Revision.Main)
        .LastOrDefault();

    /// <summary>Blocks with the times and origins of the revisions, in order. Backups of etcd contain no such blocks.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> Origins() => _boltFile.Read(BackupSchema.Origins).Select(block => OriginBackup.IsIntact(block.Value.Span)
        ? block.Value
        : throw new StorageException("is damaged: the times and origins of its revisions cannot be read", _file.Path));

    /// <summary>Counts the pairs and hashes the content, with the same results as etcdutl.</summary>
    public BackupSummary Summarize()
    {
        uint hash = 0;
        long revision = 0;
        long pairs = 0;
        foreach (string bucket in _boltFile.Buckets)
        {
            hash = Crc32C.Compute(Encoding.UTF8.GetBytes(bucket), hash);
            foreach (BoltElement element in _boltFile.Read(bucket))
            {
                hash = Crc32C.Compute(element.Key.Span, hash);
                hash = Crc32C.Compute(element.Value.Span, hash);
                revision = bucket == BackupSchema.Key ? ParseRevision(element).Revision.Main : revision;
                pairs++;
            }
        }

        return new BackupSummary(hash, revision, pairs, _boltFile.PagesBytes);
    }

    /// <summary>The revision of the last record; 0 for a backup without records.</summary>
    private long LastRevision() => _boltFile.Read(BackupSchema.Key, isReversed: true).Select(element => ParseRevision(element).Revision.Main).FirstOrDefault();

    private StateTables ReadTables()
    {
        IReadOnlyDictionary<string, byte[]> meta = _boltFile.ReadSmall(BackupSchema.Meta);
        IReadOnlyDictionary<string, byte[]> cluster = _boltFile.ReadSmall(BackupSchema.Cluster);
        long scheduled = CompactRevision(meta, BackupSchema.ScheduledCompact);
        long finished = CompactRevision(meta, BackupSchema.FinishedCompact);
        scheduled = Math.Max(scheduled, finished);
        var tables = new StateTables { Format = 1, CurrentRevision = CurrentRevision() };
        if (scheduled > 0)
        {
            tables.ScheduledCompactRevision = scheduled;
        }

        if (finished > 0)
        {
            tables.FinishedCompactRevision = finished;
        }

        tables.Leases.AddRange(_boltFile.Read(BackupSchema.Lease).Select(lease => LeaseRow.Parser.ParseFrom(lease.Value.Span)));
        tables.Alarms.AddRange(_boltFile.Read(BackupSchema.Alarm).Select(alarm => AlarmMember.Parser.ParseFrom(alarm.Key.Span)));
        tables.Members.AddRange(_boltFile.ReadSmall(BackupSchema.Members).Values.Select(BackupJson.ReadMember));
        tables.ClusterVersion = cluster.TryGetValue(BackupSchema.ClusterVersion, out byte[]? version) ? Encoding.UTF8.GetString(version) : "";
        tables.Limits.AddRange(_boltFile.Read(BackupSchema.Limits).Select(limit => LimitRow.Parser.ParseFrom(limit.Value.Span)));
        tables.Auth = ReadAuth();
        return tables;
    }

    /// <summary>Returns null if users, roles and authentication were never changed.</summary>
    private AuthTables? ReadAuth()
    {
        IReadOnlyDictionary<string, byte[]> settings = _boltFile.ReadSmall(BackupSchema.Auth);
        var auth = new AuthTables { Enabled = settings.TryGetValue(BackupSchema.AuthEnabled, out byte[]? enabled) && enabled is [1] };
        ChangedNames = AuthNames.AddTo(
            auth,
            _boltFile.Read(BackupSchema.AuthUsers).Select(user => user.Value.ToArray()),
            _boltFile.Read(BackupSchema.AuthRoles).Select(role => role.Value.ToArray()));
        if (BackupSchema.TryReadNumber(settings.GetValueOrDefault(BackupSchema.AuthRevision), out ulong revision))
        {
            auth.Revision = revision;
        }

        // At another revision, etcd has changed users since, and a token could belong to a deleted user whose name was given again.
        IEnumerable<AuthTables> tokens = _boltFile.Read(BackupSchema.Tokens).Select(pair => AuthTables.Parser.ParseFrom(pair.Value.Span));
        auth.Tokens.AddRange(tokens.Where(saved => saved.Revision == auth.Revision).SelectMany(saved => saved.Tokens));
        return auth is { Enabled: false, Revision: <= 1, Users.Count: 0, Roles.Count: 0 } ? null : auth;
    }

    private static long CompactRevision(IReadOnlyDictionary<string, byte[]> meta, string name) =>
        meta.TryGetValue(name, out byte[]? bytes) && BackupSchema.TryReadRevision(bytes, out Revision revision, out _) ? revision.Main : -1;

    private (Revision Revision, bool IsTombstone) ParseRevision(in BoltElement element) =>
        BackupSchema.TryReadRevision(element.Key.Span, out Revision revision, out bool isTombstone)
            ? (revision, isTombstone)
            : throw new StorageException("is damaged: a key of its history is not a revision", _file.Path);

    private KeyValue ParseKeyValue(in BoltElement element, Revision revision)
    {
        try
        {
            return KeyValue.Parser.ParseFrom(element.Value.Span);
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new StorageException($"is damaged: the record of revision {revision} cannot be read", _file.Path, inner: e);
        }
    }
}

/// <summary>The output of <c>etcdutl snapshot status</c>.</summary>
/// <param name="Hash">CRC-32C of the names of the buckets and all their pairs.</param>
/// <param name="TotalKeys">Number of pairs in all buckets.</param>
/// <param name="TotalSize">Bytes of all pages.</param>
public sealed record BackupSummary(uint Hash, long Revision, long TotalKeys, long TotalSize);

/// <summary>A backup file, opened for reading.</summary>
public sealed class BackupFile : IDiskFile
{
    private readonly SafeFileHandle _handle;

    private BackupFile(string path, SafeFileHandle handle)
    {
        Path = path;
        _handle = handle;
        Length = RandomAccess.GetLength(handle);
    }

    public string Path { get; }

    public long Length { get; }

    /// <exception cref="StorageException">The file cannot be read.</exception>
    public static BackupFile Open(string path)
    {
        try
        {
            return new BackupFile(path, File.OpenHandle(path, share: PhysicalDisk.Sharing));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new StorageException($"cannot be opened: {e.Message}", path, inner: e);
        }
    }

    public int Read(long offset, Span<byte> buffer)
    {
        int total = 0;
        while (total < buffer.Length && RandomAccess.Read(_handle, buffer[total..], offset + total) is > 0 and int read)
        {
            total += read;
        }

        return total;
    }

    public void Write(long offset, ReadOnlySpan<byte> data) => throw new NotSupportedException();

    public void SetLength(long length) => throw new NotSupportedException();

    public void Sync() => throw new NotSupportedException();

    public void Dispose() => _handle.Dispose();
}
