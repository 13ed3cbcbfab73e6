using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Tests.Foundation;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Memory;

/// <summary>With a limit of 256 MiB, the gate closes at 176 MiB.</summary>
public sealed class MemoryGateTests
{
    private const long MiB = 1 << 20;

    private readonly SteppedTime _time = new();
    private readonly FakeHeap _heap = new();
    private readonly MemoryBudget _budget = new(Ceilings.HeapOf(Ceilings.MinLimitBytes), Ceilings.MinLimitBytes);
    private readonly MemoryGate _gate;

    public MemoryGateTests() => _gate = new MemoryGate(_budget, _heap, _time);

    private static CallContext Page => new() { IsFromPage = true };

    [Theory]
    [InlineData(176, 0, true, 0)]
    [InlineData(100, 90, true, 1)]
    [InlineData(177, 0, false, 1)]
    public void Only_objects_in_use_close_it(long usedMiB, long garbageMiB, bool passes, int collections)
    {
        (_heap.UsedBytes, _heap.GarbageBytes) = (usedMiB * MiB, garbageMiB * MiB);
        Assert.Equal((passes, passes, collections), (_gate.TryPass(), _gate.TryPass(), _heap.Collections));
        Assert.Equal(passes ? 0 : 2, _budget.Clients.Refused);
    }

    [Fact]
    public void It_opens_again_when_the_memory_has_become_garbage()
    {
        _heap.UsedBytes = 180 * MiB;
        Assert.False(_gate.TryPass());
        (_heap.UsedBytes, _heap.GarbageBytes) = (100 * MiB, 80 * MiB);
        _time.Advance(TimeSpan.FromSeconds(2));
        Assert.True(_gate.TryPass());
    }

    [Fact]
    public void Without_a_limit_it_is_open()
    {
        _heap.UsedBytes = 1000 * MiB;
        _budget.Resize(limitBytes: 0, _budget.HeapBytes);
        Assert.Equal((true, 0), (_gate.TryPass(), _heap.Collections));
    }

    [Fact]
    public async Task Pages_that_read_at_the_same_moment_wait_until_the_texts_of_the_first_ones_are_measured()
    {
        _heap.UsedBytes = 158 * MiB;
        Task[] reads = [.. Enumerable.Range(0, 3).Select(_ => _gate.PassAsync(MiB, Page).AsTask())];
        Assert.Equal([true, true, false], reads.Select(read => read.IsCompleted));
        _time.Advance(2 * MemoryGate.PromisePeriod);
        await reads[2].Soon();
    }

    [Fact]
    public async Task Pages_are_refused_before_clients_are()
    {
        _heap.UsedBytes = 162 * MiB;
        await AssertRefusedAsync(() => _gate.PassAsync(MiB, Page).AsTask());
        await _gate.PassAsync(MiB, CallContext.None);
        Assert.Equal(1, _budget.Clients.Refused);
    }

    [Fact]
    public async Task While_it_is_closed_the_services_refuse_large_reads_and_new_watchers_and_serve_the_rest()
    {
        await using AuthNode node = await AuthNode.StartAsync(
            Directory.CreateTempSubdirectory("webetcd-memory-").FullName, ["--memory-limit=256MiB"], services => services.AddSingleton<IHeap>(_heap));
        await using IWatchSession watch = await SmallNode.WatchAsync(node, new WatchCreateRequest { Key = AuthNode.Bytes("large") });
        _heap.UsedBytes = 180 * MiB;
        await SmallNode.PutAsync(node, "large");
        Assert.Single((await SmallNode.NextAsync(watch)).Events);

        var range = new RangeRequest { Key = AuthNode.Bytes("large") };
        var txn = new TxnRequest { Success = { new RequestOp { RequestRange = range } } };
        await AssertRefusedAsync(() => node.Keys.RangeAsync(range, CallContext.None).AsTask());
        await AssertRefusedAsync(() => node.Keys.TxnAsync(txn, CallContext.None).AsTask());
        range.KeysOnly = true;
        Assert.Single((await node.Keys.RangeAsync(range, CallContext.None)).Kvs);

        await watch.SendAsync(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = range.Key } }, TestContext.Current.CancellationToken);
        Assert.EndsWith("too many requests", (await SmallNode.NextAsync(watch)).CancelReason, StringComparison.Ordinal);
    }

    private static async Task AssertRefusedAsync(Func<Task> call) =>
        Assert.Equal(MemoryErrors.NearlyFull, (await Assert.ThrowsAsync<EtcdException>(() => call().Soon())).Error);
}
