using System.Globalization;
using System.Text;
using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Metrics;

/// <summary>Compares <c>/metrics</c> of a running cluster with that of the real etcd.</summary>
public sealed class MetricsTests : ClusterTest
{
    /// <summary>Metrics that common alerts and dashboards for etcd use.</summary>
    private static readonly string[] Read =
    [
        "etcd_server_has_leader", "etcd_server_leader_changes_seen_total", "etcd_server_proposals_failed_total", "etcd_server_proposals_pending",
        "etcd_server_proposals_committed_total", "etcd_server_proposals_applied_total", "etcd_server_is_leader", "etcd_server_id", "etcd_server_version",
        "etcd_server_quota_backend_bytes", "etcd_server_slow_apply_total", "etcd_server_slow_read_indexes_total", "etcd_server_heartbeat_send_failures_total",
        "etcd_disk_wal_fsync_duration_seconds", "etcd_disk_backend_commit_duration_seconds", "etcd_mvcc_db_total_size_in_bytes",
        "etcd_mvcc_db_total_size_in_use_in_bytes", "etcd_network_client_grpc_received_bytes_total", "etcd_network_client_grpc_sent_bytes_total",
        "etcd_network_peer_received_bytes_total", "etcd_network_peer_sent_bytes_total", "etcd_network_peer_sent_failures_total",
        "etcd_network_peer_round_trip_time_seconds", "grpc_server_started_total", "grpc_server_handled_total", "grpc_server_handling_seconds",
        "grpc_server_msg_sent_total", "grpc_server_msg_received_total", "etcd_debugging_mvcc_keys_total", "etcd_debugging_mvcc_watcher_total",
        "process_resident_memory_bytes", "process_cpu_seconds_total", "process_open_fds", "process_max_fds", "process_start_time_seconds",
    ];

    /// <summary>Metrics that this release of etcd lacks, or has only after certain events.</summary>
    private static readonly string[] NotInEtcd = ["etcd_debugging_server_alarms", "etcd_server_learner_promote_failures", "etcd_network_known_peers", "etcd_network_peer_received_failures_total"];

    [Fact]
    public async Task Names_types_labels_and_buckets_are_etcds_but_no_help_text_is()
    {
        Exposition ours = await ScrapeAsync(ServerProgram.Target());
        Exposition etcds = await ScrapeAsync(ServerProgram.Etcd());
        foreach ((string? name, string? type) in ours.Types.Where(family => !NotInEtcd.Contains(family.Key) && !family.Key.StartsWith("webetcd_", StringComparison.Ordinal)))
        {
            if (name.StartsWith("etcd_network_snapshot_", StringComparison.Ordinal))
            {
                continue; // no snapshot has been sent there, and so etcd does not mention them
            }
            Assert.True(etcds.Types.ContainsKey(name), $"etcd has no {name}");
            Assert.Equal((name, etcds.Types[name]), (name, type));
            Assert.Equal((name, string.Join(' ', etcds.Bounds(name))), (name, string.Join(' ', ours.Bounds(name))));
            Assert.Equal((name, string.Join(' ', etcds.LabelNames(name))), (name, string.Join(' ', ours.LabelNames(name))));
        }
        Assert.All(Read, name => Assert.Contains(name, ours.Types.Keys));

        // etcd prints some families only after certain events, but its program contains the texts of all.
        byte[] program = await File.ReadAllBytesAsync(ServerProgram.Etcd().File);
        bool IsInEtcd(string help) => program.AsSpan().IndexOf(Encoding.UTF8.GetBytes(help.TrimEnd('.'))) >= 0;
        Assert.True(IsInEtcd(etcds.Helps["etcd_server_has_leader"]));
        Assert.Equal(ours.Types.Keys, ours.Helps.Keys);
        Assert.DoesNotContain(ours.Helps.Values, help => etcds.Helps.ContainsValue(help) || IsInEtcd(help));
    }

    [Fact]
    public async Task The_format_is_what_Prometheus_wants()
    {
        Promtool.Path();
        Exposition ours = await ScrapeAsync(ServerProgram.Target());

        // The checker objects to etcd's names. The test needs only that it can parse them.
        CommandRun run = await CommandRun.OfAsync(Promtool.Path(), ["check", "metrics"], ours.Text);
        Assert.DoesNotContain("error while linting", run.Output + run.Errors, StringComparison.Ordinal);
        Assert.True(run.ExitCode is 0 or 3, run.Output + run.Errors);
    }

