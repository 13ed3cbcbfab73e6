using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Options;
using WebEtcd.Node.Tls;
using WebEtcd.Testing.Tls;

namespace WebEtcd.Node.Tests.Tls;

/// <summary>Every revocation list of a file counts.</summary>
public sealed class RevocationTests : IDisposable
{
    private const string Revoked = "it was revoked";

    private static readonly MadeCertificate Root = MadeCertificate.Create("root", null, new() { IsAuthority = true, Serial = 1 });
    private static readonly MadeCertificate Middle = MadeCertificate.Create("middle", Root, new() { IsAuthority = true, Serial = 2 });
    private static readonly MadeCertificate Low = MadeCertificate.Create("low", Middle, new() { IsAuthority = true, Serial = 3 });
    private static readonly MadeCertificate OfRoot = MadeCertificate.Create("a", Root, new() { Serial = 7 });
    private static readonly MadeCertificate OfMiddle = MadeCertificate.Create("b", Middle, new() { Serial = 7 });
    private static readonly MadeCertificate OfLow = MadeCertificate.Create("c", Low, new() { Serial = 8 });

    private readonly string _directory = Directory.CreateTempSubdirectory("webetcd-revoked-").FullName;

    [Fact]
    public void A_later_list_is_applied_to_the_whole_chain_of_an_accepted_certificate()
    {
        CertificateValidator validator = Open(Root.Revoke([]));
        Assert.Null(ProblemOf(validator, OfLow));
        Predicate<RevocationList> isRevoked = validator.RevocationCheckOf(OfLow.Certificate)!;

        Assert.True(isRevoked(RevocationList.Parse([Root.Revoke([Middle])])));
        Assert.False(isRevoked(RevocationList.Parse([Root.Revoke([OfRoot])])));
    }

    [Theory]
    [InlineData("PEM")]
    [InlineData("PEM behind a certificate")]
    [InlineData("PEM without line ends between the lists")]
    [InlineData("PEM with byte order marks and CRLF")]
    [InlineData("PEM as UTF-16")]
    [InlineData("DER")]
    [InlineData("DER with line ends")]
    public void Each_list_of_a_file_counts(string form)
    {
        byte[] first = Root.Revoke([OfRoot]);
        byte[] second = Low.Revoke([OfLow]);
        CertificateValidator validator = Open(form switch
        {
            "PEM" => Text($"{Pem(first)}\n{Pem(second)}\n"),
            "PEM behind a certificate" => Text($"{Root.Pem}{Pem(first)}\n{Low.Pem}{Pem(second)}"),
            "PEM without line ends between the lists" => Text(Pem(first) + Pem(second)),
            "PEM with byte order marks and CRLF" => Text($"\uFEFF{Pem(first)}\n\uFEFF{Pem(second)}\n".ReplaceLineEndings("\r\n")),
            "PEM as UTF-16" => Encoding.Unicode.GetBytes($"\uFEFF{Pem(first)}\n{Pem(second)}\n"),
            "DER" => [.. first, .. second],
            _ => [.. first, (byte)'\n', .. second, (byte)'\n'],
        });
        Assert.Equal(Revoked, ProblemOf(validator, OfRoot));
        Assert.Equal(Revoked, ProblemOf(validator, OfLow));
        Assert.Equal(Revoked, validator.FindServerProblem(OfLow.Certificate, null, "127.0.0.1"));

        // Another authority has given it the serial number of a revoked certificate.
        Assert.Null(ProblemOf(validator, OfMiddle));
    }

    [Fact]
    public void A_revoked_authority_revokes_all_certificates_below_it()
    {
        CertificateValidator validator = Open(Root.Revoke([Middle]));
        Assert.Equal((null, Revoked, Revoked), (ProblemOf(validator, OfRoot), ProblemOf(validator, OfMiddle), ProblemOf(validator, OfLow)));
    }

