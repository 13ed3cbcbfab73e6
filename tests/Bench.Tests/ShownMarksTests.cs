using System.Diagnostics;
using System.Text;
using WebEtcd.Bench.Dashboards;

namespace WebEtcd.Bench.Tests;

public sealed class ShownMarksTests
{
    [Fact]
    public void A_mark_is_late_until_the_page_shows_it_or_a_later_one()
    {
        long second = Stopwatch.Frequency;
        var marks = new ShownMarks();
        marks.Read(Encoding.UTF8.GetBytes($"bookmark9 {ShownMarks.KeyOf(0)}7 mark99"), 1 * second);
        marks.Read(Encoding.UTF8.GetBytes($"{ShownMarks.KeyOf(0)} {ShownMarks.KeyOf(2)} {ShownMarks.KeyOf(-20)}"), 3 * second);
        Assert.Equal([1000, 2000, 1000, 6000], marks.DelaysMs([0, 1 * second, 2 * second, 3 * second], now: 9 * second));
    }

    [Fact]
    public void An_update_is_a_batch_that_shows_a_newer_mark_in_a_key_or_a_value()
    {
        var marks = new ShownMarks();
        marks.Read(ShownMarks.ValueOf(-1, 32).Span, 1);
        marks.Read(ShownMarks.ValueOf(4, 32).Span, 2);
        marks.Read(Encoding.UTF8.GetBytes(ShownMarks.KeyOf(4)), 3);
        marks.Read(Encoding.UTF8.GetBytes(ShownMarks.KeyOf(5)), 4);
        Assert.Equal((6, 2), (marks.Count, marks.Updates));
    }
}
