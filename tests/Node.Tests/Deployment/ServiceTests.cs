using System.Text.RegularExpressions;
using WebEtcd.Node.Options;

namespace WebEtcd.Node.Tests.Deployment;

/// <summary>The service of systemd and the settings that come with it.</summary>
public sealed partial class ServiceTests
{
    private static readonly string Unit = DeploymentFile.Text("systemd", "webetcd.service");

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_settings_are_understood(bool withExamples)
    {
        string password = Path.GetTempFileName();
        File.WriteAllText(password, "secret");
        string text = DeploymentFile.Text("debian", "webetcd.yaml").Replace("/etc/webetcd/root.password", password, StringComparison.Ordinal);
        NodeOptionsResult result = NodeOptionsParser.Parse(
            ["--config-file", "/etc/webetcd/webetcd.yaml"],
            new Dictionary<string, string?>(),
            readFile: _ => withExamples ? Example().Replace(text, "") : text);
        File.Delete(password);

        Assert.Empty(result.Errors);
        Assert.Empty(result.Warnings);
        Assert.Equal(withExamples ? "https" : "http", result.Options!.Member.ListenClientUrls[0].Scheme);
        Assert.Equal((withExamples, false), (result.Options.Security.RootPassword is not null, result.Options.Security.AllowInsecureListen));
        Assert.StartsWith($"/var/lib/{Value("StateDirectory")}/", result.Options.Storage.DataDir, StringComparison.Ordinal);
    }

    [Fact]
    public void The_service_waits_for_the_node_and_reads_its_settings()
    {
        Assert.Equal("notify", Value("Type"));
        Assert.Equal("/usr/bin/webetcd --config-file /etc/webetcd/webetcd.yaml", Value("ExecStart"));
    }

    [Fact]
    public void A_node_that_fails_or_hangs_is_restarted_without_a_core_dump() =>
        Assert.Equal(("on-failure", "60s", "SIGKILL"), (Value("Restart"), Value("WatchdogSec"), Value("WatchdogSignal")));

    private static string Value(string name) => Assert.Single(Unit.Split('\n'), line => line.StartsWith(name + "=", StringComparison.Ordinal)).Split('=', 2)[1];

    /// <summary>The prefix of a setting that is commented out.</summary>
    [GeneratedRegex("^# (?=(  )?[a-z-]+:)", RegexOptions.Multiline)]
    private static partial Regex Example();
}
