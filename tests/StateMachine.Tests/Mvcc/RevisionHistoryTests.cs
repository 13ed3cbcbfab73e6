using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.StateMachine.Tests.Mvcc;

public sealed class RevisionHistoryTests
{
    private readonly HistorySpace _space = new();

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Histories_that_share_arrays_keep_their_own_revisions()
    {
        var random = new Random(1);
        var histories = new RevisionHistory[20];
        List<long>[] models = [.. histories.Select(_ => new List<long>())];
        for (long main = 1; main < 20_000; main++)
        {
            int key = random.Next(histories.Length);
            if (random.Next(8) == 0)
            {
                int count = random.Next(models[key].Count + 1);
                Assert.Equal(10L * count, histories[key].RemoveFirst(count, _space));
                models[key].RemoveRange(0, count);
            }
            else
            {
                histories[key].Add(new KeptRevision(main, 0, isTombstone: false, size: 10), _space);
                models[key].Add(main);
            }

            int other = random.Next(histories.Length);
            Assert.Equal(models[other], Enumerable.Range(0, histories[other].Count).Select(i => histories[other][i].Main));
        }
    }

    [Fact]
    public void A_key_that_is_updated_once_needs_no_object_of_its_own()
    {
        var histories = new RevisionHistory[100_000];
        long before = GC.GetAllocatedBytesForCurrentThread();
        for (int i = 0; i < histories.Length; i++)
        {
            histories[i].Add(new KeptRevision(i + 1, 0, isTombstone: false, size: 10), _space);
        }

        Assert.InRange((GC.GetAllocatedBytesForCurrentThread() - before) / histories.Length, 16, 20);
    }
}
