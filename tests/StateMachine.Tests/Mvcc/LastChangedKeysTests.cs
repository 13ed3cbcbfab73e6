using WebEtcd.Shared.Services;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.StateMachine.Tests.Mvcc;

public sealed class LastChangedKeysTests
{
    private readonly TestMachine _machine = new();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void The_shortcut_lists_the_same_changes_as_the_search(int seed)
    {
        Random random = new(seed);
        string Key() => $"k{random.Next(40)}";
        for (int step = 0; step < 600; step++)
        {
            long revision = _machine.Revision;
            Action change = random.Next(30) switch
            {
                0 when revision > _machine.Machine.Kv.CompactedRevision => () => _machine.Compact(revision),
                1 => _machine.CompactPhysicallyIfPending,
                2 => () => _machine.Delete("k1", "k3"),
                3 => _machine.Restart,
                < 8 => () => _machine.Delete(Key()),
                < 12 => () => _machine.Txn(TestMachine.Ops(TestMachine.Op(TestMachine.PutOf(Key())), TestMachine.Op(TestMachine.PutOf("other")))),
                _ => () => _machine.Put(Key()),
            };
            change();
            ChangesQuery query = new(random.Next(4) == 0 ? "k1"u8.ToArray() : default(ReadOnlyMemory<byte>), random.Next(1, 13));
            ChangeListPage expected = _machine.Machine.Browser.ListChanges(query);
            ChangeListPage actual = _machine.Machine.Browser.ListChanges(query with { DetectsBusyKeys = true });
            Assert.Equal(expected.Changes, actual.Changes);
            Assert.Equal(expected.Next, actual.Next);
        }
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(1, false)]
    public void Large_records_end_it(int excessBytes, bool isFound)
    {
        _machine.Put("a", "");
        _machine.Put("b", new string('v', LastChangedKeys.MaxBytes - 2 + excessBytes));
        Assert.Equal(isFound, LastChangedKeys.Find(_machine.Machine.Kv, _machine.Revision, 2) is not null);
    }
}
