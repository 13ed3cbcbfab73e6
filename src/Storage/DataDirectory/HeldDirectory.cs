using WebEtcd.Shared.Foundation;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Storage.DataDirectory;

/// <summary>
/// Keeps a running storage in its own files. <c>member</c> and the log's directory are locked and reached through handles, so they may be
/// renamed. Files may also be replaced inside <c>member</c>, so no name changes unless META is still the file that was opened. Thread-safe
/// after <see cref="Open"/>.
/// </summary>
internal sealed class HeldDirectory : IDisposable
{
    private readonly AnchoredDisk _anchored;
    private readonly DirectoryLayout _layout;
    private readonly FailureLatch _latch;
    private IDiskDirectory? _member;
    private IDiskDirectory? _wal;
    private DirectoryLocks? _locks;
    private volatile MetaFile? _meta;

    internal HeldDirectory(IDisk disk, string root, FailureLatch latch, TimeProvider time)
    {
        _anchored = new AnchoredDisk(disk);
        _latch = latch;
        Waits = new OpenWaits(time);
        Disk = new GuardedDisk(new WatchedDisk(_anchored, Waits), RequireOwnMeta);
        _layout = new DirectoryLayout(Disk, root);
    }

    /// <summary>The disk for all files of the directory. Its failures do not set the latch.</summary>
    internal IDisk Disk { get; }

    internal OpenWaits Waits { get; }

    /// <summary>Opens and locks the directories, which must exist.</summary>
    /// <exception cref="StorageException">Another process uses one of them.</exception>
    internal void Open()
    {
        _member = Watch(_layout.Member, _anchored.Hold);
        _wal = Watch(_layout.Wal, _anchored.Hold);
        _locks = new DirectoryLocks(Disk, _layout);

        // The lock files alone would admit a second process after an operator has deleted them.
        Lock(_member, _layout.Member);
        Lock(_wal, _layout.Wal);
    }

    /// <summary>Reads META, and keeps it open until this directory is disposed.</summary>
    internal MetaFile OpenMeta(IDisk latched) => _meta = new MetaFile(latched, _layout.Member);

    /// <summary>
    /// Returns why META is no longer the open file; null if it is, or if that is not known. Another META stops the storage at once. Without
    /// any, the open files may be the last copy of the data, so the storage runs until it must change a file, and a backup is still possible.
    /// </summary>
    internal LostFileException? CheckMeta()
    {
        string path = Path.Combine(_layout.Member, MetaFile.Name);
        switch (_meta?.CompareWithPath())
        {
            case PathMatch.Other:
                var replaced = LostFileException.Replaced(path);
                _latch.Set(replaced);
                return replaced;
            case PathMatch.Missing when _member is { HandlePath: { } handlePath } && IsDisplaced(_member, handlePath):
                return LostFileException.NoHandlePath(_layout.Member);
            case PathMatch.Missing:
                return LocateMember().IsDeleted ? LostFileException.DeletedDirectory(_layout.Member) : LostFileException.Missing(path);
            default:
                return null;
        }
    }

    /// <summary>True if the path of <c>member</c> or of the log is proven to lead elsewhere, or nowhere.</summary>
    internal bool IsDisplaced() => IsDisplaced(_member, _layout.Member) || IsDisplaced(_wal, _layout.Wal);

    internal DirectoryLocation LocateMember() => Locate(_member, _layout.Member);

    internal DirectoryLocation LocateWal() => Locate(_wal, _layout.Wal);

    /// <summary>A path of <c>member</c> for callers that do not use <see cref="Disk"/>.</summary>
    internal string FindMemberPath() => IsDisplaced(_member, _layout.Member) && LocateMember().Path is { } path ? path : _layout.Member;

    public void Dispose()
    {
        _meta?.Dispose();
        _anchored.Dispose();
        _locks?.Dispose();
    }

    private void RequireOwnMeta()
    {
        if (CheckMeta() is { } lost)
        {
            throw lost;
        }
    }

    private void Lock(IDiskDirectory? directory, string path)
    {
        if (directory is not null && !Watch(path, _ => directory.TryLock()))
        {
            throw FileLock.InUse(path);
        }
    }

    private bool IsDisplaced(IDiskDirectory? directory, string path) =>
        directory is not null && Watch(path, directory.CompareWith) is PathMatch.Missing or PathMatch.Other;

    private DirectoryLocation Locate(IDiskDirectory? directory, string path) =>
        directory is null ? new DirectoryLocation(path) : Watch(path, _ => directory.Locate());

    private T Watch<T>(string path, Func<string, T> call)
    {
        using OpenWait wait = Waits.Begin(path);
        return call(path);
    }
}
