using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Memory;

namespace WebEtcd.Node.Tests.Memory;

/// <summary>With the smallest limit, the heap has 192 MiB, the quota 108 MiB, and TLS 32 MiB.</summary>
public sealed class HeapLoanTests
{
    private const long MiB = 1 << 20;

    private readonly MemoryBudget _budget = MemoryBudget.OfProcess(MemoryBudget.MinLimitBytes);
    private readonly FakeHeap _heap = new() { LimitBytes = 16_384 * MiB };
    private readonly ConnectionGuard _guard;
    private readonly HeapLoan _loan;

    public HeapLoanTests()
    {
        _guard = new ConnectionGuard(_budget, NullLogger<ConnectionGuard>.Instance);
        _loan = new HeapLoan(_budget, _guard, new ProcessMemory(MemoryBudget.MinLimitBytes, group: null, _heap));
    }

    [Fact]
    public void A_full_store_gets_half_of_the_memory_for_TLS_until_it_has_been_smaller_for_a_while()
    {
        Assert.Equal((192, 409), Check(80));
        Assert.Equal((208, 204), Check(81));
        Assert.Equal(192 * MiB, _budget.HeapBytes);
        Assert.Equal((208, 204), Check(80, times: HeapLoan.LastingChecks - 1));
        Assert.Equal((192, 409), Check(80));
    }

    [Fact]
    public void A_large_heap_borrows_nothing()
    {
        _budget.Resize(1024 * MiB, 768 * MiB);
        Assert.Equal(2867, Check(540).TlsConnections);
    }

    [Fact]
    public void A_store_near_its_quota_gets_the_memory_of_the_newest_connections_after_they_are_closed()
    {
        ConnectionCharge[] admitted = Connect(400);
        Assert.Equal((192, 204), Check(98));
        _guard.Check(98 * MiB);
        Assert.Equal(admitted[204..], admitted.Where(charge => charge.IsAborted));
        Assert.Equal((192, 204), Check(98));
        Array.ForEach(admitted[204..], _guard.Remove);
        Assert.Equal((208, 204), Check(98));
    }

    [Fact]
    public void Admitted_connections_keep_their_memory_and_the_loan_grows_when_they_leave()
    {
        ConnectionCharge[] admitted = Connect(350);
        Assert.Equal((196, 358), Check(70));
        _guard.Check(70 * MiB);
        Assert.DoesNotContain(admitted, charge => charge.IsGuest || charge.IsAborted);
        Array.ForEach(admitted[100..], _guard.Remove);
        Assert.Equal((208, 204), Check(70));
    }

    [Fact]
    public void TLS_gets_no_memory_that_the_heap_could_not_give_back()
    {
        Check(100);
        _heap.UsedBytes = 200 * MiB;
        Assert.Equal((208, 204), Check(0, times: 2 * HeapLoan.LastingChecks));
    }

    private ConnectionCharge[] Connect(int count) =>
        [.. Enumerable.Range(0, count).Select(_ => _guard.Add(new DefaultConnectionContext(), isEncrypted: true))];

    private (long HeapMiB, long TlsConnections) Check(long storeMiB, int times = 1)
    {
        for (int i = 0; i < times; i++)
        {
            _loan.Check(storeMiB * MiB);
        }

        return (_heap.LimitBytes / MiB, _guard.MaxEncrypted);
    }
}
