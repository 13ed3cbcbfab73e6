using System.Security.Cryptography.X509Certificates;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Histories;
using WebEtcd.SystemTests.Tls;

namespace WebEtcd.SystemTests.FlagEffects;

/// <summary>The TLS flags of the client port, which also govern the metrics port.</summary>
public sealed class ClientTlsFlagTests : TlsFlagTest
{
    [Fact]
    public async Task The_ports_show_their_certificate_and_accept_only_unrevoked_ones_of_the_CA()
    {
        TestCertificate revoked = Authority.Issue("revoked");
        await StartWithClientTlsAsync(
            $"--cert-file={Own.CertFile}", $"--key-file={Own.KeyFile}",
            $"--trusted-ca-file={Authority.File}", $"--client-crl-file={Authority.Revoke("crl.pem", revoked)}");

        foreach (TlsPlace place in ClientPlaces)
        {
            using X509Certificate2 shown = await place.AssertAcceptsAsync(new TlsOffer(Authority.Issue("client")));
            Assert.Equal("CN=own", shown.Subject);
            await place.AssertRefusesAsync(new TlsOffer());
            await place.AssertRefusesAsync(new TlsOffer(Stranger.Issue("foreign")));
            await place.AssertRefusesAsync(new TlsOffer(revoked));
        }
    }

    [Theory]
    [InlineData("--client-cert-allowed-cn=listed")]
    [InlineData("--client-cert-allowed-hostname=listed.test")]
    public async Task The_ports_accept_only_listed_names(string flag)
    {
        await StartWithClientTlsAsync("--auto-tls", $"--trusted-ca-file={Authority.File}", flag);

        foreach (TlsPlace place in ClientPlaces)
        {
            await place.AssertAcceptsAsync(new TlsOffer(Authority.Issue("listed", hostName: "listed.test")));
            await place.AssertRefusesAsync(new TlsOffer(Authority.Issue("other", hostName: "other.test")));
        }
    }

    [Fact]
    public async Task Certificates_from_a_secret_file_can_be_required()
    {
        // Without --peer-auto-tls, the secret file alone would require the certificates of members.
        await TlsNode.RunTlsAsync("init", Files["secrets"]);
        ClusterMember node = await StartWithTlsAsync(
            $"--tls-secret-file={Files["secrets/secret.pem"]}", "--peer-auto-tls", "--client-cert-auth", "--peer-client-cert-auth");

        foreach (TlsPlace place in (TlsPlace[])[.. ClientPlaces, PeerPortOf(node)])
        {
            await place.AssertRefusesAsync(new TlsOffer());
        }

        await Eventually.PrintedAsync("is rejected: it shows none", () => node.Output);
    }

    [Fact]
    public async Task A_required_certificate_names_the_user()
    {
        string password = WriteRootPassword();
        await StartWithClientTlsAsync("--auto-tls", $"--trusted-ca-file={Authority.File}", "--client-cert-auth", $"--root-password-file={password}");
        using var root = new EtcdClient($"https://127.0.0.1:{ClientPort}", new TlsOffer(Authority.Issue("root")).ForClient());
        using var other = new EtcdClient($"https://127.0.0.1:{ClientPort}", new TlsOffer(Authority.Issue("other")).ForClient());

        await Eventually.TrueAsync("a refusal of the other user", async () =>
            (await other.PutAsync(Requests.Put("key", "other"), Deadline)).Text.Contains("permission denied", StringComparison.Ordinal));
        await Eventually.TrueAsync("a put as root", async () => (await root.PutAsync(Requests.Put("key", "root"), Deadline)).IsOk);
    }

    [Fact]
    public async Task The_certificate_of_the_gateway_must_match_its_key()
    {
        TestCertificate gateway = Authority.Issue("gateway");
        string[] flags = ["--auto-tls", $"--client-cert-file={gateway.CertFile}"];
        ClusterMember node = await StartWithClientTlsAsync([.. flags, $"--client-key-file={gateway.KeyFile}"]);
        await node.TerminateAsync();

        node.Launch([.. flags, $"--client-key-file={Own.KeyFile}"]);

        Assert.Equal(1, await node.Process.WaitForExitAsync());
        AssertHas(Own.KeyFile, node.Process.Output.Split('\n').Single(line => line.StartsWith("webetcd: ", StringComparison.Ordinal)));
    }
}
