using Google.Protobuf;
using WebEtcd.Cli;
using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Copies;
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
        try
        {
            string member = Path.Combine(directory, "member");
            if (!Directory.EnumerateDirectories(directory).Contains(member))
            {
                return Failure($"{directory} has no folder 'member'.");
            }

            string? logDirectory = new DirectoryInfo(Path.Combine(member, "wal")).LinkTarget;
            return logDirectory is not null && !Directory.Exists(Path.Combine(member, logDirectory))
                ? Failure($"The log of {directory} is in {logDirectory}, which does not exist.")
                : DirectoryCopy.List(new PhysicalDisk(), new Storage.StorageOptions { DataDirectory = directory }, logDirectory, revisions);
        }
        catch (Exception error) when (error is StorageException or IOException or UnauthorizedAccessException
            or InvalidOperationException or NotSupportedException or InvalidProtocolBufferException)
        {
            // The outer message of a start advises to replace the member.
            string reason = (error.InnerException as StorageException ?? error).Message;
            return Failure($"{directory} could not be read: {reason.TrimEnd('.')}. If its member runs, ask it with --endpoints.");
        }
    }

    private static async Task<CopyListing> ReadBackupsAsync(string address, CopyFlags flags, IReadOnlyList<long> revisions)
    {
        if (flags.S3Endpoint is { } endpoint && !BackupRules.IsEndpoint(endpoint))
        {
            return Failure("--backup-s3-endpoint must be a URL like https://minio.example:9000, without keys and without the bucket.");
        }

        try
        {
            var s3 = new S3Settings(flags.S3Endpoint is null ? null : new Uri(flags.S3Endpoint), flags.S3Region);
            BackupKey? key = flags.BackupKeyFile is null ? null : BackupKey.Read(flags.BackupKeyFile);
            string commandFlags = FlagOf("s3-endpoint", flags.S3Endpoint) + FlagOf("s3-region", flags.S3Region) + FlagOf("key-file", flags.BackupKeyFile);
            List<string> problems = [];
            IReadOnlyList<DataCopy> copies = await SavedCopies.ReadAsync(
                BackupPlaces.Open(address, s3), key, commandFlags, revisions, problems.Add, CancellationToken.None);
            return copies.Count + problems.Count == 0 ? Failure($"There is no backup in {address}.") : new CopyListing(copies, problems);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return Failure($"The backups could not be read: {error.Message}");
        }

        static string FlagOf(string name, string? value) => value is null ? "" : $" --{name} {CommandText.Of(value)}";
    }

    private static CopyListing Failure(string problem) => new([], [problem]);
}
