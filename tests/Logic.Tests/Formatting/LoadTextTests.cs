using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Services;

namespace WebEtcd.Logic.Tests.Formatting;

public sealed class LoadTextTests
{
    [Fact]
    public void One_small_write_in_a_minute_has_rates() =>
        Assert.Equal("0.02 writes and 0.5 B a second", LoadText.Rates(new WriteLoad(1, 30, 0), TimeSpan.FromMinutes(1)));
}
