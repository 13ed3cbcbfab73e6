using System.Text.Json.Nodes;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Metrics;

namespace WebEtcd.SystemTests.Kubernetes;

/// <summary>What Helm makes of values, without a cluster.</summary>
public sealed class ChartValuesTests
{
    private const string Standby = "auth.enabled=false,config.follow=https://source:2379,config.follow-cert-file=c";

    private static readonly string s_everything = "--values=" + Chart.TestFile("Values/everything.yaml");

    [Fact]
    public Task The_chart_passes_the_linter() => Chart.RunAsync("helm", ["lint", "--strict", Chart.Folder]);

    [Theory]
    [InlineData("size=0", "size")]
    [InlineData("replicas=5", "replicas")]
    [InlineData("backup.schedule=6h", "need a location")]
    [InlineData("backup.schedule=0 3 * * *,backup.existingClaim=b", "schedule")]
    [InlineData("ingress.enabled=true,ingress.host=a.example,auth.enabled=false", "needs auth.enabled")]
    [InlineData("config.force-new-cluster=true", "a cluster of each member")]
    [InlineData("extraEnv[0].name=ETCD_FORCE_NEW_CLUSTER", "a cluster of each member")]
    [InlineData("ingress.enabled=true,ingress.host=a.example,tls.client.requireCertificates=true", "give the controller a certificate")]
    [InlineData("restore.from=/backups,backup.existingClaim=b", "different backups")]
    [InlineData("restore.from=/backups,restore.at=90m", "restore.at must be latest, a revision")]
    [InlineData("config.cluster-size=5", "config.cluster-size")]
    [InlineData("restore.from=/backups/a.db,backup.existingClaim=b,config.initial-cluster-state=new", "bootstrapping an empty cluster")]
    [InlineData("service.nodePort=32379", "needs service.type")]
    [InlineData("sidecars[0].name=shipper", "image")]
    [InlineData(Standby, "tls.client.requireCertificates=true")]
    [InlineData(Standby + ",config.allow-insecure-listen=", "config.allow-insecure-listen=false")]
    [InlineData("auth.enabled=false,extraEnv[0].name=ETCD_FOLLOW_CERT_FILE,extraEnv[0].value=c", "tls.client.requireCertificates=true")]
    public async Task Unsafe_or_misspelled_values_are_refused(string values, string reason)
    {
        CommandRun run = await CommandRun.OfAsync(Chart.Tool("helm"), ["template", Chart.Folder, "--set", values], deadline: Eventually.Deadline);
        Assert.NotEqual(0, run.ExitCode);
        Assert.Contains(reason, run.Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("auth.enabled=true", "")]
    [InlineData("auth.enabled=false", "true")]
    [InlineData("auth.enabled=false,config.follow=https://source:2379", "true")]
    [InlineData("auth.enabled=false,tls.client.requireCertificates=true", "")]
    [InlineData("auth.enabled=false,extraEnv[0].name=ETCD_ALLOW_INSECURE_LISTEN,extraEnv[0].value=no", "no")]
    [InlineData(Standby + ",tls.client.requireCertificates=true", "")]
    [InlineData(Standby + ",config.allow-insecure-listen=false", "false")]
    [InlineData(Standby + ",config.allow-insecure-listen=true", "true")]
    [InlineData(Standby + ",tls.client.enabled=false", "true")]
    [InlineData(Standby + ",tls.peer.enabled=false", "true")]
    public async Task An_open_port_is_allowed_only_where_the_values_ask_for_it(string values, string expected)
    {
        JsonNode members = Chart.Parse(await Chart.TemplateAsync($"--set={values}")).OfKind("StatefulSet").Single();
        IEnumerable<string> waivers = members.Items("spec.template.spec.containers").First().Items("env")
            .Where(variable => variable.Text("name") == "ETCD_ALLOW_INSECURE_LISTEN")
            .Select(variable => variable.Text("value"));

        Assert.Equal(expected, string.Join(',', waivers));
    }

    [Fact]
    public async Task Values_reach_flags_that_exist_and_are_unchanged()
    {
        JsonNode members = Chart.Parse(await Chart.TemplateAsync(s_everything)).OfKind("StatefulSet").Single();
        var variables = members.Items("spec.template.spec.containers").First().Items("env")
            .ToDictionary(variable => variable.Text("name"), variable => variable.Text("value"));

        Assert.Equal("8589934592", variables["ETCD_QUOTA_BACKEND_BYTES"]);

        // Kubernetes reads $$ as one $.
        Assert.Equal("/secrets/,/$$(ETCD_NAME)/", variables["ETCD_UI_MASK_PREFIX"]);
        Assert.Equal("false", variables["ETCD_SLOW_DISK_HANDOVER"]);
        Assert.Equal("0", variables["ETCD_HISTORY_SIZE"]);
        string lastPeer = variables["ETCD_INITIAL_ADVERTISE_PEER_URLS"].Replace("$(ETCD_NAME)", "webetcd-4", StringComparison.Ordinal);
        Assert.EndsWith(lastPeer, variables["ETCD_JOIN"], StringComparison.Ordinal);
        string flags = await File.ReadAllTextAsync(Path.Combine(Chart.Folder, "..", "..", "docs", "reference", "flags.md"));
        foreach (string name in variables.Keys.Where(name => name.StartsWith("ETCD_", StringComparison.Ordinal)))
        {
            Assert.Contains($"`--{name["ETCD_".Length..].Replace('_', '-')}`", flags, StringComparison.OrdinalIgnoreCase);
        }
    }

    [Fact]
    public async Task The_values_that_charts_commonly_have_reach_their_objects()
    {
        JsonNode[] objects = Chart.Parse(await Chart.TemplateAsync(s_everything, "--set=restore.from=s3://bucket/folder/file"));
        JsonNode members = objects.OfKind("StatefulSet").Single();
        JsonNode[] pods = [.. objects.OfKind("Job").Append(members).Select(owner => owner.At("spec.template")!)];

        Assert.All(objects.Concat(pods), item => Assert.Equal("platform", item.Text("metadata.labels.owner")));
        Assert.All(objects.Concat(pods), item => Assert.DoesNotContain("other", item.Text("metadata.labels"), StringComparison.Ordinal));
        Assert.All(pods, pod => Assert.Equal("store", pod.Text("spec.serviceAccountName")));
        Assert.All(pods, pod => Assert.DoesNotContain("1654", pod.Text("spec.securityContext"), StringComparison.Ordinal));
        Assert.Equal("shipper", members.Items("spec.template.spec.containers").Last().Text("name"));
        Assert.Single(objects.OfKind("Service").SelectMany(service => service.Items("spec.ports")), port => port.Text("nodePort") == "32379");

        // Kubernetes allows no change of these.
        Assert.DoesNotContain("platform", members.Text("spec.selector") + members.Text("spec.volumeClaimTemplates"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("1.29.9", "3", "")]
    [InlineData("1.30.0-eks.1", "null", "3")]
    [InlineData("1.34.0", "0", "")]
    public async Task A_pod_serves_on_before_its_stop_where_Kubernetes_can_wait_without_a_shell(string version, string value, string seconds)
    {
        string objects = await Chart.TemplateAsync($"--kube-version={version}", $"--set=stopDelaySeconds={value}");
        JsonNode members = Chart.Parse(objects).OfKind("StatefulSet").Single();
        Assert.Equal(seconds, members.Items("spec.template.spec.containers").Single().Text("lifecycle.preStop.sleep.seconds"));
    }

    [Fact]
    public async Task Restored_claims_are_marked_for_the_tools_that_prune()
    {
        JsonNode[] objects = Chart.Parse(await Chart.TemplateAsync("--set=restore.from=s3://bucket/folder/file,restore.done=true"));
        JsonNode[] marks = [.. objects.OfKind("PersistentVolumeClaim").Select(claim => claim.At("metadata.annotations")!)];

        Assert.Empty(objects.OfKind("Job"));
        Assert.Equal(3, marks.Length);
        Assert.All(marks, mark => Assert.Equal("keep", mark["helm.sh/resource-policy"]?.ToString()));
        Assert.All(marks, mark => Assert.Equal("Prune=false,Delete=false", mark["argocd.argoproj.io/sync-options"]?.ToString()));
        Assert.All(marks, mark => Assert.Equal("disabled", mark["kustomize.toolkit.fluxcd.io/prune"]?.ToString()));
    }

    [Fact]
    public async Task Clearing_the_restore_changes_no_pod_and_lets_Argo_CD_and_Flux_keep_its_mark()
    {
        JsonNode[] restoring = Chart.Parse(await Chart.TemplateAsync("--set=restore.from=s3://bucket/folder/file"));
        JsonNode[] cleared = Chart.Parse(await Chart.TemplateAsync());
        JsonNode mark = restoring.OfKind("ConfigMap").Single();
        JsonNode successor = cleared.OfKind("ConfigMap").Single();

        Assert.Equal("existing", mark.Text("data.ETCD_INITIAL_CLUSTER_STATE"));
        Assert.Null(mark.At("metadata.annotations"));
        Assert.Equal(mark.Text("metadata.name"), successor.Text("metadata.name"));
        Assert.Equal("Skip", successor.At("metadata.annotations")?["argocd.argoproj.io/hook"]?.ToString());
        Assert.Equal("IfNotPresent", successor.At("metadata.annotations")?["kustomize.toolkit.fluxcd.io/ssa"]?.ToString());

        JsonNode before = restoring.OfKind("StatefulSet").Single();
        JsonNode after = cleared.OfKind("StatefulSet").Single();
        Assert.Equal(before.Text("spec.template"), after.Text("spec.template"));
        Assert.Equal(before.Text("spec.volumeClaimTemplates"), after.Text("spec.volumeClaimTemplates"));

        // A release that was never restored has no ConfigMap under Argo CD.
        Assert.Equal("true", after.Items("spec.template.spec.containers").Single().Items("envFrom").Single().Text("configMapRef.optional"));
    }

    [Fact]
    public async Task All_Jobs_restore_the_same_revision()
    {
        string objects = await Chart.TemplateAsync("--set-json=restore.at=1000000042", "--set=restore.from=s3://bucket/folder/");
        IEnumerable<JsonNode> containers = Chart.Parse(objects).OfKind("Job").SelectMany(job => job.Items("spec.template.spec.containers"));
        Assert.Equal(3, containers.Count(container => container.Items("args").Any(argument => argument.ToString() == "--at=1000000042")));
    }

    /// <summary>Helm reads a name of digits as a number.</summary>
    [Theory]
    [InlineData("5b7d02c8e1f49a36")]
    [InlineData("9007199254740993")]
    [InlineData("0012345678901234")]
    [InlineData("12e4567890123456")]
    public async Task The_Jobs_get_the_chain_and_the_moment_as_doctor_prints_them(string chain)
    {
        string objects = await Chart.TemplateAsync($"--set=restore.from=s3://bucket/folder,restore.chain={chain},restore.at=latest");
        JsonNode[] containers = [.. Chart.Parse(objects).OfKind("Job").SelectMany(job => job.Items("spec.template.spec.containers"))];

        Assert.Equal(3, containers.Length);
        foreach (JsonNode container in containers)
        {
            string[] arguments = [.. container.Items("args").Select(argument => argument.ToString())];
            Assert.Contains("--at=latest", arguments);
            Assert.Contains($"--chain={chain}", arguments);
        }
    }

    [Fact]
    public async Task A_chain_that_has_lost_digits_as_a_number_is_refused()
    {
        string[] arguments = ["template", Chart.Folder, "--set=restore.from=/backups/a.db", "--set-json=restore.chain=9007199254740993"];
        CommandRun run = await CommandRun.OfAsync(Chart.Tool("helm"), arguments, deadline: Eventually.Deadline);
        Assert.Contains("--set-string", run.Errors, StringComparison.Ordinal);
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
