using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Backups.Verdicts;
using WebEtcd.Storage;
using WebEtcd.Storage.Bolt;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Restores;

/// <summary>
/// The command <c>webetcd snapshot</c>, which inspects, restores and downloads backups.
/// Exit codes: 0 done, 1 failed, 2 bad arguments, 3 <c>list</c> found a continuous backup of which nothing can be restored,
/// 4 <c>list --check</c> found damage or could not check.
/// </summary>
internal static class SnapshotCommand
{
    private const int Failed = 1;
    private const int NothingRestorable = 3;
    private const int CheckFailed = 4;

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
            if (options.Action == "list")
            {
                return await ListAsync(options, key, output, errors);
            }

            var scratch = new ScratchFiles(new PhysicalDisk(), ScratchDirectory(options));
            await output.WriteLineAsync(
                options.At is null ? await RunOnFileAsync(options, key, scratch, errors) : await RunOnMomentAsync(options, key, scratch, errors));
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
            PlaceListing place = await ReadPlaceAsync(backup.Place);
            if (place.Chains.Any(chain => FolderRules.HasChangesAfter(place, chain, backup.Name)))
            {
                string remedy = offersAt ? "To include them, add --at latest." : "'webetcd snapshot list' shows them.";
                await remarks.WriteLineAsync($"The backup location also has a continuous backup, whose changes are not included. {remedy}");
            }

