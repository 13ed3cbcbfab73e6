using System.Formats.Asn1;
using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Formatting;

/// <summary>Describes the blocks of a PEM text: the fields of certificates, but only the type of keys.</summary>
internal static class PemText
{
    // Maximum number of described blocks: enough for certificate chains. Bundles of authorities have more than a hundred blocks.
    private const int MaxBlocks = 32;
    private const string Begin = "-----BEGIN ";

    /// <summary>Whether the value begins with a PEM block, after white space.</summary>
    public static bool IsPem(ReadOnlySpan<byte> value) => value.TrimStart(" \r\n\t"u8).StartsWith("-----BEGIN "u8);

    /// <summary>Returns one paragraph for each block; null if there is no complete block.</summary>
    public static string? Describe(string text)
    {
        StringBuilder facts = new();
        int blocks = 0;
        foreach (Range range in Blocks(text).TakeWhile(_ => blocks < MaxBlocks))
        {
            // The character before a block decides whether it is one.
            ReadOnlySpan<char> block = text.AsSpan(Math.Max(0, range.Start.Value - 1)..range.End);
            if (PemEncoding.TryFind(block, out PemFields fields))
            {
                facts.Append(blocks++ > 0 ? "\n" : "").Append(DescribeBlock(block[fields.Label].ToString(), block[fields.Base64Data]));
            }
        }

        return blocks == 0 ? null : facts.ToString().TrimEnd('\n');
    }

    /// <summary>Returns the first block that is incomplete or damaged; null if there are blocks, and all can be decoded.</summary>
    public static TextProblem? Check(string text)
    {
        if (!text.Contains(Begin, StringComparison.Ordinal))
        {
            return new TextProblem(1, "There is no line that starts with -----BEGIN.");
        }

        foreach (Range range in Blocks(text))
        {
            ReadOnlySpan<char> block = text.AsSpan(range);
            if (!PemEncoding.TryFind(block, out PemFields fields)
                || (block[fields.Label] is PemLabels.Certificate && !IsCertificate(Convert.FromBase64String(block[fields.Base64Data].ToString()))))
            {
                return new TextProblem(text.AsSpan(..range.Start).Count('\n') + 1, "The block that starts here is incomplete or damaged.");
            }
        }

        return null;
    }

    // The library would search the whole rest of the text for the end of each unfinished block.
    private static IEnumerable<Range> Blocks(string text)
    {
        for (int start = text.IndexOf(Begin, StringComparison.Ordinal); start >= 0;)
        {
            int next = text.IndexOf(Begin, start + Begin.Length, StringComparison.Ordinal);
            yield return start..(next < 0 ? text.Length : next);
            start = next;
        }
    }

    // Loading a certificate is too slow for a bundle that is checked with each change.
    private static bool IsCertificate(byte[] data) =>
        AsnDecoder.TryReadEncodedValue(data, AsnEncodingRules.BER, out _, out _, out _, out int length) && length == data.Length;

    private static string DescribeBlock(string label, ReadOnlySpan<char> base64)
    {
        byte[] data = Convert.FromBase64String(base64.ToString());
        if (label != PemLabels.Certificate)
        {
            return $"{label}, {Units.Bytes(data.Length)}{(label.Contains("PRIVATE", StringComparison.Ordinal) ? ": private key, not shown" : "")}\n";
        }

        try
        {
            using X509Certificate2 certificate = X509CertificateLoader.LoadCertificate(data);
            return DescribeCertificate(certificate);
        }
        catch (CryptographicException)
        {
            return $"{label}, {Units.Bytes(data.Length)}: it cannot be decoded\n";
        }
    }

    private static string DescribeCertificate(X509Certificate2 certificate)
    {
        StringBuilder facts = new("CERTIFICATE\n");
        AppendFact(facts, "Subject", certificate.Subject);
        AppendFact(facts, "Issuer", certificate.SubjectName.RawData.AsSpan().SequenceEqual(certificate.IssuerName.RawData) ? "itself (self-signed)" : certificate.Issuer);
        AppendFact(facts, "Valid from", FormatTime(certificate.NotBefore));
        TimeSpan timeLeft = certificate.NotAfter.ToUniversalTime() - DateTime.UtcNow;
        AppendFact(facts, "Valid until", $"{FormatTime(certificate.NotAfter)}, {(timeLeft < TimeSpan.Zero ? $"expired {Units.Ago(-timeLeft)}" : $"{Units.Duration(timeLeft)} left")}");
        foreach (X509SubjectAlternativeNameExtension names in certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>())
        {
            AppendFact(facts, "Names", string.Join(", ", names.EnumerateDnsNames().Concat(names.EnumerateIPAddresses().Select(address => address.ToString()))));
        }

        AppendFact(facts, "CA", certificate.Extensions.OfType<X509BasicConstraintsExtension>().Any(basic => basic.CertificateAuthority) ? "yes" : "no");
        AppendFact(facts, "Key", certificate.PublicKey.Oid.FriendlyName ?? certificate.PublicKey.Oid.Value ?? "unknown");
        AppendFact(facts, "Signature", certificate.SignatureAlgorithm.FriendlyName ?? "unknown");
        AppendFact(facts, "Serial", certificate.SerialNumber.ToLowerInvariant());
        AppendFact(facts, "SHA-256", Convert.ToHexStringLower(SHA256.HashData(certificate.RawDataMemory.Span)));
        return facts.ToString();
    }

    private static void AppendFact(StringBuilder facts, string name, string value) => facts.Append("  ").Append(name.PadRight(12)).Append(' ').Append(value.ReplaceLineEndings(" ")).Append('\n');

    private static string FormatTime(DateTime local) => local.ToUniversalTime().ToString("yyyy-MM-dd HH:mm:ss 'UTC'", CultureInfo.InvariantCulture);

    /// <summary>Labels of RFC 7468.</summary>
    private static class PemLabels
    {
        public const string Certificate = "CERTIFICATE";
    }
}
