using WebEtcd.Storage.Disk;

namespace WebEtcd.Storage.DataDirectory;

/// <summary>What can still be read of a data directory that cannot be opened. It holds the directory's lock, and changes nothing.</summary>
public sealed class DamagedDirectory : IDisposable
{
    private readonly IDisk _disk;
    private readonly DirectoryLayout _layout;
    private readonly IDisposable _lock;

    /// <exception cref="StorageException">Another process uses the directory.</exception>
    public DamagedDirectory(IDisk disk, string dataDirectory)
    {
        ArgumentNullException.ThrowIfNull(disk);
        _disk = disk;
        _layout = new DirectoryLayout(disk, dataDirectory);
        _lock = disk.Lock(_layout.LockFile);
        try
        {
            JoinNote = new JoinFile(disk, _layout).TryRead(out StorageException? joinProblem);
            Mark = new DamageMark(disk, dataDirectory).TryRead(out StorageException? markProblem);
            AreNotesKnown = joinProblem is null && markProblem is null;
            using var meta = new MetaFile(disk, _layout.Member);
            Identity = meta.Current?.Identity;
            Identities = meta.Identities;
        }
        catch (Exception error) when (error is StorageException or IOException or UnauthorizedAccessException)
        {
            // META is the damaged file.
        }
    }

    /// <summary>Null if META cannot be read.</summary>
    public NodeIdentity? Identity { get; }

    public DirectoryIdentities Identities { get; } = DirectoryIdentities.None;

    /// <summary>False if <see cref="JoinNote"/> or <see cref="Mark"/> could not be read. Either may forbid a replacement.</summary>
    public bool AreNotesKnown { get; }

    /// <summary>The content of <see cref="JoinFile"/>.</summary>
    public ReadOnlyMemory<byte> JoinNote { get; }

    /// <summary>The content of <see cref="DamageMark"/>.</summary>
    public ReadOnlyMemory<byte> Mark { get; }

    public long FreeBytes => DiskSpace.FreeOrZero(_disk, _layout.Root);

    public void Dispose() => _lock.Dispose();
}

/// <summary>The note that damage or another history has stopped a member. It keeps the next start from serving that data. Thread-safe.</summary>
public sealed class DamageMark
{
    private const string Memory = "whether it has stopped because of damage or on another timeline than its leader, and serves that data again. "
        + "Run 'webetcd doctor' with this data directory and the other members first";

    private readonly NoteFile _file;
    private readonly Lock _gate = new();

    /// <param name="disk">The disk without the latch of the storage, which the damage has set.</param>
    internal DamageMark(IDisk disk, string root) => _file = new NoteFile(disk, new DirectoryLayout(disk, root), NoteFile.DamageName, "WEX1"u8, Memory);

    /// <inheritdoc cref="NoteFile.Read"/>
    public byte[] Read() => _file.Read();

    /// <inheritdoc cref="NoteFile.TryRead"/>
    public byte[] TryRead(out StorageException? problem) => _file.TryRead(out problem);

    /// <summary>Returns false if the disk refuses the mark.</summary>
    public bool TryWrite(ReadOnlySpan<byte> damage)
    {
        try
        {
            lock (_gate)
            {
                _file.Write(damage);
                return true;
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>Writes the mark unless the directory has a mark already. Returns whether the mark was written.</summary>
    public bool TryWriteFirst(ReadOnlySpan<byte> damage)
    {
        try
        {
            lock (_gate)
            {
                return Read().Length == 0 && TryWrite(damage);
            }
        }
        catch (Exception error) when (error is StorageException or IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    public void Clear() => TryWrite([]);
}
