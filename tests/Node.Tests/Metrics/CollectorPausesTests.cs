using WebEtcd.Node.Observation.Metrics;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Metrics;

public sealed class CollectorPausesTests
{
    [Fact]
    public async Task Each_further_collection_is_recorded()
    {
        for (int i = 0; i < 3; i++)
        {
            double before = CollectorPauses.Durations.Sum;
            await Patience.UntilAsync(() =>
            {
                GC.Collect(1);
                return CollectorPauses.Durations.Sum > before;
            });
        }

        Assert.InRange(CollectorPauses.Durations.Sum, 0, GC.GetTotalPauseDuration().TotalSeconds);
    }
}
