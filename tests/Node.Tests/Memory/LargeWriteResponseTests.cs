using Google.Protobuf;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Memory;

/// <summary>Writes that read more than the 24 MiB that a response may have.</summary>
public sealed class LargeWriteResponseTests
{
    private const int Keys = 26;

    private static readonly ByteString First = AuthNode.Bytes("k");
    private static readonly ByteString End = AuthNode.Bytes("l");

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_deletion_is_refused_if_its_previous_values_do_not_fit_and_their_watch_ends_as_compacted()
    {
        await using AuthNode node = await SmallNode.StartAsync();
        await SmallNode.FillAsync(node, Keys);
        var all = new DeleteRangeRequest { Key = First, RangeEnd = End, PrevKv = true };
        var nested = new TxnRequest { Success = { new RequestOp { RequestDeleteRange = all } } };
        await AssertFailsAsync("nothing was deleted", node.Keys.DeleteRangeAsync(all, CallContext.None));
        await AssertFailsAsync("nothing was deleted", TxnAsync(node, new RequestOp { RequestTxn = nested }));

        var one = new DeleteRangeRequest { Key = First, RangeEnd = AuthNode.Bytes("k1"), PrevKv = true };
        DeleteRangeResponse deleted = await node.Keys.DeleteRangeAsync(one, CallContext.None).AsTask().Soon();
        Assert.Equal(SmallNode.ValueBytes, Assert.Single(deleted.PrevKvs).Value.Length);

        await using IWatchSession watch = await SmallNode.WatchAsync(node, new WatchCreateRequest { Key = First, RangeEnd = End, PrevKv = true });
        await node.Keys.DeleteRangeAsync(new DeleteRangeRequest { Key = First, RangeEnd = End }, CallContext.None).AsTask().Soon();
        WatchResponse response = await SmallNode.NextAsync(watch);
        Assert.Equal((true, deleted.Header.Revision + 2, 0), (response.Canceled, response.CompactRevision, response.Events.Count));
        Assert.Contains("previous values", response.CancelReason, StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task The_previous_values_of_all_deletions_in_a_branch_count_together()
    {
        await using AuthNode node = await SmallNode.StartAsync();
        await SmallNode.FillAsync(node, Keys);
        ByteString middle = AuthNode.Bytes("k2");
        var lower = new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = First, RangeEnd = middle, PrevKv = true } };
        var upper = new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = middle, RangeEnd = End, PrevKv = true } };
        await AssertFailsAsync("nothing was deleted", TxnAsync(node, lower, upper));

        TxnResponse first = await node.Keys.TxnAsync(new TxnRequest { Success = { lower }, Failure = { upper } }, CallContext.None).AsTask().Soon();
        TxnResponse second = await TxnAsync(node, upper).AsTask().Soon();
        Assert.Equal(Keys, first.Responses.Concat(second.Responses).Sum(response => response.ResponseDeleteRange.PrevKvs.Count));
    }

    [Fact]
    public async Task A_write_that_the_flag_allows_is_refused_without_an_alarm_if_the_memory_does_not()
    {
        await using AuthNode node = await AuthNode.StartAsync("--memory-limit=256MiB", "--max-request-bytes=40000000");
        static PutRequest PutOf(int mebibytes) => new() { Key = First, Value = UnsafeByteOperations.UnsafeWrap(new byte[mebibytes << 20]) };
        var half = new RequestOp { RequestPut = PutOf(14) };

        Assert.Equal(StatusCode.ResourceExhausted, await AssertFailsAsync("more than 25 MiB", node.Keys.PutAsync(PutOf(26), CallContext.None)));
        await AssertFailsAsync("nothing was written", node.Keys.TxnAsync(new TxnRequest { Success = { half }, Failure = { half } }, CallContext.None));
        Assert.Equal(2, (await node.Keys.PutAsync(PutOf(8), CallContext.None).AsTask().Soon()).Header.Revision);
        Assert.Empty(node.Runtime.State.Machine.Alarms.Get(AlarmType.Nospace));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_transaction_whose_ranges_do_not_fit_is_applied_completely()
    {
        await using AuthNode node = await SmallNode.StartAsync();
        await SmallNode.FillAsync(node, Keys);
        var range = new RequestOp { RequestRange = new RangeRequest { Key = First, RangeEnd = End } };
        var put = new RequestOp { RequestPut = new PutRequest { Key = AuthNode.Bytes("after") } };
        Assert.Equal(StatusCode.Internal, await AssertFailsAsync("the write was applied", TxnAsync(node, range, put)));
        RangeResponse read = await node.Keys.RangeAsync(new RangeRequest { Key = put.RequestPut.Key }, CallContext.None).AsTask().Soon();
        Assert.Equal(1, read.Count);

        range.RequestRange.Limit = 3;
        Assert.Equal(3, (await TxnAsync(node, range, put).AsTask().Soon()).Responses[0].ResponseRange.Kvs.Count);
        MemoryShare share = node.Get<MemoryBudget>().Responses;
        await SmallNode.UntilAsync(() => share.UsedBytes == 0);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(true, false, StatusCode.ResourceExhausted, "etcdserver: nothing was written")]
    [InlineData(false, false, StatusCode.ResourceExhausted, "the compare failed and nothing was written")]
    [InlineData(false, true, StatusCode.Internal, "the compare failed and the failure branch has written")]
    public async Task A_transaction_without_its_response_says_which_branch_ran_and_whether_it_wrote(bool succeeds, bool writes, StatusCode code, string text)
    {
        await using AuthNode node = await SmallNode.StartAsync();
        await SmallNode.FillAsync(node, Keys);
        var put = new RequestOp { RequestPut = new PutRequest { Key = AuthNode.Bytes("after") } };
        var compare = new Compare { Key = put.RequestPut.Key, Target = Compare.Types.CompareTarget.Version, Version = succeeds ? 0 : 1 };
        var txn = new TxnRequest { Compare = { compare } };
        (succeeds ? txn.Success : txn.Failure).Add(new RequestOp { RequestRange = new RangeRequest { Key = First, RangeEnd = End } });
        (succeeds == writes ? txn.Success : txn.Failure).Add(put);

        Assert.Equal(code, await AssertFailsAsync(text, node.Keys.TxnAsync(txn, CallContext.None)));
        RangeResponse read = await node.Keys.RangeAsync(new RangeRequest { Key = put.RequestPut.Key }, CallContext.None).AsTask().Soon();
        Assert.Equal(writes ? 1 : 0, read.Count);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_compare_of_values_sees_all_pieces_of_its_range()
    {
        await using AuthNode node = await SmallNode.StartAsync();
        await SmallNode.FillAsync(node, 3);
        var compare = new Compare { Key = First, RangeEnd = End, Target = Compare.Types.CompareTarget.Value };
        compare.Value = ByteString.CopyFrom(new byte[SmallNode.ValueBytes]);
        var txn = new TxnRequest { Compare = { compare } };
        Assert.True((await node.Keys.TxnAsync(txn, CallContext.None).AsTask().Soon()).Succeeded);

        await node.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes("k9") }, CallContext.None).AsTask().Soon();
        Assert.False((await node.Keys.TxnAsync(txn, CallContext.None).AsTask().Soon()).Succeeded);
    }

    private static ValueTask<TxnResponse> TxnAsync(AuthNode node, params RequestOp[] operations) =>
        node.Keys.TxnAsync(new TxnRequest { Success = { operations } }, CallContext.None);

    private static async Task<StatusCode> AssertFailsAsync<T>(string text, ValueTask<T> call)
    {
        EtcdException error = await Assert.ThrowsAsync<EtcdException>(() => call.AsTask().Soon());
        Assert.Contains(text, error.Message, StringComparison.Ordinal);
        return error.Error.Code;
    }
}
