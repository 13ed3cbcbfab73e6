using System.Security.Cryptography;
using System.Text;
using WebEtcd.Logic.Values;

namespace WebEtcd.Logic.Formatting;

/// <summary>Bounds the names of users and roles in rows and links. As in etcd, only the size of a request limits them.</summary>
internal static class NameText
{
    private const int StartCharacters = 256;
    private const int HashBytes = 16;

    public static string Of(string name) => name.Length <= LongKeys.MaxWholeBytes ? name : CutText.Of(name, StartCharacters);

    /// <summary>Like <see cref="Of"/>, but different names get different texts.</summary>
    public static string InLink(string name) => name.Length <= LongKeys.MaxWholeBytes
        ? name
        : Of(name) + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)), 0, HashBytes);
}
