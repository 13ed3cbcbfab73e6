using WebEtcd.Storage.Checkpoints;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Storage.Tests;

public sealed class JoinFileTests
{
    [Fact]
    public void A_start_keeps_the_notes()
    {
        var disk = new SimulatedDisk();
        using (NodeStorage first = StorageWorld.OpenOn(disk))
        {
            first.JoinFile.Write("notes"u8);
        }

        using NodeStorage storage = StorageWorld.OpenOn(disk);

        Assert.Equal("notes"u8.ToArray(), storage.JoinFile.Read());
    }
}
