namespace WebEtcd.Storage.Disk;

/// <summary>How <see cref="IDisk.Open"/> treats existing and missing files.</summary>
public enum DiskOpenMode
{
    /// <summary>The file must exist.</summary>
    Existing,

    /// <summary>The file must not exist. Its name is durable after <see cref="IDisk.SyncDirectory"/>.</summary>
    CreateNew,

    /// <summary>The file is created if it does not exist.</summary>
    OpenOrCreate,
}

/// <summary>
/// The file system, as the storage uses it; tests replace it by a simulated disk. All calls are synchronous and thread-safe, and failures are
/// <see cref="IOException"/>s. Creations, renames and deletions of files are durable only after <see cref="SyncDirectory"/>.
/// </summary>
/// <remarks>A wrapper of a disk or a file declares every method, because a default body would hide the layer below it. A test checks that.</remarks>
public interface IDisk
{
    /// <summary>Opens a file for reading and writing. Created files are readable and writable by their owner only.</summary>
    IDiskFile Open(string path, DiskOpenMode mode);

    /// <summary>Opens an existing file that will only be read, so its file system may be read-only.</summary>
    IDiskFile OpenToRead(string path) => Open(path, DiskOpenMode.Existing);

    /// <summary>Creates a file that can wait. Returns null if the disk lacks space or inodes, even after a reserve has freed its space.</summary>
    /// <param name="holdsWrites">True if data waits in memory for this file. The disk then counts as full until the file exists.</param>
    IDiskFile? TryOpenWithReserve(string path, DiskOpenMode mode, bool holdsWrites = false) => Open(path, mode);

    /// <summary>Opens a directory. Returns null if this disk has no handles of directories, or if the directory cannot be opened.</summary>
    IDiskDirectory? OpenDirectory(string path) => null;

    bool FileExists(string path);

    bool DirectoryExists(string path);

    /// <summary>Names of the files and directories in a directory, sorted, without its path.</summary>
    IReadOnlyList<string> List(string directory);

    /// <summary>Creates a directory and its parents if they do not exist. Only the owner can access created directories.</summary>
    void CreateDirectory(string path);

    /// <summary>Renames a file within its directory and replaces an existing file.</summary>
    void Rename(string from, string to);

    void Delete(string path);

    /// <summary>Deletes an empty directory.</summary>
    void DeleteDirectory(string path);

    /// <summary>Makes creations, renames and deletions in a directory durable.</summary>
    void SyncDirectory(string path);

    /// <summary>
    /// Takes an exclusive lock until it is disposed or the process ends. Throws <see cref="StorageException"/> if another process holds the lock.
    /// </summary>
    IDisposable Lock(string path);

    /// <summary>Free bytes in the file system of a path.</summary>
    long FreeBytes(string path);
}

/// <summary>A range of a file, and its place in a buffer.</summary>
public readonly record struct FileRead(long Offset, int Length, int BufferStart)
{
    /// <summary>The most ranges of one <see cref="IDiskFile.TryReadMany"/>.</summary>
    public const int MaxCount = 256;
}

/// <summary>An open file. Calls are synchronous; reads and writes of different ranges may run in parallel.</summary>
public interface IDiskFile : IDisposable
{
    string Path { get; }

    /// <summary>Length in bytes.</summary>
    long Length { get; }

    /// <summary>Whether <see cref="Path"/> still leads to this file.</summary>
    PathMatch CompareWithPath() => PathMatch.Unknown;

    /// <summary>Reads from an offset. Returns fewer bytes than requested only at the end of the file.</summary>
    int Read(long offset, Span<byte> buffer);

    /// <summary>True if a sample of a range is not in the page cache; false if it is, or if the system does not report this. Never throws.</summary>
    bool IsMissingInCache(long offset, int length) => false;

    /// <summary>
    /// Fills the buffer without the page cache, so that a scan neither evicts other data nor spends time on filling the cache. Never throws: after false, call
    /// <see cref="Read"/>, which reports failures.
    /// </summary>
    bool TryReadUncached(long offset, Span<byte> buffer) => false;

    /// <summary>Reads several ranges at once. After false, call <see cref="Read"/> for each, which reports failures.</summary>
    bool TryReadMany(ReadOnlySpan<FileRead> reads, Span<byte> buffer) => false;

    /// <summary>Writes all bytes at an offset, and extends the file if necessary. The bytes are durable after <see cref="Sync"/>.</summary>
    void Write(long offset, ReadOnlySpan<byte> data);

    /// <summary>Writes optional data. Returns false if the disk is full; part of the data may have been written.</summary>
    bool TryWrite(long offset, ReadOnlySpan<byte> data)
    {
        Write(offset, data);
        return true;
    }

    /// <summary>Writes data that can wait. Like <see cref="TryWrite"/>, but a full disk first gets the space that a reserve can free.</summary>
    bool TryWriteWithReserve(long offset, ReadOnlySpan<byte> data) => TryWrite(offset, data);

    /// <summary>Truncates or extends the file. The added part reads as zeros.</summary>
    void SetLength(long length);

    /// <summary>Extends the file and reserves the space, so that writes within it do not fail on a full disk. The added part reads as zeros.</summary>
    void Allocate(long length) => SetLength(length);

    /// <summary>Frees the disk space of a range, which then reads as zeros. Returns false if the file system does not support this.</summary>
    bool TryFree(long offset, long length) => false;

    /// <summary>Makes all written data durable. After a failure, never retry: the system may have marked the lost pages as clean.</summary>
    void Sync();

    /// <summary>
    /// Asks the operating system to begin to write a range to the disk. This makes nothing durable: it only leaves less for a later <see cref="Sync"/>, during which
    /// the syncs of other files wait. The system may ignore this.
    /// </summary>
    void StartWriting(long offset, long length)
    {
    }

    /// <summary>
    /// Waits until the operating system has written a range, so that a thread cannot write faster than the disk. This makes nothing durable. A failure counts as one of
    /// <see cref="Sync"/>, which does not report it again.
    /// </summary>
    void WaitForWriting(long offset, long length)
    {
    }

    /// <summary>
    /// Asks the operating system to drop the file's cached pages, so that reads show what is on disk. Pages that are not synced yet stay in the cache. The
    /// system may ignore this.
    /// </summary>
    void DropCache()
    {
    }
}
