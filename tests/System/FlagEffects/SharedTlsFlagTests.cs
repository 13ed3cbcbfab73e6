using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Tls;
using static System.Security.Authentication.SslProtocols;

namespace WebEtcd.SystemTests.FlagEffects;

/// <summary>The TLS flags that govern all ports, and the connections to other members.</summary>
public sealed class SharedTlsFlagTests : TlsFlagTest
{
    [Theory]
    [InlineData("--tls-min-version=TLS1.3", Tls13, Tls12)]
    [InlineData("--tls-max-version=TLS1.2", Tls12, Tls13)]
    public async Task Each_place_allows_only_the_chosen_versions(string flag, SslProtocols allowed, SslProtocols excluded)
    {
        foreach (TlsPlace place in await StartAllPlacesAsync(flag))
        {
            await place.AssertAcceptsAsync(new TlsOffer(Own, allowed));
            await place.AssertRefusesAsync(new TlsOffer(Own, excluded));
        }
    }

    [Fact]
    public async Task Each_place_allows_only_the_listed_cipher_suites()
    {
        const TlsCipherSuite Listed = TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256;

        foreach (TlsPlace place in await StartAllPlacesAsync($"--cipher-suites={Listed}"))
        {
            await place.AssertAcceptsAsync(new TlsOffer(Own, Tls12, Listed));
            await place.AssertRefusesAsync(new TlsOffer(Own, Tls12, TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384));
            await place.AssertAcceptsAsync(new TlsOffer(Own, Tls13));
        }
    }

    [Fact]
    public async Task Each_place_shows_a_generated_certificate_with_the_given_validity()
    {
        ClusterMember node = await StartWithTlsAsync("--auto-tls", "--peer-auto-tls", "--self-signed-cert-validity=7");

        foreach (TlsPlace place in (TlsPlace[])[.. ClientPlaces, PeerPortOf(node), await AddOtherMemberAsync(node)])
        {
            // Generated certificates cannot be verified, so the node accepts any other member.
            using X509Certificate2 shown = await place.AssertAcceptsAsync(new TlsOffer(Stranger.Issue("foreign")));
            Assert.Equal(shown.Subject, shown.Issuer);
            Assert.Equal(7, Math.Round((shown.NotAfter - DateTime.Now).TotalDays / 365));
        }
    }

    [Fact]
    public async Task The_secret_file_issues_certificates_with_the_given_names_and_lifetime()
    {
        await TlsNode.RunTlsAsync("init", Files["secrets"]);
        ClusterMember node = await StartWithTlsAsync(
            $"--tls-secret-file={Files["secrets/secret.pem"]}", "--tls-extra-names=balancer.test", "--tls-certificate-lifetime=240h");
        var authorities = new X509Certificate2Collection();
        authorities.ImportFromPemFile(Files["secrets/ca.pem"]);

        foreach (TlsPlace place in ClientPlaces)
        {
            using X509Certificate2 shown = await place.AssertAcceptsAsync(new TlsOffer());
            Assert.Contains(shown.Issuer, authorities.Select(authority => authority.Subject));
            AssertIssuedAsGiven(shown);
        }

        // The peer port sends its certificate before it rejects the test's.
        await PeerPortOf(node).AssertRefusesAsync(new TlsOffer(Own));
        using X509Certificate2 ofPeerPort = await TlsPlace.OfPort("the peer port", node.Ports.Peer, _ => Task.FromResult(true))
            .AssertAcceptsAsync(new TlsOffer(Own, Tls13));
        AssertIssuedAsGiven(ofPeerPort);

        static void AssertIssuedAsGiven(X509Certificate2 certificate)
        {
            Assert.True(certificate.MatchesHostname("balancer.test"));
            Assert.Equal(10, Math.Round((certificate.NotAfter - DateTime.Now).TotalDays));
        }
    }

    private async Task<TlsPlace[]> StartAllPlacesAsync(string flag)
    {
        ClusterMember node = await StartWithTlsAsync(
            flag, $"--cert-file={Own.CertFile}", $"--key-file={Own.KeyFile}",
            $"--peer-cert-file={Own.CertFile}", $"--peer-key-file={Own.KeyFile}", $"--peer-trusted-ca-file={Authority.File}");
        return [.. ClientPlaces, PeerPortOf(node), await AddOtherMemberAsync(node)];
    }
}
