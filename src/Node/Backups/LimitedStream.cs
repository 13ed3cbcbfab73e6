namespace WebEtcd.Node.Backups;

/// <summary>Reads a seekable stream until a number of bytes is used up. Does not own that stream.</summary>
/// <param name="refusal">The message of the <see cref="IOException"/> for a read beyond the limit.</param>
internal sealed class LimitedStream(Stream inner, string refusal) : Stream
{
    public long RemainingBytes { get; set; }

    public override bool CanRead => true;

    public override bool CanSeek => true;

    public override bool CanWrite => false;

    public override long Length => inner.Length;

    public override long Position
    {
        get => inner.Position;
        set => inner.Position = value;
    }

    public override int Read(byte[] buffer, int offset, int count) => Take(inner.Read(buffer, offset, count));

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        Take(await inner.ReadAsync(buffer, cancellationToken));

    public override long Seek(long offset, SeekOrigin origin) => inner.Seek(offset, origin);

    public override void Flush()
    {
    }

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    private int Take(int bytes)
    {
        RemainingBytes -= bytes;
        return RemainingBytes >= 0 ? bytes : throw new IOException(refusal);
    }
}
