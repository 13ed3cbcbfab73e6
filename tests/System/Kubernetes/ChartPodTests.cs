using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using WebEtcd.SystemTests.Documents;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Kubernetes;

/// <summary>Runs the rendered pods as processes, each in a network namespace of its own. The steps are in pods.sh.</summary>
public sealed partial class ChartPodTests
{
    private const string BackupKey = """
        ---
        kind: Secret
        metadata: {name: backup-key}
        data: {key: MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIzNDU2Nzg5MDE=}
        """;

    private static readonly string[] s_values =
        ["--set=backup.schedule=6h,backup.existingClaim=backups,backup.keySecret=backup-key,monitoring.enabled=true"];

    [Fact]
    public async Task The_pods_form_a_cluster_with_TLS_and_authentication_and_restore_its_backup()
    {
        Assert.SkipUnless(File.Exists(PodScript.Sandbox), "bubblewrap is missing, in which the pods would run");
        JsonNode[] objects = Chart.Parse(await Chart.TemplateAsync(s_values) + BackupKey);
        string[] restoreValues = [.. s_values, "--set=restore.from=/backups/chosen", "-s=templates/restore.yaml"];
        JsonNode[] restore = Chart.Parse(await Chart.TemplateAsync(restoreValues));
        using TestDirectory directory = new();
        var pods = new PodScript(objects, directory);
        JsonNode members = objects.OfKind("StatefulSet").Single();
        JsonNode container = members.Items("spec.template.spec.containers").Single();
        string[] lines =
        [
            $"cd '{directory.Root}'",
            $"DOMAIN={members.Text("spec.serviceName")}.shop.svc.cluster.local",
            $"LIVE={ProbeOf(container, "livenessProbe")} READY={ProbeOf(container, "readinessProbe")}",
            .. Enumerable.Range(0, 3).Select(i => $"member{i}=({pods.CommandOf(members, $"webetcd-{i}")})"),
            .. restore.OfKind("Job").Select((job, i) => $"restore{i}=({pods.CommandOf(job, $"restore-{i}")})"),
            await File.ReadAllTextAsync(Chart.TestFile("pods.sh")),
        ];
        await File.WriteAllLinesAsync(directory["run.sh"], lines);

        await IsolatedShell.RunAsync($"unshare --mount-proc bash '{directory["run.sh"]}'", TimeSpan.FromMinutes(8));

        string metrics = await File.ReadAllTextAsync(directory["metrics"]);
        string rules = objects.OfKind("PrometheusRule").Single().Text("spec");
        Assert.NotEmpty(MetricName().Matches(rules));
        Assert.All(MetricName().Matches(rules), name => Assert.Matches($@"\n{name.Value}[ {{]", metrics));
    }

    /// <summary>The port and the path of a probe.</summary>
    private static string ProbeOf(JsonNode container, string probe)
    {
        JsonNode port = container.Items("ports").Single(item => item.Text("name") == container.Text($"{probe}.httpGet.port"));
        return port.Text("containerPort") + container.Text($"{probe}.httpGet.path");
    }

    [GeneratedRegex(@"\b(etcd|webetcd|grpc_server)_\w+")]
    private static partial Regex MetricName();
}
