using System.Text;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Metrics;

/// <summary>Evaluates the chart's alerts on the series of a real follower, as if it were the only pod.</summary>
public sealed class AlertTests : ClusterTest
{
    private const string Rules = "rules.yml";
    private const string Cases = "cases.yml";

    [Fact]
    public async Task Each_alert_fires_only_in_its_cases()
    {
        Promtool.Path();
        string rules = await ReadRulesAsync();
        IEnumerable<string> names = rules.Split("- alert: ").Skip(1).Select(rule => rule.Split('\n')[0]);
        Assert.Equal(names.Order(), AlertCase.All.SelectMany(alertCase => alertCase.Alerts).Distinct().Order());

        // One gRPC method stands for all, since the time of the check grows with the number of series.
        MetricSample[] series =
        [
            MetricSample.Parse("up 1"),
            .. (await ScrapeIdleFollowerAsync()).Samples
                .Where(sample => rules.Contains(sample.Name, StringComparison.Ordinal))
                .Where(sample => sample.Labels.GetValueOrDefault("grpc_method", "Put") == "Put"),
        ];
        using var directory = new TestDirectory();
        await File.WriteAllTextAsync(directory[Rules], rules);
        string cases = string.Concat(AlertCase.All.Select(alertCase => TextOf(alertCase, series)));
        await File.WriteAllTextAsync(directory[Cases], $"rule_files: [{Rules}]\ntests:\n{cases}");
        await Promtool.CheckAsync(["test", "rules", directory[Cases]]);
    }

    private static async Task<string> ReadRulesAsync()
    {
        string file = await File.ReadAllTextAsync(Path.Combine(SolutionFolder.Path, "deploy", "helm", "alerts.yaml"));
        return file.ReplaceLineEndings("\n")
            .Replace("\ncluster:", "\ngroups:\n- name: cluster\n  rules:", StringComparison.Ordinal)
            .Replace("\nbackups:", "", StringComparison.Ordinal)
            .Replace("\ncontinuousBackup:", "", StringComparison.Ordinal)
            .Replace("BACKUP_AGE", $"{AlertCase.MaxBackupAgeSeconds}", StringComparison.Ordinal)
            .Replace("MEMBERS", "job=\"\"", StringComparison.Ordinal)
            .Replace("SIZE", "1", StringComparison.Ordinal);
    }

    private static string TextOf(AlertCase alertCase, MetricSample[] series)
    {
        Assert.All(alertCase.Changes, change =>
            Assert.Contains(series, sample => sample.Series.StartsWith(change.Series, StringComparison.Ordinal)));
        var text = new StringBuilder($"- name: {alertCase.Name}\n  interval: 1m\n  input_series:\n");

        // Buckets and status codes are most of the series. Only the idle case needs those that stand still.
        foreach (MetricSample sample in series.Where(one => one.Labels.Count == 0 || alertCase.Changes is [] || alertCase.ChangeOf(one) is not null))
        {
            text.Append($"  - series: '{sample.Series}'\n    values: '{alertCase.ValuesOf(sample)}'\n");
        }

        IEnumerable<string> expected = alertCase.Alerts.Select(name => $"{{labels: '{{alertname=\"{name}\"}}', value: 1}}");
        text.Append("  promql_expr_test:\n  - expr: group by (alertname) (ALERTS{alertstate=\"firing\"})\n");
        return text.Append($"    eval_time: 60m\n    exp_samples: [{string.Join(", ", expected)}]\n").ToString();
    }

    private async Task<Exposition> ScrapeIdleFollowerAsync()
    {
        using var backups = new TestDirectory();
        ServerCluster cluster = await StartAsync(new ClusterOptions { Flags = ["--backup-continuous", $"--backup-dir={backups.Root}"] });
        ClusterMember leader = await cluster.LeaderAsync();
        Exposition idle = await Eventually.GetAsync("an idle follower", async () =>
        {
            Exposition seen = await Exposition.OfAsync(cluster.Members.First(member => member != leader).Process.Http);
            bool isIdle = seen.Value("etcd_server_has_leader") == 1
                && seen.Value("etcd_server_proposals_pending") == 0
                && seen.Value("etcd_server_proposals_applied_total") == seen.Value("etcd_server_proposals_committed_total")
                && seen.Of("etcd_network_active_peers").Count(link => link.Value == "1") == 2;
            return isIdle ? seen : null;
        });
        await Task.WhenAll(cluster.Members.Select(member => member.KillAsync()));
        return idle;
    }
}
