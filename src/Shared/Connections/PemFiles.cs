using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace WebEtcd.Shared.Connections;

/// <summary>
/// Parses files of certificates and keys for the server, the commands and the .NET client. Error messages name the cause but not the
/// file, and never quote a key.
/// </summary>
internal static class PemFiles
{
    private const string UseOtherKey = "which .NET cannot use for TLS; use an RSA or ECDSA key";

    /// <summary>Decodes a file as UTF-8, or as its byte order mark says: Windows PowerShell writes UTF-16.</summary>
    public static string Decode(byte[] file)
    {
        using var reader = new StreamReader(new MemoryStream(file));
        return reader.ReadToEnd();
    }

    /// <summary>
    /// Separates the blocks of files that were joined with their byte order marks or without line ends. .NET would skip such blocks
    /// without an error.
    /// </summary>
    public static string SeparateBlocks(string text) =>
        text.Replace('\uFEFF', '\n').Replace("----------BEGIN ", "-----\n-----BEGIN ", StringComparison.Ordinal);

    /// <exception cref="CryptographicException">The text has no certificate, or a damaged one.</exception>
    public static X509Certificate2Collection ParseCertificates(string text)
    {
        X509Certificate2Collection certificates = [];
        certificates.ImportFromPem(SeparateBlocks(text));
        return certificates.Count > 0 ? certificates : throw new CryptographicException("it holds no certificate in PEM form");
    }

    /// <param name="certificates">The own certificate, followed by its intermediate certificates.</param>
    /// <exception cref="CryptographicException">The certificate and the key cannot be used; the message has the reason.</exception>
    public static SslStreamCertificateContext ParseWithKey(string certificates, string key)
    {
        X509Certificate2Collection chain = [];
        certificates = SeparateBlocks(certificates);
        key = SeparateBlocks(key);
        chain.ImportFromPem(certificates);
        if (chain.Count == 0)
        {
            throw new CryptographicException(HasBlock(certificates, "PRIVATE KEY")
                ? "the certificate file holds a key but no certificate; are the two files swapped?"
                : "the certificate file holds no certificate in PEM form; convert DER and PKCS #12 files with openssl");
        }

        X509Certificate2 own;
        try
        {
            own = X509Certificate2.CreateFromPem(certificates, key);
        }
        catch (Exception error) when (error is CryptographicException or ArgumentException)
        {
            throw new CryptographicException(FindKeyProblem(chain, key));
        }

        chain.RemoveAt(0);
        try
        {
            return CreateContext(own, chain);
        }
        catch (NotSupportedException)
        {
            throw new CryptographicException("the key of the certificate cannot sign; its key usage must include digitalSignature");
        }
    }

    /// <summary>Prepares a certificate for handshakes. Offline: it downloads neither intermediate certificates nor OCSP responses.</summary>
    /// <param name="own">A certificate with its key. The context takes it over.</param>
    public static SslStreamCertificateContext CreateContext(X509Certificate2 own, X509Certificate2Collection intermediates) =>
        SslStreamCertificateContext.Create(OperatingSystem.IsWindows() ? WithStoredKey(own) : own, intermediates, offline: true);

    /// <summary>Replaces a certificate by a copy whose key the system stores. TLS of Windows refuses keys that exist only in memory.</summary>
    internal static X509Certificate2 WithStoredKey(X509Certificate2 certificate)
    {
        using (certificate)
        {
            return X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), null);
        }
    }

    private static string FindKeyProblem(X509Certificate2Collection chain, string key) => chain[0].GetKeyAlgorithm() switch
    {
        "1.3.101.112" => $"the certificate has an Ed25519 key, {UseOtherKey}",
        "1.3.101.113" => $"the certificate has an Ed448 key, {UseOtherKey}",
        "1.2.840.113549.1.1.10" => $"the certificate has a key of the type RSA-PSS, {UseOtherKey}",
        _ when HasBlock(key, "ENCRYPTED PRIVATE KEY") || key.Contains("Proc-Type: 4,ENCRYPTED", StringComparison.Ordinal) =>
            "the key is encrypted with a password; write it without one: openssl pkey -in ENCRYPTED -out PLAIN",
        _ when HasBlock(key, "OPENSSH PRIVATE KEY") => "the key is in OpenSSH's form; convert it: ssh-keygen -p -m PKCS8 -f KEY",
        _ when !HasBlock(key, "PRIVATE KEY") => "the key file holds no private key in PEM form",
        _ when chain.Skip(1).Any(other => IsKeyOf(other, key)) => "the key belongs to a later certificate of the file; put that one first",
        _ => "the key does not belong to the certificate, or is damaged",
    };

    private static bool HasBlock(string text, string labelEnd) => text.Contains(labelEnd + "-----", StringComparison.Ordinal);

    private static bool IsKeyOf(X509Certificate2 certificate, string key)
    {
        try
        {
            X509Certificate2.CreateFromPem(certificate.ExportCertificatePem(), key).Dispose();
            return true;
        }
        catch (Exception error) when (error is CryptographicException or ArgumentException)
        {
            return false;
        }
    }
}
