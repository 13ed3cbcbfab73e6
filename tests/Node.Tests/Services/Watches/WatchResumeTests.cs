using WebEtcd.Node.Services.Watches;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Services.Watches;

/// <summary>Before a member stops, its watchers get the revision from which they can go on.</summary>
public sealed class WatchResumeTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_watcher_gets_the_revision_if_it_has_asked_for_progress_or_would_be_refused_as_compacted()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        await using IWatchSession session = node.Get<IWatchService>().Open(CallContext.None);
        long idle = await WatchAsync(session, "idle");
        await WatchAsync(session, "busy");
        await PutAsync(node, "other");
        long compacted = await PutAsync(node, "busy");
        Assert.Single((await ReadAsync(session)).Events);
        await node.Keys.CompactAsync(new CompactionRequest { Revision = compacted }, CallContext.None);
        await WatchAsync(session, "new");
        long asking = await WatchAsync(session, "new", asksForProgress: true);
        long revision = await PutAsync(node, "other");

        Task prepared = node.Get<WatchSessions>().PrepareResumeAsync(TimeSpan.MaxValue);

        WatchResponse[] responses = [await ReadAsync(session), await ReadAsync(session)];
        await prepared.Soon();
        Assert.Equal([(idle, revision), (asking, revision)], responses.Select(one => (one.WatchId, one.Header.Revision)).Order());
        Assert.False(session.Responses.TryRead(out _));
    }

    [Fact]
    public async Task A_client_that_does_not_read_does_not_hold_up_the_stop()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        await using IWatchSession session = node.Get<IWatchService>().Open(CallContext.None);
        await WatchAsync(session, "k", asksForProgress: true);

        await node.Get<WatchSessions>().PrepareResumeAsync(TimeSpan.FromMilliseconds(10)).Soon();

        Assert.True(session.Responses.TryRead(out _));
    }

    private static async Task<long> PutAsync(AuthNode node, string key) =>
        (await node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes(key) }, CallContext.None)).Header.Revision;

    private static async Task<long> WatchAsync(IWatchSession session, string key, bool asksForProgress = false)
    {
        var create = new WatchCreateRequest { Key = AuthNode.Bytes(key), ProgressNotify = asksForProgress };
        await session.SendAsync(new WatchRequest { CreateRequest = create }, Cancellation);
        return (await ReadAsync(session)).WatchId;
    }

    private static Task<WatchResponse> ReadAsync(IWatchSession session) => session.Responses.ReadAsync(Cancellation).AsTask().Soon();
}
