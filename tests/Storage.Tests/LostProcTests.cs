using System.Reflection;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Storage.Tests;

/// <summary>A storage that loses /proc names that cause. A link to the folder of descriptors stands for the mount.</summary>
public sealed class LostProcTests : IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("webetcd-proc-");

    public LostProcTests() => Assert.SkipUnless(OperatingSystem.IsLinux(), "only Linux reaches files through /proc");

    public void Dispose() => _root.Delete(recursive: true);

    [Theory]
    [InlineData("proc", "because /proc was unmounted")]
    [InlineData("data/member/META", "META was deleted or moved away")]
    public void The_message_says_what_is_gone(string deleted, string expected)
    {
        IDisk disk = DispatchProxy.Create<IDisk, DiskWithOwnProc>();
        ((DiskWithOwnProc)disk).Descriptors = File.CreateSymbolicLink(Path.Combine(_root.FullName, "proc"), "/proc/self/fd").FullName;
        using var open = new RealStorage(Path.Combine(_root.FullName, "data"), disk: disk);
        Assert.Null(open.Storage.Locator.FindLoss());

        File.Delete(Path.Combine(_root.FullName, deleted));

        Assert.Contains(expected, open.Storage.Locator.FindLoss()?.Message, StringComparison.Ordinal);
    }

    public class DiskWithOwnProc : DispatchProxy
    {
        private readonly PhysicalDisk _inner = new();

        public string Descriptors { get; set; } = "";

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => targetMethod!.Name == nameof(IDisk.OpenDirectory)
            ? LinuxDirectory.TryOpen((string)args![0]!, Descriptors)
            : targetMethod.Invoke(_inner, BindingFlags.DoNotWrapExceptions, binder: null, args, culture: null);
    }
}
