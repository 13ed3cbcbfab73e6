using WebEtcd.Node.Backups;

namespace WebEtcd.Node.Tests.Backups.Verdicts;

/// <summary>A backup location whose reads fail as a test says.</summary>
/// <param name="open">Gets the address and the content of a file, and returns what the reader gets.</param>
internal sealed class FaultyPlace(IBackupPlace inner, Func<string, Stream, Stream> open) : IBackupPlace
{
    public bool RepeatsReads { get; init; }

    public Predicate<string> IsUnlistable { get; init; } = _ => false;

    public string Address => inner.Address;

    public static Stream Fail(Stream content, Exception error)
    {
        content.Dispose();
        throw error;
    }

    /// <summary>Fails shortly before the end, after the reader has got all earlier parts.</summary>
    public static Stream Break(Stream content) => new BreakingStream(content, content.Length - 1);

    /// <summary>Like <see cref="Break(Stream)"/>, while the file has another content.</summary>
    public static Stream Break(Stream content, byte[] instead)
    {
        content.Dispose();
        return Break(new MemoryStream(instead));
    }

    public string AddressOf(string name) => inner.AddressOf(name);

    public IBackupPlace Inner(string name) => new FaultyPlace(inner.Inner(name), open) { RepeatsReads = RepeatsReads, IsUnlistable = IsUnlistable };

    public Task<IReadOnlyList<StoredFile>> ListAsync(CancellationToken cancellation) =>
        IsUnlistable(Address) ? throw new IOException("the store answers 500") : inner.ListAsync(cancellation);

    public async Task<Stream> OpenAsync(string name, CancellationToken cancellation) => open(AddressOf(name), await inner.OpenAsync(name, cancellation));

    public Task SaveAsync(string name, IAsyncEnumerable<ReadOnlyMemory<byte>> content, Func<Stream, Task>? check, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public Task DeleteAsync(string name, CancellationToken cancellation) => throw new NotSupportedException();

    public Task DeleteAllAsync(IReadOnlyList<string> names, CancellationToken cancellation) => throw new NotSupportedException();

    public Task DeleteUnfinishedAsync(Predicate<string> isOwnFile, CancellationToken cancellation) => throw new NotSupportedException();

    private sealed class BreakingStream(Stream content, long breakAt) : ForwardStream
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            content.Position < breakAt
                ? content.ReadAsync(buffer[..(int)Math.Min(buffer.Length, breakAt - content.Position)], cancellationToken)
                : throw new IOException("the connection broke");

        protected override void Dispose(bool disposing)
        {
            content.Dispose();
            base.Dispose(disposing);
        }
    }
}
