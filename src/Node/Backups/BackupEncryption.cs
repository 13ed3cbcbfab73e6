using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;

namespace WebEtcd.Node.Backups;

/// <summary>Encrypts and decrypts backups in parts. Each part is valid until the next part is requested.</summary>
internal static class BackupEncryption
{
    public static IAsyncEnumerable<ReadOnlyMemory<byte>> EncryptAsync(
        IAsyncEnumerable<ReadOnlyMemory<byte>> content, BackupKey key, CancellationToken cancellation = default) =>
        EncryptAsync(content, key, BackupCipher.NewHeader(), cancellation);

    /// <param name="header">A header that no other file has.</param>
    public static async IAsyncEnumerable<ReadOnlyMemory<byte>> EncryptAsync(
        IAsyncEnumerable<ReadOnlyMemory<byte>> content, BackupKey key, byte[] header, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        yield return header;
        using BackupCipher cipher = new(key, header);
        await foreach ((ReadOnlyMemory<byte> chunk, bool isLast) in Chunks.OfAsync(content, BackupCipher.ChunkBytes, cancellation))
        {
            yield return cipher.Seal(chunk.Span, isLast);
        }
    }

    /// <summary>The size of the file for content of this size.</summary>
    public static long StoredBytesOf(long bytes) =>
        BackupCipher.HeaderBytes + bytes + (BackupCipher.TagBytes * Math.Max(1, (bytes + BackupCipher.ChunkBytes - 1) / BackupCipher.ChunkBytes));

    /// <param name="stored">The file, after the header.</param>
    /// <param name="address">The file's name in errors.</param>
    /// <exception cref="IOException">The key is wrong, or the file was changed.</exception>
    public static async IAsyncEnumerable<ReadOnlyMemory<byte>> DecryptAsync(
        Stream stored, byte[] header, BackupKey key, string address, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        if (!BackupCipher.IsSupported(header))
        {
            throw new IOException(
                $"{address} was encrypted by a later release, or is incomplete.", new CryptographicException("unknown header"));
        }

        using BackupCipher cipher = new(key, header);
        byte[] chunk = new byte[BackupCipher.ChunkBytes + BackupCipher.TagBytes];
        byte[] nextChunk = new byte[chunk.Length];
        int length = await StoredBytes.ReadAsync(stored, chunk, cancellation);
        for (long number = 0; ; number++)
        {
            int nextLength = length == chunk.Length ? await StoredBytes.ReadAsync(stored, nextChunk, cancellation) : 0;
            yield return Open(cipher, chunk.AsSpan(0, length), nextLength == 0, number, address);
            if (nextLength == 0)
            {
                break;
            }

            (chunk, nextChunk, length) = (nextChunk, chunk, nextLength);
        }
    }

    private static ReadOnlyMemory<byte> Open(BackupCipher cipher, ReadOnlySpan<byte> chunk, bool isLast, long number, string address)
    {
        try
        {
            return cipher.Open(chunk, isLast);
        }
        catch (CryptographicException error)
        {
            string cause = number == 0 ? "the encryption key is wrong, or the file was modified" : "the file was modified or truncated";
            throw new IOException($"{address} cannot be decrypted: {cause}.", error);
        }
    }
}

/// <summary>
/// Encrypts or decrypts the chunks of one backup, in their order; docs/formats/encrypted-backup.md describes the file. The nonce contains the number of the chunk and
/// whether it is the last chunk, so chunks that are swapped, repeated, missing or from another file are detected.
/// </summary>
internal sealed class BackupCipher : IDisposable
{
    internal const int KeyBytes = 32;
    internal const int ChunkBytes = 64 * 1024;
    internal const int TagBytes = 16;
    internal const int HeaderBytes = 44;
    internal const int SeriesSaltBytes = 16;
    private const uint Version = 1;

    /// <summary>The files of a series share the first half of the salt, so that the slow derivation runs once for all of them.</summary>
    private const uint SeriesVersion = 2;

    private const int NonceBytes = 12;
    private const int VersionOffset = 8;
    private const int SaltOffset = 12;

    private readonly byte[] _header;
    private readonly AesGcm _aes;
    private readonly byte[] _result = new byte[ChunkBytes + TagBytes];
    private ulong _nextChunkNumber;

