using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.StateMachine.Tests.Mvcc;

public sealed class MovedRecordsTests
{
    [Fact]
    public void A_long_history_whose_older_half_was_moved_behind_the_newer_is_loaded_in_order()
    {
        const int Half = 50_000;
        var index = new KeyIndex();
        foreach (int main in Enumerable.Range(Half + 1, Half - 1).Concat(Enumerable.Range(1, Half)).Append(2 * Half))
        {
            bool isNewest = index.Merge("hot"u8, new KeptRevision(main, 0, isTombstone: false, size: 100), created: 1, version: main);
            Assert.Equal(main > Half, isNewest);
        }

        index.FinishMerging();
        Assert.True(index.TryGet("hot"u8, out KeyState state));
        Assert.Equal(2 * Half, state.Newest.Main);
        Assert.Equal(Enumerable.Range(1, (2 * Half) - 1), Enumerable.Range(0, state.Past.Count).Select(i => (int)state.Past[i].Main));
        Assert.Equal(100, index.LiveBytes);
    }
}
