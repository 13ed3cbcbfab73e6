using System.Text.RegularExpressions;

namespace WebEtcd.Architecture.Tests;

public sealed partial class HttpClientTests
{
    /// <summary>.NET's default handler sends requests for this machine to a proxy, and downloads certificates during a handshake.</summary>
    [Fact]
    public void No_HTTP_client_of_the_program_has_the_default_handler()
    {
        IEnumerable<string> sources = Repository.Files
            .Where(file => file.StartsWith("src/", StringComparison.Ordinal) && file.EndsWith(".cs", StringComparison.Ordinal));
        Assert.Empty(sources.Where(file => DefaultHandler().IsMatch(Repository.Text(file))));
    }

    [GeneratedRegex(@"new HttpClient\s*(\{|\(\))|HttpClient \w+ = new\(\)|new HttpClientHandler")]
    private static partial Regex DefaultHandler();
}
