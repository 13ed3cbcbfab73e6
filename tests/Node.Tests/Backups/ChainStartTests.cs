using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Tests.Security;
using static WebEtcd.Node.Tests.Backups.BackedUpNode;

namespace WebEtcd.Node.Tests.Backups;

/// <summary>A whole member begins its first chain.</summary>
public sealed class ChainStartTests : IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("webetcd-chain-start-");
    private readonly ShiftedTime _time = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private string Place => PathOf("place");

    public void Dispose() => _root.Delete(recursive: true);

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_chain_that_begins_after_the_first_full_backup_has_no_gap()
    {
        AuthNode node = await AuthNode.StartAsync(
            PathOf("data"), ["--backup-continuous", "--backup-dir", Place], services => services.AddSingleton<TimeProvider>(_time));
        await using var member = new BackedUpNode(node, PathOf("data"), _time);
        member.FullBackups.RequestBackup();
        await member.FullBackups.StepAsync(Cancellation);

        // The compaction keeps the chain from beginning at that backup, as a late report of its position does.
        await member.PutAsync("a");
        await member.CompactAsync(await member.PutAsync("b"));
        await member.StepAsync();
        Assert.True(member.FullBackups.IsBusy);

        _time.Shift(TimeSpan.FromSeconds(2));
        await member.FullBackups.StepAsync(Cancellation);
        await member.SettleAsync();
        await RunAsync(0, "list", Place, "--check=all");
        Assert.Single(Directory.GetFiles(Path.Combine(Place, ChainStore.Folder), "*.base"));

        await RunAsync(0, "restore", Place, "--at=latest", "--bump-revision=0", "--data-dir", PathOf("target"));
        await using AuthNode restored = await AuthNode.StartAsync(PathOf("target"), []);
        Assert.Equal(Describe(member.Machine), Describe(restored.Runtime.State.Machine));
    }

    private string PathOf(string name) => Path.Combine(_root.FullName, name);
}
