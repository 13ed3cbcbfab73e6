using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Kubernetes;

/// <summary>The chart and the plain manifests, against a real API server.</summary>
public sealed class ChartInstallTests(ApiServer api) : IClassFixture<ApiServer>
{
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
        string secrets = await SecretsAsync();
        await SetPodsAsync(true, true, true);

        Assert.Contains("NEXT STEP", await api.HelmAsync("upgrade", "a", Chart.Folder, "--set=size=1"), StringComparison.Ordinal);
        Assert.Equal("3", await ReplicasAsync());

        await SetPodsAsync(false, false, false);
        await api.HelmAsync("upgrade", "a", Chart.Folder, "--set=size=1");
        Assert.Equal("3", await ReplicasAsync());

        await SetPodsAsync(true, false, false);
        await api.HelmAsync("upgrade", "a", Chart.Folder, "--set=size=1");
        Assert.Equal("1", await ReplicasAsync());
        Assert.Equal(secrets, await SecretsAsync());

        await AssertRefusedAsync("a", "restore.from=s3://bucket/folder", "would stop this running cluster");
        await AssertRefusedAsync("a", "tls.peer.enabled=false", "cannot be changed");
    }

    [Fact]
    public async Task Members_start_only_when_the_restore_is_complete()
    {
        const string Values = "size=1,tls.client.enabled=false,tls.peer.enabled=false,backup.existingClaim=backups";
        string[] secret = ["get", "secret", "b-webetcd-root", "--output=jsonpath={.data.*}"];
        Chart.Tool("helm");
        await api.StartAsync();
        await api.HelmAsync("install", "b", Chart.Folder, $"--set={Values},restore.from=/backups/first.db");
        string password = await api.KubectlAsync(secret);

        await AssertRefusedAsync("b", Values, "b-webetcd-restore-0 has not restored");

        await api.KubectlAsync(["patch", "job", "b-webetcd-restore-0", "--subresource=status", """--patch={"status":{"succeeded":1}}"""]);
        await api.HelmAsync("upgrade", "b", Chart.Folder, $"--set={Values},auth.passwordKey=other");
        Assert.Equal(password, await api.KubectlAsync(secret));
    }

    private Task<string> SecretsAsync() =>
        api.KubectlAsync(["get", "secret", "a-webetcd-root", "a-webetcd-client", "a-webetcd-peer", "--output=jsonpath={.items[*].data}"]);

    private Task<string> ReplicasAsync() => api.KubectlAsync(["get", "statefulset", "a-webetcd", "--output=jsonpath={.spec.replicas}"]);

    private async Task AssertRefusedAsync(string release, string values, string reason)
    {
        string[] arguments = [.. api.Flags, "upgrade", release, Chart.Folder, "--set", values];
        CommandRun run = await CommandRun.OfAsync(Chart.Tool("helm"), arguments, deadline: Eventually.Deadline);
        Assert.Contains(reason, run.Errors, StringComparison.Ordinal);
    }

    /// <summary>Creates the pods and reports which are ready, in place of the controller and the kubelets.</summary>
    private async Task SetPodsAsync(params bool[] areReady)
    {
        string pods = string.Concat(areReady.Select((isReady, i) => $$"""
            ---
            apiVersion: v1
            kind: Pod
            metadata: {name: a-webetcd-{{i}}}
            spec:
              securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault} }
              containers: [{name: a, image: a, securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]} } }]
            status: {conditions: [{type: Ready, status: "{{isReady}}"}]}

            """));
        await api.KubectlAsync(["apply", "--server-side", "--filename=-"], pods);
        await api.KubectlAsync(["apply", "--server-side", "--subresource=status", "--filename=-"], pods);
    }
}
