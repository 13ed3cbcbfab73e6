using System.Formats.Asn1;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Xunit;

namespace WebEtcd.Testing.Tls;

/// <summary>
/// A certificate, a file of authorities, and whether the certificate must be trusted. Every part of the product that verifies
/// certificates is tested with all cases. All certificates name a server of their issuer, which must get no request.
/// </summary>
public sealed class TrustCase : IDisposable
{
    private const string NoIssuer = "no trusted CA has issued it";

    /// <summary>Any reason. OpenSSL's texts depend on its version.</summary>
    private const string Refused = "";

    private static readonly Dictionary<string, Func<TrustCase, Setup>> Setups = new()
    {
        ["the root"] = c => new([c.Root], [c.Leaf(c.Root)]),
        ["the root, and the intermediate is sent"] = c => new([c.Root], [c.Leaf(c.Middle), c.Middle]),
        ["root and intermediate"] = c => new([c.Root, c.Middle], [c.Leaf(c.Middle)]),
        ["the intermediate alone"] = c => new([c.Middle], [c.Leaf(c.Middle)]),
        ["the intermediate alone, and the whole chain is sent"] = c => new([c.Middle], [c.Leaf(c.Middle), c.Middle, c.Root]),
        ["the upper of two intermediates"] = c => Below(c.Authority("low", c.Middle), low => new([c.Middle], [c.Leaf(low), low])),
        ["the certificate itself"] = c => Below(c.Leaf(c.Middle), leaf => new([leaf], [leaf])),
        ["a self-signed certificate itself"] = c => Below(c.Leaf(null), leaf => new([leaf], [leaf])),
        ["the first of two roots of one name"] = c => new([c.Root, c.Authority("root", null)], [c.Leaf(c.Root)]),
        ["the second of two roots of one name"] = c => new([c.Authority("root", null), c.Root], [c.Leaf(c.Root)]),
        ["the second of two intermediates of one name"] = c => new([c.Root, c.Authority("middle", c.Root), c.Middle], [c.Leaf(c.Middle)]),
        ["two roots of one name above a sent intermediate"] = c => new([c.Authority("root", null), c.Root], [c.Leaf(c.Middle), c.Middle]),
        ["an expired root before its successor"] = c => new([c.Authority("root", null, new() { DaysLeft = -1 }), c.Root], [c.Leaf(c.Root)]),
        ["the subject of its authority"] = c => new([c.Root], [c.Leaf(c.Root, name: "root")]),
        ["the subject of its RSA authority"] = c =>
            Below(c.Authority("root", null, new() { HasRsaKey = true }), root => new([root], [c.Leaf(root, new() { HasRsaKey = true }, "root")])),
        ["application policies without a key usage"] = c => new([c.Root], [c.Leaf(c.Root, new() { HasApplicationPolicies = true })]),
        ["application policies beside any key usage"] = c =>
            new([c.Root], [c.Leaf(c.Root, new() { Extension = ForAnything, HasApplicationPolicies = true })]),

        ["another authority"] = c => new([c.Authority("other", null)], [c.Leaf(c.Root)], NoIssuer),
        ["a missing intermediate"] = c => new([c.Root], [c.Leaf(c.Middle)], NoIssuer),
        ["a sibling of the intermediate"] = c => new([c.Authority("sibling", c.Root)], [c.Leaf(c.Middle), c.Middle, c.Root], NoIssuer),
        ["the parent of the intermediate"] = c => new([c.Middle], [c.Leaf(c.Root), c.Root], NoIssuer),
        ["a root of the same name"] = c => new([c.Authority("root", null)], [c.Leaf(c.Root)], Refused),
        ["an intermediate of the same name"] = c => new([c.Authority("middle", c.Root)], [c.Leaf(c.Middle)], Refused),
        ["a sent intermediate with the same name and serial number"] = c =>
            new([c.Authority("middle", c.Root, new() { Serial = 2 })], [c.Leaf(c.Middle), c.Middle], Refused),
        ["a forged intermediate below the trusted one"] = c =>
            Below(c.Authority("low", c.Authority("middle", c.Root)), low => new([c.Middle], [c.Leaf(low), low], Refused)),
        ["self-signed with the subject of the authority"] = c => new([c.Root], [c.Leaf(null, name: "root")], Refused),
        ["an issuer that is no authority"] = c => Below(c.Leaf(c.Root, name: "user"), user => new([user], [c.Leaf(user)], Refused)),
        ["the subject of an issuer that is no authority"] = c =>
            Below(c.Leaf(c.Root, name: "user"), user => new([user], [c.Leaf(user, name: "user")], Refused)),
        ["a sent issuer that is no authority"] = c => Below(c.Leaf(c.Middle, name: "user"), user => new([c.Middle], [c.Leaf(user), user], Refused)),
        ["a path that is too long"] = c => Below(c.Authority("last", c.Root, new() { IsLast = true }), last =>
            Below(c.Authority("low", last), low => new([last], [c.Leaf(low), low], Refused))),
        ["a name that the intermediate must not certify"] = c =>
            Below(c.Authority("narrow", c.Root, new() { Extension = PermitOnly("other.example") }), narrow => new([narrow], [c.Leaf(narrow)], Refused)),
        ["an expired certificate"] = c => new([c.Middle], [c.Leaf(c.Middle, new() { DaysLeft = -1 })], "it expired on"),
        ["a certificate of the future"] = c => new([c.Root], [c.Leaf(c.Root, new() { DaysLeft = 40 })], "it is not valid before"),
        ["an expired intermediate"] = c =>
            Below(c.Authority("old", c.Root, new() { DaysLeft = -1 }), old => new([old], [c.Leaf(old)], "its CA CN=old expired on")),
        ["a certificate for mail"] = c => new([c.Middle], [c.Leaf(c.Middle, new() { Extension = ForMail })], "extended key usage"),
        ["a certificate for mail with the subject of its authority"] = c =>
            new([c.Root], [c.Leaf(c.Root, new() { Extension = ForMail }, "root")], "extended key usage"),
        ["a certificate for mail below the root"] = c => new([c.Root], [c.Leaf(c.Root, new() { Extension = ForMail })], "extended key usage"),
        ["an intermediate for mail"] = c => c.BelowTrusted(new() { Extension = ForMail }, "extended key usage"),
        ["a certificate for mail with wider application policies"] = c =>
            new([c.Root], [c.Leaf(c.Root, new() { Extension = ForMail, HasApplicationPolicies = true })], "extended key usage"),
        ["an intermediate for mail with wider application policies"] = c =>
            c.BelowTrusted(new() { Extension = ForMail, HasApplicationPolicies = true }, "extended key usage"),
        ["an intermediate of the future"] = c => c.BelowTrusted(new() { DaysLeft = 40 }, "is not valid before"),
        ["an intermediate that must not sign certificates"] = c =>
            c.BelowTrusted(new() { Extension = new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true) }, Refused),
        ["an intermediate with an unknown critical extension"] = c => c.BelowTrusted(new() { Extension = Unknown }, Refused),
        ["an unknown critical extension"] = c => new([c.Middle], [c.Leaf(c.Middle, new() { Extension = Unknown })], Refused),
        ["an unknown critical extension with the subject of its authority"] = c =>
            new([c.Root], [c.Leaf(c.Root, new() { Extension = Unknown }, "root")], Refused),
        ["self-signed with the subject of the intermediate"] = c => new([c.Middle], [c.Leaf(null, name: "middle")], Refused),
    };

    private readonly TcpListener _issuerServer = new(IPAddress.Loopback, 0);
    private readonly string _directory = Directory.CreateTempSubdirectory("webetcd-trust-").FullName;
    private readonly Setup _setup;

    public TrustCase(string name)
    {
        _issuerServer.Start();
        Root = Authority("root", null);
        Middle = Authority("middle", Root, new() { Serial = 2 });
        _setup = Setups[name](this);
        File.WriteAllText(AuthorityFile, string.Concat(_setup.Trusted.Select(one => one.Pem)));
        File.WriteAllText(CertificateFile, string.Concat(_setup.Sent.Select(one => one.Pem)));
        File.WriteAllText(KeyFile, _setup.Sent[0].KeyPem);
    }

    public static IEnumerable<string> Names => Setups.Keys;

    public string AuthorityFile => Path.Combine(_directory, "authorities.pem");

    public string CertificateFile => Path.Combine(_directory, "certificate.pem");

    public string KeyFile => Path.Combine(_directory, "key.pem");

    private static X509Extension ForMail => new X509EnhancedKeyUsageExtension([new Oid("1.3.6.1.5.5.7.3.4")], critical: false);

    private static X509Extension ForAnything => new X509EnhancedKeyUsageExtension([new Oid("2.5.29.37.0")], critical: false);

    /// <summary>Its identifier is below the number that RFC 5612 reserves for examples.</summary>
    private static X509Extension Unknown => new("1.3.6.1.4.1.32473.1", [5, 0], critical: true);

    private MadeCertificate Root { get; }

    private MadeCertificate Middle { get; }

    /// <summary>Accepts one connection as a server with the case's certificate. Returns whether the client sends a request.</summary>
    public async Task<bool> ServeAsync(TcpListener listener)
    {
        using var pair = X509Certificate2.CreateFromPemFile(CertificateFile, KeyFile);
        using X509Certificate2 own = X509CertificateLoader.LoadPkcs12(pair.Export(X509ContentType.Pkcs12), null);
        SslServerAuthenticationOptions options = new()
        {
            ServerCertificateContext = SslStreamCertificateContext.Create(own, [.. _setup.Sent.Select(one => one.Certificate)], offline: true),
            ApplicationProtocols = [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11],
        };
        await using SslStream stream = new(new NetworkStream(await listener.AcceptSocketAsync(), ownsSocket: true));
        try
        {
            await stream.AuthenticateAsServerAsync(options);
            return await stream.ReadAsync(new byte[1]) > 0;
        }
        catch (Exception error) when (error is IOException or System.Security.Authentication.AuthenticationException)
        {
            return false;
        }
    }

    /// <param name="messages">The log or the error of the side that has verified the certificate.</param>
    public void AssertOutcome(bool isAccepted, string messages)
    {
        Assert.True(isAccepted == _setup.Problem is null, $"accepted: {isAccepted}; {messages}");
        if (_setup.Problem is { } problem)
        {
            Assert.Contains("is rejected: ", messages, StringComparison.Ordinal);
            Assert.Contains(problem, messages, StringComparison.Ordinal);
        }

        AssertNoDownload();
    }

    public void AssertNoDownload() => Assert.False(_issuerServer.Pending(), "a URL in a certificate was called");

    public void Dispose()
    {
        _issuerServer.Dispose();
        Directory.Delete(_directory, recursive: true);
        if (OperatingSystem.IsWindows())
        {
            RemoveSentFromStore(StoreLocation.LocalMachine);
            RemoveSentFromStore(StoreLocation.CurrentUser);
        }
    }

    /// <summary>On Windows, .NET adds the intermediates that it must send to the first of these stores that it may write.</summary>
    private void RemoveSentFromStore(StoreLocation location)
    {
        using var store = new X509Store(StoreName.CertificateAuthority, location);
        try
        {
            store.Open(OpenFlags.ReadWrite);
            store.RemoveRange([.. _setup.Sent.Select(one => one.Certificate)]);
        }
        catch (CryptographicException)
        {
            // Then .NET could not write this store either.
        }
    }

    private static Setup Below(MadeCertificate certificate, Func<MadeCertificate, Setup> create) => create(certificate);

    /// <summary>Name constraints with one permitted DNS name (RFC 5280, section 4.2.1.10).</summary>
    private static X509Extension PermitOnly(string domain)
    {
        AsnWriter writer = new(AsnEncodingRules.DER);
        using (writer.PushSequence())
        using (writer.PushSequence(new Asn1Tag(TagClass.ContextSpecific, 0)))
        using (writer.PushSequence())
        {
            writer.WriteCharacterString(UniversalTagNumber.IA5String, domain, new Asn1Tag(TagClass.ContextSpecific, 2));
        }

        return new X509Extension("2.5.29.30", writer.Encode(), critical: true);
    }

    /// <summary>An ordinary certificate of an intermediate authority that is trusted without its root.</summary>
    private Setup BelowTrusted(CertificateTraits authority, string problem) =>
        Below(Authority("odd", Root, authority), odd => new([odd], [Leaf(odd)], problem));

    private MadeCertificate Authority(string name, MadeCertificate? issuer, CertificateTraits? traits = null) =>
        Leaf(issuer, (traits ?? new()) with { IsAuthority = true }, name);

    private MadeCertificate Leaf(MadeCertificate? issuer, CertificateTraits? traits = null, string name = "leaf") =>
        MadeCertificate.Create(name, issuer, (traits ?? new()) with { Url = $"http://{_issuerServer.LocalEndpoint}/" });

    /// <param name="Sent">The certificate and its intermediate certificates.</param>
    /// <param name="Problem">Part of the reason for its rejection; null if it must be accepted.</param>
    private sealed record Setup(MadeCertificate[] Trusted, MadeCertificate[] Sent, string? Problem = null);
}
