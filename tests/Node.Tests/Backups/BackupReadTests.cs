using System.IO.Compression;
using WebEtcd.Node.Backups;
using WebEtcd.Node.Services.Restoring;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Node.Tests.Backups;

/// <summary>A running member reads backups from a bucket, and keeps its disk from filling up with their copies.</summary>
[Collection(nameof(S3Environment))]
public sealed class BackupReadTests(S3Environment environment) : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("webetcd-backup-read-");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        environment.Reset();
        _directory.Delete(recursive: true);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_folder_is_read_from_a_backup_in_a_bucket()
    {
        S3Environment.GiveKeys();
        await using AuthNode node = await AuthNode.StartAsync(
            "--backup-schedule=24h", "--backup-dir=s3://bucket/saved", $"--backup-s3-endpoint={environment.Server.Url}");
        await node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes("/prod/a"), Value = AuthNode.Bytes("1") }, CallContext.None);
        using MemoryStream backup = new();
        await foreach (SnapshotResponse part in node.Get<IMaintenanceService>().SnapshotAsync(new SnapshotRequest(), CallContext.None))
        {
            backup.Write(part.Blob.Span);
        }

        environment.Server.Files["bucket/saved/n2-20200131T030000Z.db"] = backup.ToArray();
        environment.Server.Files["bucket/outside.db"] = backup.ToArray();
        await node.Keys.DeleteRangeAsync(new DeleteRangeRequest { Key = AuthNode.Bytes("/prod/a") }, CallContext.None);

        IBackupReadService backups = node.Get<IBackupReadService>();
        BackupQuery query = new(Assert.Single((await backups.ListAsync(CallContext.None)).Backups).Name, "/prod/"u8.ToArray());
        BackupDifference difference = Assert.Single((await backups.CompareAsync(query, CallContext.None)).Differences);
        Assert.Equal((RestoreAction.Create, "1"), (difference.Action, difference.Saved!.Value.ToStringUtf8()));
        await Assert.ThrowsAsync<EtcdException>(async () => await backups.CompareAsync(query with { Name = "../outside.db" }, CallContext.None));
    }

    [Fact]
    public void A_command_refuses_an_endpoint_that_only_the_environment_names()
    {
        S3Environment.GiveKeys();
        Environment.SetEnvironmentVariable("AWS_ENDPOINT_URL", environment.Server.Url);
        try
        {
            IOException refusal = Assert.Throws<IOException>(() => S3Connection.Open(new S3Settings(null, "eu-west-1"), "bucket"));
            Assert.Contains("--s3-endpoint", refusal.Message, StringComparison.Ordinal);
            S3Connection.Open(new S3Settings(new Uri(environment.Server.Url), null), "bucket").Dispose();
        }
        finally
        {
            Environment.SetEnvironmentVariable("AWS_ENDPOINT_URL", null);
        }
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(new byte[] { (byte)'P', (byte)'K', 3, 4 }, 0)]
    [InlineData(new byte[] { 0xED, 0xDA, 0x0C, 0xED }, 16)]
    public async Task A_small_file_that_expands_cannot_fill_the_disk(byte[] mark, int markOffset)
    {
        using MemoryStream packed = new();
        using (GZipStream gzip = new(packed, CompressionLevel.Fastest, leaveOpen: true))
        {
            byte[] block = new byte[1 << 20];
            mark.CopyTo(block, markOffset);
            for (int i = 0; i < 80; i++)
            {
                gzip.Write(block);
            }
        }

        packed.Position = 0;
        SimulatedDisk disk = new() { Capacity = 70 << 20 };
        disk.CreateDirectory(_directory.FullName);
        BackupOpener opener = new("a.gz", new ScratchFiles(disk, _directory.FullName), () => null);
        IOException refusal = await Assert.ThrowsAsync<IOException>(() => opener.OpenAsync(packed, Cancellation));
        Assert.Contains("more than half of the free space", refusal.Message, StringComparison.Ordinal);
        Assert.Empty(_directory.GetFiles());
    }
}
