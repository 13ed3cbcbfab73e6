using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.Testing.State;
using static WebEtcd.StateMachine.Tests.TestMachine;

namespace WebEtcd.StateMachine.Tests.Mvcc;

public sealed class HistoryViewTests
{
    private const long Lease = 1L << 50;

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void The_index_knows_the_records_of_a_backup_and_their_lengths()
    {
        for (int seed = 1; seed <= 20; seed++)
        {
            var random = new Random(seed);
            var machine = new TestMachine();
            machine.Grant(Lease);
            Write(machine, random, 600);
            RevisionRecord[] all = [.. machine.Store.Scan().OrderBy(record => record.Revision)];
            AssertRecords(all, machine.Machine.Kv.OpenHistory());

            long compacted = random.NextInt64(2, machine.Revision + 1);
            bool IsKept(RevisionRecord record) => record.Revision.Main >= compacted
                || (!record.IsTombstone && all.Last(other => other.KeyValue.Key == record.KeyValue.Key && other.Revision.Main <= compacted) == record);
            RevisionRecord[] kept = [.. all.Where(IsKept)];
            machine.Compact(compacted);
            AssertRecords(kept, machine.Machine.Kv.OpenHistory());

            machine.CompactPhysically();
            machine.Restart();
            HistoryView history = machine.Machine.Kv.OpenHistory();
            Write(machine, random, 100);
            AssertRecords(kept, history);
        }
    }

    private static void Write(TestMachine machine, Random random, int transactions)
    {
        for (int i = 0; i < transactions; i++)
        {
            int key = random.Next(200);
            PutRequest put = PutOf($"key{key}", new string('v', random.Next(4) * random.Next(100)), random.Next(2) * Lease);
            machine.Txn(random.Next(3) == 0 ? Ops(Op(DeleteOf($"key{key + 1}")), Op(put)) : Ops(Op(put)));
        }
    }

    private static void AssertRecords(RevisionRecord[] expected, HistoryView history) => Assert.Equal(
        expected.Select(record => (record.Revision, record.IsTombstone, (record.IsTombstone ? new KeyValue { Key = record.KeyValue.Key } : record.KeyValue).CalculateSize())),
        history.ListRecords().Select(record => (record.Revision, record.IsDeletion, record.Bytes)));
}
