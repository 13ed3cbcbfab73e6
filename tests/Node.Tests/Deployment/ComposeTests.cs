using WebEtcd.Node.Options;

namespace WebEtcd.Node.Tests.Deployment;

/// <summary>The file for Docker Compose is consistent, and each member accepts its configuration.</summary>
public sealed class ComposeTests
{
    private static readonly YamlValue File = DeploymentFile.Read("compose.yaml").Single();

    [Fact]
    public void Every_member_understands_its_settings()
    {
        IReadOnlyDictionary<string, YamlValue> services = File["services"].Entries;
        Assert.Equal(3, services.Count);
        foreach ((string name, YamlValue service) in services)
        {
            NodeOptionsResult result = NodeOptionsParser.Parse([], service["environment"].Entries.ToDictionary(entry => entry.Key, entry => (string?)entry.Value.Text));
            Assert.Empty(result.Errors);
            Assert.Empty(result.Warnings);
            NodeOptions options = result.Options!;
            Assert.Equal((name, name), (options.Member.Name, options.Member.InitialAdvertisePeerUrls.Single().Host));
            Assert.Equal(services.Keys, options.Join.Urls.Select(url => url.Host));
            Assert.Equal(services.Count, options.Join.ClusterSize);
            Assert.EndsWith($":{options.Member.ListenClientUrls.Single().Port}", service["ports"].Items.Single().Text, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Every_member_keeps_its_data_apart()
    {
        IReadOnlyDictionary<string, YamlValue> services = File["services"].Entries;
        Assert.All(services.Values, service => Assert.Equal("webetcd:latest", service["image"].Text));
        Assert.Equal(File["volumes"].Entries.Keys, services.Values.Select(service => service["volumes"].Items.Single().Text.Split(':')[0]));
        Assert.All(services.Values.SelectMany(service => service["ports"].Items), port => Assert.StartsWith("127.0.0.1:", port.Text, StringComparison.Ordinal));
    }
}
