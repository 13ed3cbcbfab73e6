using Google.Protobuf;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Raft;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.Testing.State;

namespace WebEtcd.Node.Tests.Consensus;

public sealed class ApplyLoopTests
{
    [Fact]
    public void A_lease_counts_from_its_own_entry_behind_a_slow_write_of_the_same_batch()
    {
        var time = new ManualTime();
        var clock = new MonotonicClock(time);
        var machine = new EtcdStateMachine(TestState.Options, new MemoryRevisionStore());
        machine.Kv.Observer = new SlowWrites(time);
        machine.Leases.Promote(extendMs: 0, clock.NowMs);
        using ApplyLoop apply = TestParts.Apply(machine, clock);

        apply.Submit(
        [
            EntryOf(1, new InternalRaftRequest { Put = new PutRequest { Key = AuthNode.Bytes("k") } }),
            EntryOf(2, new InternalRaftRequest { LeaseGrant = new LeaseGrantRequest { ID = 7, TTL = 5 } }),
        ]);

        Assert.Equal(5, machine.Leases.Lookup(7, clock.NowMs, withKeys: false)?.RemainingTtlSeconds);
    }

    private static Entry EntryOf(ulong index, InternalRaftRequest request) => new(1, index, EntryType.Normal, EntryPayload.Encode(request));

    private sealed class SlowWrites(ManualTime time) : IChangeObserver
    {
        public void OnRequest(InternalRaftRequest request)
        {
        }

        public void OnChange(ByteString key, int recordBytes, int growthBytes) => time.Advance(TimeSpan.FromSeconds(10));
    }
}
