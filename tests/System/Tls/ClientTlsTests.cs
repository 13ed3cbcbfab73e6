using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Tls;

/// <summary>The client port with TLS, used with etcdctl.</summary>
public sealed class ClientTlsTests : IDisposable
{
    private readonly TestDirectory _directory = new();
    private readonly TestAuthority _authority;
    private readonly TestCertificate _server;
    private readonly TestCertificate _client;

    public ClientTlsTests()
    {
        _authority = new TestAuthority(_directory.Root);
        _server = _authority.Issue("server");
        _client = _authority.Issue("client");
    }

    public void Dispose()
    {
        _authority.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public async Task Commands_show_a_client_certificate()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "the commands are those of WebEtcd");
        await using var node = TlsNode.LaunchSingle(_directory, _authority.File, [.. ServerFlags(), "--client-cert-auth", $"--trusted-ca-file={_authority.File}"]);
        await node.WaitHealthyAsync(_client);
        Assert.Equal(0, (await node.EtcdctlAsync(_client, "put", "k", "v")).ExitCode);
        var program = ServerProgram.Target();
        string[] tls = ["--endpoints", node.Url, "--cacert", _authority.File, "--cert", _client.CertFile, "--key-file", _client.KeyFile];
        static bool HasSeveralFindings(CommandRun doctor) =>
            doctor.Output.Contains(" findings", StringComparison.Ordinal) && !doctor.Output.Contains("no findings", StringComparison.Ordinal);
        foreach (string command in new[] { "health", "doctor", "changes" })
        {
            // Without a certificate, the client tries four times for a second each. That is most of the default timeout of health.
            string[] start = [.. program.FirstArguments, command, .. command == "health" ? (string[])["--timeout=60"] : []];
            CommandRun run = await CommandRun.OfAsync(program.File, [.. start, .. tls]);
            if (command == "doctor" && HasSeveralFindings(run))
            {
                // On a busy machine, doctor also reports a slow write or disk for some seconds.
                run = await Eventually.GetAsync($"the end of other findings in: {run.Output}", async () =>
                {
                    CommandRun next = await CommandRun.OfAsync(program.File, [.. start, .. tls]);
                    return HasSeveralFindings(next) ? null : next;
                });
            }

            // The certificates of this test expire soon, which doctor reports.
            Assert.True(run.ExitCode == 0 || (command == "doctor" && run.Output.Contains("1 finding", StringComparison.Ordinal) && run.Output.Contains("expires soon", StringComparison.Ordinal)), $"{command}: {run.Output}");

            CommandRun refused = await CommandRun.OfAsync(program.File, [.. start, .. tls[..4]]);
            Assert.Contains("--cert and --key-file", refused.Output + refused.Errors, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_client_with_a_good_certificate_is_served_and_no_other()
    {
        TestCertificate revoked = _authority.Issue("revoked");
        TestCertificate expired = _authority.Issue("expired", TimeSpan.FromDays(-1));
        using var otherAuthority = new TestAuthority(_directory.Root, "other");
        TestCertificate stranger = otherAuthority.Issue("stranger");
        await using var node = TlsNode.LaunchSingle(
            _directory, _authority.File, [.. ServerFlags(), "--client-cert-auth", $"--trusted-ca-file={_authority.File}", $"--client-crl-file={_authority.Revoke("crl.pem", revoked)}"]);
        await node.WaitHealthyAsync(_client);

        Assert.Equal("OK\n", (await node.EtcdctlAsync(_client, "put", "k", "v")).Output);
        Assert.Equal("k\nv\n", (await node.EtcdctlAsync(_client, "get", "k")).Output);
        foreach ((TestCertificate? bad, string? reason) in new[]
        {
            (null, "it shows none"), (revoked, "it was revoked"), (expired, "expired"), (stranger, "no trusted CA has issued it"),
        })
        {
            // A probe may end before a slow handshake has reached the certificate.
            await Eventually.TrueAsync($"the log says '{reason}'", async () =>
            {
                Assert.NotEqual(0, (await node.ProbeAsync(bad, "get", "k")).ExitCode);
                return node.Process.Output.Contains(reason, StringComparison.Ordinal);
            });
        }
    }

    [Fact]
    public async Task A_certificate_for_another_host_is_refused_if_hosts_are_listed()
    {
        TestCertificate good = _authority.Issue("good", hostName: "backup.example");
        await using var node = TlsNode.LaunchSingle(
            _directory, _authority.File, [.. ServerFlags(), $"--trusted-ca-file={_authority.File}", "--client-cert-allowed-hostname=backup.example,restore.example"]);
        await node.WaitHealthyAsync(good);
        Assert.NotEqual(0, (await node.ProbeAsync(_client, "get", "k")).ExitCode);
    }

    [Fact]
    public async Task A_certificate_that_is_replaced_on_disk_is_shown_without_a_restart()
    {
        await using var node = TlsNode.LaunchSingle(_directory, _authority.File, ServerFlags());
        await node.WaitHealthyAsync(null);
        using X509Certificate2 before = await node.ShownAsync();
        Assert.Equal(Convert.ToHexString(_server.Serial), before.SerialNumber);

        TestCertificate next = _authority.Issue("next");
        File.Copy(next.CertFile, _server.CertFile, overwrite: true);
        using X509Certificate2 between = await node.ShownAsync();
        Assert.Equal(before.SerialNumber, between.SerialNumber); // the key is not there yet
        File.Copy(next.KeyFile, _server.KeyFile, overwrite: true);
        using X509Certificate2 after = await node.ShownAsync();
        Assert.Equal(Convert.ToHexString(next.Serial), after.SerialNumber);
        Assert.Equal(0, (await node.EtcdctlAsync(null, "get", "k")).ExitCode);
    }

    [Fact]
    public async Task A_replaced_revocation_list_is_used_at_once()
    {
        string list = _authority.Revoke("crl.pem");
        await using var node = TlsNode.LaunchSingle(_directory, _authority.File, [.. ServerFlags(), $"--trusted-ca-file={_authority.File}", $"--client-crl-file={list}"]);
        await node.WaitHealthyAsync(_client);
        _authority.Revoke("crl.pem", _client);
        Assert.NotEqual(0, (await node.ProbeAsync(_client, "get", "k")).ExitCode);
    }

    [Fact]
    public async Task Browsers_and_curl_get_HTTP_1_and_2_on_the_same_port()
    {
        await using var node = TlsNode.LaunchSingle(_directory, _authority.File, ServerFlags());
        await node.WaitHealthyAsync(null);
        foreach (Version? version in new[] { new Version(1, 1), new Version(2, 0) })
        {
            using var http = new HttpClient(new SocketsHttpHandler { SslOptions = new SslClientAuthenticationOptions { RemoteCertificateValidationCallback = (_, shown, _, _) => shown is not null } })
            {
                DefaultRequestVersion = version, DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
            };
            foreach (string? path in new[] { "/version", "/ui", "/metrics", "/health" })
            {
                using HttpResponseMessage answer = await http.GetAsync(new Uri(node.Url + path));
                Assert.Equal((path, 200, version), (path, (int)answer.StatusCode, answer.Version));
            }
        }
    }

    [Fact]
    public async Task A_node_can_make_its_certificate_itself_and_insist_on_a_version()
    {
        await using var node = TlsNode.LaunchSingle(_directory, _authority.File, "--auto-tls", "--self-signed-cert-validity=3", "--tls-min-version=TLS1.3");
        await Eventually.TrueAsync("a handshake", async () =>
        {
            Assert.True(node.Process.IsRunning, node.Process.Output);
            try
            {
                using X509Certificate2 shown = await node.ShownAsync();
                return shown.NotAfter > DateTime.Now.AddDays(3 * 365 - 2);
            }
            catch (Exception e) when (e is IOException or System.Net.Sockets.SocketException)
            {
                return false;
            }
        });
        using var old = new HttpClient(new SocketsHttpHandler
        {
            SslOptions = new SslClientAuthenticationOptions { RemoteCertificateValidationCallback = (_, shown, _, _) => shown is not null, EnabledSslProtocols = SslProtocols.Tls12 },
        });
        await Assert.ThrowsAsync<HttpRequestException>(() => old.GetAsync(new Uri(node.Url + "/version")));
    }

    [Fact]
    public async Task An_unusable_file_refuses_the_start_with_the_reason()
    {
        File.WriteAllText(_server.KeyFile, "no key");
        await using var node = TlsNode.LaunchSingle(_directory, _authority.File, ServerFlags());
        Assert.NotEqual(0, await node.Process.WaitForExitAsync());
        await Eventually.PrintedAsync($"cannot use {_server.CertFile} and {_server.KeyFile}", () => node.Process.Output);
    }

    private string[] ServerFlags() => [$"--cert-file={_server.CertFile}", $"--key-file={_server.KeyFile}"];
}
