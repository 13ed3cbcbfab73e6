using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Google.Protobuf;
using WebEtcd.Node.Backups;
using WebEtcd.Node.StateWorkers;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Protos;
using WebEtcd.Storage.Bolt;
using WebEtcd.Storage.Checkpoints;

namespace WebEtcd.Node.Services.Members;

/// <summary>
/// Streams a backup as etcd does: the bytes of its database file, then their SHA-256. The state is captured between two entries. Another thread writes the file while it is
/// sent, and reads and writes continue. Only the deletion of compacted records waits for that thread.
/// </summary>
internal sealed class BackupStream(StateCapture capture, CompactionWorker compaction, NodeStorage storage, TimeProvider time)
{
    private const int ChunkBytes = 32 * 1024;
    private static readonly SemaphoreSlim ConcurrentBackups = new(2);

    public IAsyncEnumerable<SnapshotResponse> ReadAsync(CancellationToken cancellation) => ReadAsync(captured: null, cancellation);

    /// <param name="captured">Receives the state that the backup contains, before the first response.</param>
    public async IAsyncEnumerable<SnapshotResponse> ReadAsync(Action<CapturedState>? captured, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await ConcurrentBackups.WaitAsync(cancellation);
        try
        {
            using IDisposable compactionHold = await compaction.HoldAsync(cancellation);
            CapturedState state = await capture.CaptureAsync().WaitAsync(cancellation);
            captured?.Invoke(state);
            BackupWriter backup = await LongWork.RunAsync(() => new BackupWriter(state.Tables, state.History), cancellation);
            await foreach (SnapshotResponse response in SendAsync(backup, compactionHold, cancellation))
            {
                yield return response;
            }
        }
        finally
        {
            ConcurrentBackups.Release();
        }
    }

    private async IAsyncEnumerable<SnapshotResponse> SendAsync(BackupWriter backup, IDisposable compactionHold, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var pipe = new BackupPipe(backup.Length, storage.Scratch, () => compaction.IsRunRequested, time);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task writing = LongWork.RunAsync(() => Write(backup, pipe, compactionHold, stop.Token));
        try
        {
            for (long remainingBytes = backup.Length; remainingBytes > 0;)
            {
                byte[] chunk = await ReadChunkAsync(pipe, (int)Math.Min(ChunkBytes, remainingBytes), cancellation);
                hash.AppendData(chunk);
                remainingBytes -= chunk.Length;
                yield return new SnapshotResponse { RemainingBytes = (ulong)remainingBytes, Blob = UnsafeByteOperations.UnsafeWrap(chunk) };
            }

            yield return new SnapshotResponse { Blob = UnsafeByteOperations.UnsafeWrap(hash.GetHashAndReset()) };
        }
        finally
        {
            await stop.CancelAsync();
            await writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static void Write(BackupWriter backup, BackupPipe pipe, IDisposable compactionHold, CancellationToken cancellation)
    {
        try
        {
            backup.Write(bytes => pipe.Write(bytes, cancellation));
            pipe.Complete(error: null);
        }
        catch (Exception error)
        {
            pipe.Complete(error);
            throw;
        }
        finally
        {
            compactionHold.Dispose();
        }
    }

    private static async ValueTask<byte[]> ReadChunkAsync(BackupPipe pipe, int length, CancellationToken cancellation)
    {
        try
        {
            byte[] chunk = GC.AllocateUninitializedArray<byte>(length);
            await pipe.ReadAsync(chunk, cancellation);
            return chunk;
        }
        catch (IOException error)
        {
            throw new EtcdException(StatusCode.Internal, $"etcdserver: cannot write a snapshot: {error.Message}");
        }
    }
}
