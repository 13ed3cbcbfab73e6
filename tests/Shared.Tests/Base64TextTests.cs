using WebEtcd.Shared.Values;

namespace WebEtcd.Shared.Tests;

public sealed class Base64TextTests
{
    [Theory]
    [InlineData("", "")]
    [InlineData("QUJD", "414243")]
    [InlineData("QQ==", "41")]
    [InlineData("Qf==", "41")]
    [InlineData("QUL=", "4142")]
    [InlineData("QU\nL =\n", "4142")]
    [InlineData("QQ", null)]
    [InlineData("Q===", null)]
    [InlineData("====", null)]
    [InlineData("Q*==", null)]
    public void Only_the_unused_bits_of_the_last_digit_are_ignored(string text, string? hex) =>
        Assert.Equal(hex, Base64Text.Decode(text) is { } bytes ? Convert.ToHexString(bytes) : null);
}
