using WebEtcd.Node.Observation;
using WebEtcd.Node.Observation.Peers;
using WebEtcd.Node.Services;
using WebEtcd.Node.Tests.Foundation;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Observation;

public sealed class ClusterObserverTests
{
    [Fact]
    public async Task A_new_revision_is_published_at_the_next_tick_and_an_idle_store_once_a_second()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        var time = new SteppedTime();
        var clock = new MonotonicClock(time);
        EtcdStateMachine state = node.Get<EtcdStateMachine>();
        var ownView = new SelfObservation(() => new MemberView { Store = new StoreView { Revision = state.Kv.CurrentRevision } }, time);
        var ledger = new EventLedger(10);
        PeerViews peers = node.Get<PeerViews>();
        var views = new ClusterViews(ownView, peers, ledger, state, node.Get<KnownMemberNames>(), node.Get<ResponseHeaders>(), clock);
        using var observer = new ClusterObserver(views, new EventRing(10), ledger, peers, clock);
        using ClusterSubscription subscription = observer.Subscribe();
        await using IAsyncEnumerator<ClusterChange> changes = subscription.Changes.GetAsyncEnumerator(TestContext.Current.CancellationToken);

        // The first tick, and then every fourth one, publishes the metrics.
        List<int> published = [];
        Task<bool> next = changes.MoveNextAsync().AsTask();
        for (int tick = 0; tick < 9; tick++)
        {
            time.Advance(TimeSpan.FromMilliseconds(240));

            // Another member asks for the view just before the writes.
            ownView.View(TimeSpan.Zero);
            for (int i = 0; i < 3 && tick is (1 or 2); i++)
            {
                await node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes("k") }, CallContext.None);
            }

            time.Advance(TimeSpan.FromMilliseconds(10));
            if (observer.PublishIfDue(tick))
            {
                Assert.True(await next.WaitAsync(Patience.Long, TestContext.Current.CancellationToken));
                Assert.Equal(state.Kv.CurrentRevision, changes.Current.View.Members.Single().Store.Revision);
                published.Add(tick);
                next = tick < 8 ? changes.MoveNextAsync().AsTask() : next;
            }
        }

        Assert.Equal([0, 1, 2, 4, 8], published);
    }
}
