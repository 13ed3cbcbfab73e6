using WebEtcd.Node.Options;

namespace WebEtcd.Node.Tests.Options;

public sealed class PortRulesTests
{
    private const string Suites = "--cipher-suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256";

    [Theory]
    [InlineData("--listen-metrics-urls=http://0.0.0.0:2381", 1)]
    [InlineData("--listen-metrics-urls=http://[::]:2381", 1)]
    [InlineData("--listen-metrics-urls=http://127.0.0.1:2381,http://192.0.2.1:2381", 1)]
    [InlineData("--listen-metrics-urls=http://localhost:2381", 0)]
    [InlineData("--listen-metrics-urls=http://0.0.0.0:2381 --allow-insecure-listen", 0)]
    public void An_open_metrics_port_is_a_warning(string line, int warnings)
    {
        NodeOptionsResult result = Parse(line);
        Assert.Empty(result.Errors);
        Assert.Equal(warnings, result.Warnings.Count(warning => warning.Contains("shows metrics and health", StringComparison.Ordinal)));
    }

    [Fact]
    public void An_open_metrics_port_opens_no_other_port() => Assert.StartsWith(
        "--listen-peer-urls", Assert.Single(Parse("--listen-metrics-urls=http://0.0.0.0:2381 --listen-peer-urls=http://0.0.0.0:2380").Errors), StringComparison.Ordinal);

    [Theory]
    [InlineData(true, false, false, 1)]
    [InlineData(false, true, false, 1)]
    [InlineData(true, true, true, 0)]
    [InlineData(false, false, false, 0)]
    public void Cipher_suites_are_refused_where_TLS_would_ignore_them(bool hasClientTls, bool hasPeerTls, bool isLinux, int errors)
    {
        NodeOptions options = Parse(Suites).Options!;
        options.ClientTls.Auto = hasClientTls;
        options.PeerTls.Auto = hasPeerTls;
        Assert.Equal(errors, TlsRules.CheckCipherSuites(options, isLinux).Count());
    }

    [Theory]
    [InlineData("--client-cert-allowed-hostname=app.example", "--client-cert-auth")]
    [InlineData("--peer-cert-allowed-cn=member", "--peer-client-cert-auth")]
    [InlineData("--peer-cert-allowed-hostname=member.example", "--peer-client-cert-auth")]
    public void Allowed_names_without_required_certificates_are_a_warning(string line, string missingFlag)
    {
        NodeOptionsResult result = Parse(line);
        Assert.Empty(result.Errors);
        Assert.EndsWith($"give {missingFlag}.", Assert.Single(result.Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--client-cert-allowed-cn=app", false)]
    [InlineData("--client-cert-allowed-hostname=app.example", false)]
    [InlineData("--peer-cert-allowed-cn=member", true)]
    public void With_a_secret_file_the_client_port_compares_the_names_of_optional_certificates(string line, bool warns)
    {
        NodeOptions options = Parse(line).Options!;
        options.ClientTls.SecretFile = options.PeerTls.SecretFile = "secret.pem";
        Assert.Equal(warns, TlsRules.Warnings(options).Any(warning => warning.Contains("have no effect", StringComparison.Ordinal)));
    }

    private static NodeOptionsResult Parse(string line) => NodeOptionsParser.Parse(line.Split(' '), new Dictionary<string, string?>());
}