            SavedCluster[] clusters = [.. place.Clusters.Where(static cluster => cluster.Backups.Count > 0)];
            if (clusters.Length > 1)
            {
                string list = string.Join('\n', clusters.Select(PlaceText.DescribeLastBackup));
                await remarks.WriteLineAsync("Warning: several clusters have backups in this location. "
                    + $"If the newest is the wrong one, name the file to use:\n{list}");
            }
        }

        await ExplainSkippedAsync(backup, remarks);
    }

    private static async Task ExplainSkippedAsync(FoundBackup backup, TextWriter remarks)
    {
        if (backup.SkippedNames.Count > 0)
        {
            await remarks.WriteLineAsync(
                $"Skipped as dated in the future: {string.Join(", ", backup.SkippedNames)}. If the clock here is wrong, name the file to use.");
        }
    }

    /// <summary>Lets the newest file of a folder pass only if <see cref="FolderRules"/> finds nothing that the user may want instead.</summary>
    /// <exception cref="IOException">The user must choose.</exception>
    private static async Task RequireClearChoiceAsync(FoundBackup backup, SnapshotOptions options, TextWriter remarks)
    {
        await ExplainSkippedAsync(backup, remarks);
        PlaceListing place = await ReadPlaceAsync(backup.Place);
        FolderChoice choice = FolderRules.Judge(place, backup.Name);
        if (choice.Outcome != FolderOutcome.Newest)
        {
            throw new IOException(RestoreText.ExplainRefusal(choice, place, backup, options));
        }

        await remarks.WriteLineAsync($"The newest backup there is {backup.Address}.");
        if (place.UnusableNotes is [{ } note, ..])
        {
            await remarks.WriteLineAsync($"{note.Problem} That note may have shown backups of another cluster.");
        }
    }

    private static async Task<int> ListAsync(SnapshotOptions options, BackupKey? key, TextWriter output, TextWriter errors)
    {
        IBackupPlace place = BackupPlaces.Open(options.File, options.S3);
        var check = new ChainCheck(new ChainStore(place), key, options.Check is null ? FileCheck.UsualTime : Timeout.InfiniteTimeSpan)
        {
            Chain = options.Chain,
            Scope = options.Check ?? CheckScope.All,
        };
        ChainReport report = await check.RunAsync(
            () => PlaceListing.ReadAsync(place, TimeProvider.System.GetUtcNow(), CancellationToken.None), CancellationToken.None);
        await output.WriteLineAsync(report.Text);
        if (!report.IsRestorable)
        {
            await errors.WriteLineAsync("webetcd snapshot: No point in time of this continuous backup can be restored.");
            return NothingRestorable;
        }

        if (options.Check is null || report.Failure is null)
        {
            return 0;
        }

        await errors.WriteLineAsync($"webetcd snapshot: The check has failed: {report.Failure}.");
        return CheckFailed;
    }

    private static async Task<PlaceListing> ReadPlaceAsync(IBackupPlace place)
    {
        try
        {
            return await PlaceListing.ReadAsync(place, TimeProvider.System.GetUtcNow(), CancellationToken.None);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // A named file does not need the folders beside it.
            return PlaceListing.Empty with { UnusableNotes = [FileVerdict.OfUnread(place.Address, error) with { IsOfFolder = true }] };
        }
    }

    /// <summary>Restores or downloads the moment of <c>--at</c>, and returns the message to print.</summary>
    private static async Task<string> RunOnMomentAsync(SnapshotOptions options, BackupKey? key, ScratchFiles scratch, TextWriter remarks)
    {
        IBackupPlace place = BackupPlaces.Open(options.File, options.S3);
        var restorer = new Restorer(place, key, scratch, TimeProvider.System, remarks.WriteLine)
        {
            CommandOf = request => RestoreText.CommandOf(request, place.Address, options),
        };
        if (options.Action == "restore")
        {
            RestoreResult restored = await RestoreDirectory.FillAsync(
                options.Node!, target => restorer.RestoreAsync(options.Request, target, CancellationToken.None));
            return RestoreText.Of(restored, place.Address, options);
        }

        string path = TargetOf(options);
        using IDiskFile file = scratch.Create();
        RestoreResult result = await MomentExport.WriteAsync(restorer, options.Request, scratch, file);
        IAsyncEnumerable<ReadOnlyMemory<byte>> content = HashCheck.PartsOf(file, offset: 0).ToAsyncEnumerable();
        string saved = await DownloadAsync(result.Description, content, path, options, requireComplete: static _ => { });
        return $"{saved} {RestoreText.DescribeState(result, options.At)}";
    }

    /// <summary>Runs the action on a full backup, and returns the message to print.</summary>
    private static async Task<string> RunOnFileAsync(SnapshotOptions options, BackupKey? key, ScratchFiles scratch, TextWriter remarks)
    {
        FoundBackup backup = await BackupPlaces.FindAsync(options.File, options.S3, TimeProvider.System.GetUtcNow(), CancellationToken.None);
        await (backup.IsNewest && options.Action != "status"
            ? RequireClearChoiceAsync(backup, options, remarks)
            : ExplainChoiceAsync(backup, offersAt: false, remarks));
        var reader = new StoredBackup(backup.Address, key);
        await using Stream stored = await backup.Place.WithPauses(remarks.WriteLine).OpenAsync(backup.Name, CancellationToken.None);
        if (options.Action == "download")
        {
            return await reader.UnpackAsync(
                stored,
                scratch,
                (content, requireComplete) => DownloadAsync(backup.Address, reader.ReadAsync(content), TargetOf(options), options, requireComplete),
                CancellationToken.None);
        }

        using IDiskFile file = await reader.UnpackAsync(stored, scratch, CancellationToken.None);
        if (options.Action == "status")
        {
            return Status(file, options.Format);
        }

        var restorer = new Restorer(backup.Place, key, scratch, TimeProvider.System, remarks.WriteLine);
        RestoreResult result = await RestoreDirectory.FillAsync(
            options.Node!, target => restorer.RestoreAsync(backup.Name, file, options.Request, target, CancellationToken.None));
        return RestoreText.Of(result, backup.Address, options);
    }

    private static string TargetOf(SnapshotOptions options)
    {
        string target = Path.GetFullPath(options.Target);
        return Directory.Exists(target) || Path.EndsInDirectorySeparator(target)
            ? throw new IOException($"{target} is a directory: name the file to write, such as {Path.Combine(target, "backup.db")}.")
            : target;
    }

    /// <summary>Writes the decrypted and unpacked content to a file, which etcd's own tools accept.</summary>
    private static async Task<string> DownloadAsync(
        string source, IAsyncEnumerable<ReadOnlyMemory<byte>> content, string target, SnapshotOptions options, Action<IDiskFile> requireComplete)
    {
        DirectoryPlace directory = new(Path.GetDirectoryName(target) ?? target);
        await directory.SaveAsync(Path.GetFileName(target), content, CheckAsync, CancellationToken.None);
        return $"Saved {source} to {target}.";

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
