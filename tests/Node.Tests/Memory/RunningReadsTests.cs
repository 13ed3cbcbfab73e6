using Google.Protobuf;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.Node.Tests.Foundation;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Memory;

/// <summary>Large reads are counted before their records leave the store, so the number of threads does not bound them.</summary>
public sealed class RunningReadsTests
{
    private const int LargeBytes = 1_000_000;

    private static readonly ByteString Large = AuthNode.Bytes("large");
    private static readonly ByteString Small = AuthNode.Bytes("small");

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("key", false)]
    [InlineData("key", true)]
    [InlineData("descending", false)]
    [InlineData("by value", false)]
    [InlineData("txn", false)]
    [InlineData("txn", true)]
    public async Task A_large_read_waits_for_memory_and_a_small_one_does_not(string kind, bool hasAuth)
    {
        await using AuthNode node = await StartAsync();
        CallContext caller = CallContext.None;
        if (hasAuth)
        {
            await node.EnableAsync();
            caller = await node.LoginAsync("root", "rpw");
        }

        MemoryShare share = node.Get<StateReader>().RunningReads!.Share;
        share.Take(long.MaxValue / 2);
        Task<RangeResponse> large = ReadAsync(node.Keys, kind, Large, caller);
        Assert.Single((await ReadAsync(node.Keys, kind, Small, caller).Soon()).Kvs);
        Assert.Equal((false, 1), (large.IsCompleted, share.Waiting));

        share.Release(long.MaxValue / 2);
        Assert.Equal(LargeBytes, Assert.Single((await large.Soon()).Kvs).Value.Length);
        Assert.Equal(0, share.UsedBytes);
    }

    [Theory]
    [InlineData(false, 12)]
    [InlineData(true, 4)]
    public async Task With_the_smallest_limit_a_few_of_192_large_reads_run_and_a_long_wait_is_refused(bool isAllGranted, int running)
    {
        var time = new SteppedTime();
        var budget = new MemoryBudget(Ceilings.HeapOf(Ceilings.MinLimitBytes));
        budget.Work.Take(isAllGranted ? budget.WorkBytes : 0);
        var reads = new RunningReads(budget, time);
        ReadPermit[] permits = [.. Enumerable.Range(0, 192).Select(_ => new ReadPermit(reads))];
        Assert.Equal(running, permits.Count(permit => Record.Exception(() => permit.Expect(LargeBytes)) is null));

        Task waiting = permits[^1].WaitAsync(CancellationToken.None).AsTask();
        time.Advance(ClientBuffers.MaxWait);
        EtcdException refusal = await Assert.ThrowsAsync<EtcdException>(waiting.Soon);
        Assert.Equal((EtcdErrors.TooManyRequests.Message, 1), (refusal.Error.Message, budget.Responses.Refused));

        Array.ForEach(permits, permit => permit.Dispose());
        Assert.Equal(0, budget.ApiWork.UsedBytes);
    }

    private static async Task<AuthNode> StartAsync()
    {
        AuthNode node = await AuthNode.StartAsync();
        await node.Keys.PutAsync(new PutRequest { Key = Large, Value = ByteString.CopyFrom(new byte[LargeBytes]) }, CallContext.None);
        await node.Keys.PutAsync(new PutRequest { Key = Small, Value = Small }, CallContext.None);
        return node;
    }

    /// <summary>Serializable, so that the read has run or waits for memory when this method returns.</summary>
    private static async Task<RangeResponse> ReadAsync(IKeyValueService keys, string kind, ByteString key, CallContext caller)
    {
        var range = new RangeRequest { Key = key, Serializable = true };
        if (kind == "txn")
        {
            TxnResponse response = await keys.TxnAsync(new TxnRequest { Success = { new RequestOp { RequestRange = range } } }, caller);
            return response.Responses[0].ResponseRange;
        }

        if (kind != "key")
        {
            range.RangeEnd = AuthNode.Bytes(key.ToStringUtf8() + "z");
            range.SortOrder = RangeRequest.Types.SortOrder.Descend;
            range.SortTarget = kind == "by value" ? RangeRequest.Types.SortTarget.Value : RangeRequest.Types.SortTarget.Key;
        }

        return await keys.RangeAsync(range, caller);
    }
}
