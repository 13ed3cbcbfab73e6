using WebEtcd.Node.Options;

namespace WebEtcd.Node.Tests.Options;

/// <summary>Each key of the configuration files of etcd 3.5.30, 3.6.14 and 3.7.1 is an option here.</summary>
public sealed class EtcdFileKeyTests
{
    /// <summary>Without grpc-additional-server-options, whose elements are Go functions that no file can hold.</summary>
    private static readonly string[] TopKeys =
    [
        "advertise-client-urls", "auth-token", "auth-token-ttl", "auto-compaction-mode", "auto-compaction-retention",
        "backend-batch-interval", "backend-batch-limit", "backend-bbolt-freelist-type", "bcrypt-cost",
        "bootstrap-defrag-threshold-megabytes", "cipher-suites", "compact-hash-check-time", "compaction-batch-limit",
        "compaction-sleep-interval", "corrupt-check-time", "cors", "data-dir", "discovery", "discovery-config", "discovery-fallback",
        "discovery-proxy", "discovery-srv", "discovery-srv-name", "distributed-tracing-address", "distributed-tracing-instance-id",
        "distributed-tracing-sampling-rate", "distributed-tracing-service-name", "downgrade-check-time", "election-timeout",
        "enable-distributed-tracing", "enable-grpc-gateway", "enable-log-rotation", "enable-pprof", "enable-v2",
        "experimental-bootstrap-defrag-threshold-megabytes", "experimental-compact-hash-check-enabled",
        "experimental-compact-hash-check-time", "experimental-compaction-batch-limit", "experimental-compaction-sleep-interval",
        "experimental-corrupt-check-time", "experimental-distributed-tracing-address", "experimental-distributed-tracing-instance-id",
        "experimental-distributed-tracing-sampling-rate", "experimental-distributed-tracing-service-name",
        "experimental-downgrade-check-time", "experimental-enable-distributed-tracing", "experimental-enable-lease-checkpoint",
        "experimental-enable-lease-checkpoint-persist", "experimental-enable-v2v3", "experimental-initial-corrupt-check",
        "experimental-memory-mlock", "experimental-peer-skip-client-san-verification", "experimental-snapshot-catch-up-entries",
        "experimental-stop-grpc-service-on-defrag", "experimental-txn-mode-write-with-shared-buffer", "experimental-warning-apply-duration",
        "experimental-warning-unary-request-duration", "experimental-watch-progress-notify-interval", "feature-gates", "force-new-cluster",
        "grpc-keepalive-interval", "grpc-keepalive-min-time", "grpc-keepalive-timeout", "heartbeat-interval", "host-whitelist",
        "initial-advertise-peer-urls", "initial-cluster", "initial-cluster-state", "initial-cluster-token", "initial-election-tick-advance",
        "listen-client-http-urls", "listen-client-urls", "listen-metrics-urls", "listen-peer-urls", "log-format", "log-level",
        "log-outputs", "log-rotation-config-json", "logger", "max-concurrent-streams", "max-learners", "max-request-bytes", "max-snapshots",
        "max-txn-ops", "max-wals", "memory-mlock", "metrics", "name", "pre-vote", "proxy", "proxy-dial-timeout", "proxy-failure-wait",
        "proxy-read-timeout", "proxy-refresh-interval", "proxy-write-timeout", "quota-backend-bytes", "self-signed-cert-validity",
        "snapshot-catchup-entries", "snapshot-count", "socket-options", "strict-reconfig-check", "tls-max-version", "tls-min-version",
        "unsafe-no-fsync", "v2-deprecation", "wal-dir", "warning-apply-duration", "warning-unary-request-duration",
        "watch-progress-notify-interval",
    ];

    [Fact]
    public void Every_key_outside_the_sections_is_the_option_of_its_name() => Assert.All(TopKeys, key => Assert.Equal(
        key.Replace("catch-up", "catchup", StringComparison.Ordinal),
        FindOption($"{key}: value")));

    [Theory]
    [InlineData("cert-file", "cert-file", "peer-cert-file")]
    [InlineData("key-file", "key-file", "peer-key-file")]
    [InlineData("client-cert-file", "client-cert-file", "peer-client-cert-file")]
    [InlineData("client-key-file", "client-key-file", "peer-client-key-file")]
    [InlineData("client-cert-auth", "client-cert-auth", "peer-client-cert-auth")]
    [InlineData("trusted-ca-file", "trusted-ca-file", "peer-trusted-ca-file")]
    [InlineData("auto-tls", "auto-tls", "peer-auto-tls")]
    [InlineData("allowed-cn", "client-cert-allowed-cn", "peer-cert-allowed-cn")]
    [InlineData("allowed-hostname", "client-cert-allowed-hostname", "peer-cert-allowed-hostname")]
    [InlineData("skip-client-san-verification", "skip-client-san-verification", "peer-skip-client-san-verification")]
    public void Every_key_of_a_section_is_an_option_of_its_port(string key, string client, string peer)
    {
        Assert.Equal(client, FindOption($"client-transport-security: {{{key}: value}}"));
        Assert.Equal(peer, FindOption($"peer-transport-security: {{{key}: value}}"));
    }

    [Fact]
    public void The_allowed_names_of_clients_do_not_restrict_members()
    {
        NodeOptions options = Parse("client-transport-security: {allowed-cn: [app, backup job]}").Options!;

        Assert.Equal(["app", "backup job"], options.ClientTls.AllowedCommonNames);
        Assert.Empty(options.PeerTls.AllowedCommonNames);
    }

    [Theory]
    [InlineData("experimental-snapshot-catch-up-entries: 0", 5000L)]
    [InlineData("snapshot-catchup-entries: 0", 5000L)]
    [InlineData("experimental-snapshot-catch-up-entries: 1", 1L)]
    [InlineData("experimental-snapshot-catch-up-entries: -1", null)]
    public void Zero_catch_up_entries_mean_the_default(string yaml, long? entries) =>
        Assert.Equal(entries, Parse(yaml).Options?.Storage.SnapshotCatchUpEntries);

    [Theory]
    [InlineData("allowed-cn: ['Doe, Jane']", "a name with a comma")]
    [InlineData("allowed-cn: [app], allowed-hostname: [app.test]", "cannot be given together")]
    public void Allowed_names_that_could_admit_other_clients_than_in_etcd_are_refused(string section, string reason) =>
        Assert.Contains(reason, Assert.Single(Parse($"client-transport-security: {{{section}}}").Errors), StringComparison.Ordinal);

    private static string FindOption(string file)
    {
        List<string> messages = [];
        UnknownNames unknown = new(messages, new IgnoredSettings(messages, messages));
        Dictionary<string, OptionValue> values = DocumentOptions.Read(ConfigFile.Read("f", file, messages), OptionOrigin.File, messages, unknown);
        Assert.Empty(messages);
        return Assert.Single(values.Keys);
    }

    private static NodeOptionsResult Parse(string file) =>
        NodeOptionsParser.Parse(["--config-file=f"], new Dictionary<string, string?>(), readFile: _ => file);
}