    [Fact]
    public void A_list_with_an_unknown_issuer_applies_to_all_certificates() =>
        Assert.Equal(Revoked, ProblemOf(Open([.. Root.Revoke([]), .. Middle.Revoke([OfMiddle], "CN=middle, O=rewritten")]), OfMiddle));

    [Fact]
    public void A_single_list_applies_to_the_certificates_of_all_authorities() =>
        Assert.Equal(Revoked, ProblemOf(Open(Root.Revoke([OfLow])), OfLow));

    [Fact]
    public void A_random_serial_number_is_revoked_by_the_list_of_any_authority()
    {
        var client = MadeCertificate.Create("d", Middle, new());
        Assert.Equal(Revoked, ProblemOf(Open([.. Root.Revoke([client]), .. Middle.Revoke([])]), client));
    }

    [Fact]
    public void A_revoked_authority_that_is_sent_counts_although_the_one_below_it_is_trusted()
    {
        Assert.Null(ProblemOf(Open(Root.Revoke([]), Low.Pem), OfLow, Low, Middle));
        Assert.Equal(Revoked, ProblemOf(Open(Root.Revoke([Middle]), Low.Pem), OfLow, Low, Middle));
    }

    [Fact]
    public void A_sent_certificate_with_the_name_of_a_list_undoes_no_revocation()
    {
        CertificateValidator validator = Open([.. Root.Revoke([]), .. Middle.Revoke([OfMiddle], "CN=rewritten")], Middle.Pem);
        var rewritten = MadeCertificate.Create("rewritten", null, new() { IsAuthority = true });
        var otherRoot = MadeCertificate.Create("root", rewritten, new() { IsAuthority = true });
        Assert.Equal(Revoked, ProblemOf(validator, OfMiddle, otherRoot, rewritten));
    }

    [Fact]
    public void A_path_that_only_the_system_finds_is_trusted_until_it_is_revoked()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "only OpenSSL is known to ignore extra spaces in names");
        var authority = MadeCertificate.Create("our authority", Root, new() { IsAuthority = true });
        MadeCertificate respelled = MadeCertificate.Create("our  authority", Root, new()) with { Key = authority.Key };
        var client = MadeCertificate.Create("e", respelled, new());
        Assert.Null(ProblemOf(Open(Root.Revoke([])), client, authority));
        Assert.Equal(Revoked, ProblemOf(Open(Root.Revoke([authority])), client, authority));
    }

    [Fact]
    public void A_file_with_an_incomplete_list_or_without_one_is_refused()
    {
        string list = Pem(Root.Revoke([]));
        Assert.EndsWith("is damaged or incomplete", Refusal($"{list}\n{list[..^40]}"), StringComparison.Ordinal);
        Assert.EndsWith("it holds no revocation list", Refusal(Root.Pem), StringComparison.Ordinal);
        Assert.StartsWith("cannot use ", Refusal(""), StringComparison.Ordinal);
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    private static string Pem(byte[] list) => PemEncoding.WriteString("X509 CRL", list);

    private static byte[] Text(string text) => Encoding.UTF8.GetBytes(text);

    private static string? ProblemOf(CertificateValidator validator, MadeCertificate client, params MadeCertificate[] issuers)
    {
        using X509Chain sent = new();
        sent.ChainPolicy.ExtraStore.AddRange(issuers.Select(issuer => issuer.Certificate).ToArray());
        return validator.FindClientProblem(client.Certificate, sent, address: null);
    }

    private string Refusal(string file) => Assert.Throws<IOException>(Open(Text(file)).Check).Message;

    private CertificateValidator Open(byte[] lists, string? authorities = null)
    {
        TlsOptions options = new() { TrustedCaFile = Path.Combine(_directory, "ca.pem"), CrlFile = Path.Combine(_directory, "revoked") };
        File.WriteAllText(options.TrustedCaFile, authorities ?? Root.Pem + Middle.Pem + Low.Pem);
        File.WriteAllBytes(options.CrlFile, lists);
        return new CertificateValidator(options, NullLogger.Instance);
    }
}
