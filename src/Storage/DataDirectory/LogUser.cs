using System.Text;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Storage.DataDirectory;

/// <summary>
/// The file in a separate log directory that has the path of the data directory which last ran with this log. A copy of a data directory
/// keeps the link to the log, and would write into the log of its original.
/// </summary>
public static class LogUser
{
    /// <summary>Existing log directories have it under the name of a scratch file.</summary>
    internal const string Name = ScratchFiles.Prefix + "data-dir";

    private const int MaxBytes = 32 << 10;

    /// <summary>Records an open data directory as the user of its separate log, if the disk allows that.</summary>
    public static void Record(IDisk disk, string dataDirectory)
    {
        var layout = new DirectoryLayout(disk, dataDirectory);
        if (!IsLinked(layout))
        {
            return;
        }

        try
        {
            string root = RealPath.Of(layout.Root);
            if (Read(disk, layout) == root)
            {
                return;
            }

            // The old file may belong to another user.
            disk.Delete(PathIn(layout));
            using IDiskFile file = disk.Open(PathIn(layout), DiskOpenMode.CreateNew);
            file.Write(0, Encoding.UTF8.GetBytes(root + "\n"));
            file.Sync();
            disk.SyncDirectory(layout.Wal);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The disk may be full. The next start tries again.
        }
    }

    /// <summary>The warning for a start that will take a log over from another data directory; null for any other start.</summary>
    public static string? FindWarning(string dataDirectory, string? logDirectory)
    {
        var layout = new DirectoryLayout(new PhysicalDisk(), Path.GetFullPath(dataDirectory));
        if (logDirectory is null || RealPath.Of(logDirectory) != RealPath.Of(layout.Wal) || FindOther(layout) is not { } other)
        {
            return null;
        }

        return $"The WAL in {logDirectory} was last used by {other}, which still links to it. Unless this start is refused, "
            + $"{layout.Root} takes it over, and {other} must not be started again. "
            + "If this directory is only a copy, stop it at once: its writes go into the original's WAL.";
    }

    /// <exception cref="StorageException">The log is proven to be that of another data directory.</exception>
    internal static void ThrowIfOther(DirectoryLayout layout)
    {
        if (FindOther(layout) is not { } other)
        {
            return;
        }

        string log = RealPath.Of(layout.Wal);
        string reason = $"links to {log}, the write-ahead log of the data directory {other}. A start would write into that log. "
            + "For an independent copy, stop that member and copy it with 'cp -rL'. "
            + $"If the member has moved here for good, start with --wal-dir {log}";
        throw new StorageException(reason, layout.Wal) { HasNextStep = true };
    }

    /// <summary>The recorded data directory, if it is proven to be another one than this, and still links to the same log.</summary>
    private static string? FindOther(DirectoryLayout layout)
    {
        var disk = new PhysicalDisk();
        if (!IsLinked(layout) || Read(disk, layout) is not { } recorded)
        {
            return null;
        }

        var other = new DirectoryLayout(disk, recorded);
        bool isOther = RealPath.Of(other.Member) != RealPath.Of(layout.Member)
            && disk.FileExists(Path.Combine(other.Member, MetaFile.Name))
            && RealPath.Of(other.Wal) == RealPath.Of(layout.Wal)
            && AreProvenDistinct(disk, layout.Member, other.Member);
        return isOther ? recorded : null;
    }

    /// <summary>
    /// Looks for a new file of one directory in the other. Device and inode numbers would prove nothing, because FUSE and network file
    /// systems show one directory with several.
    /// </summary>
    private static bool AreProvenDistinct(PhysicalDisk disk, string own, string other)
    {
        try
        {
            string probe = new ScratchFiles(disk, own).NewPath();
            disk.Open(probe, DiskOpenMode.CreateNew).Dispose();
            bool isDistinct = DeniedAccess.IsMissing(disk, Path.Combine(other, Path.GetFileName(probe))) && disk.FileExists(probe);
            disk.Delete(probe);
            return isDistinct;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>Returns null if the file is missing, incomplete or unreadable.</summary>
    private static string? Read(IDisk disk, DirectoryLayout layout)
    {
        try
        {
            using IDiskFile file = disk.OpenToRead(PathIn(layout));
            byte[] bytes = new byte[Math.Min(file.Length, MaxBytes)];
            string text = Encoding.UTF8.GetString(bytes, 0, file.Read(0, bytes));
            bool isValid = text.EndsWith('\n') && !text.Contains('\0', StringComparison.Ordinal) && Path.IsPathFullyQualified(text);
            return isValid ? text[..^1] : null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private static bool IsLinked(DirectoryLayout layout) => new DirectoryInfo(layout.Wal).LinkTarget is not null;

    private static string PathIn(DirectoryLayout layout) => Path.Combine(layout.Wal, Name);
}
