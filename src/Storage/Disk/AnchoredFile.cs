namespace WebEtcd.Storage.Disk;

/// <summary>A file of an <see cref="AnchoredDisk"/>. Its errors name the original path instead of the handle.</summary>
internal sealed class AnchoredFile(AnchoredDisk disk, string path, IDiskFile inner) : IDiskFile
{
    public string Path => path;

    public long Length => Call(0, static (file, _) => file.Length);

    public PathMatch CompareWithPath() => disk.Call(path, _ => inner.CompareWithPath());

    public int Read(long offset, Span<byte> buffer)
    {
        try
        {
            return inner.Read(offset, buffer);
        }
        catch (Exception error) when (disk.WithOriginalPaths(error) is { } renamed)
        {
            throw renamed;
        }
    }

    public void Write(long offset, ReadOnlySpan<byte> data)
    {
        try
        {
            inner.Write(offset, data);
        }
        catch (Exception error) when (disk.WithOriginalPaths(error) is { } renamed)
        {
            throw renamed;
        }
    }

    public bool TryWrite(long offset, ReadOnlySpan<byte> data)
    {
        Write(offset, data);
        return true;
    }

    public bool TryWriteWithReserve(long offset, ReadOnlySpan<byte> data) => TryWrite(offset, data);

    public bool IsMissingInCache(long offset, int length) => inner.IsMissingInCache(offset, length);

    public bool TryReadUncached(long offset, Span<byte> buffer) => inner.TryReadUncached(offset, buffer);

    public bool TryReadMany(ReadOnlySpan<FileRead> reads, Span<byte> buffer) => inner.TryReadMany(reads, buffer);

    public void SetLength(long length) => Run(length, static (file, length) => file.SetLength(length));

    public void Allocate(long length) => Run(length, static (file, length) => file.Allocate(length));

    public bool TryFree(long offset, long length) =>
        Call((offset, length), static (file, range) => file.TryFree(range.offset, range.length));

    public void Sync() => Run(0, static (file, _) => file.Sync());

    public void StartWriting(long offset, long length) => inner.StartWriting(offset, length);

    public void WaitForWriting(long offset, long length) =>
        Run((offset, length), static (file, range) => file.WaitForWriting(range.offset, range.length));

    public void DropCache() => inner.DropCache();

    public void Dispose() => inner.Dispose();

    /// <summary>Takes the arguments separately, so that a sync of the log allocates nothing.</summary>
    private TResult Call<TArguments, TResult>(TArguments arguments, Func<IDiskFile, TArguments, TResult> call)
    {
        try
        {
            return call(inner, arguments);
        }
        catch (Exception error) when (disk.WithOriginalPaths(error) is { } renamed)
        {
            throw renamed;
        }
    }

    private void Run<TArguments>(TArguments arguments, Action<IDiskFile, TArguments> call)
    {
        try
        {
            call(inner, arguments);
        }
        catch (Exception error) when (disk.WithOriginalPaths(error) is { } renamed)
        {
            throw renamed;
        }
    }
}
