using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Node.Retention;
using WebEtcd.Node.Tests.Consensus;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Storage.History;

namespace WebEtcd.Node.Tests.Options;

/// <summary>The effects of flags that a real process would show only after minutes. <c>tests/System/FlagEffects</c> has the others.</summary>
public sealed class FlagEffectTests
{
    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_unused_login_expires_after_the_given_time(bool hasLeader)
    {
        ManualTime time = new();
        string directory = Directory.CreateTempSubdirectory("webetcd-auth-").FullName;
        await using AuthNode node = await AuthNode.StartAsync(
            directory, ["--auth-token-ttl=8"], services => services.AddSingleton<TimeProvider>(time));
        await node.EnableAsync();
        if (!hasLeader)
        {
            // A page then gets a session that only this member knows.
            node.LoseLeader();
        }

        var page = new CallContext { IsFromPage = true, AcceptsLocalState = true };
        string token = (await node.Auth.AuthenticateAsync(new AuthenticateRequest { Name = "root", Password = "rpw" }, page)).Token;
        var caller = new CallContext { Token = token, IsFromPage = true, AcceptsLocalState = true };
        async Task ReadAsync() => await node.Keys.RangeAsync(new RangeRequest { Key = AuthNode.Bytes("key"), Serializable = true }, caller);

        time.Advance(TimeSpan.FromSeconds(7));
        await ReadAsync();
        time.Advance(TimeSpan.FromSeconds(9));

        Assert.Equal(EtcdErrors.InvalidAuthToken, (await Assert.ThrowsAsync<EtcdException>(ReadAsync)).Error);
    }

    [Fact]
    public async Task Compaction_by_revision_keeps_the_given_number()
    {
        await using AuthNode node = await AuthNode.StartAsync("--auto-compaction-mode=revision", "--auto-compaction-retention=2");
        for (int i = 0; i < 5; i++)
        {
            await node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes("key") }, CallContext.None);
        }

        using AutoCompaction compaction = ActivatorUtilities.CreateInstance<AutoCompaction>(node.Get<IServiceProvider>());
        await compaction.CheckAsync(nowMs: 0, CancellationToken.None);

        Assert.Equal((6, 4), (node.Runtime.State.Machine.Kv.CurrentRevision, node.Runtime.State.Machine.Kv.CompactedRevision));
    }

    [Fact]
    public async Task The_archive_stays_within_the_given_size()
    {
        const int Mebibyte = 1 << 20;
        const int RecordBytes = 8 << 10;
        await using AuthNode node = await AuthNode.StartAsync("--history-size=1");

        var record = new HistoryRecord(AtMs: 1, new byte[RecordBytes]);
        node.Get<HistoryStore>().LogLines.Append([.. Enumerable.Repeat(record, 2 * Mebibyte / RecordBytes)]);

        Assert.InRange(new DirectoryInfo(node.Get<NodeStorage>().HistoryDirectory).GetFiles().Sum(file => file.Length), RecordBytes, Mebibyte);
    }
}
