using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace WebEtcd.Storage.Disk;

/// <summary>
/// Makes files and directories durable, and reports failures. Every sync of the program goes through this class: the runtime cannot sync
/// a directory, and on Unix its methods for files drop the error of a failed sync.
/// </summary>
public static class DiskSync
{
    /// <summary>Makes all data that was written to a file durable. After a failure, never retry.</summary>
    /// <param name="path">The file's path, for the error message.</param>
    /// <exception cref="IOException">The data may be lost.</exception>
    public static void SyncFile(SafeFileHandle file, string path)
    {
        int error = OperatingSystem.IsWindows() ? WindowsSync.SyncFile(file) : UnixSync.SyncFile(file);
        ThrowIfFailed(error, path);
    }

    /// <summary>
    /// Makes creations, renames and deletions in a directory durable. Does nothing if the file system cannot sync directories, or if the
    /// directory is read-only or closed to the user, as the parents of a data directory often are.
    /// </summary>
    /// <exception cref="IOException">The changes may be lost.</exception>
    public static void SyncDirectory(string path)
    {
        int error = OperatingSystem.IsWindows() ? WindowsSync.SyncDirectory(path) : UnixSync.SyncDirectory(path);
        ThrowIfFailed(error, $"directory {path}");
    }

    private static void ThrowIfFailed(int error, string subject)
    {
        if (error != 0)
        {
            // The same codes as in the runtime's exceptions, which DiskSpace and DiskAdvice recognize.
            int code = OperatingSystem.IsWindows() ? unchecked((int)0x80070000) | error : error;
            throw new IOException($"sync of {subject} failed: {Marshal.GetPInvokeErrorMessage(error)}", code);
        }
    }
}

/// <summary>The syncs of Linux and macOS. Each method returns 0 or the error number.</summary>
internal static partial class UnixSync
{
    private const int NotPermitted = 1;
    private const int Interrupted = 4;
    private const int BadDescriptor = 9;
    private const int AccessDenied = 13;
    private const int InvalidArgument = 22;
    private const int WrongDevice = 25; // ENOTTY
    private const int ReadOnlyFileSystem = 30;
    private const int NotImplementedOnLinux = 38; // ENOSYS
    private const int NotSupportedOnLinux = 95; // ENOTSUP and EOPNOTSUPP
    private const int NotSupportedOnMacOS = 45; // ENOTSUP
    private const int NotImplementedOnMacOS = 78; // ENOSYS
    private const int OperationNotSupportedOnMacOS = 102; // EOPNOTSUPP
    private const int FullSyncOnMacOS = 51; // F_FULLFSYNC

    private static int CloseOnExec => OperatingSystem.IsMacOS() ? 0x1000000 : 0x80000;

    /// <summary>Unlike fsync, fdatasync does not write timestamps. That saves a journal write for each commit into a zero-filled file.</summary>
    internal static int SyncFile(SafeFileHandle file) => OperatingSystem.IsLinux() ? Call(CallFdatasync, file) : SyncAll(file);

    internal static int SyncDirectory(string path)
    {
        int descriptor;
        while ((descriptor = Open(path, CloseOnExec)) < 0)
        {
            int openError = Marshal.GetLastPInvokeError();
            if (openError != Interrupted)
            {
                return openError is AccessDenied or NotPermitted ? 0 : openError;
            }
        }

        using var directory = new SafeFileHandle(descriptor, ownsHandle: true);
        int error = SyncAll(directory);
        return CannotSyncDirectories(error, OperatingSystem.IsMacOS()) ? 0 : error;
    }

    /// <summary>Some file systems sync only descriptors that are open for writing, which that of a directory never is.</summary>
    internal static bool CannotSyncDirectories(int error, bool isMacOS) =>
        error is ReadOnlyFileSystem or BadDescriptor or AccessDenied or NotPermitted || IsUnsupported(error, isMacOS);

