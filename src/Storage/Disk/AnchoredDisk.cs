namespace WebEtcd.Storage.Disk;

/// <summary>
/// Reaches the files of some directories through open handles of these directories. So a path keeps its meaning when an operator renames or
/// replaces a directory, or changes a link. Callers and error messages see only the original paths. Other paths, and all paths on a disk
/// without such handles, are passed on as they are.
/// </summary>
internal sealed class AnchoredDisk(IDisk inner) : IDisk, IDisposable
{
    private const int NoSuchFile = 2; // ENOENT
    private const int NotADirectory = 20; // ENOTDIR

    /// <summary>A directory comes before the directory that contains it.</summary>
    private volatile Anchor[] _anchors = [];

    /// <summary>Holds a directory open until this disk is disposed. Call it for a parent first. Returns null if the disk has no handles.</summary>
    public IDiskDirectory? Hold(string path)
    {
        IDiskDirectory? directory = Call(path, inner.OpenDirectory);
        if (directory is not null)
        {
            _anchors = [new Anchor(path, directory), .. _anchors];
        }

        return directory;
    }

    public IDiskFile Open(string path, DiskOpenMode mode) => Wrap(path, Call(path, mapped => inner.Open(mapped, mode)));

    public IDiskFile OpenToRead(string path) => Wrap(path, Call(path, inner.OpenToRead));

    public IDiskFile? TryOpenWithReserve(string path, DiskOpenMode mode, bool holdsWrites = false) => Open(path, mode);

    /// <summary>Gives out no handles, because this disk owns them; see <see cref="Hold"/>.</summary>
    public IDiskDirectory? OpenDirectory(string path) => null;

    public bool FileExists(string path) => Call(path, inner.FileExists);

    public bool DirectoryExists(string path) => Call(path, inner.DirectoryExists);

    public IReadOnlyList<string> List(string directory) => Call(directory, inner.List);

    public void CreateDirectory(string path) => Run(path, inner.CreateDirectory);

    public void Rename(string from, string to) => Run(from, source => Run(to, target => inner.Rename(source, target)));

    public void Delete(string path) => Run(path, inner.Delete);

    public void DeleteDirectory(string path) => Run(path, inner.DeleteDirectory);

    public void SyncDirectory(string path)
    {
        try
        {
            Run(path, inner.SyncDirectory);
        }
        catch (IOException error) when (error.HResult is NoSuchFile or NotADirectory && IsParentOfAnchor(path))
        {
            // The parent was renamed, and its old name leads to none of the data.
        }
    }

    public IDisposable Lock(string path) => Call(path, inner.Lock);

    public long FreeBytes(string path) => Call(path, inner.FreeBytes);

    /// <summary>Closes the directories. Later calls for their files throw an <see cref="IOException"/>.</summary>
    public void Dispose() => Array.ForEach(_anchors, anchor => anchor.Directory.Dispose());

    /// <summary>Calls the inner disk with the path through the handle, which stays open meanwhile.</summary>
    internal T Call<T>(string path, Func<string, T> call)
    {
        if (FindAnchor(path) is not { } anchor)
        {
            return call(path);
        }

        anchor.Directory.Enter();
        try
        {
            return call(anchor.Directory.HandlePath + path[anchor.Path.Length..]);
        }
        catch (Exception error) when (WithOriginalPaths(error) is { } renamed)
        {
            throw renamed;
        }
        finally
        {
            anchor.Directory.Exit();
        }
    }

    /// <summary>A copy of an error, with its type and code, that names the original paths; null if the error names no handle.</summary>
    internal Exception? WithOriginalPaths(Exception error)
    {
        string message = WithOriginalPaths(error.Message);
        if (message == error.Message)
        {
            return null;
        }

        Exception renamed = error switch
        {
            StorageException { Path: { } path } storage => storage.At(WithOriginalPaths(path)),
            FileNotFoundException missing => new FileNotFoundException(message, WithOriginalPaths(missing.FileName ?? "")),
            DirectoryNotFoundException => new DirectoryNotFoundException(message),
            DriveNotFoundException => new DriveNotFoundException(message),
            PathTooLongException => new PathTooLongException(message),
            UnauthorizedAccessException => new UnauthorizedAccessException(message, error.InnerException),
            _ => new IOException(message, error.InnerException),
        };
        renamed.HResult = error.HResult;
        return renamed;
    }

    private static bool IsIn(string path, string directory) =>
        path.StartsWith(directory, StringComparison.Ordinal) && (path.Length == directory.Length || path[directory.Length] == '/');

    /// <summary>The longer path is replaced first, because the path of descriptor 5 is a prefix of the path of descriptor 57.</summary>
    private string WithOriginalPaths(string text) => _anchors
        .Where(anchor => anchor.IsUsable)
        .OrderByDescending(anchor => anchor.Directory.HandlePath!.Length)
        .Aggregate(text, (result, anchor) => result.Replace(anchor.Directory.HandlePath!, anchor.Path, StringComparison.Ordinal));

    private void Run(string path, Action<string> call) => Call(path, mapped =>
    {
        call(mapped);
        return true;
    });

    private Anchor? FindAnchor(string path) => Array.Find(_anchors, anchor => anchor.IsUsable && IsIn(path, anchor.Path));

    private bool IsParentOfAnchor(string path) =>
        FindAnchor(path) is null && _anchors.Any(anchor => anchor.IsUsable && IsIn(anchor.Path, path));

    private IDiskFile Wrap(string path, IDiskFile file) => FindAnchor(path) is null ? file : new AnchoredFile(this, path, file);

    private sealed record Anchor(string Path, IDiskDirectory Directory)
    {
        public bool IsUsable => Directory.HandlePath is not null;
    }
}
