using System.Security.Cryptography;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Storage.Bolt;

/// <summary>The SHA-256 at the end of a saved backup. A copy of a server's database file has no hash; its length is a multiple of the sector size.</summary>
public static class BackupHash
{
    private const int SectorBytes = 512;
    private const int ChunkBytes = 1 << 20;

    /// <summary>Whether the length of the file shows that it ends with a hash.</summary>
    public static bool IsThere(IDiskFile file)
    {
        ArgumentNullException.ThrowIfNull(file);
        return file.Length % SectorBytes == SHA256.HashSizeInBytes;
    }

    /// <summary>A database has whole sectors, and may be followed by its hash.</summary>
    public static bool HasWholeSectors(IDiskFile file) => IsThere(file) || file.Length % SectorBytes == 0;

    /// <summary>Throws <see cref="StorageException"/> if the hash is missing or does not match the content before it.</summary>
    public static void Verify(IDiskFile file)
    {
        if (!HasWholeSectors(file))
        {
            throw new StorageException("is cut short, or is not a backup of etcd", file.Path);
        }

        if (!IsThere(file))
        {
            // A copy may have ended with a sector. Skipping the check helps only if the file has all its pages.
            _ = new BoltFileReader(file);
            throw new StorageException("has no hash at its end, so its integrity cannot be checked; use --skip-hash-check to accept it anyway", file.Path);
        }

        using var hasher = new BackupHasher();
        byte[] chunk = new byte[ChunkBytes];
        for (long offset = 0; file.Read(offset, chunk) is > 0 and int read; offset += read)
        {
            hasher.Append(chunk.AsSpan(0, read));
        }

        if (!hasher.IsValid())
        {
            throw new StorageException("is damaged: the hash at its end does not match its content (expected sha256 does not match)", file.Path);
        }
    }
}

/// <summary>Checks a backup part by part. Its last 32 bytes are the SHA-256 hash of the bytes before them.</summary>
public sealed class BackupHasher : IDisposable
{
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private byte[] _tail = [];

    /// <summary>The last bytes so far, which are the stored hash once the backup has ended.</summary>
    public ReadOnlySpan<byte> Tail => _tail;

    public void Append(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length >= SHA256.HashSizeInBytes)
        {
            _hash.AppendData(_tail);
            _hash.AppendData(bytes[..^SHA256.HashSizeInBytes]);
            _tail = bytes[^SHA256.HashSizeInBytes..].ToArray();
            return;
        }

        byte[] joined = [.. _tail, .. bytes];
        int hashedBytes = Math.Max(0, joined.Length - SHA256.HashSizeInBytes);
        _hash.AppendData(joined, 0, hashedBytes);
        _tail = joined[hashedBytes..];
    }

    public bool IsValid() => _hash.GetHashAndReset().AsSpan().SequenceEqual(_tail);

    public void Dispose() => _hash.Dispose();
}
