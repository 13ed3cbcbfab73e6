using WebEtcd.Cli;
using WebEtcd.Node.Options;

namespace WebEtcd.Node.Tests.Options;

public sealed class MemoryLimitTextTests
{
    [Theory]
    [InlineData("0", 0)]
    [InlineData("268435456", 256)]
    [InlineData("512M", 512)]
    [InlineData("512Mi", 512)]
    [InlineData(" 512 mb", 512)]
    [InlineData("1.5GiB", 1536)]
    public void Sizes_are_read_in_the_usual_spellings(string text, long mebibytes) => Assert.Equal(mebibytes << 20, MemoryLimitText.Parse(text));

    [Theory]
    [InlineData("512", "at least 256MiB")]
    [InlineData("255Mi", "at least 256MiB")]
    [InlineData("-1", "a size like")]
    [InlineData("2X", "a size like")]
    [InlineData("2XB", "a size like")]
    [InlineData("G", "a size like")]
    public void Other_values_are_refused_with_the_reason(string text, string reason) =>
        Assert.Contains(reason, Assert.Throws<FlagFormatException>(() => MemoryLimitText.Parse(text)).Message, StringComparison.Ordinal);
}
