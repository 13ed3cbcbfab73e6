using WebEtcd.Shared.Findings;

namespace WebEtcd.Storage.Disk;

/// <summary>Distinguishes a full disk from a broken disk.</summary>
internal static class DiskSpace
{
    /// <summary>ENOSPC, as reported in an <see cref="IOException"/>.</summary>
    internal const int NoSpaceError = 28;

    /// <summary>EDQUOT on Linux.</summary>
    internal const int QuotaError = 122;
    private const int QuotaErrorOnBsd = 69;
    private const int FullOnWindows = unchecked((int)0x80070070);
    private const int HandleFullOnWindows = unchecked((int)0x80070027);

    /// <summary>Free bytes; 0 if they cannot be determined.</summary>
    internal static long FreeOrZero(IDisk disk, string path)
    {
        try
        {
            return disk.FreeBytes(path);
        }
        catch (IOException)
        {
            return 0;
        }
    }

    /// <summary>True if a failure was caused by a full disk or an exceeded disk quota.</summary>
    internal static bool IsDiskFullError(Exception? error)
    {
        for (; error is not null; error = error.InnerException)
        {
            if (error is IOException { HResult: NoSpaceError or QuotaError or QuotaErrorOnBsd or FullOnWindows or HandleFullOnWindows })
            {
                return true;
            }
        }

        return false;
    }
}

/// <summary>A checkpoint has found no space. The storage stays usable, since the log has all that the checkpoint would have.</summary>
public sealed class DiskFullException(string path, bool isCreation = false) : IOException(
    isCreation
        ? $"{path} cannot be created: the disk has no free inode or no space left"
        : $"{path} cannot be written: no space is left on the disk",
    DiskSpace.NoSpaceError)
{
    /// <summary>True if the file could not be created. The disk may have free bytes then, so no alarm reports it.</summary>
    public bool IsCreation => isCreation;
}

/// <summary>Advice for the user after an error of the operating system. It is appended to the message.</summary>
internal static class DiskAdvice
{
    private const int ReadOnlyFileSystem = 30;
    private const int InputOutputError = 5;

    internal static string For(Exception? error)
    {
        if (DiskSpace.IsDiskFullError(error))
        {
            return ". The disk is full: free some space and start again; no acknowledged write is lost";
        }

        for (; error is not null; error = error.InnerException)
        {
            switch (error)
            {
                case UnauthorizedAccessException:
                    return ". Let the user that runs webetcd read and write the data directory";
                case IOException { HResult: ReadOnlyFileSystem }:
                    return ". The file system is read-only: mount it for writing. If it was mounted for writing before, the kernel's log shows why that has changed";
                case IOException { HResult: InputOutputError }:
                    return $". The disk has failed, so do not start this member on it again. Check the kernel's log, and {RecoverySteps.ReplaceDisk}";
            }
        }

        return "";
    }
}
