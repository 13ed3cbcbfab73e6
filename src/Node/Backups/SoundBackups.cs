using System.Security.Cryptography;
using WebEtcd.Shared.Foundation;

namespace WebEtcd.Node.Backups;

/// <summary>Finds the newest full backup of a member whose hash matches. It needs no space, since the data directory's disk may be failing.</summary>
internal static class SoundBackups
{
    /// <summary>Returns the address of the backup; null if there is none.</summary>
    /// <exception cref="IOException">The place cannot be listed.</exception>
    public static async Task<string?> FindNewestAsync(IBackupPlace place, string member, BackupKey? key, DateTimeOffset now, CancellationToken cancellation)
    {
        string[] prefixes = BackupName.PrefixesOf(member, [member]);
        IEnumerable<string> names = (await place.ListAsync(cancellation))
            .Select(file => (file.Name, TakenAt: BackupName.TimeOfOwn(file.Name, prefixes)))
            .Where(backup => backup.TakenAt <= now + WallClock.Tolerance)
            .OrderByDescending(backup => backup.TakenAt)
            .Select(backup => backup.Name);
        foreach (string name in names)
        {
            if (await IsSoundAsync(place, name, key, cancellation))
            {
                return place.AddressOf(name);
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
