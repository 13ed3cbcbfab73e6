using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.StateMachine.Tests.Mvcc;

/// <summary>The events of a deleted range, read from history.</summary>
public sealed class LargeRevisionTests
{
    private const int Keys = IEventHistory.LargeRevisionChanges + 1;

    private readonly TestMachine _machine = new();
    private readonly long _deletion;

    public LargeRevisionTests()
    {
        for (int i = 0; i < Keys; i++)
        {
            _machine.Put($"k{i:0000}");
        }

        _deletion = _machine.Delete("k", "l").Header.Revision;
    }

    private MvccStore Store => _machine.Machine.Kv;

    [Fact]
    public void A_limited_batch_ends_before_it_and_the_next_one_has_it_whole()
    {
        List<Event> events = [];
        Assert.Equal(_deletion, Store.ReadEvents(_deletion - 2, _deletion, 10, events, maxBytes: 1 << 20));
        Assert.Equal(2, events.Count);
        Assert.Equal(_deletion + 1, Store.ReadEvents(_deletion, _deletion, 10, events, maxBytes: 1));
        Assert.Equal(Enumerable.Range(0, Keys).Select(static i => $"k{i:0000}"), events[2..].Select(static one => one.Kv.Key.ToStringUtf8()));
    }

    [Fact]
    public void Its_events_share_their_names_with_the_index()
    {
        List<Event> events = [];
        Store.ReadEvents(_deletion, _deletion, 1, events);
        Assert.All(events, one => Assert.True(one.Kv.Key.Span.Overlaps(Store.Index.FindName(one.Kv.Key.Span))));
    }
}
