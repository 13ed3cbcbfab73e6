using System.Globalization;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Storage.DataDirectory;

/// <summary>The paths in a data directory.</summary>
internal sealed class DirectoryLayout(IDisk disk, string root)
{
    internal const string MemberName = "member";
    private const string StorePrefix = "store-";
    private const string HistoryName = StorePrefix + "history";

    internal string Root { get; } = root;

    internal string Member => Path.Combine(Root, MemberName);

    internal string LockFile => Path.Combine(Member, "LOCK");

    /// <summary>Path of the reserve file below the root. Its name is that of a scratch file, as in existing directories.</summary>
    private const string ReserveFile = MemberName + "/" + ScratchFiles.ReserveName;

    internal string Wal => Path.Combine(Member, "wal");

    /// <summary>Exists only if the log has its own directory.</summary>
    internal string LogLockFile => Path.Combine(Wal, LogDirectory.LockName);

    /// <summary>
    /// Directory of the cluster's history for the dashboard. Existing directories name it like a store.
    /// </summary>
    internal string History => Path.Combine(Member, HistoryName);

    internal string StorePath(int number) => Path.Combine(Member, StorePrefix + number.ToString(CultureInfo.InvariantCulture));

    /// <summary>Creates the reserve of disk space. A log in its own directory gets a reserve too, because it is usually on another disk.</summary>
    internal SpaceReserve CreateReserve(long bytes) => new(
        disk,
        Path.Combine(Root, ReserveFile),
        bytes,
        disk.FileExists(LogLockFile) ? new SpaceReserve(disk, Path.Combine(Wal, ScratchFiles.ReserveName), bytes) : null);

    /// <summary>Whether this program creates a file or folder of this name in <see cref="Member"/>.</summary>
    internal static bool IsOwnName(string name) =>
        name is MetaFile.Name or MetaFile.UnfinishedName or "LOCK" or "wal" or HistoryName or EtcdGuard.MarkerName
        || ScratchFiles.IsScratch(name)
        || IsStore(name);

    /// <summary>The paths of all stores, whether META names them or not.</summary>
    internal IEnumerable<string> ListStores() => disk.List(Member).Where(IsStore).Select(name => Path.Combine(Member, name));

    internal void Create()
    {
        disk.CreateDirectory(Root);
        disk.CreateDirectory(Member);
        disk.CreateDirectory(Wal);
    }

    /// <summary>Syncs all parent directories up to the root, because an interrupted start may have created any of them.</summary>
    internal void SyncParentDirectories()
    {
        for (string? directory = Path.GetFullPath(Member); directory is { Length: > 0 }; directory = Path.GetDirectoryName(directory))
        {
            disk.SyncDirectory(directory);
        }
    }

    /// <summary>
    /// Deletes scratch files, and all stores except <paramref name="keptNumber"/>: an interrupted installation of a snapshot may have left a store behind.
    /// </summary>
    internal void DeleteOtherStores(int keptNumber)
    {
        foreach (string name in disk.List(Member))
        {
            string path = Path.Combine(Member, name);
            if (ScratchFiles.IsLeftover(name))
            {
                disk.Delete(path);
            }

            if (IsStore(name) && path != StorePath(keptNumber))
            {
                DeleteStore(path);
            }
        }
    }

    /// <summary>Deletes a store that META does not name, if it exists.</summary>
    internal void DeleteStore(int number)
    {
        if (disk.DirectoryExists(StorePath(number)))
        {
            DeleteStore(StorePath(number));
        }
    }

    private void DeleteStore(string path)
    {
        foreach (string file in disk.List(path))
        {
            disk.Delete(Path.Combine(path, file));
        }

        disk.DeleteDirectory(path);
    }

    /// <summary>A copy that an operator has made, such as <c>store-1.bak</c>, is not a store, and is never deleted.</summary>
    private static bool IsStore(string name) => NumberedName.TryParse(name, StorePrefix, out _);
}

/// <summary>
/// The locks of an open data directory. If the log has its own directory, that directory is locked too, because a copy of the data directory would use the same
/// log.
/// </summary>
internal sealed class DirectoryLocks : IDisposable
{
    private readonly IDisposable _dataLock;
    private readonly IDisposable? _logLock;

    /// <exception cref="StorageException">Another process holds one of the locks.</exception>
    internal DirectoryLocks(IDisk disk, DirectoryLayout layout)
    {
        _dataLock = disk.Lock(layout.LockFile);
        try
        {
            _logLock = disk.FileExists(layout.LogLockFile) ? disk.Lock(layout.LogLockFile) : null;
        }
        catch
        {
            _dataLock.Dispose();
            throw;
        }
    }

    public void Dispose()
    {
        _logLock?.Dispose();
        _dataLock.Dispose();
    }
}
