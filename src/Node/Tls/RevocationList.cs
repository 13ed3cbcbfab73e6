using System.Formats.Asn1;
using System.Numerics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using WebEtcd.Shared.Connections;

namespace WebEtcd.Node.Tls;

/// <summary>
/// The serial numbers in all certificate revocation lists of a file (RFC 5280, section 5). As in etcd, signatures are not verified,
/// since the operator provides the file.
/// </summary>
internal sealed class RevocationList
{
    private const string Label = "X509 CRL";
    private const byte SequenceTag = 0x30;

    /// <summary>A serial number of this length is random, so two authorities do not give the same one.</summary>
    private const int MinRandomSerialBytes = 8;

    private readonly List<(string Issuer, HashSet<BigInteger> SerialNumbers)> _lists = [];

    private RevocationList()
    {
    }

    /// <param name="files">A single file with one or more lists, as PEM or DER.</param>
    public static RevocationList Parse(byte[][] files)
    {
        string text = PemFiles.SeparateBlocks(PemFiles.Decode(files[0]));
        var revoked = new RevocationList();
        foreach (byte[] der in text.Contains("-----BEGIN", StringComparison.Ordinal) ? DecodePem(text) : [files[0]])
        {
            // DER lists follow each other, at most with line ends between them.
            ReadOnlyMemory<byte> rest = der;
            do
            {
                ReadOnlyMemory<byte> list = new AsnReader(rest, AsnEncodingRules.DER).ReadEncodedValue();
                revoked.Read(new AsnReader(list, AsnEncodingRules.DER));
                rest = rest[list.Length..].TrimStart("\r\n"u8);
            }
            while (rest.Span is [SequenceTag, ..]);
        }

        return revoked;
    }

    /// <summary>
    /// Whether a certificate of a chain is revoked. As in etcd, a list applies to all certificates, regardless of its issuer.
    /// There is one exception, in a file with several lists: authorities that count from 1 give the same serial numbers,
    /// so a short number in the list of a known authority applies only to the certificates of that authority.
    /// </summary>
    /// <param name="authorities">The trusted certificates.</param>
    public bool ContainsAny(IReadOnlyList<ChainLink> chain, IEnumerable<ChainLink> authorities)
    {
        foreach (ChainLink certificate in chain)
        {
            BigInteger serial = certificate.Serial;
            bool isUnambiguous = _lists.Count == 1 || certificate.SerialBytes >= MinRandomSerialBytes;
            foreach ((string issuer, _) in _lists.Where(list => list.SerialNumbers.Contains(serial)))
            {
                bool isKnown = chain.Skip(1).Concat(authorities).Any(one => IsSame(one.Subject, issuer) || IsSame(one.Issuer, issuer));
                if (isUnambiguous || !isKnown || IsSame(certificate.Issuer, issuer))
                {
                    return true;
                }
            }
        }

        return false;
    }

    private static bool IsSame(string name, string other) => name.Equals(other, StringComparison.OrdinalIgnoreCase);

    /// <summary>Skips other blocks, such as the certificate of the authority.</summary>
    private static List<byte[]> DecodePem(string text)
    {
        List<byte[]> lists = [];
        for (ReadOnlySpan<char> rest = text; PemEncoding.TryFind(rest, out PemFields block); rest = rest[block.Location.End..])
        {
            if (rest[block.Label] is Label)
            {
                lists.Add(Convert.FromBase64String(rest[block.Base64Data].ToString()));
            }
        }

        // TryFind skips damaged blocks, whose certificates would then be accepted.
        if (lists.Count != text.AsSpan().Count($"-----BEGIN {Label}"))
        {
            throw new CryptographicException("one of its revocation lists is damaged or incomplete");
        }

        return lists.Count > 0 ? lists : throw new CryptographicException("it holds no revocation list");
    }

    private void Read(AsnReader file)
    {
        AsnReader list = file.ReadSequence().ReadSequence();
        if (list.PeekTag() == Asn1Tag.Integer)
        {
            list.ReadInteger(); // version
        }

        list.ReadSequence(); // algorithm of the signature
        HashSet<BigInteger> serialNumbers = [];
        _lists.Add((new X500DistinguishedName(list.ReadEncodedValue().Span).Name, serialNumbers));
        SkipTime(list); // this update
        if (list.HasData && IsTime(list.PeekTag()))
        {
            SkipTime(list); // next update
        }

        if (!list.HasData || list.PeekTag() != Asn1Tag.Sequence)
        {
            return; // nothing is revoked
        }

        AsnReader revoked = list.ReadSequence();
        while (revoked.HasData)
        {
            serialNumbers.Add(revoked.ReadSequence().ReadInteger());
        }
    }

    private static bool IsTime(Asn1Tag tag) => tag == Asn1Tag.UtcTime || tag == Asn1Tag.GeneralizedTime;

    private static void SkipTime(AsnReader list)
    {
        if (!IsTime(list.PeekTag()))
        {
            throw new AsnContentException("there is no time where one is due");
        }

        list.ReadEncodedValue();
    }
}

/// <summary>What a revocation list needs to know of a certificate. An open connection keeps it, since the chain's certificates are disposed.</summary>
internal sealed record ChainLink(BigInteger Serial, int SerialBytes, string Subject, string Issuer)
{
    public static ChainLink Of(X509Certificate2 certificate) => new(
        new BigInteger(certificate.SerialNumberBytes.Span, isUnsigned: false, isBigEndian: true),
        certificate.SerialNumberBytes.Length,
        certificate.Subject,
        certificate.Issuer);
}
