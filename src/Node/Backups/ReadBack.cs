namespace WebEtcd.Node.Backups;

/// <summary>A file was read, and has other content than was written.</summary>
internal class WrongContentException(string message, Exception? inner = null) : IOException(message, inner);

/// <summary>A file was uploaded, but could not be read back. It stays, and may be intact.</summary>
internal sealed class UnreadFileException(string address, Exception inner)
    : IOException($"{address} was uploaded, but cannot be read back: {inner.Message}", inner)
{
    /// <summary>Whether the bucket does not show the file yet. Some stores need seconds for that.</summary>
    public bool IsLate => InnerException is FileNotFoundException;
}

/// <summary>
/// Verifies the files of a bucket. Such a file is visible before it is read back, and another member may already build on it.
/// So it is deleted only if two reads show wrong content.
/// </summary>
internal static class ReadBack
{
    /// <summary>A confirmed upload that is still missing after this time is lost.</summary>
    public static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(30);

    /// <summary>Uploads a file, reads it back, and deletes it if it is wrong.</summary>
    /// <param name="check">See <see cref="IBackupPlace.SaveAsync"/>.</param>
    public static async Task PublishAsync(
        IBackupPlace place, string name, Func<Task> upload, Func<Stream, Task>? check, CancellationToken cancellation)
    {
        await upload();
        try
        {
            await (check is null ? Task.CompletedTask : VerifyAsync(place, name, check, cancellation));
        }
        catch (IOException error) when (error is not WrongContentException)
        {
            throw new UnreadFileException(place.AddressOf(name), error);
        }
    }

    /// <summary>Reads a file whose saving has failed.</summary>
    /// <returns>True if it is intact, false if it is wrong or does not exist, and null if the bucket does not say whether it exists.</returns>
    /// <param name="sinceUpload">The time since the bucket has confirmed the upload; null if it has not.</param>
    /// <exception cref="IOException">It still cannot be read.</exception>
    public static async Task<bool?> RetryAsync(
        IBackupPlace place, string name, TimeSpan? sinceUpload, Func<Stream, Task> check, CancellationToken cancellation)
    {
        try
        {
            await VerifyAsync(place, name, check, cancellation);
            return true;
        }
        catch (FileNotFoundException error) when (sinceUpload < MaxDelay)
        {
            throw new UnreadFileException(place.AddressOf(name), error);
        }
        catch (IOException error) when (error is WrongContentException or FileNotFoundException)
        {
            return false;
        }
        catch (IOException error) when (sinceUpload is null && PlaceErrors.IsRefusal(error))
        {
            // S3 gives this answer for a missing file if the credentials may not list.
            return null;
        }
    }

    private static async Task VerifyAsync(IBackupPlace place, string name, Func<Stream, Task> check, CancellationToken cancellation)
    {
        try
        {
            await ReadAsync();
            return;
        }
        catch (WrongContentException)
        {
            // The download may have been wrong, and not the file.
        }

        try
        {
            await ReadAsync();
        }
        catch (WrongContentException)
        {
            await DiscardAsync(place, name, cancellation);
            throw;
        }

        async Task ReadAsync()
        {
            await using Stream stored = await place.OpenAsync(name, cancellation);
            await check(stored);
        }
    }

    private static async Task DiscardAsync(IBackupPlace place, string name, CancellationToken cancellation)
    {
        try
        {
            await place.DeleteAsync(name, cancellation);
        }
        catch (IOException)
        {
            // The caller reports the wrong content.
        }
    }
}
