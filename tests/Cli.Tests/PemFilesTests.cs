using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using WebEtcd.Shared.Connections;
using WebEtcd.Testing.Tls;

namespace WebEtcd.Cli.Tests;

/// <summary>Files of certificates and keys, as the server, the commands and the .NET client read them.</summary>
public sealed class PemFilesTests
{
    private static readonly MadeCertificate Root = MadeCertificate.Create("root", null, new() { IsAuthority = true });
    private static readonly MadeCertificate Middle = MadeCertificate.Create("middle", Root, new() { IsAuthority = true });
    private static readonly MadeCertificate Leaf = MadeCertificate.Create("leaf", Middle, new());

    [Theory]
    [InlineData("PKCS #8 with a password", "the key is encrypted with a password")]
    [InlineData("OpenSSL's old form with a password", "the key is encrypted with a password")]
    [InlineData("OpenSSH", "the key is in OpenSSH's form")]
    [InlineData("a public key", "the key file holds no private key")]
    [InlineData("empty", "the key file holds no private key")]
    [InlineData("of another certificate", "the key does not belong to the certificate")]
    [InlineData("of another algorithm", "the key does not belong to the certificate")]
    [InlineData("of the second certificate", "the key belongs to a later certificate")]
    public void A_key_that_cannot_be_used_gets_its_reason(string kind, string reason)
    {
        PbeParameters encryption = new(PbeEncryptionAlgorithm.Aes128Cbc, HashAlgorithmName.SHA256, 1);
        string key = kind switch
        {
            "PKCS #8 with a password" => Leaf.Key.ExportEncryptedPkcs8PrivateKeyPem("password", encryption),
            "OpenSSL's old form with a password" =>
                PemEncoding.WriteString("EC PRIVATE KEY", new byte[3]).Replace("AAAA", "Proc-Type: 4,ENCRYPTED\n\nAAAA", StringComparison.Ordinal),
            "OpenSSH" => PemEncoding.WriteString("OPENSSH PRIVATE KEY", new byte[3]),
            "a public key" => Leaf.Key.ExportSubjectPublicKeyInfoPem(),
            "of another certificate" => Root.KeyPem,
            "of another algorithm" => MadeCertificate.Create("rsa", Root, new() { HasRsaKey = true }).KeyPem,
            "of the second certificate" => Middle.KeyPem,
            _ => "",
        };
        Assert.StartsWith(reason, Refusal(Leaf.Pem + Middle.Pem, key), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("1.3.101.112", 32, "an Ed25519 key")]
    [InlineData("1.3.101.113", 57, "an Ed448 key")]
    public void An_algorithm_that_dotnet_lacks_is_named(string algorithm, int keyBytes, string reason)
    {
        PublicKey key = new(new Oid(algorithm), null, new AsnEncodedData(new byte[keyBytes]));
        CertificateRequest request = new(new X500DistinguishedName("CN=edwards"), key, HashAlgorithmName.SHA256);
        var signer = X509SignatureGenerator.CreateForECDsa((ECDsa)Root.Key);
        DateTimeOffset now = DateTimeOffset.UtcNow;
        using X509Certificate2 certificate = request.Create(Root.Certificate.SubjectName, signer, now, now.AddDays(1), [1]);
        Assert.Contains(reason, Refusal(certificate.ExportCertificatePem(), Leaf.KeyPem), StringComparison.Ordinal);
    }

    [Fact]
    public void A_file_without_a_certificate_gets_its_reason()
    {
        Assert.EndsWith("are the two files swapped?", Refusal(Leaf.KeyPem, Leaf.Pem), StringComparison.Ordinal);
        Assert.Contains("convert DER", Refusal(PemFiles.Decode(Leaf.Certificate.RawData), Leaf.KeyPem), StringComparison.Ordinal);
    }

    [Fact]
    public void A_command_names_the_file_that_it_cannot_use()
    {
        using TrustCase files = new("the root");
        string message = Assert.Throws<CryptographicException>(new ClientTls(AuthorityFile: files.KeyFile).Read).Message;
        Assert.Equal($"cannot use {files.KeyFile}: it holds no certificate in PEM form", message);
    }

    [Theory]
    [InlineData("utf-8", "\uFEFF", "\r\n")]
    [InlineData("utf-16", "\uFEFF", "\r\n")]
    [InlineData("utf-8", "", "")]
    [InlineData("utf-8", "Bag Attributes\n", "\n")]
    public void Joined_files_are_read_whole(string encoding, string start, string end)
    {
        string[] parts = [Leaf.KeyPem, Leaf.Pem, Middle.Pem];
        string text = PemFiles.Decode(Encoding.GetEncoding(encoding).GetBytes(string.Concat(parts.Select(part => start + part.TrimEnd() + end))));
        SslStreamCertificateContext context = PemFiles.ParseWithKey(text, text);
        Assert.Equal("CN=leaf", context.TargetCertificate.Subject);
        Assert.Equal("CN=middle", Assert.Single(context.IntermediateCertificates).Subject);
        Assert.Equal(2, PemFiles.ParseCertificates(text).Count);
    }

    [Fact]
    public void The_copy_for_Windows_has_the_key()
    {
        using X509Certificate2 copy = PemFiles.WithStoredKey(X509Certificate2.CreateFromPem(Leaf.Pem, Leaf.KeyPem));
        using ECDsa key = copy.GetECDsaPrivateKey()!;
        byte[] text = [1];
        Assert.True(((ECDsa)Leaf.Key).VerifyData(text, key.SignData(text, HashAlgorithmName.SHA256), HashAlgorithmName.SHA256));
    }

    private static string Refusal(string certificates, string key) =>
        Assert.Throws<CryptographicException>(() => PemFiles.ParseWithKey(certificates, key)).Message;
}
