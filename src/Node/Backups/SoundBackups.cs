using System.Security.Cryptography;

namespace WebEtcd.Node.Backups;

/// <summary>Finds the newest full backup whose hash matches. It needs no space, since the data directory's disk may be failing.</summary>
internal static class SoundBackups
{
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

    private static async Task<bool> IsSoundAsync(IBackupPlace place, string name, BackupKey? key, CancellationToken cancellation)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);

        // The last bytes so far, which are the hash if the file ends here.
        byte[] last = [];
        try
        {
            await using Stream stored = await place.OpenAsync(name, cancellation);
            await foreach (ReadOnlyMemory<byte> part in new StoredBackup(place.AddressOf(name), key).ReadAsync(stored, cancellation))
            {
                byte[] bytes = [.. last, .. part.Span];
                int hashed = Math.Max(bytes.Length - SHA256.HashSizeInBytes, 0);
                hash.AppendData(bytes, 0, hashed);
                last = bytes[hashed..];
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return false;
        }

        return hash.GetHashAndReset().AsSpan().SequenceEqual(last);
    }
}
