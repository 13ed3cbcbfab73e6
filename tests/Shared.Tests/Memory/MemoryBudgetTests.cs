using System.Reflection;
using WebEtcd.Shared.Memory;

namespace WebEtcd.Shared.Tests.Memory;

public sealed class MemoryBudgetTests
{
    private const long MiB = 1 << 20;

    private static readonly int[] Percents = [0, 25, 50, 80, 100];

    /// <summary>From the smallest limit to a tebibyte, in steps of 3 %.</summary>
    private static IEnumerable<long> Limits => Enumerable.Range(0, 282).Select(step => (long)(Ceilings.MinLimitBytes * Math.Pow(1.03, step)));

    [Fact]
    public void What_a_node_can_hold_at_once_fits_into_its_heap_at_every_limit()
    {
        foreach (long limitBytes in Limits)
        {
            foreach ((int keyPercent, int clientPercent) in Percents.SelectMany(keys => Percents, (keys, clients) => (keys, clients)))
            {
                MemoryBudget budget = BudgetOf(limitBytes);
                long keyBytes = Ceilings.KeysOf(budget.HeapBytes) * keyPercent / 100;
                budget.DividePool(keyBytes);
                budget.Clients.Take(budget.Clients.LimitBytes * clientPercent / 100);
                budget.DividePool(keyBytes);

                // The shares count with the limits that they really have.
                Ceiling[] others = [Ceilings.Process, Ceilings.NewestValues, Ceilings.IdleBuffers];
                long queueBytes = budget.Shares.Where(share => share != budget.Clients && share != budget.Work)
                    .Sum(share => share.LimitBytes * (share == budget.Peers ? Ceilings.Peers.Copies : 1));
                Assert.All(Ceilings.LargeWork, work => Assert.InRange(budget.Largest(work) * work.Copies, 0, budget.WorkBytes));
                long heldBytes = others.Sum(budget.Of) + queueBytes + keyBytes + budget.Clients.UsedBytes + budget.Work.LimitBytes;
                string state = $"{heldBytes} bytes with a limit of {limitBytes}, {keyPercent} % and {clientPercent} %";
                Assert.True(heldBytes - budget.ApiWork.LimitBytes <= budget.HeapBytes, state);
                Assert.True(heldBytes <= Ceilings.MostDataOf(limitBytes) + 32, state);
            }
        }
    }

    [Fact]
    public void The_table_adds_up_and_a_start_can_load_the_most_keys_with_the_longest_log()
    {
        foreach (long heapBytes in Limits.Select(Ceilings.HeapOf))
        {
            long BytesOf(params IEnumerable<Ceiling> rows) => rows.Sum(row => row.Of(heapBytes) * row.Copies);
            Assert.InRange(BytesOf(Ceilings.Lasting) + Ceilings.PoolOf(heapBytes), heapBytes / 5 * 4, heapBytes);
            long logBytes = 2 * new MemoryBudget(heapBytes).Log.LimitBytes;
            Assert.InRange(BytesOf(Ceilings.Process, Ceilings.NewestValues) + logBytes + Ceilings.KeysOf(heapBytes), 0, heapBytes);
        }
    }

    [Fact]
    public void Each_row_is_in_a_sum_or_lives_within_another_row()
    {
        Ceiling[] within =
            [Ceilings.Step, Ceilings.LeastClients, Ceilings.WaitingRenewals, Ceilings.SecondStore, Ceilings.RecordAddresses, Ceilings.SmallHistory];
        Ceiling[] known = [.. Ceilings.Lasting, .. Ceilings.LargeWork, Ceilings.ApiWork, .. within];
        IEnumerable<PropertyInfo> rows = typeof(Ceilings).GetProperties().Where(property => property.PropertyType == typeof(Ceiling));
        Assert.Empty(rows.Where(row => !known.Any(other => ReferenceEquals(other, row.GetValue(null)))).Select(row => row.Name));
    }

    /// <summary>Released versions have accepted stores of these sizes.</summary>
    [Theory]
    [InlineData(128, 54)]
    [InlineData(256, 108)]
    [InlineData(512, 252)]
    [InlineData(1024, 540)]
    public void The_memory_for_keys_stays_as_it_was_released(long limitMiB, long keysMiB) =>
        Assert.Equal(keysMiB * MiB, Ceilings.KeysOf(Ceilings.HeapOf(limitMiB * MiB)));

    /// <summary>The numbers of docs/reference/memory.md.</summary>
    [Theory]
    [InlineData(0, 0, 19, 24, 6144)]
    [InlineData(108, 0, 6, 10, 2048)]
    [InlineData(108, 12, 6, 4, 819)]
    [InlineData(0, 120, 6, 4, 819)]
    public void The_log_and_large_work_get_what_keys_and_clients_leave(long keysMiB, long clientsMiB, long logMiB, long responseMiB, long fileKiB)
    {
        MemoryBudget budget = BudgetOf(Ceilings.MinLimitBytes);
        budget.Clients.Take(clientsMiB * MiB);
        budget.DividePool(keysMiB * MiB);
        Assert.Equal(
            (logMiB, responseMiB, fileKiB),
            (budget.Log.LimitBytes >> 20, budget.Largest(Ceilings.Response) >> 20, budget.Largest(Ceilings.File) >> 10));
    }

    /// <summary>Beside a small store, released versions have carried bursts and slow clients with 9 and 12 MiB, or with 45 and 60.</summary>
    [Theory]
    [InlineData(256, 0, 0, 9, 13)]
    [InlineData(256, 108, 0, 3, 4)]
    [InlineData(256, 0, 120, 3, 4)]
    [InlineData(1024, 0, 0, 45, 61)]
    public void The_queues_grow_while_the_pool_has_room(long limitMiB, long keysMiB, long clientsMiB, long requestMiB, long otherMiB)
    {
        MemoryBudget budget = BudgetOf(limitMiB * MiB);
        budget.Clients.Take(clientsMiB * MiB);
        budget.DividePool(keysMiB * MiB);
        Assert.Equal(
            (requestMiB, otherMiB, otherMiB), (budget.Requests.LimitBytes / MiB, budget.Responses.LimitBytes / MiB, budget.Events.LimitBytes / MiB));
        Assert.Equal((budget.Requests.LimitBytes, budget.Requests.LimitBytes), (budget.Writes.LimitBytes, budget.Peers.LimitBytes));
    }

    [Fact]
    public void A_new_limit_keeps_the_keys_in_the_pool()
    {
        MemoryBudget budget = BudgetOf(Ceilings.MinLimitBytes);
        budget.DividePool(100 * MiB);
        budget.Resize(512 * MiB, Ceilings.HeapOf(512 * MiB));
        Assert.Equal(176 * MiB, budget.Clients.LimitBytes);
    }

    private static MemoryBudget BudgetOf(long limitBytes) => new(Ceilings.HeapOf(limitBytes), limitBytes);
}
