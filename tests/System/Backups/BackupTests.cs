using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using static WebEtcd.SystemTests.Backups.BackupCommands;

namespace WebEtcd.SystemTests.Backups;

/// <summary>WebEtcd restores backups of etcd completely, and the other way round.</summary>
public sealed class BackupTests : IDisposable
{
    private const int ManyKeys = 50_000;
    private const int SomeKeys = 2_000;
    private readonly TestDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task Etcd_restores_what_webetcd_saved()
    {
        string file = _directory["backup.db"];
        string expected = await SaveAsync(ServerProgram.Target(), ManyKeys, file);
        string status = (await EtcdutlAsync("snapshot", "status", file)).Output;
        Assert.Equal(status, (await WebEtcdAsync("snapshot", "status", file)).Output);
        var ports = ServerPorts.Free();
        await EtcdutlAsync(["snapshot", "restore", file, "--data-dir", _directory["restored"], .. MemberFlags(ports)]);
        await using var restored = ServerNode.Launch(ServerProgram.Etcd(), _directory["restored"], ports);
        await restored.WaitHealthyAsync();
        using var store = new BackupStore(restored);
        Assert.Equal(expected, await store.DescribeAsync());
    }

    [Fact]
    public async Task Webetcd_restores_what_etcd_saved()
    {
        string file = _directory["backup.db"];
        string expected = await SaveAsync(ServerProgram.Etcd(), ManyKeys, file);
        string status = (await EtcdutlAsync("snapshot", "status", file)).Output;
        Assert.Equal(status, (await WebEtcdAsync("snapshot", "status", file)).Output);
        var ports = ServerPorts.Free();
        await WebEtcdAsync(["snapshot", "restore", file, "--data-dir", _directory["restored"], "--bump-revision=0", .. MemberFlags(ports)]);
        await using (var restored = ServerNode.Launch(ServerProgram.Target(), _directory["restored"], ports))
        {
            await restored.WaitHealthyAsync();
            using var store = new BackupStore(restored);
            Assert.Equal(expected, await store.DescribeAsync());
            Assert.Equal(0, await restored.TerminateAsync());
        }

        await using var again = ServerNode.Launch(ServerProgram.Target(), _directory["restored"], ports);
        await again.WaitHealthyAsync();
        using var later = new BackupStore(again);
        Assert.Equal(expected, await later.DescribeAsync());
    }

    [Fact]
    public async Task Revisions_continue_far_above_all_that_clients_have_seen()
    {
        string file = _directory["backup.db"];
        (long revision, string content) = await SaveContentAsync(ServerProgram.Target(), SomeKeys, file);
        var ports = ServerPorts.Free();
        await WebEtcdAsync(["snapshot", "restore", file, "--data-dir", _directory["restored"], .. MemberFlags(ports)]);
        await using var restored = ServerNode.Launch(ServerProgram.Target(), _directory["restored"], ports);
        await restored.WaitHealthyAsync();
        using var store = new BackupStore(restored);
        (long start, string restoredContent) = await store.ContentAsync();
        Assert.InRange(start, revision + 1_000_000_000, 1L << 53);
        Assert.Equal(content, restoredContent);
        Answer<RangeResponse> old = await store.ReadAtAsync(revision);
        Assert.Equal(EtcdErrors.Compacted.Message, old.Text);
        Assert.Equal(start + 1, await store.PutAsync("next"));
    }

    [Fact]
    public async Task A_restored_store_can_be_backed_up_again()
    {
        string file = _directory["backup.db"];
        (long revision, string content) = await SaveContentAsync(ServerProgram.Target(), SomeKeys, file);
        var ports = ServerPorts.Free();
        string[] bump = ["--bump-revision=3000000000000"];
        await WebEtcdAsync(["snapshot", "restore", file, "--data-dir", _directory["restored"], .. bump, .. MemberFlags(ports)]);
        await using (var restored = ServerNode.Launch(ServerProgram.Target(), _directory["restored"], ports))
        {
            await restored.WaitHealthyAsync();
            await SaveFromAsync(restored, _directory["second.db"]);
        }

        var others = ServerPorts.Free();
        await EtcdutlAsync(["snapshot", "restore", _directory["second.db"], "--data-dir", _directory["etcd"], .. MemberFlags(others)]);
        await using var etcd = ServerNode.Launch(ServerProgram.Etcd(), _directory["etcd"], others);
        await etcd.WaitHealthyAsync();
        using var store = new BackupStore(etcd);
        Assert.Equal((revision + 3_000_000_000_000, content), await store.ContentAsync());
    }

    [Fact]
    public async Task A_changed_backup_is_refused_and_no_directory_is_created()
    {
        string file = _directory["backup.db"];
        await SaveContentAsync(ServerProgram.Target(), SomeKeys, file);
        byte[] bytes = await File.ReadAllBytesAsync(file, TestContext.Current.CancellationToken);
        bytes[bytes.Length / 2] ^= 1;
        await File.WriteAllBytesAsync(_directory["changed.db"], bytes, TestContext.Current.CancellationToken);
        await File.WriteAllBytesAsync(_directory["short.db"], bytes[..^32], TestContext.Current.CancellationToken);
        string[] restore = ["--data-dir", _directory["restored"], .. MemberFlags(ServerPorts.Free())];
        Assert.Contains("expected sha256", (await WebEtcdAsync(1, ["snapshot", "restore", _directory["changed.db"], .. restore])).Errors, StringComparison.Ordinal);
        Assert.Contains("--skip-hash-check", (await WebEtcdAsync(1, ["snapshot", "restore", _directory["short.db"], .. restore])).Errors, StringComparison.Ordinal);
        Assert.Equal(3, Directory.GetFiles(_directory.Root, "*.db").Length);
        Assert.DoesNotContain(Directory.GetDirectories(_directory.Root), name => name.Contains("restor", StringComparison.Ordinal));
        await WebEtcdAsync(["snapshot", "restore", file, .. restore]);
        Assert.Contains("not empty", (await WebEtcdAsync(1, ["snapshot", "restore", file, .. restore])).Errors, StringComparison.Ordinal);
    }

    private async Task<string> SaveAsync(ServerProgram program, int keys, string file)
    {
        await using ServerNode node = await ServerNode.StartAsync(program, _directory["source"]);
        using var store = new BackupStore(node);
        await store.FillAsync(keys);
        string seen = await store.DescribeAsync();
        await SaveFromAsync(node, file);
        return seen;
    }

    private async Task<(long Revision, string Content)> SaveContentAsync(ServerProgram program, int keys, string file)
    {
        await using ServerNode node = await ServerNode.StartAsync(program, _directory["source"]);
        using var store = new BackupStore(node);
        await store.FillAsync(keys);
        await SaveFromAsync(node, file);
        return await store.ContentAsync();
    }
}
