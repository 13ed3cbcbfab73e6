using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;

namespace WebEtcd.Logic.Formatting;

/// <summary>The placeholder that pages get in place of a secret: dots, and a keyed hash that shows whether two versions differ.</summary>
internal static partial class HiddenValue
{
    public const string Dots = "••••••";

    public const string Explanation = "This looks like a secret, or could not be checked for one. Open the key, or switch on “Show secrets”.";

    private const int HashBytes = 4;
    private const int MaxKeyBytes = 256;

    // Changes with each start and is never stored, so a secret cannot be guessed from its hash.
    private static readonly byte[] HashKey = RandomNumberGenerator.GetBytes(32);

    private static ReadOnlySpan<byte> DotBytes => "••••••"u8;

    /// <summary>Returns a short stand-in for a key, which gives the same placeholders as the key.</summary>
    public static ReadOnlySpan<byte> Digest(ReadOnlySpan<byte> key) => key.Length > MaxKeyBytes ? SHA256.HashData(key) : key;

    /// <param name="key">Part of the hash, so that the placeholders of two keys do not reveal that their secrets are equal.</param>
    public static string For(ReadOnlySpan<byte> key, ReadOnlySpan<byte> secret)
    {
        using var hash = IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, HashKey);
        hash.AppendData(Digest(key));
        hash.AppendData(secret);
        return Dots + Convert.ToHexStringLower(hash.GetHashAndReset().AsSpan(0, HashBytes));
    }

    /// <summary>Whether the whole value is one placeholder.</summary>
    public static bool Is(ReadOnlySpan<byte> value) => value.Length == DotBytes.Length + (2 * HashBytes) && IsIn(value);

    public static bool IsIn(ReadOnlySpan<byte> value) => value.IndexOf(DotBytes) >= 0 && Placeholder().IsMatch(Encoding.UTF8.GetString(value));

    /// <summary>Whether a changed value has fewer placeholders. A replacement can remove the word that marks a secret, and leave the secret.</summary>
    public static bool AreFewer(ReadOnlySpan<byte> before, ReadOnlySpan<byte> after) => after.Count(DotBytes) < before.Count(DotBytes);

    /// <summary>Leaves only the dots of each placeholder. Call it after two texts have been compared.</summary>
    public static string WithoutHashes(string text) => Placeholder().Replace(text, Dots);

    [GeneratedRegex("•{6}[0-9a-f]{8}")]
    private static partial Regex Placeholder();
}
