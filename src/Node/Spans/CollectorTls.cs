using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Connections;

namespace WebEtcd.Node.Spans;

/// <summary>Loads the certificate files for the collector. The library ignores the TRACES variables, and all but a file's first CA.</summary>
internal static class CollectorTls
{
    private const int MaxFileBytes = 4 << 20;

    /// <exception cref="IOException">A file cannot be used. The message names its variable.</exception>
    public static SslClientAuthenticationOptions Load(CollectorFiles files)
    {
        // With the system's CAs, only the check is shared: .NET may still download an issuer that the collector does not send.
        SslClientAuthenticationOptions options = files.Authorities is { } authorities
            ? ServerTrust.CreateOptions(Parse(authorities, ParseAuthorities))
            : new() { RemoteCertificateValidationCallback = ServerTrust.CreateOptions(null).RemoteCertificateValidationCallback };
        if (files.ClientCertificate is { } certificate)
        {
            byte[]? key = files.ClientKey is null ? null : Parse(files.ClientKey, static file => file);
            options.ClientCertificateContext = Parse(certificate, file => ParseClientCertificate(file, key));
        }

        return options;
    }

    private static X509Certificate2Collection ParseAuthorities(byte[] file) =>
        IsDer(file) ? [X509CertificateLoader.LoadCertificate(file)] : PemFiles.ParseCertificates(PemFiles.Decode(file));

    /// <param name="key">Null if the certificate's file has the key too, as PEM or as PKCS #12 without a password.</param>
    private static SslStreamCertificateContext ParseClientCertificate(byte[] file, byte[]? key) => key is null && IsDer(file)
        ? SslStreamCertificateContext.Create(X509CertificateLoader.LoadPkcs12(file, password: null), null, offline: true)
        : PemFiles.ParseWithKey(PemFiles.Decode(file), PemFiles.Decode(key ?? file));

    /// <summary>A long ASN.1 sequence begins with these bytes, which no text in UTF-8 does.</summary>
    private static bool IsDer(byte[] file) => file is [0x30, >= 0x80 and <= 0x84, ..];

    private static T Parse<T>(OtelVariable path, Func<byte[], T> parse)
    {
        try
        {
            using FileStream file = File.OpenRead(path.Value);
            byte[] bytes = new byte[MaxFileBytes + 1];
            int length = file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
            return length <= MaxFileBytes ? parse(bytes[..length]) : throw new CryptographicException("the file is larger than 4 MiB");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            // The system's message repeats the path, and the variable may hold the key itself.
            throw new IOException($"{path.Name} does not name a readable file");
        }
        catch (Exception error) when (error is CryptographicException or NotSupportedException)
        {
            throw new IOException($"{path.Name}: {error.Message}");
        }
    }
}
