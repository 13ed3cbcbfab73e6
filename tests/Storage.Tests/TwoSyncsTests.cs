using WebEtcd.Storage.Disk;
using WebEtcd.Testing;

namespace WebEtcd.Storage.Tests;

/// <summary>The writer of a log and the thread that preallocates it sync the same file. The operating system reports a failure to only one of them.</summary>
public sealed class TwoSyncsTests
{
    [Fact]
    public void A_sync_beside_one_that_fails_vouches_for_nothing()
    {
        using var disk = new FailingOnce();
        var latch = new FailureLatch(_ => { });
        using var file = new LatchedDiskFile(disk, latch);
        Exception? preparers = null;
        Exception? writers = null;
        var preparer = new Thread(() => preparers = Record.Exception(file.Sync));
        var writer = new Thread(() => writers = Record.Exception(file.Sync));
        preparer.Start();
        Assert.True(disk.IsSyncing.Wait(Patience.Long));
        writer.Start();
        Assert.True(SpinWait.SpinUntil(() => writer.ThreadState.HasFlag(ThreadState.WaitSleepJoin) || !writer.IsAlive, Patience.Long));
        disk.MayFail.Set();
        preparer.Join();
        writer.Join();
        Assert.IsType<StorageException>(preparers);
        Assert.IsType<StorageException>(writers);
    }

    private sealed class FailingOnce : IDiskFile
    {
        private int _syncs;

        internal ManualResetEventSlim IsSyncing { get; } = new();

        internal ManualResetEventSlim MayFail { get; } = new();

        public string Path => "/data/log";

        public long Length => 0;

        public int Read(long offset, Span<byte> buffer) => 0;

        public void Write(long offset, ReadOnlySpan<byte> data)
        {
        }

        public void SetLength(long length)
        {
        }

        public void Sync()
        {
            if (Interlocked.Increment(ref _syncs) == 1)
            {
                IsSyncing.Set();
                MayFail.Wait();
                throw new IOException("input/output error");
            }
        }

        public void Dispose()
        {
            IsSyncing.Dispose();
            MayFail.Dispose();
        }
    }
}
