using System.Security.Authentication;
using System.Text;
using Microsoft.Extensions.Configuration;
using WebEtcd.Node.Options;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Options;

public sealed class ConfigFileTests
{
    [Fact]
    public void A_file_in_etcds_form_is_understood()
    {
        NodeOptions options = Parse("""
            # This member.
            name: 'm1'
            data-dir: /var/lib/m1
            heartbeat-interval: 50
            election-timeout: 500
            listen-client-urls: https://127.0.0.1:5
            advertise-client-urls: https://127.0.0.1:5
            listen-peer-urls: https://127.0.0.1:6
            initial-advertise-peer-urls: https://127.0.0.1:6
            initial-cluster: m1=https://127.0.0.1:6
            strict-reconfig-check: false
            watch-progress-notify-interval: 60000000000
            cors:
            log-outputs: [stderr, /tmp/log]
            proxy: 'off'
            tls-min-version: 'TLS1.3'
            client-transport-security:
              cert-file: /c
              key-file: /k
              client-cert-auth: true
              trusted-ca-file: /ca
            peer-transport-security:
              auto-tls: true
              allowed-cn: m2
            """).Options!;
        Assert.Equal(("m1", "/var/lib/m1", 50, 500, false), (options.Member.Name, options.Storage.DataDir, options.Raft.HeartbeatIntervalMs, options.Raft.ElectionTimeoutMs, options.Cluster.StrictReconfigCheck));
        Assert.Equal(TimeSpan.FromMinutes(1), options.Watch.ProgressNotifyInterval);
        Assert.Equal(["stderr", "/tmp/log"], options.Log.Outputs);
        Assert.Equal(("/c", "/k", "/ca", true, SslProtocols.Tls13), (options.ClientTls.CertFile, options.ClientTls.KeyFile, options.ClientTls.TrustedCaFile, options.ClientTls.ClientCertAuth, options.ClientTls.Protocols));
        Assert.True(options.PeerTls.Auto);
        Assert.Equal(["m2"], options.PeerTls.AllowedCommonNames);
        Assert.Contains("name=m1 (config-file)", EffectiveText.Of(options), StringComparison.Ordinal);
        Assert.Contains("max-txn-ops=128 (default)", EffectiveText.Of(options), StringComparison.Ordinal);
    }

    [Fact]
    public void A_configuration_file_overrides_flags_and_variables_with_a_warning()
    {
        NodeOptionsResult result = NodeOptionsParser.Parse(
            ["--config-file=f", "--name=flag"], new Dictionary<string, string?> { ["ETCD_MAX_TXN_OPS"] = "3" }, null, _ => "log-level: debug");
        Assert.Equal(("default", 128), (result.Options!.Member.Name, result.Options.Limits.MaxTxnOps));
        Assert.Equal(
            [
                "--name has no effect, since --config-file is given. Its line in f is 'name: VALUE'.",
                "ETCD_MAX_TXN_OPS has no effect, since --config-file is given. Its line in f is 'max-txn-ops: VALUE'.",
            ],
            result.Warnings);
    }

