namespace WebEtcd.Storage.Disk;

/// <summary>Runs a check before a file or directory is created, renamed or deleted.</summary>
/// <param name="check">Throws an <see cref="IOException"/> to refuse the change.</param>
internal sealed class GuardedDisk(IDisk inner, Action check) : IDisk
{
    public IDiskFile Open(string path, DiskOpenMode mode)
    {
        if (mode != DiskOpenMode.Existing)
        {
            check();
        }

        return inner.Open(path, mode);
    }

    public IDiskFile OpenToRead(string path) => inner.OpenToRead(path);

    public IDiskFile? TryOpenWithReserve(string path, DiskOpenMode mode, bool holdsWrites = false) => Open(path, mode);

    /// <summary>Directories are held by the <see cref="AnchoredDisk"/>, which lies below this disk.</summary>
    public IDiskDirectory? OpenDirectory(string path) => null;

    public bool FileExists(string path) => inner.FileExists(path);

    public bool DirectoryExists(string path) => inner.DirectoryExists(path);

    public IReadOnlyList<string> List(string directory) => inner.List(directory);

    public void CreateDirectory(string path)
    {
        check();
        inner.CreateDirectory(path);
    }

    public void Rename(string from, string to)
    {
        check();
        inner.Rename(from, to);
    }

    public void Delete(string path)
    {
        check();
        inner.Delete(path);
    }

    public void DeleteDirectory(string path)
    {
        check();
        inner.DeleteDirectory(path);
    }

    public void SyncDirectory(string path) => inner.SyncDirectory(path);

    public IDisposable Lock(string path) => inner.Lock(path);

    public long FreeBytes(string path) => inner.FreeBytes(path);
}
