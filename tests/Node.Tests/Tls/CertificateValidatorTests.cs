using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Options;
using WebEtcd.Node.Tls;
using WebEtcd.Testing.Tls;

namespace WebEtcd.Node.Tests.Tls;

public sealed class CertificateValidatorTests : IDisposable
{
    private static readonly MadeCertificate Root = MadeCertificate.Create("root", null, new() { IsAuthority = true });

    private readonly string _authorityFile = Path.GetTempFileName();

    public CertificateValidatorTests() => File.WriteAllText(_authorityFile, Root.Pem);

    /// <summary>All certificates have the host name node.example.</summary>
    [Theory]
    [InlineData("CN=member", true)]
    [InlineData("CN=member, O=company", true)]
    [InlineData("CN=other, O=member", false)]
    [InlineData("O=member", false)]
    [InlineData("OU=member", false)]
    [InlineData("C=DE", false)]
    public void Only_the_common_name_is_compared_with_the_allowed_ones(string subject, bool isAllowed)
    {
        TlsOptions options = new() { TrustedCaFile = _authorityFile, AllowedCommonNames = ["member", "node.example"] };
        string? problem = ProblemOf(options, MadeCertificate.Create(subject, Root, new()), []);
        Assert.Equal(isAllowed ? null : "its common name is not in the list of allowed common names", problem);
    }

    /// <summary>By their names, these certificates form more paths than could ever be listed.</summary>
    [Fact]
    public void Many_authorities_that_name_each_other_are_refused()
    {
        var first = MadeCertificate.Create("root", null, new() { IsAuthority = true });
        MadeCertificate[] sent = [.. Enumerable.Range(0, 150).Select(_ => MadeCertificate.Create("root", first, new() { IsAuthority = true }))];
        Assert.NotNull(ProblemOf(new TlsOptions { TrustedCaFile = _authorityFile }, MadeCertificate.Create("a", sent[0], new()), sent));
    }

    public void Dispose() => File.Delete(_authorityFile);

    private static string? ProblemOf(TlsOptions options, MadeCertificate client, MadeCertificate[] issuers)
    {
        using X509Chain sent = new();
        sent.ChainPolicy.ExtraStore.AddRange(issuers.Select(issuer => issuer.Certificate).ToArray());
        return new CertificateValidator(options, NullLogger.Instance).FindClientProblem(client.Certificate, sent, address: null);
    }
}
