using WebEtcd.Node.Hosting;
using WebEtcd.Node.Options;

namespace WebEtcd.Node.Tests.Hosting;

public sealed class StartupBannerTests
{
    [Fact]
    public void It_shows_dashboard_data_directory_and_a_first_command()
    {
        string text = StartupBanner.Of(Parse("--data-dir=/var/lib/a"));
        Assert.Contains("http://localhost:2379/ui", text, StringComparison.Ordinal);
        Assert.Contains(Path.GetFullPath("/var/lib/a"), text, StringComparison.Ordinal);
        Assert.Contains("curl -X PUT -d hello http://localhost:2379/api/v1/keys/greeting", text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_wildcard_address_is_shown_as_localhost() =>
        Assert.Contains("http://localhost:4001/ui", StartupBanner.Of(Parse("--listen-client-urls=http://0.0.0.0:4001", "--advertise-client-urls=http://10.0.0.7:4001", "--allow-insecure-listen")), StringComparison.Ordinal);

    [Fact]
    public void Without_a_dashboard_its_address_is_omitted() => Assert.DoesNotContain("Dashboard", StartupBanner.Of(Parse("--dashboard=false")), StringComparison.Ordinal);

    [Fact]
    public void The_short_configuration_has_only_given_options()
    {
        Assert.Equal("defaults", EffectiveText.ForLog(Parse()));
        Assert.Equal("name=a (flag)", EffectiveText.ForLog(Parse("--name=a")));
        Assert.Contains("max-txn-ops=128 (default)", EffectiveText.ForLog(Parse("--log-level=debug")), StringComparison.Ordinal);
    }

    private static NodeOptions Parse(params string[] flags)
    {
        NodeOptionsResult result = NodeOptionsParser.Parse(flags, new Dictionary<string, string?>(StringComparer.Ordinal));
        Assert.Empty(result.Errors);
        return result.Options!;
    }
}
