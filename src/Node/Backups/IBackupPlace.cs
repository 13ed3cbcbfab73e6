namespace WebEtcd.Node.Backups;

/// <summary>A directory or bucket for backups. Errors are <see cref="IOException"/> or <see cref="UnauthorizedAccessException"/>, without secrets in their messages.</summary>
internal interface IBackupPlace
{
    /// <summary>The path of the directory, or the s3:// address of the folder, for messages.</summary>
    string Address { get; }

    /// <summary>Whether a read that fails has already been repeated.</summary>
    bool RepeatsReads { get; }

    string AddressOf(string name);

    /// <summary>A folder in this place. <see cref="ListAsync"/> does not show its files.</summary>
    IBackupPlace Inner(string name);

    /// <summary>
    /// This place, for downloads whose failure would end a command: they outlast a restart of the storage service. All other readers
    /// report an unread file at once, or try it again by themselves.
    /// </summary>
    /// <param name="remark">Gets one line before the first pause.</param>
    IBackupPlace WithPauses(Action<string> remark) => this;

    /// <summary>Lists the finished files, in any order, without the side files of macOS. A missing directory has no files.</summary>
    Task<IReadOnlyList<StoredFile>> ListAsync(CancellationToken cancellation);

    /// <summary>
    /// Stores a file and verifies it. <see cref="ListAsync"/> never returns an incomplete file. A file that is not valid is deleted.
    /// After any other failure a directory lacks the file too, while a bucket may have it (<see cref="ReadBack"/>).
    /// </summary>
    /// <param name="content">The parts of the file. Each part is written before the next part is requested.</param>
    /// <param name="check">Reads the stored file, and throws <see cref="WrongContentException"/> if it is not valid; null for no check.</param>
    Task SaveAsync(string name, IAsyncEnumerable<ReadOnlyMemory<byte>> content, Func<Stream, Task>? check, CancellationToken cancellation);

    Task<Stream> OpenAsync(string name, CancellationToken cancellation);

    /// <summary>Does nothing if the file does not exist.</summary>
    Task DeleteAsync(string name, CancellationToken cancellation);

    /// <summary>Deletes many files in their order, with as few requests as the place allows.</summary>
    Task DeleteAllAsync(IReadOnlyList<string> names, CancellationToken cancellation);

    /// <summary>Deletes the unfinished files that a crash has left.</summary>
    /// <param name="isOwnFile">Decides by the name of the finished file whether to delete its unfinished file.</param>
    Task DeleteUnfinishedAsync(Predicate<string> isOwnFile, CancellationToken cancellation);
}

internal static class PlaceErrors
{
    /// <summary>Whether the place works, but refuses a file: it belongs to another user, or is archived. A retry does not help.</summary>
    public static bool IsRefusal(Exception error) => error is UnauthorizedAccessException or IOException { InnerException: UnauthorizedAccessException };
}

/// <param name="Name">The file name, without the address of the directory or bucket.</param>
internal sealed record StoredFile(string Name, long Bytes, DateTimeOffset ChangedAt);
