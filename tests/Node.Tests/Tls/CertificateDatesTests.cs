using System.Buffers;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Metrics;
using WebEtcd.Node.Options;
using WebEtcd.Node.Tls;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Secrets;
using WebEtcd.Testing.Tls;

namespace WebEtcd.Node.Tests.Tls;

/// <summary>Findings and metrics about the ends of certificates. A made certificate lasts 30 days, so its last three count as soon.</summary>
public sealed class CertificateDatesTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("webetcd-dates-");

    [Theory]
    [InlineData(20, 20, 20, null, null)]
    [InlineData(2, 20, 20, "A certificate authority expires soon", "The CA CN=root in ")]
    [InlineData(-1, 20, 20, "A certificate authority is not valid", "The CA CN=root in ")]
    [InlineData(20, 2, 20, "An intermediate certificate expires soon", "The intermediate certificate CN=middle in ")]
    [InlineData(20, -1, 20, "An intermediate certificate is not valid", " expired on ")]
    [InlineData(20, 20, 2, "A certificate of this node expires soon", " expires on ")]
    public void Each_link_of_a_chain_has_one_finding_for_both_ports(int rootDays, int middleDays, int ownDays, string? title, string? cause)
    {
        MadeCertificate root = CreateAuthority("root", rootDays), middle = CreateAuthority("middle", middleDays, root);
        var own = MadeCertificate.Create("own", middle, new CertificateTraits { DaysLeft = ownDays });
        string cert = Write(own.Pem + middle.Pem), key = Write(own.KeyPem), trusted = Write(root.Pem + CreateAuthority("later", 25).Pem);
        using NodeTls tls = Open(
            $"--cert-file={cert}", $"--key-file={key}", $"--peer-cert-file={cert}", $"--peer-key-file={key}",
            $"--peer-trusted-ca-file={trusted}", "--listen-peer-urls=https://127.0.0.1:2380");

        Finding[] findings = FindingsOf(tls);

        Assert.Equal(title is null ? [] : [title], findings.Select(finding => finding.Title));
        Assert.All(findings, finding => Assert.Contains(cause!, finding.Cause, StringComparison.Ordinal));
        Assert.All(findings, finding => Assert.Equal(rootDays < 0 || middleDays < 0 ? FindingLevel.Error : FindingLevel.Warning, finding.Level));
        string metrics = MetricsOf(tls);
        Assert.Contains(EndLine("authority", root, "peer"), metrics, StringComparison.Ordinal);
        Assert.Contains(EndLine("intermediate", middle, "client"), metrics, StringComparison.Ordinal);
        Assert.Contains(EndLine("own", own, "peer"), metrics, StringComparison.Ordinal);
    }

    [Fact]
    public void An_authority_of_a_bundle_counts_once_it_has_issued_an_accepted_certificate()
    {
        MadeCertificate ending = CreateAuthority("ending", 2);
        string bundle = Write(CreateAuthority("unused", -1).Pem + ending.Pem + CreateAuthority("later", 25).Pem);
        using NodeTls tls = Open("--auto-tls", $"--trusted-ca-file={bundle}", "--listen-client-urls=https://127.0.0.1:1", "--advertise-client-urls=https://a:1");
        Assert.Empty(FindingsOf(tls));

        X509Certificate2 client = MadeCertificate.Create("client", ending, new CertificateTraits()).Certificate;
        Assert.True(tls.Client!.ForServer(null, comparesAddress: false).RemoteCertificateValidationCallback!(this, client, null, default));

        Assert.StartsWith("The CA CN=ending in ", Assert.Single(FindingsOf(tls)).Cause, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(100, null)]
    [InlineData(80, "The secret file expires soon")]
    [InlineData(-1, "The secret file is not valid")]
    public void The_secret_file_has_a_finding_but_its_renewed_certificates_have_none(int daysLeft, string? title)
    {
        DateTimeOffset end = DateTimeOffset.UtcNow.AddDays(daysLeft);
        using NodeTls tls = Open($"--tls-secret-file={Write(ClusterSecret.Create(end.AddYears(-10), end).ToPem())}", "--tls-certificate-lifetime=5s");

        Assert.Equal(title is null ? [] : [title], FindingsOf(tls).Select(finding => finding.Title));
        Assert.Contains("{kind=\"issued\",", MetricsOf(tls), StringComparison.Ordinal);
    }

    [Fact]
    public void The_certificate_of_a_user_has_a_finding_while_it_is_connected()
    {
        DateTimeOffset now = DateTimeOffset.UtcNow;
        var secret = ClusterSecret.Create(now.AddYears(-1), now.AddYears(9));
        using NodeTls tls = Open($"--tls-secret-file={Write(secret.ToPem())}");
        using ECDsa key = Authority.CreateKey();
        using X509Certificate2 user = secret.Signing.Clients.IssueForUser(key, "kube-apiserver", now.AddDays(-350), now.AddDays(15));
        bool hasEnded = false;
        tls.Client!.Watch(user, tls.Client.SigningAuthority, new ConnectionControl(() => { }, () => hasEnded));

        Assert.StartsWith("The certificate of the user kube-apiserver expires on ", Assert.Single(FindingsOf(tls)).Cause, StringComparison.Ordinal);
        Assert.Contains("{kind=\"user\",subject=\"\",", MetricsOf(tls), StringComparison.Ordinal);
        hasEnded = true;
        Assert.Empty(FindingsOf(tls));
    }

    [Fact]
    public void The_certificates_for_a_followed_cluster_are_watched()
    {
        MadeCertificate root = CreateAuthority("source", 2);
        var own = MadeCertificate.Create("copy", root, new CertificateTraits { DaysLeft = 1 });
        var follow = new FollowOptions { CertFile = Write(own.Pem + own.KeyPem), TrustedCaFile = Write(root.Pem) };

        IEnumerable<DateProblem> problems = DateProblem.Of(new FollowCertificates(follow, NullLogger.Instance).Certificates, DateTimeOffset.UtcNow);

        Assert.Equal(["CN=copy", "CN=source"], problems.Select(problem => problem.Certificate.Subject));
    }

    [Theory]
    [InlineData("tls-secret-file")]
    [InlineData("cert-file")]
    [InlineData("trusted-ca-file")]
    public void A_file_that_is_cut_or_missing_has_a_finding_until_it_is_whole(string flag)
    {
        MadeCertificate root = CreateAuthority("root", 20);
        var own = MadeCertificate.Create("own", root, new CertificateTraits { DaysLeft = 20 });
        Dictionary<string, string> files = new()
        {
            ["tls-secret-file"] = Write(ClusterSecret.Create(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddYears(9)).ToPem()),
            ["cert-file"] = Write(own.Pem),
            ["key-file"] = Write(own.KeyPem),
            ["trusted-ca-file"] = Write(root.Pem),
        };
        using NodeTls tls = Open([.. files.Select(file => $"--{file.Key}={file.Value}")]);
        string path = files[flag], whole = File.ReadAllText(path);
        void AssertFinding() => Assert.StartsWith($"This node cannot use {path}", Assert.Single(FindingsOf(tls)).Cause, StringComparison.Ordinal);

        File.Move(path, path + ".away");
        AssertFinding();
        File.Move(path + ".away", path);
        Assert.Empty(FindingsOf(tls));
        File.WriteAllText(path, whole[..(whole.Length / 2)]);
        AssertFinding();
        AssertFinding();
        File.WriteAllText(path, whole);
        Assert.Empty(FindingsOf(tls));
    }

    public void Dispose() => _directory.Delete(recursive: true);

    private static MadeCertificate CreateAuthority(string name, int daysLeft, MadeCertificate? issuer = null) =>
        MadeCertificate.Create(name, issuer, new CertificateTraits { IsAuthority = true, DaysLeft = daysLeft });

    private static NodeTls Open(params string[] flags)
    {
        NodeOptionsResult parsed = NodeOptionsParser.Parse(flags, new Dictionary<string, string?>());
        Assert.Empty(parsed.Errors);
        return NodeTls.Open(parsed.Options!, TimeProvider.System, NullLoggerFactory.Instance);
    }

    private static Finding[] FindingsOf(NodeTls tls) => [.. new CertificateFindings(tls, TimeProvider.System).FindProblems()];

    private static string MetricsOf(NodeTls tls)
    {
        var text = new ArrayBufferWriter<byte>();
        foreach (MetricFamily family in CertificateMetrics.Families(tls))
        {
            new MetricWriter(text).Family(family);
        }

        return Encoding.UTF8.GetString(text.WrittenSpan);
    }

    private static string EndLine(string kind, MadeCertificate made, string use) =>
        $"webetcd_certificate_end_timestamp_seconds{{kind=\"{kind}\",subject=\"{made.Certificate.Subject}\",use=\"{use}\"}} "
        + $"{GoNumber.Format(new DateTimeOffset(made.Certificate.NotAfter).ToUnixTimeSeconds())}\n";

    private string Write(string text)
    {
        string path = Path.Combine(_directory.FullName, Guid.NewGuid().ToString("N"));
        File.WriteAllText(path, text);
        return path;
    }
}