    public BackupCipher(BackupKey key, byte[] header)
    {
        _header = header;
        ReadOnlySpan<byte> salt = header.AsSpan(SaltOffset);
        byte[] fileKey = VersionOf(header) == SeriesVersion
            ? HKDF.Expand(HashAlgorithmName.SHA256, key.Derive(salt[..SeriesSaltBytes]), KeyBytes, header)
            : key.Derive(salt);
        _aes = new AesGcm(fileKey, TagBytes);
    }

    private static ReadOnlySpan<byte> Magic => "WEtcdEnc"u8;

    public static byte[] NewHeader()
    {
        byte[] header = new byte[HeaderBytes];
        Magic.CopyTo(header);
        BinaryPrimitives.WriteUInt32LittleEndian(header.AsSpan(VersionOffset), Version);
        RandomNumberGenerator.Fill(header.AsSpan(SaltOffset));
        return header;
    }

    public static byte[] NewHeader(ReadOnlySpan<byte> seriesSalt)
    {
        byte[] header = NewHeader();
        BinaryPrimitives.WriteUInt32LittleEndian(header.AsSpan(VersionOffset), SeriesVersion);
        seriesSalt.CopyTo(header.AsSpan(SaltOffset, SeriesSaltBytes));
        return header;
    }

    /// <summary>Whether a file with this beginning is encrypted.</summary>
    public static bool IsHeader(ReadOnlySpan<byte> start) => start.StartsWith(Magic);

    /// <summary>Whether this release can read the file.</summary>
    public static bool IsSupported(ReadOnlySpan<byte> header) => header.Length == HeaderBytes && VersionOf(header) is Version or SeriesVersion;

    /// <summary>Encrypts the next chunk. The result is valid until the next call.</summary>
    public ReadOnlyMemory<byte> Seal(ReadOnlySpan<byte> plain, bool isLast)
    {
        _aes.Encrypt(NextNonce(isLast), plain, _result.AsSpan(0, plain.Length), _result.AsSpan(plain.Length, TagBytes), _header);
        return _result.AsMemory(0, plain.Length + TagBytes);
    }

    /// <summary>Decrypts the next chunk. The result is valid until the next call.</summary>
    /// <exception cref="CryptographicException">Another chunk was encrypted at this place, or with another key.</exception>
    public ReadOnlyMemory<byte> Open(ReadOnlySpan<byte> chunk, bool isLast)
    {
        if (chunk.Length < TagBytes)
        {
            throw new CryptographicException("cut off");
        }

        int length = chunk.Length - TagBytes;
        _aes.Decrypt(NextNonce(isLast), chunk[..length], chunk[length..], _result.AsSpan(0, length), _header);
        return _result.AsMemory(0, length);
    }

    public void Dispose() => _aes.Dispose();

    private static uint VersionOf(ReadOnlySpan<byte> header) => BinaryPrimitives.ReadUInt32LittleEndian(header[VersionOffset..]);

    /// <summary>Returns a nonce that is never used twice with the same key: each file has its own key, and each chunk of a file its own number.</summary>
    private byte[] NextNonce(bool isLast)
    {
        byte[] nonce = new byte[NonceBytes];
        BinaryPrimitives.WriteUInt64LittleEndian(nonce, _nextChunkNumber++);
        nonce[^1] = isLast ? (byte)1 : (byte)0;
        return nonce;
    }
}

/// <summary>The secret in a key file. Each backup has its own key, derived from the secret and a salt.</summary>
internal sealed class BackupKey
{
    internal const int MinCharacters = 32;

    /// <summary>Deriving a key takes a fraction of a second with this number. That makes guessing a weak secret slow.</summary>
    private const int Iterations = 600_000;

    private const int MaxDerivedKeys = 16;

    private readonly Lock _gate = new();
    private readonly byte[] _seriesSalt = RandomNumberGenerator.GetBytes(BackupCipher.SeriesSaltBytes);
    private readonly byte[] _secret;
    private readonly List<(byte[] Salt, byte[] Key)> _derived = [];

    private BackupKey(string secret) => _secret = Encoding.UTF8.GetBytes(secret);

    /// <summary>A typed secret, for decryption. Blanks around it are ignored, as in a key file.</summary>
    public static BackupKey OfText(string secret) => new(secret.Trim());

