using WebEtcd.Node.Options;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Restores;

/// <summary>
/// The data directory that a restore fills. The data is built in a folder inside it, and renamed to <c>member</c> when it is complete. The
/// directory itself is never replaced: it may be a mount point or a link, or have a parent that cannot be written. Disposing removes all
/// that an incomplete restore has written.
/// </summary>
internal sealed class RestoreDirectory : IDisposable
{
    private const string MemberName = "member";
    private readonly string _directory;
    private readonly string? _logDirectory;
    private readonly IDisk _disk;
    private readonly string _nearestDirectory;
    private IDisposable? _lock;
    private bool _isDirectoryNew;
    private bool _hasLogDirectory;
    private bool _isCommitted;

    /// <param name="logDirectory">The directory of the write-ahead log; null to put the log into the data directory.</param>
    /// <exception cref="IOException">The directory is not empty.</exception>
    public RestoreDirectory(string directory, string? logDirectory, IDisk disk)
    {
        _disk = disk;
        _directory = FullPath(directory);
        _logDirectory = logDirectory is null || FullPath(logDirectory) == Path.Combine(Member, "wal") ? null : FullPath(logDirectory);
        RequireEmpty();
        _nearestDirectory = _directory;
        while (!Directory.Exists(_nearestDirectory) && Path.GetDirectoryName(_nearestDirectory) is { } parent)
        {
            _nearestDirectory = parent;
        }
    }

    /// <summary>The data directory to write to until the restore is complete.</summary>
    public string TemporaryPath => Path.Combine(_directory, ForeignFiles.RestoreName);

    private string Member => Path.Combine(_directory, MemberName);

    private string TemporaryMember => Path.Combine(TemporaryPath, MemberName);

    /// <summary>Lets a restore fill the data directory of a member. A directory that is not empty is refused before the restore reads anything.</summary>
    public static async Task<RestoreResult> FillAsync(NodeOptions node, Func<RestoreTarget, Task<RestoreResult>> restoreAsync)
    {
        using var directory = new RestoreDirectory(node.Storage.DataDir, node.Storage.WalDir, new PhysicalDisk());
        var storage = new Storage.StorageOptions { DataDirectory = directory.TemporaryPath, GuardsAgainstEtcd = true };
        RestoreResult result = await restoreAsync(new RestoreTarget(node, directory._disk, storage) { Begin = directory.Begin });
        string? remark = directory.HandOver();
        directory.Commit();
        return result with { OwnerRemark = remark };
    }

    /// <summary>The options of a member that is restored only to be read.</summary>
    public static NodeOptions OptionsOfCopy(string directory) =>
        NodeOptionsParser.Parse([$"--data-dir={directory}"], new Dictionary<string, string?>()).Options!;

    /// <exception cref="Storage.StorageException">Another restore is running, or the log's directory cannot be used.</exception>
    public void Begin()
    {
        _isDirectoryNew = !Directory.Exists(_directory);
        _disk.CreateDirectory(_directory);
        _disk.CreateDirectory(TemporaryPath);
        _lock = _disk.Lock(Path.Combine(TemporaryPath, ".lock"));

        // No other restore holds the lock, so an interrupted one has left these files.
        if (Directory.Exists(TemporaryMember))
        {
            Directory.Delete(TemporaryMember, recursive: true);
        }

        LogDirectory.Place(TemporaryPath, _logDirectory);
        _hasLogDirectory = _logDirectory is not null;
    }

    public void Commit()
    {
        if (IsEmptyDirectory(Member))
        {
            Directory.Delete(Member);
        }

        Directory.Move(TemporaryMember, Member);
        _isCommitted = true;
        _disk.SyncDirectory(_directory);
    }

    public void Dispose()
    {
        if (_lock is null)
        {
            return;
        }

        if (_hasLogDirectory && !_isCommitted)
        {
            LogDirectory.Clear(_logDirectory!);
        }

        if (Directory.Exists(TemporaryMember))
        {
            Directory.Delete(TemporaryMember, recursive: true);
        }

        // Windows cannot delete a locked file.
        _lock.Dispose();
        _lock = null;
        Directory.Delete(TemporaryPath, recursive: true);
        if (_isDirectoryNew && IsEmptyDirectory(_directory))
        {
            Directory.Delete(_directory);
        }
    }

    private static string FullPath(string path) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));

    private static bool IsEmptyDirectory(string path) =>
        new DirectoryInfo(path) is { Exists: true, LinkTarget: null } directory && !directory.EnumerateFileSystemInfos().Any();

    /// <summary>Links are not followed. A folder comes after its files, so that its new owner cannot exchange them meanwhile.</summary>
    private static bool TryGive(string path, FileStatus owner)
    {
        var directory = new DirectoryInfo(path);
        FileSystemInfo[] entries = directory is { Exists: true, LinkTarget: null } ? directory.GetFileSystemInfos() : [];
        return entries.All(entry => entry.Name == "lost+found" || TryGive(entry.FullName, owner)) && LinuxFiles.TrySetOwner(path, owner.User, owner.Group);
    }

    /// <summary>
    /// A service could not open the files of a restore by root. So they get the owner of the data directory, or of its nearest parent if the
    /// directory is new. Returns what to say about that.
    /// </summary>
    private string? HandOver()
    {
        if (!Environment.IsPrivilegedProcess || LinuxFiles.FindStatus(_nearestDirectory) is not { } owner)
        {
            return null;
        }

        bool isGiven = owner.User != 0 && TryGive(TemporaryMember, owner) && (_logDirectory is null || TryGive(_logDirectory, owner));
        for (string path = _directory; isGiven && path != _nearestDirectory; path = Path.GetDirectoryName(path)!)
        {
            isGiven = LinuxFiles.TrySetOwner(path, owner.User, owner.Group);
        }

        return isGiven
            ? $"The files have the owner of {_nearestDirectory}, user {owner.User}."
            : $"The files belong to root. If the member runs as another user, run: chown -R USER: {_directory} {_logDirectory}".TrimEnd();
    }

    private void RequireEmpty()
    {
        if (File.Exists(_directory))
        {
            string kind = new FileInfo(_directory).LinkTarget is { } target ? $"a link to {target}, which is not a directory" : "a file";
            throw new IOException($"data-dir \"{_directory}\" is {kind}");
        }

        if (Directory.Exists(_directory) && _disk.List(_directory).FirstOrDefault(IsInTheWay) is { } name)
        {
            string inner = Path.Combine(_directory, name);
            string nextStep = ForeignFiles.HoldsMember(_disk, inner)
                ? $"That is a data directory itself: to restore its member, use --data-dir {inner}"
                : "Move it away, or choose another directory";
            throw new IOException($"data-dir \"{_directory}\" not empty: it holds '{name}'. {nextStep}");
        }
    }

    private bool IsInTheWay(string name) => name == MemberName
        ? !IsEmptyDirectory(Member)
        : name != ForeignFiles.RestoreName && !ForeignFiles.IsUsual(name) && Path.Combine(_directory, name) != _logDirectory;
}
