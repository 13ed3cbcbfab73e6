using WebEtcd.Storage.Checkpoints;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Storage.Tests;

public sealed class JoinFileTests
{
    private static readonly string Member = Path.Combine(StorageWorld.Root, "member");

    [Theory]
    [InlineData("scratch-join")]
    [InlineData("JOIN")]
    public void A_start_keeps_the_notes(string name)
    {
        var disk = new SimulatedDisk();
        using (NodeStorage first = StorageWorld.OpenOn(disk))
        {
            first.JoinFile.Write("notes"u8);
        }

        disk.Rename(Path.Combine(Member, "scratch-join"), Path.Combine(Member, "moved"));
        disk.Rename(Path.Combine(Member, "moved"), Path.Combine(Member, name));
        using NodeStorage storage = StorageWorld.OpenOn(disk);

        Assert.Equal("notes"u8.ToArray(), storage.JoinFile.Read());
        Assert.DoesNotContain("JOIN", disk.List(Member));
    }
}
