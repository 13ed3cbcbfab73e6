using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;

namespace WebEtcd.Shared.Secrets;

/// <summary>What identifies a certificate of <c>webetcd tls client</c>.</summary>
/// <param name="Serial">As <see cref="SpellSerial"/> returns it.</param>
/// <param name="IssuedAt">In whole seconds.</param>
internal sealed record UserCertificate(string Serial, string User, int Generation, DateTimeOffset IssuedAt, DateTimeOffset End)
{
    private const string CommonNameId = "2.5.4.3";
    private const int SerialDigits = 32;

    public static UserCertificate Of(X509Certificate2 certificate, AuthorityName issuer) => new(
        SpellSerial(certificate.SerialNumber),
        CommonName(certificate.SubjectName),
        issuer.Generation,
        certificate.NotBefore.ToUniversalTime() + Authority.Backdating,
        certificate.NotAfter.ToUniversalTime());

    /// <summary>Tools print a serial number with or without colons and leading zeros, and in either case.</summary>
    public static string SpellSerial(string hex) =>
        hex.Replace(":", "", StringComparison.Ordinal).TrimStart('0').PadLeft(SerialDigits, '0').ToUpperInvariant();

    /// <summary>Returns the last common name of a subject, as etcd does; empty for a subject without a common name.</summary>
    public static string CommonName(X500DistinguishedName subject)
    {
        string name = "";
        AsnReader parts = new AsnReader(subject.RawData, AsnEncodingRules.BER).ReadSequence();
        while (parts.HasData)
        {
            AsnReader attributes = parts.ReadSetOf(skipSortOrderValidation: true);
            while (attributes.HasData)
            {
                AsnReader attribute = attributes.ReadSequence();
                if (attribute.ReadObjectIdentifier() == CommonNameId && attribute.PeekTag() is { TagClass: TagClass.Universal } tag)
                {
                    name = attribute.ReadCharacterString((UniversalTagNumber)tag.TagValue);
                }
            }
        }

        return name;
    }
}
