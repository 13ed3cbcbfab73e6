using Microsoft.Win32.SafeHandles;
using WebEtcd.Node.ClientPort;

namespace WebEtcd.Node.Tests.ClientPort;

public sealed class OpenDescriptorsTests
{
    /// <summary>Other tests open and close files meanwhile, so only the bounds are certain.</summary>
    [Fact]
    public void Open_files_are_counted()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Only Linux has /proc/self/fd.");
        List<SafeFileHandle> files = [.. Enumerable.Range(0, 400).Select(_ => File.OpenHandle("/proc/self/limits"))];
        int count = OpenDescriptors.Count();
        files.ForEach(file => file.Dispose());
        Assert.InRange(count, files.Count, OpenFileLimit.Current ?? int.MaxValue);
    }

    [Fact]
    public void For_older_kernels_the_names_in_the_folder_are_counted()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Only Linux has /proc/self/fd.");
        Assert.Equal(Directory.GetFileSystemEntries("/proc/self").Length, OpenDescriptors.CountNames("/proc/self"));
        Assert.Throws<IOException>(() => OpenDescriptors.CountNames("/proc/self/missing"));
    }
}
