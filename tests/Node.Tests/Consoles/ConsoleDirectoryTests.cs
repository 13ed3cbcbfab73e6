using WebEtcd.Node.Consoles;

namespace WebEtcd.Node.Tests.Consoles;

public sealed class ConsoleDirectoryTests : IDisposable
{
    private readonly string _parent = Directory.CreateTempSubdirectory().FullName;

    public void Dispose() => Directory.Delete(_parent, recursive: true);

    [Fact]
    public void Only_the_directories_of_ended_consoles_are_deleted()
    {
        using var running = ConsoleDirectory.Create(_parent);
        string abandoned = Plant("webetcd-console-killed");
        string other = Plant("other");
        if (!OperatingSystem.IsWindows())
        {
            Directory.CreateSymbolicLink(Path.Combine(_parent, "webetcd-console-link"), other);
            File.SetUnixFileMode(Plant("webetcd-console-open"), (UnixFileMode)0b111_111_111);
        }

        Assert.Equal([abandoned], ConsoleDirectory.DeleteAbandoned(_parent));
        Assert.False(Directory.Exists(abandoned));
        Assert.True(Directory.Exists(running.Root));
        Assert.True(File.Exists(Path.Combine(other, "console.lock")));
    }

    [Fact]
    public void A_disk_that_is_too_small_is_named_before_the_copy()
    {
        using var directory = ConsoleDirectory.Create(_parent);
        IOException error = Assert.Throws<IOException>(() => directory.RequireSpace(1L << 49));
        Assert.Contains($"needs at least 512 TiB in {_parent}", error.Message, StringComparison.Ordinal);
    }

    private string Plant(string name)
    {
        string root = Path.Combine(_parent, name);
        Directory.CreateDirectory(Path.Combine(root, "data"));
        File.WriteAllText(Path.Combine(root, "console.lock"), "");
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(root, (UnixFileMode)0b111_000_000);
        }

        return root;
    }
}
