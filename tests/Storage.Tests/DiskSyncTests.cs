using System.IO.Pipes;
using Microsoft.Win32.SafeHandles;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Storage.Tests;

public sealed class DiskSyncTests : IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("webetcd-sync-");

    public void Dispose() => _root.Delete(recursive: true);

    [Fact]
    public void A_sync_that_the_system_refuses_is_reported()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "only Linux is known to refuse the sync of a pipe");
        using var pipe = new AnonymousPipeServerStream();
        using var file = new PhysicalDiskFile("the-pipe", new SafeFileHandle(pipe.SafePipeHandle.DangerousGetHandle(), ownsHandle: false));
        Assert.StartsWith("sync of the-pipe failed", Assert.Throws<IOException>(file.Sync).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_directory_is_synced_and_a_missing_one_is_reported()
    {
        var disk = new PhysicalDisk();
        disk.SyncDirectory(_root.FullName);
        string missing = Path.Combine(_root.FullName, "missing");
        Assert.Contains(missing, Assert.Throws<IOException>(() => disk.SyncDirectory(missing)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, 5, 0)]
    [InlineData(5, 0, 5)] // EIO
    [InlineData(28, 0, 28)] // ENOSPC
    [InlineData(45, 0, 0)] // ENOTSUP
    [InlineData(45, 5, 5)]
    [InlineData(102, 0, 0)] // EOPNOTSUPP
    [InlineData(25, 28, 28)] // ENOTTY
    public void On_macOS_a_plain_sync_replaces_only_an_unsupported_full_sync(int fullError, int plainError, int reported) =>
        Assert.Equal(reported, UnixSync.SyncOnMacOS(() => fullError, () => plainError));

    [Theory]
    [InlineData(9, true, true)] // EBADF
    [InlineData(22, true, true)] // EINVAL
    [InlineData(38, true, false)] // ENOSYS of Linux
    [InlineData(95, true, false)] // EOPNOTSUPP of Linux
    [InlineData(102, false, true)] // EOPNOTSUPP of macOS, ENETRESET of Linux
    [InlineData(5, false, false)] // EIO
    [InlineData(28, false, false)] // ENOSPC
    public void A_file_system_that_syncs_no_directories_is_told_from_one_that_fails(int error, bool onLinux, bool onMacOS)
    {
        Assert.Equal(onLinux, UnixSync.CannotSyncDirectories(error, isMacOS: false));
        Assert.Equal(onMacOS, UnixSync.CannotSyncDirectories(error, isMacOS: true));
    }

    [Theory]
    [InlineData(1, true)] // ERROR_INVALID_FUNCTION
    [InlineData(336, true)] // ERROR_DIRECTORY_NOT_SUPPORTED
    [InlineData(112, false)] // ERROR_DISK_FULL
    [InlineData(1117, false)] // ERROR_IO_DEVICE
    public void Windows_reports_only_failures_of_a_directory_sync(int error, bool isIgnored) =>
        Assert.Equal(isIgnored, WindowsSync.CannotSyncDirectories(error));

    [Fact]
    public void A_file_is_locked_on_a_file_system_that_refuses_to_change_permissions()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "only Linux has such a file system on every machine");
        const string OwnFile = "/proc/self/comm";
        using IDisposable held = new PhysicalDisk().Lock(OwnFile);
        Assert.True(Assert.Throws<StorageException>(() => new PhysicalDisk().Lock(OwnFile)).IsInUse);
    }

    [Fact]
    public void Space_that_is_taken_by_writing_keeps_the_start_of_the_file()
    {
        string path = Path.Combine(_root.FullName, "reserve");
        using (var file = (PhysicalDiskFile)new PhysicalDisk().Open(path, DiskOpenMode.CreateNew))
        {
            file.Write(0, [1, 2, 3]);
            file.ExtendWithZeros(200_003);
        }

        Assert.Equal([1, 2, 3, .. new byte[200_000]], File.ReadAllBytes(path));
    }
}
