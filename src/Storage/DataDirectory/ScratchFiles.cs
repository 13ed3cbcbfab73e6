using WebEtcd.Storage.Disk;

namespace WebEtcd.Storage.DataDirectory;

/// <summary>
/// Creates temporary files that are deleted when they are closed. A failure affects only the caller and does not stop the node, because these files contain
/// nothing that must be durable.
/// </summary>
public sealed class ScratchFiles
{
    internal const string ReserveName = Prefix + "reserve";
    internal const string Prefix = "scratch-";
    private readonly IDisk _disk;
    private readonly string _directory;

    public ScratchFiles(IDisk disk, string directory)
    {
        _disk = disk;
        _directory = directory;
    }

    /// <summary>Returns where the directory is now, if it may have been renamed.</summary>
    internal Func<string>? FindDirectory { get; init; }

    /// <summary>Free bytes in the file system.</summary>
    public long FreeBytes => _disk.FreeBytes(_directory);

    internal static bool IsScratch(string name) => name.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Whether a start deletes this file. Some files of existing directories only have such a name, and stay.</summary>
    internal static bool IsLeftover(string name) =>
        IsScratch(name)
        && name is not (ReserveName or JoinFile.Name or NoteFile.RestoreName or NoteFile.VerificationName or NoteFile.DamageName or NoteFile.AddressesName);

    /// <summary>Returns the path for a file that the caller creates and deletes. After a crash, the next start deletes it.</summary>
    public string NewPath() => Path.Combine(FindDirectory?.Invoke() ?? _directory, NewName());

    /// <summary>Creates an empty file. Its name is deleted at once, so that nothing is left even after a crash.</summary>
    public IDiskFile Create()
    {
        string path = Path.Combine(_directory, NewName());
        IDiskFile file = _disk.Open(path, DiskOpenMode.CreateNew);
        try
        {
            _disk.Delete(path);
            return file;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    private static string NewName() => Prefix + Guid.NewGuid().ToString("N");
}
