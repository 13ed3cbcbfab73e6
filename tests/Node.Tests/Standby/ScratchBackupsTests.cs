using System.Reflection;
using System.Security.Cryptography;
using WebEtcd.Node.Standby;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;
using WebEtcd.Storage.Bolt;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Tests.Standby;

public sealed class ScratchBackupsTests : IDisposable
{
    private const string Value = "balance=4711";

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("webetcd-scratch-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_backup_whose_value_has_changed_on_the_disk_is_refused_and_deleted()
    {
        byte[] backup = await MakeBackupAsync();
        using (SourceBackup sound = await DownloadAsync(backup))
        {
            Assert.Single(sound.History);
        }

        backup[backup.AsSpan().IndexOf(AuthNode.Bytes(Value).Span)] ^= 1;

        FollowSourceException refusal = await Assert.ThrowsAsync<FollowSourceException>(async () => (await DownloadAsync(backup)).Dispose());
        Assert.Contains("the hash at its end does not match", refusal.Message, StringComparison.Ordinal);
        Assert.Empty(_directory.GetFiles());
    }

    private static async Task<byte[]> MakeBackupAsync()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        await node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes("k"), Value = AuthNode.Bytes(Value) }, CallContext.None);
        EtcdStateMachine machine = node.Runtime.State.Machine;
        using var file = new MemoryStream();
        new BackupWriter(machine.DescribeTables(), machine.Kv.OpenHistory()).Write(bytes => file.Write(bytes));
        byte[] content = file.ToArray();
        return [.. content, .. SHA256.HashData(content)];
    }

    private Task<SourceBackup> DownloadAsync(byte[] saved)
    {
        IFollowSource source = DispatchProxy.Create<IFollowSource, SavingSource>();
        ((SavingSource)source).Saved = saved;
        var backups = new ScratchBackups(source, new ScratchFiles(new PhysicalDisk(), _directory.FullName));
        return backups.DownloadAsync(null, TestContext.Current.CancellationToken);
    }
}

/// <summary>A source that only saves a backup, and reports no damage.</summary>
public class SavingSource : DispatchProxy
{
    internal byte[] Saved { get; set; } = [];

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => targetMethod?.Name switch
    {
        nameof(IFollowSource.SaveBackupAsync) => File.WriteAllBytesAsync((string)args![0]!, Saved),
        $"get_{nameof(IFollowSource.Name)}" => "the source",
        _ => throw new NotSupportedException($"{targetMethod} is not expected here"),
    };
}