    /// <summary>
    /// On macOS only a full sync empties the drive's cache. Network file systems do not support it, and get a plain sync. A full sync that
    /// has failed for another reason is not repeated as a plain one, which could succeed although the data is lost.
    /// </summary>
    internal static int SyncOnMacOS(Func<int> fullSync, Func<int> plainSync)
    {
        int error = fullSync();
        return IsUnsupported(error, isMacOS: true) ? plainSync() : error;
    }

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial int Open(string path, int flags);

    private static bool IsUnsupported(int error, bool isMacOS) => error switch
    {
        InvalidArgument or WrongDevice => true,
        NotSupportedOnMacOS or NotImplementedOnMacOS or OperationNotSupportedOnMacOS => isMacOS,
        NotSupportedOnLinux or NotImplementedOnLinux => !isMacOS,
        _ => false,
    };

    private static int SyncAll(SafeFileHandle file) => OperatingSystem.IsMacOS()
        ? SyncOnMacOS(() => Call(static handle => CallFcntl(handle, FullSyncOnMacOS), file), () => Call(CallFsync, file))
        : Call(CallFsync, file);

    private static int Call(Func<SafeFileHandle, int> systemCall, SafeFileHandle file)
    {
        while (systemCall(file) == -1)
        {
            int error = Marshal.GetLastPInvokeError();
            if (error != Interrupted)
            {
                return error;
            }
        }

        return 0;
    }

    [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static partial int CallFdatasync(SafeFileHandle descriptor);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int CallFsync(SafeFileHandle descriptor);

    // Only for commands without a third argument: that one is variadic, which .NET cannot pass on Apple's processors.
    [LibraryImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    private static partial int CallFcntl(SafeFileHandle descriptor, int command);
}

/// <summary>The syncs of Windows. Each method returns 0 or the error number.</summary>
internal static partial class WindowsSync
{
    private const int InvalidFunction = 1;
    private const int AccessDenied = 5;
    private const int InvalidHandle = 6;
    private const int WriteProtected = 19;
    private const int SharingViolation = 32;
    private const int NotSupported = 50;
    private const int InvalidParameter = 87;
    private const int NotImplemented = 120;
    private const int DirectoryNotSupported = 336;
    private const uint GenericWrite = 0x40000000;
    private const uint ShareAll = 7;
    private const uint OpenExisting = 3;
    private const uint BackupSemantics = 0x02000000; // needed to open a directory

    internal static int SyncFile(SafeFileHandle file) => FlushFileBuffers(file) ? 0 : Marshal.GetLastPInvokeError();

    internal static int SyncDirectory(string path)
    {
        using SafeFileHandle directory = CreateFile(LongForm(path), GenericWrite, ShareAll, 0, OpenExisting, BackupSemantics, 0);
        int error = directory.IsInvalid ? Marshal.GetLastPInvokeError() : SyncFile(directory);
        return CannotSyncDirectories(error) ? 0 : error;
    }

    internal static bool CannotSyncDirectories(int error) => error is AccessDenied or WriteProtected or SharingViolation
        or InvalidFunction or InvalidHandle or InvalidParameter or NotSupported or NotImplemented or DirectoryNotSupported;

    /// <summary>Paths of 260 characters or more need a prefix. The runtime adds it only to its own calls.</summary>
    private static string LongForm(string path) => Path.GetFullPath(path) switch
    {
        { Length: < 260 } full => full,
        ['\\', '\\', '?', ..] full => full,
        ['\\', '\\', ..] share => @"\\?\UNC" + share[1..],
        string full => @"\\?\" + full,
    };

    [LibraryImport("kernel32.dll", SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool FlushFileBuffers(SafeFileHandle file);

    [LibraryImport("kernel32.dll", EntryPoint = "CreateFileW", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    private static partial SafeFileHandle CreateFile(string path, uint access, uint share, nint security, uint mode, uint flags, nint template);
}
