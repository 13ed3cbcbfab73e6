using System.Text.Json.Nodes;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Tls;

namespace WebEtcd.SystemTests.FlagEffects;

/// <summary>The flags of a standby cluster.</summary>
public sealed class FollowFlagTests : TlsFlagTest
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_standby_reads_a_source_that_needs_a_certificate_and_a_login(bool hasPasswordFile)
    {
        string password = WriteRootPassword();
        ClusterMember source = await StartWithClientTlsAsync(
            $"--cert-file={Own.CertFile}", $"--key-file={Own.KeyFile}", $"--trusted-ca-file={Authority.File}",
            $"--root-password-file={password}", "--bcrypt-cost=4");
        await AwaitAuthenticationAsync(source);
        Assert.True((await source.Process.Http.CallAsync(HttpMethod.Put, "/api/v1/keys/a", "copied", AsRoot)).IsOk);
        TestCertificate certificate = Authority.Issue("standby");
        string[] login = hasPasswordFile ? ["--follow-user=root", $"--follow-password-file={password}"] : ["--follow-user=root:secret"];

        ClusterMember standby = await StartNodeAsync(
        [
            $"--follow=https://127.0.0.1:{ClientPort}", $"--follow-trusted-ca-file={Authority.File}",
            $"--follow-cert-file={certificate.CertFile}", $"--follow-key-file={certificate.KeyFile}", .. login,
        ]);

        await Eventually.TrueAsync("the key at the standby", async () => (await standby.GetAsync("/api/v1/keys/a", AsRoot)).Text == "copied");
    }

    [Fact]
    public async Task A_read_only_standby_refuses_a_takeover_and_names_its_lower_limits()
    {
        ClusterMember source = await StartNodeAsync();
        ClusterMember standby = await StartNodeAsync(
            $"--follow={source.Ports.ClientUrl}", "--follow-read-only", "--max-txn-ops=5", "--max-request-bytes=20000");
        await AwaitCopyAsync(source, standby);
        string[] problems = ["--follow-read-only", "the 5 operations", "the 20000 bytes"];

        HttpAnswer takeOver = await standby.PostAsync("/api/v1/follow/take-over?fence", body: null);

        Assert.False(takeOver.IsOk, takeOver.Text);
        AssertHas("--follow-read-only", takeOver.Text);
        await Eventually.TrueAsync("the problems in a dry run", async () =>
        {
            string plan = (await standby.PostAsync("/api/v1/follow/take-over?dryRun", body: null)).Text;
            return problems.All(problem => plan.Contains(problem, StringComparison.Ordinal));
        });
    }

    [Fact]
    public async Task A_read_only_standby_does_not_fence_its_source_after_an_earlier_takeover()
    {
        ClusterMember source = await StartNodeAsync();
        ServerCluster cluster = Prepare(size: 1, $"--follow={source.Ports.ClientUrl}");
        ClusterMember standby = cluster.Members[0];
        await cluster.StartAsync();
        await AwaitCopyAsync(source, standby);
        await Eventually.TrueAsync("the takeover", async () => (await standby.PostAsync("/api/v1/follow/take-over?fence=false", body: null)).IsOk);
        await standby.PutAsync("a", "own");
        await standby.KillAsync();
        standby.OwnFlags = ["--follow-read-only"];
        await cluster.RestartAsync(standby);

        HttpAnswer fence = await standby.PostAsync("/api/v1/follow/take-over?fence", body: null);

        Assert.False(fence.IsOk, fence.Text);
        AssertHas("--follow-read-only", fence.Text);
        await source.PutAsync("a", "still writable");
    }

    [Fact]
    public async Task A_standby_without_an_interval_compares_no_histories()
    {
        ClusterMember source = await StartNodeAsync();
        ClusterMember standby = await StartNodeAsync($"--follow={source.Ports.ClientUrl}", "--follow-compare-interval=0");
        await AwaitCopyAsync(source, standby);

        // A standby with the default compares right after its start. This one starts later, so the first has had the time.
        ClusterMember usual = await StartNodeAsync($"--follow={source.Ports.ClientUrl}");
        await Eventually.GetAsync("a comparison", () => FindComparisonAsync(usual));

        Assert.Null(await FindComparisonAsync(standby));
    }

    private static async Task<JsonNode?> FindComparisonAsync(ClusterMember standby) => (await standby.GetAsync("/api/v1/follow")).ReadJson()["lastComparison"];

    private static async Task AwaitCopyAsync(ClusterMember source, ClusterMember standby)
    {
        await source.PutAsync("a", "copied");
        await Eventually.TrueAsync("the key at the standby", async () => (await standby.GetAsync("/api/v1/keys/a")).Text == "copied");
    }
}
