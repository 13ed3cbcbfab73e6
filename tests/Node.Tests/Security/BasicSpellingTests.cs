using WebEtcd.Node.Security;

namespace WebEtcd.Node.Tests.Security;

public sealed class BasicSpellingTests
{
    [Theory]
    [InlineData("Basic YTpiYw==", true)]
    [InlineData("Basic YTpiYx==", true)]
    [InlineData("Basic YTpiYw", false)]
    public void The_unused_bits_of_a_login_are_ignored(string header, bool isLogin) =>
        Assert.Equal(isLogin ? "a bc" : null, BasicCredentials.Parse(header) is { } login ? $"{login.Name} {login.Password}" : null);
}
