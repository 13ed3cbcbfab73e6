using WebEtcd.Bench.Compare;

namespace WebEtcd.Bench.Tests;

/// <summary>The table compares medians and includes all failures.</summary>
public sealed class RowResultTests
{
    [Fact]
    public void Medians_are_compared_and_errors_added()
    {
        RowResult row = Row([new(100, 2, 0), new(10, 8, 1), new(110, 4, 0)], [new(300, 1, 0), new(200, 3, 0), new(250, 2, 2)]);
        Assert.Equal((100, 250), (row.EtcdMedian, row.WebEtcdMedian));
        Assert.Equal(2.5, row.Ratio);
        Assert.Equal((4, 2, 0.5), (row.EtcdP99Ms, row.WebEtcdP99Ms, row.P99Ratio));
        Assert.Equal((1, 2), row.Errors);
    }

    [Fact]
    public void The_median_of_an_even_number_of_rounds_is_the_mean_of_two()
    {
        RowResult row = Row([new(100), new(200)], [new(150), new(450)]);
        Assert.Equal((150, 300, 2), (row.EtcdMedian, row.WebEtcdMedian, row.Ratio));
        Assert.Null(row.P99Ratio);
    }

    [Fact]
    public void An_empty_result_has_no_ratio() => Assert.Null(Row([new(0)], [new(5)]).Ratio);

    private static RowResult Row(Sample[] etcd, Sample[] webEtcd) => new("id", "title", "/s", true, etcd, webEtcd);
}
