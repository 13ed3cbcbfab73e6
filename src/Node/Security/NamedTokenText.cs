using System.Buffers;
using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;

namespace WebEtcd.Node.Security;

/// <summary>
/// The text of a named token: a prefix for secret scanners, the id, and 160 random bits. It needs no quotes in shells and URLs.
/// Session tokens contain a dot, so they never have this form. The secret is too long to guess, so a fast hash is enough.
/// </summary>
internal static class NamedTokenText
{
    private const string Prefix = "wet_";
    private const int IdLength = 16;
    private const int SecretLength = 40;
    private static readonly SearchValues<char> HexDigits = SearchValues.Create("0123456789abcdef");

    public static string Create() => Prefix + RandomNumberGenerator.GetHexString(IdLength + SecretLength, lowercase: true);

    /// <summary>Returns null if the text does not have the form of a named token.</summary>
    public static string? IdOf(string text)
    {
        bool isToken = text.Length == Prefix.Length + IdLength + SecretLength
            && text.StartsWith(Prefix, StringComparison.Ordinal)
            && !text.AsSpan(Prefix.Length).ContainsAnyExcept(HexDigits);
        return isToken ? text.Substring(Prefix.Length, IdLength) : null;
    }

    public static ByteString HashOf(string text) => ByteString.CopyFrom(SHA256.HashData(Encoding.ASCII.GetBytes(text)));
}
