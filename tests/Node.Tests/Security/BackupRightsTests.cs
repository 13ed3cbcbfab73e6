using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Tests.Security;

/// <summary>A backup can be newer than a member's users, so only a quorum can say who may read it.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class BackupRightsTests : IDisposable
{
    private const string Name = "n2-20200131T030000Z.db";

    private static readonly BackupQuery Query = new(Name, "/app/"u8.ToArray());

    private readonly DirectoryInfo _place = Directory.CreateTempSubdirectory("webetcd-backup-rights-");

    public void Dispose() => _place.Delete(recursive: true);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_page_reads_no_backup_without_a_leader(bool hasUsers)
    {
        string[] flags = [$"--backup-dir={_place.FullName}"];
        await using AuthNode node = hasUsers ? await TokenNode.StartAsync(null, flags) : await AuthNode.StartAsync(flags);
        CallContext root = hasUsers ? await node.LoginAsync("root", "rpw") : CallContext.None;
        var page = new CallContext { Token = root.Token, IsFromPage = true, AcceptsLocalState = true };
        byte[] backup = await SaveAsync(node, root);
        IBackupReadService backups = node.Get<IBackupReadService>();
        async Task<EtcdError?[]> ReadAsync() =>
        [
            await TokenNode.ErrorOfAsync(backups.ListAsync(page)),
            await TokenNode.ErrorOfAsync(backups.CompareAsync(Query, page)),
            await TokenNode.ErrorOfAsync(backups.CompareUploadAsync(Query, new MemoryStream(backup), page)),
        ];

        node.LoseLeader();
        Assert.All(await ReadAsync(), error => Assert.Equal(EtcdErrors.NoLeader, error));
        Assert.Equal(EtcdErrors.NoLeader, await TokenNode.ErrorOfAsync(backups.CompareUploadAsync(Query, new MemoryStream([1]), page)));

        node.RegainLeader();
        Assert.All(await ReadAsync(), Assert.Null);
    }

    [Fact]
    public async Task A_member_that_is_cut_off_during_the_read_shows_nothing()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        using var upload = new InterruptedUpload(await SaveAsync(node, CallContext.None), node.LoseLeader);
        var page = new CallContext { IsFromPage = true, AcceptsLocalState = true };

        Assert.Equal(EtcdErrors.NoLeader, await TokenNode.ErrorOfAsync(node.Get<IBackupReadService>().CompareUploadAsync(Query, upload, page)));
        node.RegainLeader();
    }

    private async Task<byte[]> SaveAsync(AuthNode node, CallContext caller)
    {
        await node.PutAsync("/app/a", caller);
        using MemoryStream backup = new();
        await foreach (SnapshotResponse part in node.Get<IMaintenanceService>().SnapshotAsync(new SnapshotRequest(), caller))
        {
            backup.Write(part.Blob.Span);
        }

        await File.WriteAllBytesAsync(Path.Combine(_place.FullName, Name), backup.ToArray());
        return backup.ToArray();
    }

    private sealed class InterruptedUpload(byte[] bytes, Action interrupt) : MemoryStream(bytes)
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            interrupt();
            return base.ReadAsync(buffer, cancellationToken);
        }
    }
}
