using Microsoft.Win32.SafeHandles;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Backups;

/// <summary>A directory on this machine. A file is synced and verified before it gets its name.</summary>
/// <param name="directory">The path of the directory, which is created with the first backup.</param>
/// <param name="disk">Renames files and syncs directories; null for the machine's disk.</param>
internal sealed class DirectoryPlace(string directory, IDisk? disk = null) : IBackupPlace
{
    private const string UnfinishedSuffix = ".partial";
    private readonly IDisk _disk = disk ?? new PhysicalDisk();

    /// <summary>Makes a written file durable. Tests replace it by a sync that fails.</summary>
    public Action<SafeFileHandle, string> SyncFile { get; init; } = DiskSync.SyncFile;

    public string Address => Path.GetFullPath(directory);

    public bool RepeatsReads => false;

    /// <summary>The free space of the directory, which must exist.</summary>
    public long FreeBytes => _disk.FreeBytes(Address);

    public string AddressOf(string name) => Path.Combine(Address, name);

    /// <summary>A relative path stays relative, so that both directories stay together if the working directory is renamed.</summary>
    public IBackupPlace Inner(string name) => new DirectoryPlace(Path.Combine(directory, name), _disk);

    public Task<IReadOnlyList<StoredFile>> ListAsync(CancellationToken cancellation)
    {
        DirectoryInfo directoryInfo = new(Address);
        IReadOnlyList<StoredFile> files = !directoryInfo.Exists
            ? []
            : [.. directoryInfo.EnumerateFiles().Where(IsListed).Select(file => new StoredFile(file.Name, file.Length, file.LastWriteTimeUtc))];
        return Task.FromResult(files);
    }

    public async Task SaveAsync(string name, IAsyncEnumerable<ReadOnlyMemory<byte>> content, Func<Stream, Task>? check, CancellationToken cancellation)
    {
        CreateDirectory();
        string path = AddressOf(name);
        string partial = path + UnfinishedSuffix;
        bool isNew = !File.Exists(path);
        try
        {
            await using (FileStream file = new(partial, OwnerOnlyOptions()))
            {
                await foreach (ReadOnlyMemory<byte> part in content.WithCancellation(cancellation))
                {
                    await file.WriteAsync(part, cancellation);
                }

                await file.FlushAsync(cancellation);
                SyncFile(file.SafeFileHandle, partial);
            }

            if (check is not null)
            {
                await using FileStream stored = OpenToRead(partial);
                await check(stored);
            }

            _disk.Rename(partial, path);
            _disk.SyncDirectory(Address);
        }
        catch
        {
            File.Delete(partial);
            if (isNew)
            {
                // The directory's sync may have failed. The file would then count as the last good backup, although its name is not durable.
                File.Delete(path);
            }

            throw;
        }
    }

    public Task<Stream> OpenAsync(string name, CancellationToken cancellation) => Task.FromResult<Stream>(OpenToRead(AddressOf(name)));

    public Task DeleteAsync(string name, CancellationToken cancellation)
    {
        File.Delete(AddressOf(name));
        return Task.CompletedTask;
    }

    public Task DeleteAllAsync(IReadOnlyList<string> names, CancellationToken cancellation)
    {
        foreach (string name in names)
        {
            cancellation.ThrowIfCancellationRequested();
            File.Delete(AddressOf(name));
        }

        return Task.CompletedTask;
    }

    public Task DeleteUnfinishedAsync(Predicate<string> isOwnFile, CancellationToken cancellation)
    {
        foreach (string path in Directory.EnumerateFiles(Address, "*" + UnfinishedSuffix).Where(path => isOwnFile(Path.GetFileName(path)[..^UnfinishedSuffix.Length])))
        {
            File.Delete(path);
        }

        return Task.CompletedTask;
    }

    private static FileStream OpenToRead(string path) => new(path, FileMode.Open, FileAccess.Read, PhysicalDisk.Sharing);

    /// <summary>Another member may delete a file while the directory is listed.</summary>
    private static bool IsListed(FileInfo file) =>
        !file.Name.EndsWith(UnfinishedSuffix, StringComparison.Ordinal) && !BackupName.IsSideFile(file.Name) && file.Exists;

    /// <summary>Returns options for a new file that only its owner may read, since a backup contains users and password hashes.</summary>
    private static FileStreamOptions OwnerOnlyOptions()
    {
        FileStreamOptions options = new() { Mode = FileMode.Create, Access = FileAccess.Write, Share = FileShare.None };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        return options;
    }

    private void CreateDirectory()
    {
        if (Directory.Exists(Address))
        {
            return;
        }

        // Each missing parent is created too, and its name must be durable as well.
        string? parent = Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(Address));
        List<string> changedDirectories = [];
        while (parent is not null)
        {
            changedDirectories.Add(parent);
            parent = Directory.Exists(parent) ? null : Path.GetDirectoryName(parent);
        }

        _disk.CreateDirectory(Address);
        changedDirectories.ForEach(_disk.SyncDirectory);
    }
}