    /// <summary>Reads the secret from a key file. Ignores a byte order mark, and blanks and line ends around the text.</summary>
    /// <exception cref="IOException">The file cannot be read, or the secret is too short. The message does not contain the secret.</exception>
    public static BackupKey Read(string path)
    {
        string text;
        try
        {
            using StreamReader reader = new(path, Encoding.UTF8, detectEncodingFromByteOrderMarks: true);
            text = reader.ReadToEnd().Trim();
        }
        catch (UnauthorizedAccessException error)
        {
            throw new IOException(error.Message, error);
        }

        // Binary data would mostly be read as replacement characters, and lose its entropy.
        if (text.Contains('\uFFFD', StringComparison.Ordinal) || text.Contains('\0', StringComparison.Ordinal))
        {
            throw new IOException($"The key file {path} must contain text. To create one: openssl rand -base64 32 > FILE");
        }

        return text.Length >= MinCharacters
            ? new BackupKey(text)
            : throw new IOException($"The key file {path} {(text.Length == 0 ? "is empty" : "is too short")}: it must have at least {MinCharacters} characters. To create one: openssl rand -base64 32 > FILE");
    }

    public bool HasSecretOf(BackupKey other) => CryptographicOperations.FixedTimeEquals(_secret, other._secret);

    /// <summary>Returns the header for one of many small files that are encrypted with this object.</summary>
    public byte[] NewSeriesHeader() => BackupCipher.NewHeader(_seriesSalt);

    public byte[] Derive(ReadOnlySpan<byte> salt)
    {
        lock (_gate)
        {
            // The last keys are cached, since a backup is verified right after it is written, and each series needs its key again and again.
            byte[] wanted = salt.ToArray();
            int index = _derived.FindIndex(known => known.Salt.AsSpan().SequenceEqual(wanted));
            (byte[] Salt, byte[] Key) entry = index >= 0
                ? _derived[index]
                : (wanted, Rfc2898DeriveBytes.Pbkdf2(_secret, salt, Iterations, HashAlgorithmName.SHA256, BackupCipher.KeyBytes));
            _derived.Remove(entry);
            _derived.Add(entry);
            _derived.RemoveRange(0, Math.Max(0, _derived.Count - MaxDerivedKeys));
            return entry.Key;
        }
    }
}

/// <summary>The key file of a member. It is read for each use, so that it can be replaced. Thread-safe.</summary>
/// <param name="path">Null for no encryption.</param>
internal sealed class BackupKeyFile(string? path)
{
    private readonly Lock _gate = new();
    private BackupKey? _key;

    /// <summary>Returns the same object as long as the secret is the same; null for no encryption.</summary>
    /// <exception cref="IOException">The file cannot be read, or the secret is too short.</exception>
    public BackupKey? Read()
    {
        if (path is null)
        {
            return null;
        }

        lock (_gate)
        {
            var key = BackupKey.Read(path);
            return _key = _key is not null && _key.HasSecretOf(key) ? _key : key;
        }
    }
}

internal static class Chunks
{
    /// <summary>
    /// Splits content into chunks of one size and marks the last chunk, which is empty if there is no content. Each chunk is valid until the next chunk is
    /// requested.
    /// </summary>
    public static async IAsyncEnumerable<(ReadOnlyMemory<byte> Chunk, bool IsLast)> OfAsync(
        IAsyncEnumerable<ReadOnlyMemory<byte>> content, int size, [EnumeratorCancellation] CancellationToken cancellation)
    {
        // It grows with the content, because most files are far smaller than a part of an upload.
        byte[] chunk = [];
        int filled = 0;
        await foreach (ReadOnlyMemory<byte> part in content.WithCancellation(cancellation))
        {
            for (ReadOnlyMemory<byte> remaining = part; !remaining.IsEmpty;)
            {
                if (filled == size)
                {
                    yield return (chunk, false);
                    filled = 0;
                }

                if (filled == chunk.Length)
                {
                    Array.Resize(ref chunk, (int)Math.Min(size, Math.Max(4L * filled, (long)filled + remaining.Length)));
                }

                int copied = Math.Min(remaining.Length, chunk.Length - filled);
                remaining[..copied].CopyTo(chunk.AsMemory(filled));
                filled += copied;
                remaining = remaining[copied..];
            }
        }

        yield return (chunk.AsMemory(0, filled), true);
    }
}
