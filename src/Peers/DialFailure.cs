using System.Security.Cryptography.X509Certificates;

namespace WebEtcd.Peers;

/// <summary>What an attempt to connect has shown about a peer.</summary>
internal sealed record DialFailure(DialOutcome Outcome, string Reason)
{
    /// <summary>Null unless the peer has shown a certificate, and the connection has ended before the answer to the hello.</summary>
    public ShownCertificate? Certificate { get; init; }

    public bool IsReleaseTooOld { get; init; }
}

/// <summary>For a peer with several URLs, the highest outcome counts.</summary>
internal enum DialOutcome
{
    /// <summary>The host has answered that nothing listens on the port.</summary>
    PortClosed,

    /// <summary>It is not known whether a process runs. A proxy accepts connections also while none does.</summary>
    NoAnswer,

    /// <summary>A process has answered, and one side has rejected the other.</summary>
    Rejected,
}

internal sealed record ShownCertificate(string Issuer, DateTimeOffset NotBefore, DateTimeOffset NotAfter)
{
    /// <summary>Why this member rejects the certificate; null if it accepts it.</summary>
    public string? Problem { get; init; }

    public static ShownCertificate Of(X509Certificate2 certificate) =>
        new(certificate.Issuer, certificate.NotBefore.ToUniversalTime(), certificate.NotAfter.ToUniversalTime());
}

/// <summary>A peer has shown its certificate, and then the connection has ended.</summary>
internal sealed class PeerCertificateException(string message, ShownCertificate certificate, Exception inner) : IOException(message, inner)
{
    public ShownCertificate Certificate { get; } = certificate;

    public static PeerCertificateException Closed(ShownCertificate certificate, Exception inner) =>
        new("it closed the connection when it had this member's certificate", certificate, inner);
}
