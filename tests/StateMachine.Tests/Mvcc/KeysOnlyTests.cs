using WebEtcd.Shared.Protos;
using static WebEtcd.StateMachine.Tests.TestMachine;

namespace WebEtcd.StateMachine.Tests.Mvcc;

public sealed class KeysOnlyTests
{
    private readonly TestMachine _machine = new();

    public KeysOnlyTests()
    {
        _machine.Grant(9);
        _machine.Grant(long.MaxValue);
        _machine.Put("a"); // 2
        _machine.Put("b", lease: 9); // 3
        _machine.Put("c", lease: long.MaxValue); // 4
        _machine.Put("d", lease: 9); // 5
        _machine.Put("d"); // 6
        _machine.Put("e", lease: 9); // 7
    }

    [Theory]
    [InlineData(0, false, new[] { 0, 9, long.MaxValue, 0, 9 }, 3)]
    [InlineData(5, false, new[] { 0, 9, long.MaxValue, 9 }, 3)]
    [InlineData(0, true, new long[] { 0, 0, 0, 0, 0 }, 0)]
    public void Keys_have_the_lease_of_the_revision_and_only_leased_ones_are_read(long revision, bool mayOmit, long[] leases, int reads)
    {
        RangeRequest request = new() { Key = Open, RangeEnd = Open, KeysOnly = true, Revision = revision, MayOmitLeases = mayOmit };
        RangeRequest sorted = new(request) { SortTarget = RangeRequest.Types.SortTarget.Mod, MayOmitLeases = mayOmit };
        Func<RangeResponse>[] ways =
        [
            () => _machine.Machine.Range(request),
            () => _machine.Machine.Range(sorted),
            () => _machine.Txn(Ops(Op(request))).Responses[0].ResponseRange,
            () => AnswerReader.Read(_machine.Machine, request, pieceBytes: 1, measures: true),
            () => AnswerReader.Read(_machine.Machine, request, pieceBytes: 1000, measures: true),
        ];
        void Check(Func<RangeResponse> read)
        {
            long before = _machine.Store.Reads;
            RangeResponse response = read();
            Assert.Equal(leases, response.Kvs.Select(static key => key.Lease));
            Assert.All(response.Kvs, static key => Assert.Empty(key.Value));
            Assert.Equal(reads, _machine.Store.Reads - before);
        }

        Assert.All(ways, Check);
        _machine.Restart();
        Assert.All(ways, Check);
    }

    [Fact]
    public void A_compare_of_the_versions_in_a_range_reads_no_record()
    {
        Compare exist = new() { Key = Open, RangeEnd = Open, Result = Compare.Types.CompareResult.Greater, Version = 0 };
        long before = _machine.Store.Reads;
        Assert.True(_machine.Txn(new TxnRequest { Compare = { exist } }).Succeeded);
        Assert.Equal(before, _machine.Store.Reads);
    }
}
