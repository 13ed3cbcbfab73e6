using Google.Protobuf;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Restores;
using WebEtcd.Shared.Protos;
using WebEtcd.Storage.Disk;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Node.Tests.Backups;

public sealed class FrameSpoolTests
{
    [Fact]
    public void Each_flipped_bit_fails_the_restore()
    {
        var disk = new SimulatedDisk();
        var record = new KeyValue { Value = ByteString.CopyFromUtf8("balance=100") };
        using var spool = new FrameSpool(disk.Open("/spool", DiskOpenMode.CreateNew));
        spool.Add(FrameKind.Records, record);
        Assert.Equal(record.ToByteArray(), Assert.Single(spool.Read(FrameKind.Records)));
        Assert.Empty(spool.Read(FrameKind.Origins));

        for (int bit = 0; bit < 8 * disk.Contents("/spool").Length; bit++)
        {
            disk.FlipBit("/spool", bit);
            Assert.Throws<IOException>(() => spool.Read(FrameKind.Records).First());
            disk.FlipBit("/spool", bit);
        }
    }
}