    [Fact]
    public async Task Metrics_follow_the_events()
    {
        ServerCluster cluster = Prepare(new ClusterOptions());
        await cluster.StartAsync();
        ClusterMember member = await cluster.LeaderAsync();
        Exposition before = await Exposition.OfAsync(member.Process.Http);
        for (int i = 0; i < 10; i++)
        {
            Assert.True((await member.Client.PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8($"k{i}"), Value = ByteString.CopyFromUtf8("12345") }, ServerNode.Deadline)).IsOk);
        }
        Exposition after = await Exposition.OfAsync(member.Process.Http);
        Assert.Equal(10, after.Value("etcd_mvcc_put_total") - before.Value("etcd_mvcc_put_total"));
        Assert.Equal(70, after.Value("etcd_debugging_mvcc_total_put_size_in_bytes") - before.Value("etcd_debugging_mvcc_total_put_size_in_bytes"));
        Assert.Equal(10, after.Value("etcd_debugging_mvcc_keys_total"));
        Assert.True(after.Value("etcd_server_proposals_applied_total") >= before.Value("etcd_server_proposals_applied_total") + 10);
        Assert.Equal((1, 1), (after.Value("etcd_server_has_leader"), after.Value("etcd_server_is_leader")));
        Assert.True(after.Value("etcd_network_client_grpc_received_bytes_total") > before.Value("etcd_network_client_grpc_received_bytes_total"));
        string put = "grpc_code=\"OK\",grpc_method=\"Put\",grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"";
        Assert.Equal("10", Assert.Single(after.Samples, sample => sample.Series == $"grpc_server_handled_total{{{put}}}").Value);
        Assert.All(after.Of("etcd_network_peer_sent_bytes_total"), sample => Assert.NotEqual("0", sample.Value));
        Assert.Equal(2, after.Of("etcd_network_active_peers").Count(sample => sample.Value == "1"));
        Assert.NotEqual("0", after.Samples.First(sample => sample.Name == "etcd_disk_wal_fsync_duration_seconds_count").Value);
    }

    /// <summary>In etcd the gateway is a gRPC client of its own server, so its calls count as gRPC calls.</summary>
    [Fact]
    public async Task Calls_of_the_JSON_gateway_count_as_gRPC()
    {
        ServerCluster cluster = await StartAsync(new ClusterOptions { Size = 1 });
        HttpClient http = cluster.Members[0].Process.Http;
        Exposition before = await Exposition.OfAsync(http);
        await PostAsync(http, "/v3/kv/put", """{"key":"Zw==","value":"MQ=="}""");
        await PostAsync(http, "/v3/kv/range", """{"key":"Zw=="}""");
        await PostAsync(http, "/v3/kv/range", """{"key":"Zw==","revision":"99"}""");
        await PostAsync(http, "/v3/lease/keepalive", """{"ID":"1"}""");
        Exposition after = await Exposition.OfAsync(http);
        string[] expected = ["Put OK 1", "Range OK 1", "Range OutOfRange 1", "LeaseKeepAlive OK 1"];
        Assert.Equal(expected.Order(), Grown("grpc_server_handled_total").Order());
        Assert.Equal(4, Total(after, "grpc_server_started_total") - Total(before, "grpc_server_started_total"));
        Assert.Equal(4, Total(after, "etcd_server_client_requests_total") - Total(before, "etcd_server_client_requests_total"));
        Assert.Equal(4, Total(after, "grpc_server_msg_received_total") - Total(before, "grpc_server_msg_received_total"));
        Assert.True(after.Value("etcd_network_client_grpc_sent_bytes_total") > before.Value("etcd_network_client_grpc_sent_bytes_total"));

        IEnumerable<string> Grown(string name) =>
            from sample in after.Of(name)
            let earlier = before.Of(name).FirstOrDefault(other => other.Series == sample.Series)
            let growth = double.Parse(sample.Value, CultureInfo.InvariantCulture) - double.Parse(earlier?.Value ?? "0", CultureInfo.InvariantCulture)
            where growth > 0
            select $"{sample.Labels["grpc_method"]} {sample.Labels["grpc_code"]} {growth}";
    }

    [Fact]
    public async Task The_metrics_port_serves_only_metrics_and_health()
    {
        var ports = ServerPorts.Free();
        using var directory = new TestDirectory();
        await using ServerNode node = await ServerNode.StartAsync(ServerProgram.Target(), directory["n1"], $"--listen-metrics-urls={ports.ClientUrl}");
        using var http = new HttpClient { BaseAddress = new Uri(ports.ClientUrl) };
        Assert.Equal(1, (await Exposition.OfAsync(http)).Value("etcd_server_has_leader"));
        Assert.Contains("\"health\":\"true\"", await http.GetStringAsync(new Uri("/health", UriKind.Relative)), StringComparison.Ordinal);
        Assert.Equal("ok\n", await http.GetStringAsync(new Uri("/readyz", UriKind.Relative)));
        foreach (string? path in new[] { "/", "/ui", "/version", "/v3/kv/range" })
        {
            Assert.Equal(404, (int)(await http.GetAsync(new Uri(path, UriKind.Relative))).StatusCode);
        }
    }

    private static double Total(Exposition exposition, string name) => exposition.Of(name).Sum(sample => double.Parse(sample.Value, CultureInfo.InvariantCulture));

    private static async Task PostAsync(HttpClient http, string path, string body)
    {
        using var content = new StringContent(body);
        using HttpResponseMessage answer = await http.PostAsync(new Uri(path, UriKind.Relative), content);
        await answer.Content.ReadAsStringAsync();
    }

    private async Task<Exposition> ScrapeAsync(ServerProgram program)
    {
        ServerCluster cluster = Prepare(new ClusterOptions { Program = program, Flags = ["--metrics=extensive"] });
        await cluster.StartAsync();
        ClusterMember leader = await cluster.LeaderAsync();
        await leader.Client.PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8("k") }, ServerNode.Deadline);

        // etcd shows failures of a peer only after the first one, and round trips only after the first measurement.
        ClusterMember other = cluster.Members.First(member => member != leader);
        await other.KillAsync();
        return await Eventually.GetAsync("a failure to send", async () =>
        {
            Exposition exposition = await Exposition.OfAsync(leader.Process.Http);
            return exposition.Types.ContainsKey("etcd_network_peer_round_trip_time_seconds")
                && exposition.Of("etcd_network_peer_sent_failures_total").Any(sample => sample.Value != "0")
                && exposition.Of("etcd_network_disconnected_peers_total").Any(sample => sample.Value != "0") ? exposition : null;
        });
    }
}
