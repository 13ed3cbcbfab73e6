using WebEtcd.Shared.Foundation;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Storage.Tests;

public sealed class WatchedBatchTests
{
    [Theory]
    [InlineData(32, true, "0-31")]
    [InlineData(70, true, "0-31 32-63 64-69")]
    [InlineData(70, false, "0-31")]
    public void A_batch_is_read_in_slices_until_one_fails(int count, bool succeeds, string slices)
    {
        using var inner = new BatchFile(succeeds);
        using var file = new WatchedDiskFile(inner, new OpenWaits(TimeProvider.System));
        FileRead[] reads = [.. Enumerable.Range(0, count).Select(i => new FileRead(i, 1, i))];
        Assert.Equal(succeeds, file.TryReadMany(reads, new byte[count]));
        Assert.Equal(slices, string.Join(' ', inner.Slices));
    }

    private sealed class BatchFile(bool succeeds) : IDiskFile
    {
        public List<string> Slices { get; } = [];

        public string Path => "file";

        public long Length => 0;

        public bool TryReadMany(ReadOnlySpan<FileRead> reads, Span<byte> buffer)
        {
            Slices.Add($"{reads[0].Offset}-{reads[^1].Offset}");
            return succeeds;
        }

        public int Read(long offset, Span<byte> buffer) => throw new NotSupportedException();

        public void Write(long offset, ReadOnlySpan<byte> data) => throw new NotSupportedException();

        public void SetLength(long length) => throw new NotSupportedException();

        public void Sync() => throw new NotSupportedException();

        public void Dispose()
        {
        }
    }
}
