using WebEtcd.Node.Backups;
using WebEtcd.Shared.Foundation;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Testing;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Node.Tests.Backups;

[Trait(Gate.Trait, Gate.Only)]
public sealed class BackupPipeTests : IDisposable
{
    private const int ChunkBytes = 32 << 10;

    private readonly byte[] _backup = new byte[6 << 20];
    private readonly SimulatedDisk _disk = new();
    private readonly RacingClock _clock = new();
    private readonly BackupPipe _pipe;
    private bool _isCompactionWaiting;

    public BackupPipeTests()
    {
        new Random(1).NextBytes(_backup);
        _pipe = new BackupPipe(_backup.Length, new ScratchFiles(_disk, "/"), () => _isCompactionWaiting, _clock);
    }

    public void Dispose() => _pipe.Dispose();

    [Fact]
    public async Task A_slow_client_that_delays_nothing_needs_no_disk()
    {
        Task writing = WriteAsync();
        await Patience.UntilAsync(() => _clock.Elapsed > 4 * BackupPipe.MaxDelayWithoutSpace);
        Assert.False(writing.IsCompleted);
        Assert.Equal(_backup, await ReadAsync());
        await writing;
        Assert.Equal(0, _disk.Operations);
    }

    [Fact]
    public async Task A_slow_client_that_delays_a_compaction_gets_the_rest_from_disk()
    {
        _isCompactionWaiting = true;
        await WriteAsync();
        Assert.Equal(_backup, await ReadAsync());
    }

    [Fact]
    public async Task A_flipped_bit_in_the_rest_on_disk_fails_the_backup()
    {
        _isCompactionWaiting = true;
        await WriteAsync();
        _disk.FlipsNextRead = true;
        Assert.Contains("is damaged", (await Assert.ThrowsAsync<IOException>(ReadAsync)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_client_goes_on_reading_while_the_rest_is_written_to_disk()
    {
        const int Half = 3 << 20;
        _isCompactionWaiting = true;
        _pipe.Write(_backup.AsSpan(0, Half), TestContext.Current.CancellationToken);
        await _pipe.ReadAsync(new byte[Half], TestContext.Current.CancellationToken);
        byte[] next = new byte[1];
        Task reading = _pipe.ReadAsync(next, TestContext.Current.CancellationToken).AsTask();
        int written = Half;
        await Patience.UntilAsync(() =>
        {
            _pipe.Write(_backup.AsSpan(written++, 1), TestContext.Current.CancellationToken);
            return reading.IsCompleted;
        });

        _pipe.Write(_backup.AsSpan(written), TestContext.Current.CancellationToken);
        _pipe.Complete(error: null);
        byte[] rest = new byte[Half - 1];
        await _pipe.ReadAsync(rest, TestContext.Current.CancellationToken);
        Assert.Equal(_backup[Half..], (byte[])[.. next, .. rest]);
    }

    [Fact]
    public async Task Without_disk_space_a_stalled_client_loses_its_backup_to_a_compaction()
    {
        (_isCompactionWaiting, _disk.Capacity) = (true, StoredBackup.SpareBytes);
        await WriteAsync();
        Assert.Contains("the client has delayed a compaction for 5 minutes", (await Assert.ThrowsAsync<IOException>(ReadAsync)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_backup_that_ends_early_is_an_error()
    {
        _pipe.Write(_backup.AsSpan(0, 100), TestContext.Current.CancellationToken);
        _pipe.Complete(error: null);
        await Assert.ThrowsAsync<EndOfStreamException>(ReadAsync);
    }

    private Task WriteAsync() => LongWork.RunAsync(() => _pipe.Complete(Record.Exception(() =>
    {
        // Not a multiple of the reader's chunks, so that one of these lies partly in the file.
        foreach (byte[] part in _backup.Chunk(300_001))
        {
            _pipe.Write(part, TestContext.Current.CancellationToken);
        }
    })));

    private async Task<byte[]> ReadAsync()
    {
        using var received = new MemoryStream();
        byte[] chunk = new byte[ChunkBytes];
        while (received.Length < _backup.Length)
        {
            await _pipe.ReadAsync(chunk, TestContext.Current.CancellationToken);
            received.Write(chunk);
        }

        return received.ToArray();
    }

    /// <summary>Half a minute passes each time that it is read.</summary>
    private sealed class RacingClock : TimeProvider
    {
        private long _seconds;

        public TimeSpan Elapsed => TimeSpan.FromSeconds(Interlocked.Read(ref _seconds));

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Interlocked.Add(ref _seconds, 30);
    }
}
