using System.Runtime.InteropServices;
using WebEtcd.Shared.Values;
using WebEtcd.Storage;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Consoles;

/// <summary>
/// The temporary directory of a console, which only its owner can enter. It holds every key, so disposing deletes it. A lock marks it as
/// used: the next console deletes the directories of killed consoles.
/// </summary>
internal sealed partial class ConsoleDirectory : IDisposable
{
    private const string Prefix = "webetcd-console-";
    private const string LockName = "console.lock";
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    /// <summary>For the files of the log, which are allocated in advance, and for the reserve of a node.</summary>
    private const long SpareBytes = 320L << 20;

    private static readonly PhysicalDisk Disk = new();

    private readonly Lock _gate = new();
    private readonly IDisposable _fileLock;

    private ConsoleDirectory(string root)
    {
        Root = root;
        Disk.CreateDirectory(root);
        try
        {
            _fileLock = Disk.Lock(Path.Combine(root, LockName));
        }
        catch
        {
            Delete(root);
            throw;
        }
    }

    public string Root { get; }

    public string DataDirectory => Path.Combine(Root, "data");

    /// <exception cref="IOException">The directory cannot be created.</exception>
    public static ConsoleDirectory Create(string parent)
    {
        try
        {
            return Directory.Exists(parent)
                ? new ConsoleDirectory(Path.Combine(Path.GetFullPath(parent), Prefix + Guid.NewGuid().ToString("N")))
                : throw new IOException("it does not exist");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new IOException($"{parent} cannot hold the copy: {error.Message.TrimEnd('.')}. Choose another directory with --temp-dir.", error);
        }
    }

    /// <summary>Deletes the directories that killed consoles of this user have left, and returns their paths.</summary>
    public static IReadOnlyList<string> DeleteAbandoned(string parent)
    {
        var options = new EnumerationOptions { AttributesToSkip = FileAttributes.ReparsePoint };
        return Directory.Exists(parent) ? [.. Directory.GetDirectories(parent, Prefix + "*", options).Where(DeleteIfAbandoned)] : [];
    }

    /// <exception cref="IOException">The disk is too full.</exception>
    public void RequireSpace(long bytes)
    {
        long freeBytes = Disk.FreeBytes(Root);
        if (freeBytes < bytes + SpareBytes)
        {
            throw new IOException(
                $"The copy needs at least {Units.Bytes(bytes + SpareBytes)} in {Path.GetDirectoryName(Root)}, "
                + $"which has {Units.Bytes(freeBytes)} free. Choose another directory with --temp-dir.");
        }
    }

    /// <summary>Thread-safe, since a signal's handler may call it.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            // Windows cannot delete a locked file.
            _fileLock.Dispose();
            Delete(Root);
        }
    }

    private static bool DeleteIfAbandoned(string root)
    {
        try
        {
            string lockFile = Path.Combine(root, LockName);
            if (!IsOwn(root) || !File.Exists(lockFile))
            {
                return false;
            }

            Disk.Lock(lockFile).Dispose();
            Delete(root);
            return true;
        }
        catch (Exception error) when (error is StorageException or IOException or UnauthorizedAccessException or EntryPointNotFoundException)
        {
            // Its console runs, or the directory belongs to another user.
            return false;
        }
    }

    /// <summary>Deletes the lock last, so that the next console finds what an interrupted deletion leaves.</summary>
    private static void Delete(string root)
    {
        const int MaxAttempts = 5;
        for (int attempt = 1; Directory.Exists(root); attempt++)
        {
            try
            {
                Array.ForEach(Directory.GetDirectories(root), static folder => Directory.Delete(folder, recursive: true));
                Directory.Delete(root, recursive: true);
            }
            catch (IOException) when (attempt < MaxAttempts)
            {
                // A thread of the node has created a file meanwhile, or another console deletes the directory too.
            }
        }
    }

    /// <summary>
    /// With these permissions only the owner and root can enter. Root must not delete where another user can plant links, so it deletes
    /// nothing where the owner cannot be read.
    /// </summary>
    private static bool IsOwn(string root) => OperatingSystem.IsWindows()
        || ((File.GetUnixFileMode(root) & ~UnixFileMode.SetGroup) == OwnerOnly
            && (!Environment.IsPrivilegedProcess || (OperatingSystem.IsLinux() && BelongsToRoot(root))));

    private static bool BelongsToRoot(string path)
    {
        const int WorkingDirectory = -100; // AT_FDCWD
        const int NoFollow = 0x100; // AT_SYMLINK_NOFOLLOW
        const uint WantsOwner = 8; // STATX_UID
        const int OwnerIndex = 5;

        // struct statx has 256 bytes, and the same layout on all processors.
        uint[] status = new uint[64];
        return Statx(WorkingDirectory, path, NoFollow, WantsOwner, status) == 0 && (status[0] & WantsOwner) != 0 && status[OwnerIndex] == 0;
    }

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Statx(int directory, string path, int flags, uint mask, [Out] uint[] status);
}
