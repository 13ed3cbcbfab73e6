using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace WebEtcd.Storage.Disk;

/// <summary>The Linux calls that control when cached pages are written and dropped. They make nothing durable; see <see cref="DiskSync"/>.</summary>
internal static partial class LinuxSync
{
    private const int Interrupted = 4;
    private const int InvalidArgument = 22;
    private const int DoNotNeed = 4; // POSIX_FADV_DONTNEED
    private const int NotImplemented = 38;
    private const uint WriteOnly = 2; // SYNC_FILE_RANGE_WRITE
    private const uint WriteAndWait = 7; // SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER

    /// <summary>Calls sync_file_range, so that the system begins to write dirty pages. Errors are ignored: a later sync reports them.</summary>
    internal static void StartWriting(SafeFileHandle handle, long offset, long length)
    {
        if (!Environment.Is64BitProcess)
        {
            return; // off_t may have 32 bits
        }

        try
        {
            _ = CallSyncFileRange(handle, offset, length, WriteOnly);
        }
        catch (Exception e) when (e is DllNotFoundException or EntryPointNotFoundException)
        {
        }
    }

    /// <summary>Calls sync_file_range, and waits until the range is written. Does nothing where this is not supported.</summary>
    internal static void WaitForWriting(SafeFileHandle handle, string path, long offset, long length)
    {
        if (!Environment.Is64BitProcess)
        {
            return; // off_t may have 32 bits
        }

        try
        {
            while (CallSyncFileRange(handle, offset, length, WriteAndWait) != 0)
            {
                int error = Marshal.GetLastPInvokeError();
                if (error is InvalidArgument or NotImplemented)
                {
                    return;
                }

                if (error != Interrupted)
                {
                    throw new IOException($"sync_file_range of {path} failed: {Marshal.GetPInvokeErrorMessage(error)}", error);
                }
            }
        }
        catch (Exception e) when (e is DllNotFoundException or EntryPointNotFoundException)
        {
        }
    }

    /// <summary>Calls posix_fadvise, so that the system drops the clean pages of a file. Errors are ignored.</summary>
    internal static void DropCache(SafeFileHandle handle)
    {
        try
        {
            _ = CallFadvise(handle, 0, 0, DoNotNeed);
        }
        catch (Exception e) when (e is DllNotFoundException or EntryPointNotFoundException)
        {
        }
    }

    [LibraryImport("libc", EntryPoint = "sync_file_range", SetLastError = true)]
    private static partial int CallSyncFileRange(SafeFileHandle descriptor, long offset, long length, uint flags);

    [LibraryImport("libc", EntryPoint = "posix_fadvise")]
    private static partial int CallFadvise(SafeFileHandle descriptor, nint offset, nint length, int advice);
}

/// <summary>Reserves and frees disk space of files on Linux, which the runtime does not support.</summary>
internal static partial class LinuxSpace
{
    private const int KeepSize = 1; // FALLOC_FL_KEEP_SIZE
    private const int PunchHole = 2; // FALLOC_FL_PUNCH_HOLE
    private const int Interrupted = 4;

    /// <summary>Reserves disk space for the whole length. Returns false if the file system or the C library does not support it.</summary>
    /// <exception cref="IOException">The disk is full.</exception>
    internal static bool TryAllocate(SafeFileHandle handle, string path, long length)
    {
        int error = CallFallocate(handle, 0, 0, length);
        return error is not (DiskSpace.NoSpaceError or DiskSpace.QuotaError)
            ? error == 0
            : throw new IOException($"no room for {length} bytes of {path}: {Marshal.GetPInvokeErrorMessage(error)}", error);
    }

    /// <summary>Frees the disk space of a range.</summary>
    internal static bool TryFree(SafeFileHandle handle, long offset, long length) => CallFallocate(handle, KeepSize | PunchHole, offset, length) == 0;

    /// <summary>Returns 0 or the error number; -1 if the function does not exist.</summary>
    private static int CallFallocate(SafeFileHandle handle, int mode, long offset, long length)
    {
        if (!Environment.Is64BitProcess)
        {
            return -1; // off_t may have 32 bits
        }

        try
        {
            while (Allocate(handle, mode, offset, length) != 0)
            {
                int error = Marshal.GetLastPInvokeError();
                if (error != Interrupted)
                {
                    return error;
                }
            }

            return 0;
        }
        catch (Exception e) when (e is DllNotFoundException or EntryPointNotFoundException)
        {
            return -1;
        }
    }

    [LibraryImport("libc", EntryPoint = "fallocate", SetLastError = true)]
    private static partial int Allocate(SafeFileHandle descriptor, int mode, long offset, long length);
}
