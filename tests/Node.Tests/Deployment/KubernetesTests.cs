using System.Text.RegularExpressions;
using WebEtcd.Node.Options;

namespace WebEtcd.Node.Tests.Deployment;

/// <summary>The files for Kubernetes are consistent, and each member accepts its configuration.</summary>
public sealed partial class KubernetesTests
{
    private static readonly IReadOnlyList<YamlValue> Services = DeploymentFile.Read("kubernetes", "plain", "services.yaml");
    private static readonly YamlValue StatefulSet = DeploymentFile.Read("kubernetes", "plain", "statefulset.yaml").Single();
    private static readonly YamlValue Tls = DeploymentFile.Read("kubernetes", "tls", "statefulset.yaml").Single();

    private static YamlValue Pod => StatefulSet["spec", "template", "spec"];

    private static YamlValue Container => Pod["containers"].Named("webetcd");

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Every_member_understands_its_settings(bool isEncrypted)
    {
        int replicas = int.Parse(StatefulSet["spec", "replicas"].Text);
        for (int ordinal = 0; ordinal < replicas; ordinal++)
        {
            string pod = $"{StatefulSet["metadata", "name"].Text}-{ordinal}";
            NodeOptionsResult result = NodeOptionsParser.Parse([], Environment(pod, isEncrypted));
            Assert.Empty(result.Errors);
            Assert.Empty(result.Warnings);
            NodeOptions options = result.Options!;
            Assert.Equal(pod, options.Member.Name);
            Assert.Equal(replicas, options.Cluster.InitialCluster.Count);
            Assert.All([.. options.Member.ListenClientUrls, .. options.Member.ListenPeerUrls, .. options.Member.AdvertiseClientUrls], url => Assert.Equal(isEncrypted ? "https" : "http", url.Scheme));
            Assert.Equal((isEncrypted, isEncrypted), (options.ClientTls.RequiresCertificate, options.PeerTls.RequiresCertificate));
            Assert.Equal(Port("client"), options.Member.ListenClientUrls.Single().Port);
            Assert.Equal(Port("peer"), options.Member.ListenPeerUrls.Single().Port);
            Assert.Equal(Port("metrics"), options.Metrics.ListenUrls.Single().Port);
            Assert.Contains(Container["volumeMounts"].Items, mount => options.Storage.DataDir.StartsWith(mount["mountPath"].Text + "/", StringComparison.Ordinal));
            string service = StatefulSet["spec", "serviceName"].Text;
            Assert.Equal($"{pod}.{service}", options.Member.InitialAdvertisePeerUrls.Single().Host);
        }
    }

    [Fact]
    public void Services_and_budget_find_the_pods()
    {
        string labels = StatefulSet["spec", "template", "metadata", "labels"].Flat;
        Assert.NotEmpty(labels);
        Assert.Equal(labels, StatefulSet["spec", "selector", "matchLabels"].Flat);
        YamlValue[] services = [.. Services.Where(one => one["kind"].Text == "Service")];
        Assert.All(services, service => Assert.Equal(labels, service["spec", "selector"].Flat));
        Assert.All(services.SelectMany(service => service["spec", "ports"].Items), port => Assert.Equal(int.Parse(port["port"].Text), Port(port["targetPort"].Text)));

        YamlValue members = Assert.Single(services, service => service["metadata", "name"].Text == StatefulSet["spec", "serviceName"].Text);
        Assert.Equal(("None", "true"), (members["spec", "clusterIP"].Text, members["spec", "publishNotReadyAddresses"].Text));
        YamlValue budget = Assert.Single(Services, one => one["kind"].Text == "PodDisruptionBudget");
        Assert.Equal((labels, "1"), (budget["spec", "selector", "matchLabels"].Flat, budget["spec", "maxUnavailable"].Text));
    }

    [Fact]
    public void The_container_has_what_it_names()
    {
        Assert.Equal("webetcd:latest", Container["image"].Text);
        Assert.All(["startupProbe", "livenessProbe", "readinessProbe"], probe =>
        {
            Assert.Equal("metrics", Container[probe, "httpGet", "port"].Text);
            Assert.Contains(Container[probe, "httpGet", "path"].Text, new[] { "/livez", "/readyz?exclude=data_corruption" });
        });
        string[] volumes = [.. Pod["volumes"].Items.Concat(Tls["spec", "template", "spec", "volumes"].Items).Select(volume => volume["name"].Text), .. StatefulSet["spec", "volumeClaimTemplates"].Items.Select(claim => claim["metadata", "name"].Text)];
        YamlValue[] mounts = [.. Container["volumeMounts"].Items, .. TlsContainer["volumeMounts"].Items];
        Assert.Equal(volumes.Order(), mounts.Select(mount => mount["name"].Text).Order());
        string[] files = [.. Variables(TlsContainer).Select(variable => variable.Text).Where(text => text.StartsWith('/'))];
        Assert.NotEmpty(files);
        Assert.All(files, file => Assert.Contains(mounts, mount => file.StartsWith(mount["mountPath"].Text + "/", StringComparison.Ordinal)));
    }

    private static YamlValue TlsContainer => Tls["spec", "template", "spec", "containers"].Named("webetcd");

    private static int Port(string name) => int.Parse(Container["ports"].Named(name)["containerPort"].Text);

    /// <summary>The variables of a pod. A reference can only use earlier variables, and kustomize inserts those of a patch first.</summary>
    private static Dictionary<string, string?> Environment(string pod, bool isEncrypted)
    {
        Dictionary<string, string?> known = new(StringComparer.Ordinal);
        foreach ((string name, string text) in (isEncrypted ? Variables(TlsContainer) : []).Concat(Variables(Container)))
        {
            string value = text == "metadata.name" ? pod : Reference().Replace(text, match => known.GetValueOrDefault(match.Groups[1].Value) ?? match.Value);
            known.TryAdd(name, value);
        }

        return known;
    }

    private static IEnumerable<(string Name, string Text)> Variables(YamlValue container) => container["env"].Items
        .Select(variable => (variable["name"].Text, (variable["value"].IsGiven ? variable["value"] : variable["valueFrom", "fieldRef", "fieldPath"]).Text));

    [GeneratedRegex(@"\$\((\w+)\)")]
    private static partial Regex Reference();
}
