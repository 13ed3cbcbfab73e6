using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Storage;
using WebEtcd.Storage.Bolt;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Snapshots;

/// <summary>
/// The command <c>webetcd snapshot</c>, which inspects, restores and downloads backups.
/// Exit codes: 0 done, 1 failed, 2 bad arguments, 3 <c>list</c> found a continuous backup of which nothing can be restored.
/// </summary>
internal static class SnapshotCommand
{
    private const int Failed = 1;
    private const int NothingRestorable = 3;

    public static Task<int> RunAsync(string[] args) => RunAsync(args, Console.Out, Console.Error);

    /// <param name="errors">Also gets remarks, since programs read <paramref name="output"/>.</param>
    public static async Task<int> RunAsync(string[] args, TextWriter output, TextWriter errors)
    {
        var options = SnapshotOptions.Parse(args);
        if (await options.PrintHelpOrErrorsAsync(output, errors) is { } exitCode)
        {
            return exitCode;
        }

        try
        {
            BackupKey? key = options.KeyFile is null ? null : BackupKey.Read(options.KeyFile);
            if (options.At is not null || options.Action == "list")
            {
                var scratch = new ScratchFiles(new PhysicalDisk(), ScratchDirectory(options));
                var commands = new ChainCommands(options, key, scratch, errors);
                if (options.At is null)
                {
                    return await ListAsync(commands, output, errors);
                }

                await output.WriteLineAsync(await commands.RestoreAsync(CancellationToken.None));
                return 0;
            }

            FoundBackup backup = await BackupPlaces.FindAsync(options.File, options.S3, TimeProvider.System.GetUtcNow(), CancellationToken.None);
            await ExplainChoiceAsync(backup, offersAt: options.Action == "restore", errors);
            await output.WriteLineAsync(await RunActionAsync(backup, key, options));
            return 0;
        }
        catch (Exception error) when (error is StorageException or IOException or UnauthorizedAccessException)
        {
            await errors.WriteLineAsync($"webetcd snapshot: {error.Message}");
            return Failed;
        }
    }

    /// <summary>Says which backup of a folder was taken, and what that leaves out.</summary>
    /// <param name="offersAt">Whether the command has the flag <c>--at</c>.</param>
    public static async Task ExplainChoiceAsync(FoundBackup backup, bool offersAt, TextWriter remarks)
    {
        if (backup.IsNewest)
        {
            await remarks.WriteLineAsync($"The newest backup there is {backup.Address}.");
            if (await HasChangesAsync(backup.Place))
            {
                string remedy = offersAt ? "To include them, add --at latest." : "'webetcd snapshot list' shows them.";
                await remarks.WriteLineAsync($"The place also has a continuous backup, whose changes are left out. {remedy}");
            }
        }

        if (backup.SkippedNames.Count > 0)
        {
            await remarks.WriteLineAsync(
                $"Skipped as dated in the future: {string.Join(", ", backup.SkippedNames)}. If the clock here is wrong, name the file to use.");
        }
    }

    private static async Task<int> ListAsync(ChainCommands commands, TextWriter output, TextWriter errors)
    {
        ChainReport report = await commands.ListAsync(CancellationToken.None);
        await output.WriteLineAsync(report.Text);
        if (report.IsRestorable)
        {
            return 0;
        }

        await errors.WriteLineAsync("webetcd snapshot: No moment of this continuous backup can be restored.");
        return NothingRestorable;
    }

    private static async Task<bool> HasChangesAsync(IBackupPlace place)
    {
        try
        {
            return (await place.Inner(ChainStore.Folder).ListAsync(CancellationToken.None)).Count > 0;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The restore of a full backup does not need that folder.
            return false;
        }
    }

    /// <summary>Returns the message to print.</summary>
    private static async Task<string> RunActionAsync(FoundBackup backup, BackupKey? key, SnapshotOptions options)
    {
        var scratch = new ScratchFiles(new PhysicalDisk(), ScratchDirectory(options));
        var reader = new StoredBackup(backup.Address, key);
        await using Stream stored = await backup.Place.OpenAsync(backup.Name, CancellationToken.None);
        if (options.Action == "download")
        {
            return await reader.UnpackAsync(
                stored,
                scratch,
                (content, requireComplete) => DownloadAsync(backup, reader.ReadAsync(content), options, requireComplete),
                CancellationToken.None);
        }

        using IDiskFile file = await reader.UnpackAsync(stored, scratch, CancellationToken.None);
        return options.Action == "status" ? Status(file, options.Format) : await SnapshotRestore.RunAsync(file, options);
    }

    /// <summary>Writes the decrypted and unpacked content to a file, which etcd's own tools accept.</summary>
    private static async Task<string> DownloadAsync(
        FoundBackup backup, IAsyncEnumerable<ReadOnlyMemory<byte>> content, SnapshotOptions options, Action<IDiskFile> requireComplete)
    {
        string target = Path.GetFullPath(options.Target);
        if (Directory.Exists(target) || Path.EndsInDirectorySeparator(target))
        {
            throw new IOException($"{target} is a directory: name the file to write, such as {Path.Combine(target, "backup.db")}.");
        }

        DirectoryPlace directory = new(Path.GetDirectoryName(target) ?? target);
        await directory.SaveAsync(Path.GetFileName(target), content, CheckAsync, CancellationToken.None);
        return $"Saved {backup.Address} to {target}.";

        Task CheckAsync(Stream written)
        {
            using IDiskFile file = BackupFile.Open(((FileStream)written).Name);
            requireComplete(file);
            if (!options.SkipHashCheck)
            {
                BackupHash.Verify(file);
            }

            return Task.CompletedTask;
        }
    }

    private static string Status(IDiskFile file, string format)
    {
        if (BackupHash.IsThere(file))
        {
            BackupHash.Verify(file);
        }

        return BackupStatusText.Of(new BackupReader(file).Summarize(), format);
    }

    /// <summary>
    /// Returns the directory for temporary copies: the one that the command writes to, or its nearest parent that exists. The system's
    /// temporary directory may be small, or read-only in a container.
    /// </summary>
    private static string ScratchDirectory(SnapshotOptions options)
    {
        string target = options.Node?.Storage.DataDir ?? options.Target;
        string? directory = target.Length == 0 ? null : Path.GetFullPath(target);
        while (directory is not null && !Directory.Exists(directory))
        {
            directory = Path.GetDirectoryName(directory);
        }

        return directory ?? Path.GetTempPath();
    }
}
