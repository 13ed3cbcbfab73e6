using Google.Protobuf;
using WebEtcd.Logic.Diffs;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Tests.Values;
using WebEtcd.Testing.Fakes;
using static WebEtcd.Testing.Fakes.StoredObject;

namespace WebEtcd.Logic.Tests.Diffs;

/// <summary>A difference is visible, wherever it is in a value.</summary>
public sealed class ValueDiffTests
{
    [Theory]
    [InlineData("[", ",", "]")]
    [InlineData("[\n", ",\n", "\n]")]
    [InlineData("", "\n", "")]
    [InlineData("", ";", "")]
    public void One_field_at_the_end_of_a_megabyte_is_shown(string start, string separator, string end)
    {
        ByteString Value(int timeout) => ByteString.CopyFromUtf8(
            start + string.Join(separator, Enumerable.Range(0, 40_000).Select(i => $$"""{"id":{{i}},"timeout":{{(i == 39_990 ? timeout : 30)}}}""")) + end);

        IReadOnlyList<DiffLine> lines = ValueDiff.Of(Value(30), Value(7654321)).Lines;

        Assert.Equal(["30", "7654321"], Marked(lines));
        Assert.InRange(lines.Sum(line => line.Text.Length), 1, 1000);
        Assert.Contains("7654321", DiffBrief.Of(Value(30), Value(7654321))!.After, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "\n", "")]
    [InlineData("[[[[[[[[", ",", "]]]]]]]]")]
    public void Very_many_short_lines_or_entries_need_memory_in_proportion_to_their_bytes(string start, string separator, string end)
    {
        using IDisposable strict = ValueHosts.WithoutFallback();
        ByteString Value(int digit) => ByteString.CopyFromUtf8(start + string.Join(separator, Enumerable.Repeat(digit, 700_000)) + end);
        (ByteString before, ByteString after) = (Value(1), Value(2));

        (DiffBrief? brief, IReadOnlyList<DiffLine> lines, long allocated) = ValueHosts.RunAsRequest(() =>
        {
            long start = GC.GetAllocatedBytesForCurrentThread();
            return (DiffBrief.Of(before, after), ValueDiff.Of(before, after).Lines, GC.GetAllocatedBytesForCurrentThread() - start);
        });
        long perByte = allocated / (2 * (before.Length + after.Length));

        Assert.Equal(new DiffBrief("1", "2", HasMore: true), brief);
        Assert.Contains(lines, line => line.Kind == DiffKind.Added && line.Text.StartsWith('2'));
        Assert.InRange(perByte, 1, 20);
    }

    [Fact]
    public void Changes_at_both_ends_of_a_long_text_are_two_changes()
    {
        string middle = string.Join('\n', Enumerable.Range(0, 50_000));
        Assert.Equal(["a", "b", "c", "d"], Marked(Of($"x=a\n{middle}\ny=c", $"x=b\n{middle}\ny=d")));
    }

    [Theory]
    [InlineData("{\"a\":1}", "{\"a\": 1}", "␣")]
    [InlineData("a\nb", "a\r\nb", "<CR>")]
    [InlineData("on", "\uFEFFon", "<U+FEFF>")]
    [InlineData("ab", "a\u200Bb", "<U+200B>")]
    public void Invisible_characters_are_named(string before, string after, string mark) => Assert.Equal(["", mark], Marked(Of(before, after)));

    [Fact]
    public void A_late_byte_of_a_binary_value_is_shown_with_its_offset()
    {
        byte[] bytes = new byte[1 << 20];
        var before = ByteString.CopyFrom(bytes);
        bytes[^1] = 0xff;
        DiffLine added = Assert.Single(ValueDiff.Of(before, ByteString.CopyFrom(bytes)).Lines, line => line.Kind == DiffKind.Added);
        Assert.Matches("^000ffff0 .* ff ", added.Text);

        bytes[0] = 1;
        Assert.Equal("Later bytes differ too", ValueDiff.Of(before, ByteString.CopyFrom(bytes)).Lines[^1].Text);
    }

    [Theory]
    [InlineData(ValueFormat.Text)]
    [InlineData(ValueFormat.Hex)]
    public void No_format_shows_the_values_of_a_Kubernetes_Secret(ValueFormat format)
    {
        static ByteString Secret(string password) => ByteString.CopyFrom(StoredObject.Of("v1", "Secret", Message(1, Text(1, "db")), Entry(2, "a", password)));
        IReadOnlyList<DiffLine> lines = ValueDiff.Of(Secret("hunter2"), Secret("hunter3"), format).Lines;
        Assert.Contains(lines, line => line.Kind == DiffKind.Added);
        Assert.DoesNotContain(lines, line => line.Text.Contains("hunt", StringComparison.Ordinal));
    }

    private static IReadOnlyList<DiffLine> Of(string before, string after) => ValueDiff.Of(ByteString.CopyFromUtf8(before), ByteString.CopyFromUtf8(after)).Lines;

    private static IEnumerable<string> Marked(IReadOnlyList<DiffLine> lines) =>
        lines.Where(line => line.Kind is DiffKind.Removed or DiffKind.Added).Select(line => line.Text[line.Changed]);
}
