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
        DiskSync.SyncDirectory(_root.FullName);
        string missing = Path.Combine(_root.FullName, "missing");
        Assert.Contains(missing, Assert.Throws<IOException>(() => DiskSync.SyncDirectory(missing)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, 5, 0)]
    [InlineData(5, 0, 5)] // EIO
    [InlineData(28, 0, 28)] // ENOSPC
    [InlineData(45, 0, 0)] // ENOTSUP
    [InlineData(45, 5, 5)]
    [InlineData(25, 28, 28)] // ENOTTY
    public void On_macOS_a_plain_sync_replaces_only_an_unsupported_full_sync(int fullError, int plainError, int reported) =>
        Assert.Equal(reported, UnixSync.SyncOnMacOS(() => fullError, () => plainError));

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
