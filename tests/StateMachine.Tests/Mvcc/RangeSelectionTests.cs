using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine.Mvcc;
using static WebEtcd.StateMachine.Tests.TestMachine;
using Order = WebEtcd.Shared.Protos.RangeRequest.Types.SortOrder;
using Target = WebEtcd.Shared.Protos.RangeRequest.Types.SortTarget;

namespace WebEtcd.StateMachine.Tests.Mvcc;

/// <summary>The memory of sorted and filtered ranges. The tests against the model check their results.</summary>
public sealed class RangeSelectionTests
{
    private const int Keys = 2000;

    private readonly TestMachine _machine = new();
    private readonly Meter _meter = new();

    public RangeSelectionTests()
    {
        for (int i = 0; i < Keys; i++)
        {
            _machine.Put($"k{i:0000}", $"{i:0000}");
        }
    }

    [Theory]
    [InlineData(Target.Key)]
    [InlineData(Target.Create)]
    [InlineData(Target.Mod)]
    [InlineData(Target.Value)]
    public void The_last_keys_need_the_memory_of_their_number(Target target)
    {
        // At an older revision, the key index lacks the creation revision of these keys.
        long revision = _machine.Revision;
        _machine.Delete("k1", "k2");
        RangeResponse response = Read(new RangeRequest { SortTarget = target, SortOrder = Order.Descend, Limit = 3, Revision = revision });
        Assert.Equal(["1999", "1998", "1997"], response.Kvs.Select(pair => pair.Value.ToStringUtf8()));
        Assert.Equal((Keys, true), (response.Count, response.More));
        Assert.Equal(3, _meter.Records);
    }

    [Theory]
    [InlineData(0, 10, false)]
    [InlineData(10, 10, false)]
    [InlineData(9, 9, true)]
    public void Keys_that_a_filter_drops_need_no_memory(long limit, int kept, bool hasMore)
    {
        RangeResponse response = Read(new RangeRequest { MinModRevision = _machine.Revision - 9, Limit = limit });
        Assert.Equal("k1990", response.Kvs[0].Key.ToStringUtf8());
        Assert.Equal((kept, hasMore, kept), (response.Kvs.Count, response.More, _meter.Records));
    }

    [Fact]
    public void Large_records_count_when_they_replace_small_ones()
    {
        _machine.Put("k8", new string('v', 100_000));
        _machine.Put("k9", new string('v', 100_000));
        Read(new RangeRequest { SortOrder = Order.Descend, Limit = 2 });
        Assert.InRange(_meter.Bytes, 200_000, 200_100);
    }

    [Theory]
    [InlineData(Order.Ascend)]
    [InlineData(Order.Descend)]
    public void Many_keys_are_sorted_by_value_and_equal_ones_by_key(Order order)
    {
        for (int i = 0; i < Keys; i += 3)
        {
            _machine.Put($"k{i:0000}", $"a long common prefix {i % 7}");
        }

        IEnumerable<KeyValue> all = Read(new RangeRequest()).Kvs;
        IEnumerable<KeyValue> expected = order == Order.Ascend
            ? all.OrderBy(pair => pair.Value.ToStringUtf8(), StringComparer.Ordinal)
            : all.OrderByDescending(pair => pair.Value.ToStringUtf8(), StringComparer.Ordinal);
        Assert.Equal(expected, Read(new RangeRequest { SortTarget = Target.Value, SortOrder = order }).Kvs);
    }

    private RangeResponse Read(RangeRequest request)
    {
        request.Key = Bytes("k");
        request.RangeEnd = Bytes("l");
        return _machine.Machine.Range(request, _meter);
    }

    private sealed class Meter : IReadMeter
    {
        public int Records { get; private set; }

        public long Bytes { get; private set; }

        public void Add(int recordBytes)
        {
            Records++;
            Bytes += recordBytes;
        }
    }
}
