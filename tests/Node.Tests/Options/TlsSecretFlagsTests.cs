using WebEtcd.Cli.Secrets;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Secrets;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Tests.Options;

public sealed class TlsSecretFlagsTests : IDisposable
{
    private const string Plain = "--listen-client-urls=http://0.0.0.0:1 --advertise-client-urls=http://a:1 --listen-peer-urls=http://0.0.0.0:2";
    private const string RsaSuite = "--cipher-suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256";

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("webetcd-secret-flags-");
    private readonly SecretFolder _folder;

    public TlsSecretFlagsTests()
    {
        _folder = new SecretFolder(_directory.FullName);
        _folder.Create(ClusterSecret.Create(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(9)));
    }

    [Theory]
    [InlineData("", "https://localhost:2379 https://localhost:2379 https://localhost:2380 https://localhost:2380")]
    [InlineData("--advertise-client-urls=https://n1:1 --initial-advertise-peer-urls=https://n1:2", "https://0.0.0.0:1 https://n1:1 https://0.0.0.0:2 https://n1:2")]
    [InlineData("--advertise-client-urls=https://127.0.0.1:1,https://n1:1", "https://0.0.0.0:1 https://127.0.0.1:1 https://n1:1 https://localhost:2380 https://localhost:2380")]
    [InlineData("--initial-advertise-peer-urls=https://127.0.0.1:2", "https://localhost:2379 https://localhost:2379 https://127.0.0.1:2 https://127.0.0.1:2")]
    [InlineData(Plain + " --allow-insecure-listen", "http://0.0.0.0:1 http://a:1 http://0.0.0.0:2 http://localhost:2380")]
    public void URLs_default_to_https_and_a_port_listens_for_what_it_advertises(string line, string expected)
    {
        MemberOptions member = Parse(line).Options!.Member;
        Uri[] urls = [.. member.ListenClientUrls, .. member.AdvertiseClientUrls, .. member.ListenPeerUrls, .. member.InitialAdvertisePeerUrls];
        Assert.Equal(expected, string.Join(' ', UrlText.Of(urls)));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("", false)]
    [InlineData("--advertise-client-urls=https://n1:1", true)]
    [InlineData("--advertise-client-urls=https://n1:1 --cert-file=c --key-file=k", true)]
    [InlineData("--advertise-client-urls=https://n1:1 --client-cert-auth", false)]
    [InlineData("--advertise-client-urls=https://n1:1 --allow-insecure-listen", false)]
    [InlineData("--advertise-client-urls=https://n1:1 --listen-client-urls=unix:///run/a.sock,https://127.0.0.1:1", false)]
    public void A_port_for_other_machines_needs_users_or_client_certificates(string line, bool needsUsers) =>
        Assert.Equal(needsUsers, TlsRules.FindUrlThatNeedsUsers(Parse(line).Options!) is not null);

    [Theory]
    [InlineData("--tls-secret-file=DIR/ca.pem", "it is cut off, or it is ca.pem instead of secret.pem.")]
    [InlineData("--tls-secret-file=DIR", "it is a directory")]
    [InlineData("--tls-secret-file=DIR/none.pem", "it does not exist")]
    [InlineData("--tls-secret-file=DIR/root.password", "it holds no certificate")]
    [InlineData("--tls-extra-names=https://lb:2379", "without scheme and port")]
    [InlineData("--tls-certificate-lifetime=1s", "must be from 2s")]
    [InlineData("--peer-cert-file=c --peer-key-file=k", "The members would reject c")]
    [InlineData(Plain, "Write https:// in the URLs")]
    public void A_mistake_is_named(string line, string reason) => Assert.Contains(reason, Assert.Single(Parse(line).Errors), StringComparison.Ordinal);

    [Fact]
    public void The_refusal_to_listen_without_TLS_shows_the_commands_first() => Assert.Matches(
        "(?s)webetcd tls init secrets\r?\n  webetcd --tls-secret-file .* --root-password-file .*--allow-insecure-listen",
        Assert.Single(Parse("--tls-secret-file= " + Plain).Errors));

    [Theory]
    [InlineData(RsaSuite, 0, 1)]
    [InlineData(RsaSuite + " --tls-max-version=TLS1.2", 1, 0)]
    [InlineData(RsaSuite + ",TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256 --tls-max-version=TLS1.2", 0, 0)]
    [InlineData(RsaSuite + " --cert-file=c --key-file=k --peer-cert-file=c --peer-key-file=k --peer-trusted-ca-file=a", 0, 0)]
    public void Suites_that_no_issued_certificate_can_use_are_named(string line, int errors, int warnings)
    {
        static int CountOf(IEnumerable<string> messages) => messages.Count(message => message.Contains("no suite for the ECDSA", StringComparison.Ordinal));

        NodeOptionsResult parsed = Parse(line);
        Assert.Equal((errors, warnings), (CountOf(parsed.Errors), CountOf(parsed.Warnings)));
    }

    [Fact]
    public void The_files_of_init_give_no_warning() => Assert.Empty(Parse($"--root-password-file={_folder.PasswordFile}").Warnings);

    public void Dispose() => _directory.Delete(recursive: true);

    private NodeOptionsResult Parse(string line)
    {
        IEnumerable<string> flags = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return NodeOptionsParser.Parse(
            [$"--tls-secret-file={_folder.SecretFile}", .. flags.Select(flag => flag.Replace("=DIR", $"={_directory.FullName}", StringComparison.Ordinal))],
            new Dictionary<string, string?>());
    }
}
