using System.Globalization;
using System.Runtime.CompilerServices;
using Library = BCrypt.Net.BCrypt;

namespace WebEtcd.Node.Security;

/// <summary>Hashes a password that is not UTF-8. The library's public methods take only text, so this calls its internal ones.</summary>
internal static class RawBcrypt
{
    private const int SaltStart = 7;
    private const int SaltEnd = 29;
    private const int SaltBytes = 16;
    private const int HashBytes = 23;

    /// <param name="settings">Begins with version, cost and salt, as a hash does.</param>
    public static string Hash(ReadOnlySpan<byte> password, string settings)
    {
        int cost = int.Parse(settings.AsSpan(4, 2), CultureInfo.InvariantCulture);
        byte[] terminated = [.. password, 0];
        byte[] hash = CryptRaw(new Library(), terminated, DecodeBase64(null, settings[SaltStart..SaltEnd], SaltBytes), cost);
        return string.Concat(settings.AsSpan(0, SaltEnd), EncodeBase64(null, hash, HashBytes));
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern byte[] CryptRaw(Library library, ReadOnlySpan<byte> password, ReadOnlySpan<byte> salt, int cost);

    [UnsafeAccessor(UnsafeAccessorKind.StaticMethod)]
    private static extern byte[] DecodeBase64(Library? type, string text, int maxBytes);

    [UnsafeAccessor(UnsafeAccessorKind.StaticMethod)]
    private static extern char[] EncodeBase64(Library? type, byte[] bytes, int length);
}
