using System.Globalization;
using WebEtcd.Peers;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Secrets;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Observation;

/// <summary>Explains why TLS fails with a member that has shown its certificate. Each member dials the other, so both get a finding.</summary>
internal static class CertificateRefusalFinding
{
    /// <summary>Certificates are dated back by a day, so a smaller difference of the clocks is not the cause.</summary>
    private static readonly TimeSpan MinClockDifference = TimeSpan.FromMinutes(1);

    public static Finding Of(string name, ShownCertificate certificate, DateTimeOffset now)
    {
        bool isIssuedBySecret = AuthorityName.Parse(certificate.Issuer) is not null;
        bool isInDate = now >= certificate.NotBefore && now <= certificate.NotAfter;
        TimeSpan ahead = isIssuedBySecret ? LeastClockAhead(certificate, now) : TimeSpan.Zero;
        return ahead.Duration() >= MinClockDifference && (certificate.Problem is null || !isInDate)
            ? ClockFarOff(name, ahead, now)
            : Refused(name, certificate.Problem, isIssuedBySecret);
    }

    /// <summary>
    /// A member renews its certificate when half of its life has passed, so its clock is in that first half.
    /// Returns how far that is ahead of <paramref name="now"/>; negative if it is behind.
    /// </summary>
    private static TimeSpan LeastClockAhead(ShownCertificate certificate, DateTimeOffset now)
    {
        DateTimeOffset issuedAt = certificate.NotBefore + Authority.Backdating;
        DateTimeOffset renewedAt = issuedAt + ((certificate.NotAfter - issuedAt) / 2);
        return now < issuedAt ? issuedAt - now : now > renewedAt ? renewedAt - now : TimeSpan.Zero;
    }

    private static Finding ClockFarOff(string name, TimeSpan ahead, DateTimeOffset now)
    {
        string distance = Units.ClockDistance(ahead);
        return new Finding(
            FindingLevel.Error,
            FindingCodes.MemberClockFarOff,
            $"The clocks of {name} and this node are far apart",
            $"TLS with {name} fails. By its certificate, its clock is at least {distance} {(ahead > TimeSpan.Zero ? "ahead of" : "behind")} "
            + $"this node's, which shows {now.ToString("u", CultureInfo.InvariantCulture)}.",
            "Correct the wrong clock, and synchronize all members with the same NTP servers. "
                + "If they still do not connect, compare their secret files.");
    }

    private static Finding Refused(string name, string? problem, bool isIssuedBySecret) => new(
        FindingLevel.Error,
        FindingCodes.MemberCertificateRefused,
        problem is null ? $"{name} may not accept this node's certificate" : $"The certificate of {name} is refused",
        problem is null
            ? $"The connection to {name} ends right after the TLS handshake. If it rejects this node's certificate, its log has the reason."
            : $"{name} runs, but this node refuses its certificate: {problem}.",
        isIssuedBySecret
            ? "Give all members the newest secret file, and compare their clocks. Never copy an older file over a newer one. "
                + "The members then connect without a restart."
            : "Check --peer-cert-file and --peer-trusted-ca-file of both members, and their clocks. "
                + "Changed files take effect without a restart.");
}
