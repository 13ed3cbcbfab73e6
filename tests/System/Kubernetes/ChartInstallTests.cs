using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Kubernetes;

/// <summary>The chart and the plain manifests, against a real API server and its controllers. No pod runs: the tests report their states.</summary>
[Collection(KubernetesCollection.Name)]
public sealed class ChartInstallTests(ApiServer api)
{
    private const string WithoutTls = "tls.client.enabled=false,tls.peer.enabled=false";

    private static readonly string[] s_dryRun = ["create", "--dry-run=server", "--validate=strict", "--output=name"];

    [Theory]
    [InlineData("everything", "prometheusrule.monitoring.coreos.com/webetcd")]
    [InlineData("nothing", "statefulset.apps/webetcd")]
    [InlineData("restore", "job.batch/webetcd-restore-2")]
    public async Task The_API_server_accepts_the_rendered_objects_without_a_warning(string values, string expected)
    {
        string objects = await Chart.TemplateAsync("--values", Chart.TestFile($"Values/{values}.yaml"));
        await api.StartAsync();
        Assert.Contains(expected, await api.KubectlAsync([.. s_dryRun, "--filename=-"], objects), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_API_server_accepts_the_manifests_without_Helm()
    {
        await api.StartAsync();
        string created = await api.KubectlAsync([.. s_dryRun, "--kustomize", Path.Combine(SolutionFolder.Path, "deploy", "kubernetes", "tls")]);
        Assert.Contains("statefulset.apps/webetcd", created, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Upgrades_keep_the_secrets_and_drop_only_pods_that_the_cluster_has_left()
    {
        Chart.Tool("helm");
        await api.StartAsync();
        string notes = await api.HelmAsync("install", "a", Chart.Folder);
        Assert.Contains("port-forward service/a-webetcd 2379", notes, StringComparison.Ordinal);
        Assert.Equal("new", await FoundingAsync("a"));
        string secrets = await SecretsAsync();

        await SetPodsAsync("a", false, false, false);
        await AssertRefusedAsync("a", "size=1", "size cannot be lowered");

        await SetPodsAsync("a", true, true, true);
        await AssertRefusedAsync("a", "tls.certManager.enabled=true", "CA of the peer port");
        await AssertRefusedAsync("a", "tls.peer.existingSecret=a-webetcd-peer", "would delete the Secret");
        Assert.Contains("NEXT STEP", await api.HelmAsync("upgrade", "a", Chart.Folder, "--set=size=1"), StringComparison.Ordinal);
        Assert.Equal("3", await SetAsync("a", ".spec.replicas"));

        // An empty first pod must ask the spare ones, and must not found a cluster without them.
        Assert.Contains("a-webetcd-2.", await VariableAsync("a", "ETCD_JOIN"), StringComparison.Ordinal);
        Assert.Equal("existing", await FoundingAsync("a"));

        await api.KubectlAsync(["wait", "--for=jsonpath={.status.updatedReplicas}=1", "--timeout=2m", "statefulset/a-webetcd"]);
        await SetPodsAsync("a", false, false, false);
        await api.HelmAsync("upgrade", "a", Chart.Folder, "--set=size=1");
        Assert.Equal("3", await SetAsync("a", ".spec.replicas"));

        // The first pod still runs with the old size, so the unready ones still vote. The notes name the way out.
        await SetPodsAsync("a", true, false, false);
        Assert.Contains("delete pod a-webetcd-NUMBER", await api.HelmAsync("upgrade", "a", Chart.Folder, "--set=size=1"), StringComparison.Ordinal);
        Assert.Equal("3", await SetAsync("a", ".spec.replicas"));

        await api.KubectlAsync(["delete", "pod", "a-webetcd-0", "--wait=false"]);
        await SetPodsAsync("a", true, false, false);
        await api.HelmAsync("upgrade", "a", Chart.Folder, "--set=size=1");
        Assert.Equal("1", await SetAsync("a", ".spec.replicas"));
        Assert.Equal(secrets, await SecretsAsync());

        await AssertRefusedAsync("a", "restore.from=s3://bucket/folder", "would stop this running cluster");
        await AssertRefusedAsync("a", "tls.peer.enabled=false", "cannot be changed");
    }

    [Fact]
    public async Task Growth_is_taken_back_at_once_only_if_the_new_pod_cannot_have_joined()
    {
        Chart.Tool("helm");
        await api.StartAsync();
        await api.HelmAsync("install", "e", Chart.Folder, $"--set={WithoutTls},size=1");
        await SetPodsAsync("e", true);
        await api.HelmAsync("upgrade", "e", Chart.Folder, $"--set={WithoutTls},size=2");
        await SetPodsAsync("e", true, false);
        string[] back = ["upgrade", "e", Chart.Folder, "--dry-run=server", $"--set={WithoutTls},size=1"];
        Assert.Contains("replicas: 1", await api.HelmAsync(back), StringComparison.Ordinal);

        await api.KubectlAsync(["patch", "pvc/data-e-webetcd-1", "--subresource=status", """--patch={"status":{"phase":"Bound"}}"""]);
        Assert.Contains("replicas: 2", await api.HelmAsync(back), StringComparison.Ordinal);

        await api.KubectlAsync(["delete", "statefulset", "e-webetcd", "--cascade=orphan"]);
        Assert.Contains("replicas: 2", await api.HelmAsync(back), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_upgrade_is_refused_only_if_its_first_restart_costs_the_quorum()
    {
        const string Values = WithoutTls + ",size=5,storage.size=1.5Gi";
        string[] change = ["upgrade", "c", Chart.Folder, "--dry-run=server", $"--set={Values},image.tag=v2"];
        Chart.Tool("helm");
        await api.StartAsync();
        await api.HelmAsync("install", "c", Chart.Folder, $"--set={Values}");

        await SetPodsAsync("c", false, true, false, true, true);
        await AssertRefusedAsync("c", Values + ",image.tag=v2", "these are not ready: c-webetcd-0 c-webetcd-2.");
        await api.HelmAsync("upgrade", "c", Chart.Folder, $"--set={Values},disruptionBudget.enabled=false");

        // Kubernetes begins with the last pod, and goes on only when that is ready.
        await SetPodsAsync("c", false, true, true, true, false);
        Assert.Contains("delete pod c-webetcd-0 c-webetcd-4", await api.HelmAsync(change), StringComparison.Ordinal);

        await AssertRefusedAsync("c", Values + ",storage.size=1Gi", "can neither shrink");
        await AssertRefusedAsync("c", Values + ",storage.className=fast", "can neither shrink");
    }

    [Theory]
    [InlineData("b", "restore.from=/backups/first.db,restore.done=true", "restore.from=/backups/second.db,restore.done=true")]
    [InlineData("d", "restore.from=", "restore.from=/backups/second.db")]
    public async Task Members_start_only_when_the_restore_is_complete_and_found_no_cluster(string release, string end, string again)
    {
        const string Values = WithoutTls + ",size=1,backup.existingClaim=backups";
        string job = $"{release}-webetcd-restore-0";
        string[] secret = ["get", "secret", $"{release}-webetcd-root", "--output=jsonpath={.data.*}"];
        Chart.Tool("helm");
        await api.StartAsync();
        await api.HelmAsync("install", release, Chart.Folder, $"--set={Values},restore.from=/backups/first.db");
        string password = await api.KubectlAsync(secret);

        await AssertRefusedAsync(release, $"{Values},{end}", $"{job} has not restored");

        string pod = (await PodsAsync($"job-name={job}", 1)).Single();
        await api.KubectlAsync(["patch", pod, "--subresource=status", """--patch={"status":{"phase":"Succeeded"}}"""]);
        await api.KubectlAsync(["wait", "--for=condition=complete", "--timeout=2m", "job", job]);
        await api.HelmAsync("upgrade", release, Chart.Folder, $"--set={Values},{end},auth.passwordKey=other");
        Assert.Equal(password, await api.KubectlAsync(secret));
        Assert.Equal("1", await SetAsync(release, ".spec.replicas"));
        await AssertRefusedAsync(release, $"{Values},{again}", "would stop this running cluster");

        // Only the claim is left to tell a new installation of the restore.
        await api.HelmAsync("uninstall", release);
        await api.HelmAsync("install", release, Chart.Folder, $"--set={Values}");
        Assert.Equal("existing", await FoundingAsync(release));
    }

    private Task<string> SecretsAsync() =>
        api.KubectlAsync(["get", "secret", "a-webetcd-root", "a-webetcd-client", "a-webetcd-peer", "--output=jsonpath={.items[*].data}"]);

    private Task<string> SetAsync(string release, string path) =>
        api.KubectlAsync(["get", "statefulset", $"{release}-webetcd", $"--output=jsonpath={{{path}}}"]);

    private Task<string> VariableAsync(string release, string name) => SetAsync(release, $".spec.template.spec.containers[0].env[?(@.name=='{name}')].value");

    private Task<string> FoundingAsync(string release) =>
        api.KubectlAsync(["get", "configmap", $"{release}-webetcd-founding", "--output=jsonpath={.data.ETCD_INITIAL_CLUSTER_STATE}"]);

    private async Task AssertRefusedAsync(string release, string values, string reason)
    {
        string[] arguments = [.. api.Flags, "upgrade", release, Chart.Folder, "--set", values];
        CommandRun run = await CommandRun.OfAsync(Chart.Tool("helm"), arguments, deadline: Eventually.Deadline);
        Assert.Contains(reason, run.Errors, StringComparison.Ordinal);
    }

    /// <summary>Waits until a controller has created the pods, and returns their names in order.</summary>
    private Task<string[]> PodsAsync(string selector, int count) => Eventually.GetAsync($"{count} pods with {selector}", async () =>
    {
        await Task.Delay(TimeSpan.FromMilliseconds(200));
        string[] pods = (await api.KubectlAsync(["get", "pods", $"--selector={selector}", "--output=name"])).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        return pods.Length == count ? pods : null;
    });

    /// <summary>Reports which pods are ready, in place of the kubelets. Their phase stays Pending, so a rollout never gets past the last pod.</summary>
    private async Task SetPodsAsync(string release, params bool[] areReady)
    {
        string[] pods = await PodsAsync($"app.kubernetes.io/instance={release}-webetcd", areReady.Length);
        foreach (IGrouping<bool, string> group in pods.Zip(areReady).GroupBy(pair => pair.Second, pair => pair.First))
        {
            string patch = $$$"""--patch={"status":{"conditions":[{"type":"Ready","status":"{{{group.Key}}}"}]}}""";
            await api.KubectlAsync(["patch", .. group, "--subresource=status", patch]);
        }
    }
}
