using Microsoft.Extensions.Time.Testing;
using WebEtcd.Logic.Repeats;
using WebEtcd.Shared.Services;

namespace WebEtcd.Logic.Tests.Repeats;

public sealed class RepeatReaderTests
{
    [Theory]
    [InlineData(0, 10)]
    [InlineData(2499, 3)]
    [InlineData(2500, 2)]
    public void Ten_keys_are_read_unless_that_takes_five_seconds(int msEach, int expected)
    {
        FakeTimeProvider time = new();
        int count = 0;
        foreach (BusyKey _ in new RepeatReader(null!, null!, null!, time).FirstOf(new BusyKey[20]))
        {
            time.Advance(TimeSpan.FromMilliseconds(msEach));
            count++;
        }

        Assert.Equal(expected, count);
    }
}
