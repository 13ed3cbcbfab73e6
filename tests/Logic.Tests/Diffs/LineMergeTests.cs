using WebEtcd.Logic.Diffs;

namespace WebEtcd.Logic.Tests.Diffs;

public sealed class LineMergeTests
{
    [Theory]
    [InlineData("a\nb\nc", "A\nb\nc", "a\nb\nC", "A\nb\nC")]
    [InlineData("a\nb", "a\nb", "a\nb\nc", "a\nb\nc")]
    [InlineData("a\nb\nc", "a\nc", "a\nb\nc\nd", "a\nc\nd")]
    [InlineData("a\nb\nc", "a\nX\nc", "a\nX\nc", "a\nX\nc")]
    [InlineData("a\nb\nc", "a\nX\nc", "a\nY\nc", null)]
    [InlineData("a", "b", "c", null)]
    [InlineData("a\nb\nc", "a\nc", "a\nB\nc", null)]
    public void Changes_of_different_lines_are_joined(string before, string mine, string theirs, string? merged)
    {
        Assert.Equal(merged, LineMerge.Of(before, mine, theirs));
        Assert.Equal(merged, LineMerge.Of(before, theirs, mine));
    }
}
