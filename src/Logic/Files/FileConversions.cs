using WebEtcd.Logic.Values;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Services;

namespace WebEtcd.Logic.Files;

/// <summary>
/// Limits the imports and exports of all pages and of the REST API. Converting a file takes about eight times its size in memory, so only
/// one is converted at a time. Thread-safe.
/// </summary>
public sealed class FileConversions(MemoryBudget budget)
{
    private readonly FairGate _gate = new("imports, exports and bulk operations", static () => 1, TimeProvider.System);
    private long _downloadBytes;

    /// <summary>The largest file at the moment.</summary>
    public int MostBytes => (int)budget.Largest(Ceilings.File);

    /// <summary>
    /// The largest exported text at the moment. It is in memory only once, so it may take all memory for large work. Beside a full pool, it
    /// still gets a quarter of the heap that keys and clients leave. Both exclude the files that are still being sent.
    /// </summary>
    public long MostTextBytes
    {
        get
        {
            long sentBytes = Volatile.Read(ref _downloadBytes) + Math.Max(0, budget.Responses.UsedBytes - budget.Responses.LimitBytes);
            long freeBytes = budget.HeapBytes - Ceilings.PoolOf(budget.HeapBytes) + budget.Clients.LimitBytes - budget.Clients.UsedBytes;
            return Math.Max(0, Math.Max(budget.WorkBytes - sentBytes, (freeBytes - sentBytes) / 4));
        }
    }

    /// <summary>Writes a file for a page, and counts it until it is sent. The REST API counts its files as responses.</summary>
    /// <param name="write">Gets <see cref="MostTextBytes"/>.</param>
    public async Task DownloadAsync(Func<long, byte[]> write, Func<byte[], Task> send, CallContext call)
    {
        ArgumentNullException.ThrowIfNull(send);
        ArgumentNullException.ThrowIfNull(call);
        byte[] content = await RunAsync(
            async () =>
            {
                byte[] written = await ValueThreads.RunAsideAsync(() => write(MostTextBytes), call.Cancellation);
                Interlocked.Add(ref _downloadBytes, written.Length);
                return written;
            },
            call);
        try
        {
            await send(content);
        }
        finally
        {
            Interlocked.Add(ref _downloadBytes, -content.Length);
        }
    }

    /// <summary>Runs a conversion when it is the caller's turn. Its long steps belong in <see cref="ValueThreads.RunAsideAsync"/>.</summary>
    /// <exception cref="Shared.Errors.EtcdException">The call has waited too long.</exception>
    public Task<T> RunAsync<T>(Func<Task<T>> convert, CallContext call) => ValueAdmission.HoldAsync(_gate, convert, call);
}
