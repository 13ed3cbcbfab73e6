namespace WebEtcd.Shared.Values;

/// <summary>The rule that makes folders of prefixes and keys. A folder ends with a slash; the empty folder contains all keys.</summary>
public static class KeyFolder
{
    private const byte Slash = (byte)'/';

    /// <summary>The folder that a name stands for: <c>/config/prod</c> is <c>/config/prod/</c>, which keeps <c>/config/production</c> out.</summary>
    public static byte[] Of(ReadOnlySpan<byte> name) => name is [] or [.., Slash] ? name.ToArray() : [.. name, Slash];

    /// <summary>The innermost folder that contains a key, or all keys with a prefix.</summary>
    public static byte[] Containing(ReadOnlySpan<byte> key) => key[..(key.LastIndexOf(Slash) + 1)].ToArray();
}
