using WebEtcd.Shared.Foundation;

namespace WebEtcd.Node.Backups;

/// <summary>Finds backups by their address: a path, or <c>s3://bucket/folder</c>.</summary>
internal static class BackupPlaces
{
    /// <exception cref="IOException">The address begins with s3:// but is not valid.</exception>
    public static IBackupPlace Open(string address, S3Settings s3) => S3Address.IsS3(address) ? new S3Place(ParseBucket(address), s3) : new DirectoryPlace(address);

    /// <summary>Finds the backup at an address. For a folder, finds the newest backup in it that is not dated in the future.</summary>
    /// <exception cref="IOException">There is no backup, or the store does not answer.</exception>
    public static async Task<FoundBackup> FindAsync(string address, S3Settings s3, DateTimeOffset now, CancellationToken cancellation)
    {
        if (S3Address.IsS3(address))
        {
            return await FindAsync(ParseBucket(address), s3, now, cancellation);
        }

        if (Directory.Exists(address))
        {
            return await FindNewestAsync(new DirectoryPlace(address), now, cancellation) ?? throw NoBackup(address);
        }

        string path = Path.GetFullPath(address);
        return new FoundBackup(new DirectoryPlace(Path.GetDirectoryName(path) ?? path), Path.GetFileName(path), IsNewest: false);
    }

    private static async Task<FoundBackup> FindAsync(S3Address address, S3Settings s3, DateTimeOffset now, CancellationToken cancellation)
    {
        if (!IsBackup(address.Path) && await FindNewestAsync(new S3Place(address, s3), now, cancellation) is { } newest)
        {
            return newest;
        }

        // No folder with backups has this address, so it is the address of a file. Another program may have named the file.
        int lastSlash = address.Path.LastIndexOf('/');
        return address.Path.Length == 0
            ? throw NoBackup(address.ToString())
            : new FoundBackup(new S3Place(address with { Path = address.Path[..Math.Max(lastSlash, 0)] }, s3), address.Path[(lastSlash + 1)..], IsNewest: false);
    }

    private static async Task<FoundBackup?> FindNewestAsync(IBackupPlace folder, DateTimeOffset now, CancellationToken cancellation)
    {
        StoredFile[] newestFirst =
        [
            .. (await folder.ListAsync(cancellation))
                .Where(file => IsBackup(file.Name))
                .OrderByDescending(TimeOf)
                .ThenBy(file => file.Name.Length),
        ];
        if (newestFirst.Length == 0)
        {
            return null;
        }

        // If all backups are dated in the future, the clock of this machine is probably behind.
        int index = Math.Max(0, Array.FindIndex(newestFirst, file => !WallClock.IsInFuture(TimeOf(file), now)));
        return new FoundBackup(folder, newestFirst[index].Name, IsNewest: true) { SkippedNames = [.. newestFirst[..index].Select(file => file.Name)] };
    }

    /// <summary>Compressed backups count too. Otherwise an older backup would be taken for the newest one.</summary>
    private static bool IsBackup(string name) => BackupName.IsBackup(BackupName.Unpacked(name));

    private static DateTimeOffset TimeOf(StoredFile file) => BackupName.FindTime(file.Name) ?? file.ChangedAt;

    private static S3Address ParseBucket(string address) => S3Address.Parse(address) ?? throw new IOException("The address of a bucket must be like s3://bucket/folder.");

    private static IOException NoBackup(string address) => new(
        $"There is no backup in {address}: no file name ends with .db, .db.enc, .db.gz or .db.zip.");
}

/// <param name="IsNewest">The user gave a folder, and this is the newest backup in it.</param>
internal sealed record FoundBackup(IBackupPlace Place, string Name, bool IsNewest)
{
    /// <summary>The backups in the folder that are dated in the future, the latest first.</summary>
    public IReadOnlyList<string> SkippedNames { get; init; } = [];

    public string Address => Place.AddressOf(Name);
}
