using WebEtcd.Storage.Disk;

namespace WebEtcd.Storage.DataDirectory;

/// <summary>
/// Marker files on which etcd fails before it changes anything. Without them etcd finds no log of its own, founds an empty cluster, and
/// deletes the directory of our log.
/// </summary>
internal static class EtcdGuard
{
    /// <summary>
    /// A file in <c>member</c>, where etcd needs a directory. etcd checks that directory before it opens its database or its log, also when it
    /// is embedded in another program. The marker is inside <c>member</c>, so that it goes wherever the data is moved or deleted.
    /// </summary>
    internal const string MarkerName = "snap";

    /// <summary>
    /// A file in the log's own directory, which etcd may get together with a new data directory. The extension makes etcd read the directory
    /// instead of replacing it, and that fails because no file has the name of a segment.
    /// </summary>
    internal const string LogMarkerName = "webetcd.wal";

    private static ReadOnlySpan<byte> Explanation =>
        """
        This directory holds data of WebEtcd, which etcd cannot read and would delete. This file keeps etcd from starting here.
        To move to etcd, save a backup from WebEtcd, and restore it into another directory with etcdutl.

        """u8;

    /// <summary>Creates the markers that are missing, and makes their names durable. On a full disk the next start tries again.</summary>
    internal static void Place(LatchedDisk disk, DirectoryLayout layout)
    {
        // etcd leaves an empty directory if it fails early.
        string marker = Path.Combine(layout.Member, MarkerName);
        if (disk.DirectoryExists(marker) && disk.List(marker).Count == 0)
        {
            disk.DeleteDirectory(marker);
        }

        Create(disk, layout.Member, MarkerName);
        if (disk.FileExists(layout.LogLockFile))
        {
            Create(disk, layout.Wal, LogMarkerName);
        }
    }

    private static void Create(LatchedDisk disk, string directory, string name)
    {
        string path = Path.Combine(directory, name);
        if (disk.DirectoryExists(path))
        {
            return;
        }

        // The text is not synced: an empty file protects as well, and gets its text with the next start.
        using IDiskFile? file = disk.TryOpen(path);
        if (file is { Length: 0 })
        {
            file.TryWrite(0, Explanation);
        }

        disk.SyncDirectory(directory);
    }
}
