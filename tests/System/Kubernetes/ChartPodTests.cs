using System.Runtime.InteropServices;
using System.Text.RegularExpressions;
using WebEtcd.SystemTests.Documents;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Kubernetes;

/// <summary>
/// Follows the recipes of docs/kubernetes.md with Helm, the real API server and its controllers. The pods run as processes, each with its
/// own network, user and volumes. The steps are in the scripts of the folder Pods.
/// </summary>
[Collection(KubernetesCollection.Name)]
public sealed partial class ChartPodTests(ApiServer api)
{
    /// <summary>The previous release.</summary>
    private const string EarlierRelease = "c27fc5b8";

    [Fact]
    public async Task A_failed_installation_is_mended_and_no_upgrade_or_lower_size_loses_its_data()
    {
        using TestDirectory directory = new();
        await RunAsync("bad-days.sh", directory);
    }

    [Fact]
    public async Task A_lost_namespace_is_restored_with_Helm_and_with_a_tool_that_prunes()
    {
        using TestDirectory directory = new();
        await RunAsync("restore.sh", directory);

        // The script has saved the metrics of a member. Each alert must use names that exist.
        string metrics = await File.ReadAllTextAsync(directory["metrics"]);
        string objects = await Chart.TemplateAsync("--set=backup.schedule=6h,backup.existingClaim=backups,monitoring.enabled=true");
        string rules = Chart.Parse(objects).OfKind("PrometheusRule").Single().Text("spec");
        Assert.NotEmpty(MetricName().Matches(rules));
        Assert.All(MetricName().Matches(rules), name => Assert.Matches($@"\n{name.Value}[ {{]", metrics));
    }

    [Fact]
    public async Task The_copy_that_doctor_names_is_kept_whether_it_is_a_backup_or_the_only_unready_pod()
    {
        using TestDirectory directory = new();
        await RunAsync("newest-copy.sh", directory);
    }

    [Fact]
    public async Task A_release_of_the_earlier_chart_upgrades_behind_stale_names_and_shrinks_with_its_data()
    {
        Chart.Tool("helm");
        using TestDirectory directory = new();
        string[] archive = ["-C", SolutionFolder.Path, "archive", $"--output={directory["earlier.tar"]}", EarlierRelease, "deploy/helm"];
        Assert.SkipUnless((await CommandRun.OfAsync("git", archive)).ExitCode == 0, $"this copy lacks the commit {EarlierRelease}");
        await RunAsync("earlier-chart.sh", directory);
    }

    private async Task RunAsync(string script, TestDirectory directory)
    {
        Assert.SkipUnless(File.Exists("/usr/bin/bwrap") && File.Exists("/usr/bin/python3"), "the pods need bubblewrap and Python");
        string tools = Path.GetDirectoryName(Chart.Tool("helm"))!;
        await api.StartAsync();
        var program = ServerProgram.WebEtcd();
        string runtime = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", ".."));
        await File.WriteAllLinesAsync(directory["image-folders"], [runtime, ServerProgram.PublishedFile ?? AppContext.BaseDirectory]);
        await File.WriteAllLinesAsync(directory["image-command"], [program.File, .. program.FirstArguments]);
        File.Copy(api.ConfigFile, directory["kubeconfig"]);

        // With the machine's network, on whose loopback address the API server listens. The pods get a network of their own.
        string command = $"cd '{directory.Root}' && PATH='{tools}':$PATH unshare --mount-proc bash '{Chart.TestFile($"Pods/{script}")}'";
        await IsolatedShell.RunAsync(command, TimeSpan.FromMinutes(20), withNetwork: true);
    }

    [GeneratedRegex(@"\b(etcd|webetcd|grpc_server)_\w+")]
    private static partial Regex MetricName();
}
