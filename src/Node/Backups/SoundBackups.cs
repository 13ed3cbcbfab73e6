using System.Security.Cryptography;

namespace WebEtcd.Node.Backups;

/// <summary>Finds the newest full backup whose hash matches. It needs no space, since the data directory's disk may be failing.</summary>
internal static class SoundBackups
{
    private const int HashBytes = SHA256.HashSizeInBytes;

    /// <summary>Returns the name of the backup; null if there is none.</summary>
    /// <param name="names">The newest first.</param>
    public static async Task<string?> FindNewestAsync(IBackupPlace place, IEnumerable<string> names, BackupKey? key, CancellationToken cancellation)
    {
        foreach (string name in names)
        {
            if (await IsSoundAsync(place, name, key, cancellation))
            {
                return name;
            }
        }

        return null;
    }

    /// <summary>Returns the hash with which a full backup ends; null if its content has another one.</summary>
    /// <exception cref="IOException">The backup cannot be read, or the key does not fit.</exception>
    public static async Task<byte[]?> ReadHashAsync(IBackupPlace place, string name, StoredBackup reader, CancellationToken cancellation)
    {
        await using Stream stored = await place.OpenAsync(name, cancellation);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        byte[] buffer = new byte[HashBytes + BackupCipher.ChunkBytes];
        int heldBytes = 0;
        await foreach (ReadOnlyMemory<byte> part in reader.ReadAsync(stored, cancellation))
        {
            // The last bytes so far may be the hash, so they are held back.
            part.CopyTo(buffer.AsMemory(heldBytes));
            int hashedBytes = Math.Max(0, heldBytes + part.Length - HashBytes);
            hash.AppendData(buffer, 0, hashedBytes);
            heldBytes += part.Length - hashedBytes;
            buffer.AsSpan(hashedBytes, heldBytes).CopyTo(buffer);
        }

        byte[] found = hash.GetHashAndReset();
        return buffer.AsSpan(0, heldBytes).SequenceEqual(found) ? found : null;
    }

    private static async Task<bool> IsSoundAsync(IBackupPlace place, string name, BackupKey? key, CancellationToken cancellation)
    {
        try
        {
            return await ReadHashAsync(place, name, new StoredBackup(place.AddressOf(name), key), cancellation) is not null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
