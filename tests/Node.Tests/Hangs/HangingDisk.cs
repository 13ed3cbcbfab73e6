using System.Collections.Concurrent;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Tests.Hangs;

/// <summary>The machine's disk, on which every call for some paths hangs until the test resumes it.</summary>
internal sealed class HangingDisk : IDisk
{
    private readonly PhysicalDisk _inner = new();
    private readonly TaskCompletionSource _resumed = new();
    private volatile string? _prefix;

    public ConcurrentQueue<string> AwaitedPaths { get; } = new();

    public void Hang(string prefix) => _prefix = prefix;

    public void Resume() => _resumed.TrySetResult();

    /// <summary>Returns the path when the disk answers for it.</summary>
    public string Await(string path)
    {
        if (_prefix is { } prefix && path.StartsWith(prefix, StringComparison.Ordinal))
        {
            AwaitedPaths.Enqueue(path);
            _resumed.Task.Wait();
        }

        return path;
    }

    public IDiskFile Open(string path, DiskOpenMode mode) => new HangingFile(_inner.Open(Await(path), mode), this);

    public bool FileExists(string path) => _inner.FileExists(Await(path));

    public bool DirectoryExists(string path) => _inner.DirectoryExists(Await(path));

    public IReadOnlyList<string> List(string directory) => _inner.List(Await(directory));

    public void CreateDirectory(string path) => _inner.CreateDirectory(Await(path));

    public void Rename(string from, string to) => _inner.Rename(Await(from), to);

    public void Delete(string path) => _inner.Delete(Await(path));

    public void DeleteDirectory(string path) => _inner.DeleteDirectory(Await(path));

    public void SyncDirectory(string path) => _inner.SyncDirectory(Await(path));

    public IDisposable Lock(string path) => _inner.Lock(Await(path));

    public long FreeBytes(string path) => _inner.FreeBytes(Await(path));

    private sealed class HangingFile(IDiskFile inner, HangingDisk disk) : IDiskFile
    {
        public string Path => inner.Path;

        public long Length => Await().Length;

        public int Read(long offset, Span<byte> buffer) => Await().Read(offset, buffer);

        public void Write(long offset, ReadOnlySpan<byte> data) => Await().Write(offset, data);

        public void SetLength(long length) => Await().SetLength(length);

        public void Sync() => Await().Sync();

        public void Dispose() => inner.Dispose();

        private IDiskFile Await()
        {
            disk.Await(Path);
            return inner;
        }
    }
}

/// <summary>The system's clocks and timers. The test can let both clocks skip ahead.</summary>
internal sealed class SkippingTime : TimeProvider
{
    private long _skippedSeconds;

    public override long GetTimestamp() => base.GetTimestamp() + (Interlocked.Read(ref _skippedSeconds) * TimestampFrequency);

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddSeconds(Interlocked.Read(ref _skippedSeconds));

    public void Skip(TimeSpan time) => Interlocked.Add(ref _skippedSeconds, (long)time.TotalSeconds);
}
