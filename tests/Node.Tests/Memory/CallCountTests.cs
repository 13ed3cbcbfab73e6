using WebEtcd.Node.Hosting;

namespace WebEtcd.Node.Tests.Memory;

public sealed class CallCountTests
{
    [Theory]
    [InlineData(0, 7)]
    [InlineData(1000, 1007)]
    public void Lease_renewals_count_as_calls(long renewals, long calls) =>
        Assert.Equal(calls, MemoryLimitWatch.CountCalls(appliedIndex: 7, traffic: new(), renewals));
}
