namespace WebEtcd.Node.Backups;

/// <summary>A stream that is read once, asynchronously, from its beginning to its end.</summary>
internal abstract class ForwardStream : Stream
{
    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public abstract override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default);

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Flush()
    {
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
}

/// <summary>Gives up a backup that a client uploads too slowly. Does not own that stream.</summary>
internal sealed class TimedUpload(Stream upload, TimeProvider time) : ForwardStream
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(1);

    /// <summary>A local file needs no timeout, and a download from a bucket has its own.</summary>
    public static Stream Limit(Stream stored, TimeProvider time) =>
        stored is FileStream or S3Download || stored.CanSeek ? stored : new TimedUpload(stored, time);

    /// <exception cref="IOException">The data did not arrive in time.</exception>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        using var timeout = new CancellationTokenSource(MaxWait, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            return await StoredBytes.ReadAsync(upload, buffer, either.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new IOException(
                $"The backup could not be read completely: {buffer.Length} bytes did not arrive within {MaxWait.TotalSeconds:0} s.");
        }
    }
}

internal static class StoredBytes
{
    /// <summary>Fills the buffer; returns fewer bytes only where the file ends.</summary>
    public static ValueTask<int> ReadAsync(Stream stored, Memory<byte> buffer, CancellationToken cancellation) =>
        stored.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, cancellation);
}
