using System.Text.Json.Nodes;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Metrics;

namespace WebEtcd.SystemTests.Kubernetes;

/// <summary>What Helm makes of values, without a cluster.</summary>
public sealed class ChartValuesTests
{
    private static readonly string s_everything = "--values=" + Chart.TestFile("Values/everything.yaml");

    [Fact]
    public Task The_chart_passes_the_linter() => Chart.RunAsync("helm", ["lint", "--strict", Chart.Folder]);

    [Theory]
    [InlineData("size=0", "size")]
    [InlineData("replicas=5", "replicas")]
    [InlineData("backup.schedule=6h", "need a place")]
    [InlineData("backup.schedule=0 3 * * *,backup.existingClaim=b", "schedule")]
    [InlineData("ingress.enabled=true,ingress.host=a.example,auth.enabled=false", "needs auth.enabled")]
    [InlineData("config.force-new-cluster=true", "a cluster of each member")]
    [InlineData("extraEnv[0].name=ETCD_FORCE_NEW_CLUSTER", "a cluster of each member")]
    [InlineData("ingress.enabled=true,ingress.host=a.example,tls.client.requireCertificates=true", "give the controller a certificate")]
    [InlineData("restore.from=/backups,backup.existingClaim=b", "different backups")]
    [InlineData("restore.from=/backups,restore.at=latest", "pattern")]
    [InlineData("config.cluster-size=5", "config.cluster-size")]
    public async Task Unsafe_or_misspelled_values_are_refused(string values, string reason)
    {
        CommandRun run = await CommandRun.OfAsync(Chart.Tool("helm"), ["template", Chart.Folder, "--set", values], deadline: Eventually.Deadline);
        Assert.NotEqual(0, run.ExitCode);
        Assert.Contains(reason, run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Values_reach_flags_that_exist_and_are_unchanged()
    {
        JsonNode members = Chart.Parse(await Chart.TemplateAsync(s_everything)).OfKind("StatefulSet").Single();
        Dictionary<string, string> variables = PodScript.VariablesOf(members.Items("spec.template.spec.containers").Single(), "webetcd-4");

        Assert.Equal("8589934592", variables["ETCD_QUOTA_BACKEND_BYTES"]);
        Assert.Equal("/secrets/,/$(ETCD_NAME)/", variables["ETCD_UI_MASK_PREFIX"]);
        Assert.Equal("false", variables["ETCD_SLOW_DISK_HANDOVER"]);
        Assert.Equal("0", variables["ETCD_HISTORY_SIZE"]);
        Assert.EndsWith(variables["ETCD_INITIAL_ADVERTISE_PEER_URLS"], variables["ETCD_JOIN"], StringComparison.Ordinal);
        string flags = await File.ReadAllTextAsync(Path.Combine(Chart.Folder, "..", "..", "docs", "flags.md"));
        foreach (string name in variables.Keys.Where(name => name.StartsWith("ETCD_", StringComparison.Ordinal)))
        {
            Assert.Contains($"`--{name["ETCD_".Length..].Replace('_', '-')}`", flags, StringComparison.OrdinalIgnoreCase);
        }
    }

    [Fact]
    public async Task All_Jobs_restore_the_same_revision()
    {
        string objects = await Chart.TemplateAsync("--set-json=restore.at=1000000042", "--set=restore.from=s3://bucket/folder/");
        IEnumerable<JsonNode> containers = Chart.Parse(objects).OfKind("Job").SelectMany(job => job.Items("spec.template.spec.containers"));
        Assert.Equal(3, containers.Count(container => container.Items("args").Any(argument => argument.ToString() == "--at=1000000042")));
    }

    [Fact]
    public async Task The_alerts_count_the_members_of_this_release()
    {
        Promtool.Path();
        JsonNode rules = Chart.Parse(await Chart.TemplateAsync(s_everything)).OfKind("PrometheusRule").Single();
        using TestDirectory directory = new();
        await File.WriteAllTextAsync(directory["rules.yaml"], rules.Text("spec"));
        File.Copy(Chart.TestFile("alert-cases.yaml"), directory["cases.yaml"]);
        await Promtool.CheckAsync(["test", "rules", directory["cases.yaml"]]);
    }
}
