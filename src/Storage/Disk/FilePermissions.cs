using Microsoft.Win32.SafeHandles;

namespace WebEtcd.Storage.Disk;

/// <summary>The permissions of the files in a data directory.</summary>
internal static class FilePermissions
{
    /// <summary>
    /// Lets only the owner read and write a file, where that can be set. On exFAT, SMB and the drives of WSL the options of the mount decide,
    /// and a change is refused. So is a change of another user's file that this user may write through its group.
    /// </summary>
    internal static void RestrictToOwner(SafeFileHandle file)
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        try
        {
            File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        }
        catch (Exception error) when (error is UnauthorizedAccessException or IOException)
        {
            // If the disk has failed, the next write or sync reports it.
        }
    }
}