    [Theory]
    [InlineData("--listen-peer-urls=https://10.0.0.1:5 --peer-auto-tls --allow-insecure-listen", "any machine that can reach it can connect as a member")]
    [InlineData("--cert-file=/c --key-file=/k", "but http://localhost:2379 is not encrypted")]
    [InlineData("--listen-client-urls=https://127.0.0.1:5 --advertise-client-urls=https://127.0.0.1:5 --auto-tls --trusted-ca-file=/a --listen-peer-urls=https://127.0.0.1:6 --peer-auto-tls --peer-trusted-ca-file=/a", "name the same CAs")]
    public void Suspicious_combinations_are_a_warning(string line, string warning)
    {
        NodeOptionsResult result = NodeOptionsParser.Parse(line.Split(' '), new Dictionary<string, string?>());
        Assert.NotNull(result.Options);
        Assert.Contains(warning, Assert.Single(result.Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--peer-auto-tls", true)]
    [InlineData("--peer-auto-tls --peer-trusted-ca-file=/a", false)]
    [InlineData("--peer-auto-tls=false", false)]
    public void A_member_with_a_certificate_file_warns_if_it_verifies_no_other_member(string flags, bool warns)
    {
        NodeOptionsResult result = NodeOptionsParser.Parse(
            ["--listen-peer-urls=https://127.0.0.1:6", "--peer-cert-file=/c", "--peer-key-file=/k", .. flags.Split(' ')],
            new Dictionary<string, string?>());
        Assert.NotNull(result.Options);
        Assert.Equal(warns, result.Warnings.Any(warning => warning.Contains("does not verify the members", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("name: a\nname: b", "line 2: name is there twice")]
    [InlineData("name: a\nlog-outputs: [stderr\nlog-level: info", "line 2: A bracket that opens here is not closed")]
    [InlineData("&all\nname: a\n<<: *all", "line 3: *all is not defined")]
    [InlineData("name: [x", "Is the bracket of line 1 closed?")]
    [InlineData("- name", "must be a list of names and values")]
    [InlineData("name: a\nheartbeat-interval: soon", "line 2: heartbeat-interval 'soon': must be a whole number")]
    [InlineData("logger: capnslog", "line 1: logger: The logger cannot be chosen")]
    public void Errors_name_the_line(string text, string reason) =>
        Assert.Contains(reason, Assert.Single(Parse(text).Errors), StringComparison.Ordinal);

    [Fact]
    public void A_file_that_is_not_there_is_an_error()
    {
        NodeOptionsResult result = NodeOptionsParser.Parse(["--config-file=/no/such/file.yml"], new Dictionary<string, string?>());
        Assert.StartsWith("--config-file /no/such/file.yml: ", Assert.Single(result.Errors), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "the file is empty")]
    [InlineData("{\n\"a\": 1\n\"b\": 2}", "line 3: ")]
    [InlineData("[1]", "must be an object")]
    [InlineData("{\"a\": 1, \"A\": 2}", "duplicate key")]
    [InlineData("{\"a\": \"\\ud800\"}", "UTF-16")]
    [InlineData("{\"Kestrel\": {\"Certificates\": {\"Default\": {}}}}", "cannot set ports or certificates")]
    [InlineData("{\"Kestrel\": {\"Endpoints\": {\"a\": {}}}}", "cannot set ports")]
    public void Mistakes_in_appsettings_are_named(string text, string reason) =>
        Assert.Contains(reason, SettingsFile.MistakeOf(text), StringComparison.Ordinal);

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Changed_configurations_are_read_or_refused_with_a_reason()
    {
        const string Yaml = "name: a # b\nlog-outputs: [stderr, 'x']\nclient-transport-security: &tls\n  auto-tls: false\npeer-transport-security:\n  <<: *tls\n";
        const string Json = """{"WebEtcd": {"name": "a", "cors": ["b", "c"], /* d */ "client-transport-security": {"auto-tls": false}}}""";
        Assert.Null(SettingsFile.MistakeOf(Json));
        Assert.NotNull(SettingsFile.MistakeOf($"{{\"WebEtcd\": {{\"{string.Concat(Enumerable.Repeat("a:", 100_000))}\": 1}}}}"));
        for (int seed = 1; seed <= 500; seed++)
        {
            NodeOptionsResult result = Parse(Encoding.UTF8.GetString(FileMutations.Of(Encoding.UTF8.GetBytes(Yaml), seed)));
            Assert.True(result.Options is not null || result.Errors.Count > 0, $"seed {seed}");

            string json = Encoding.UTF8.GetString(FileMutations.Of(Encoding.UTF8.GetBytes(Json), seed));
            if (SettingsFile.MistakeOf(json) is null)
            {
                using MemoryStream stream = new(Encoding.UTF8.GetBytes(json));
                IConfiguration settings = new ConfigurationBuilder().AddJsonStream(stream).Build();
                result = NodeOptionsParser.Parse([], new Dictionary<string, string?>(), NodeSettings.Read(settings));
                Assert.True(result.Options is not null || result.Errors.Count > 0, $"seed {seed}");
            }
        }
    }

    [Fact]
    public void An_empty_file_leaves_the_defaults() => Assert.Equal("default", Parse("").Options!.Member.Name);

    private static NodeOptionsResult Parse(string text) => NodeOptionsParser.Parse(["--config-file=f"], new Dictionary<string, string?>(), null, _ => text);
}
