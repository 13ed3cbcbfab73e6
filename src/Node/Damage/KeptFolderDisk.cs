using WebEtcd.Shared.Findings;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Damage;

/// <summary>Shows a folder that was set aside at its old path, for reading through an <see cref="OverlayDisk"/>.</summary>
/// <param name="member">The old path.</param>
/// <param name="hasMovedLog">Whether the folder has the files of a --wal-dir. Its link 'wal' then leads to the log of other data.</param>
internal sealed class KeptFolderDisk(IDisk disk, string member, string folder, bool hasMovedLog) : IDisk
{
    private readonly string _log = Path.Combine(member, "wal");

    public static bool IsLogFile(string name) => name.StartsWith(RecoverySteps.LogFilePrefix, StringComparison.Ordinal);

    public IDiskFile OpenToRead(string path) => disk.OpenToRead(Map(path));

    public IDiskFile? TryOpenWithReserve(string path, DiskOpenMode mode, bool holdsWrites = false) => Open(path, mode);

    /// <summary>A path through a handle would not be mapped.</summary>
    public IDiskDirectory? OpenDirectory(string path) => null;

    public bool FileExists(string path) => disk.FileExists(Map(path));

    public bool DirectoryExists(string path) => disk.DirectoryExists(Map(path));

    public IReadOnlyList<string> List(string directory) =>
        directory == _log ? [.. disk.List(Map(directory)).Where(IsLogFile)] : disk.List(Map(directory));

    public long FreeBytes(string path) => disk.FreeBytes(Map(path));

    public IDiskFile Open(string path, DiskOpenMode mode) => throw ReadOnly();

    public IDisposable Lock(string path) => throw ReadOnly();

    public void CreateDirectory(string path) => throw ReadOnly();

    public void Rename(string from, string to) => throw ReadOnly();

    public void Delete(string path) => throw ReadOnly();

    public void DeleteDirectory(string path) => throw ReadOnly();

    public void SyncDirectory(string path) => throw ReadOnly();

    private static bool IsIn(string path, string directory) =>
        path == directory || path.StartsWith(directory + Path.DirectorySeparatorChar, StringComparison.Ordinal);

    private NotSupportedException ReadOnly() => new($"{folder} is opened read-only");

    private string Map(string path) => hasMovedLog && IsIn(path, _log) ? folder + path[_log.Length..]
        : IsIn(path, member) ? folder + path[member.Length..]
        : path;
}
