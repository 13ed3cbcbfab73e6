using Google.Protobuf;
using WebEtcd.Cli;
using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Values;
using WebEtcd.Storage;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Damage;

/// <summary>Reads the data directories and the backups that the flags of <c>doctor</c> name.</summary>
internal static class LocalCopies
{
    /// <inheritdoc cref="LocalCopyReader"/>
    public static async Task<IReadOnlyList<CopyListing>> ReadAsync(CopyFlags flags, IReadOnlyList<long> revisions)
    {
        List<CopyListing> listings = [.. flags.DataDirectories.Select(directory => ReadDirectory(Path.GetFullPath(directory), revisions))];
        if (flags.BackupPlace is { } address)
        {
            listings.Add(await ReadBackupsAsync(address, flags, revisions));
        }

        return listings;
    }

    private static CopyListing ReadDirectory(string directory, IReadOnlyList<long> revisions)
    {
        directory = Path.TrimEndingDirectorySeparator(directory);
        string[] kept = [];
        try
        {
            bool isKept = Path.GetFileName(directory).StartsWith(KeptFolders.Prefix, StringComparison.Ordinal);
            string root = isKept ? Path.GetDirectoryName(directory)! : directory;
            DeniedAccess.ThrowIfOutOfReach(Path.Combine(root, "member"));
            kept = KeptFolders.In(root);
            return (isKept ? ReadKeptFolder(root, directory, revisions) : ReadMember(root, revisions)) with { KeptFolders = kept };
        }
        catch (Exception error) when (error is StorageException or IOException or UnauthorizedAccessException
            or InvalidOperationException or NotSupportedException or InvalidProtocolBufferException)
        {
            // The outer message of a start advises to replace the member.
            string reason = (error.InnerException as StorageException ?? error).Message;
            string ifDamaged = StorageException.FindDamage(error) is null ? "" : " Otherwise the member cannot start with this data: "
                + $"{RecoverySteps.MendDamage}.";
            string problem = $"{directory} could not be read: {reason.TrimEnd('.')}. "
                + $"If its member is running, pass the member's address in --endpoints instead.{ifDamaged}";
            return Failure(problem) with { KeptFolders = kept };
        }
    }

    private static CopyListing ReadMember(string directory, IReadOnlyList<long> revisions)
    {
        string member = Path.Combine(directory, "member");
        if (!Directory.EnumerateDirectories(directory).Contains(member))
        {
            return Failure($"{directory} has no 'member' folder.");
        }

        string? logDirectory = LogDirectoryOf(member);
        DeniedAccess.ThrowIfOutOfReach(logDirectory ?? member);
        return logDirectory is not null && !Directory.Exists(logDirectory)
            ? Failure($"The WAL of {directory} is in {logDirectory}, which does not exist.")
            : DirectoryCopy.List(new PhysicalDisk(), new Storage.StorageOptions { DataDirectory = directory }, logDirectory, revisions);
    }

    private static CopyListing ReadKeptFolder(string directory, string folder, IReadOnlyList<long> revisions)
    {
        var disk = new PhysicalDisk();
        string? logDirectory = LogDirectoryOf(folder);
        bool hasMovedLog = disk.List(folder).Any(KeptFolderDisk.IsLogFile);
        if (logDirectory is not null && !hasMovedLog)
        {
            return Failure($"The WAL is missing from {folder}. Move the {RecoverySteps.LogFilePrefix}* files that the member had in "
                + $"{logDirectory} into this folder.");
        }

        var view = new KeptFolderDisk(disk, Path.Combine(directory, "member"), folder, hasMovedLog);
        CopyListing listing = DirectoryCopy.List(view, new Storage.StorageOptions { DataDirectory = directory }, logDirectory, revisions);
        return listing with { Copies = [listing.Copies[0] with { KeptFolder = folder }] };
    }

    private static string? LogDirectoryOf(string member) =>
        new DirectoryInfo(Path.Combine(member, "wal")).LinkTarget is { } target ? Path.GetFullPath(target, member) : null;

    private static async Task<CopyListing> ReadBackupsAsync(string address, CopyFlags flags, IReadOnlyList<long> revisions)
    {
        if (flags.S3Endpoint is { } endpoint && !BackupRules.IsEndpoint(endpoint))
        {
            return CopyListing.OfUnusablePlace("--backup-s3-endpoint must be a URL like https://minio.example:9000, without keys and without the bucket.");
        }

        try
        {
            S3Settings s3 = new(flags.S3Endpoint is null ? null : new Uri(flags.S3Endpoint), flags.S3Region);
            BackupKey? key = flags.BackupKeyFile is null ? null : BackupKey.Read(flags.BackupKeyFile);
            string commandFlags = FlagOf("s3-endpoint", flags.S3Endpoint) + FlagOf("s3-region", flags.S3Region) + FlagOf("key-file", flags.BackupKeyFile);
            return await SavedCopies.ReadAsync(
                BackupPlaces.Open(address, s3), key, commandFlags, revisions, checkDeadline: CancellationToken.None, CancellationToken.None);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return CopyListing.OfUnusablePlace($"The backups could not be read: {error.Message}");
        }

        static string FlagOf(string name, string? value) => value is null ? "" : $" --{name} {CommandText.Of(value)}";
    }

    private static CopyListing Failure(string problem) => new([], [problem]);
}
