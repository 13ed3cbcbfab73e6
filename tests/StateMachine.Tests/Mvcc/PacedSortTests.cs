using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.StateMachine.Tests.Mvcc;

public sealed class PacedSortTests
{
    [Theory]
    [InlineData(100, 0, 0)]
    [InlineData(100_000, 50, 500)]
    public void Only_a_long_sort_pauses(int count, int minPauses, int maxPauses)
    {
        int[] numbers = [.. Enumerable.Range(0, count)];
        new Random(1).Shuffle(numbers);
        int pauses = 0;

        PacedSort.Sort<int>(numbers, () => pauses++);

        Assert.Equal(Enumerable.Range(0, count), numbers);
        Assert.InRange(pauses, minPauses, maxPauses);
    }
}
