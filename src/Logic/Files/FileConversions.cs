using WebEtcd.Logic.Work;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Services;

namespace WebEtcd.Logic.Files;

/// <summary>Admits the imports, exports and plans of all pages and of the REST API, and gives them their limits. Thread-safe.</summary>
public sealed class FileConversions(Ledger ledger)
{
    private long _downloadBytes;

    /// <summary>The largest file at the moment. Read it within <see cref="RunAsync"/>, because a small grant lowers it.</summary>
    public int MostBytes =>
        (int)(Grant.Current is { CanGrow: true } small ? small.Bytes / Ceilings.File.Copies : ledger.Memory.Largest(Ceilings.File));

    internal Ledger Ledger => ledger;

    /// <summary>
    /// The largest exported text at the moment. It is in memory only once, so it may take all memory for large work. Beside a full pool, it
    /// still gets a quarter of the heap that keys and clients leave. Both exclude the files that are still being sent.
    /// </summary>
    public long MostTextBytes
    {
        get
        {
            if (Grant.Current is { CanGrow: true } small)
            {
                return small.Bytes / 2;
            }

            MemoryBudget budget = ledger.Memory;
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
                byte[] written = await ledger.Threads.RunLongAsync(() => write(MostTextBytes), call.Cancellation);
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

    /// <summary>Runs a conversion with a grant. Its long steps belong in <see cref="WorkThreads.RunLongAsync"/>.</summary>
    /// <param name="convert">If it is refused under the limits of a small grant, it is repeated with the largest one.</param>
    /// <exception cref="EtcdException">The call has waited too long.</exception>
    public Task<T> RunAsync<T>(Func<Task<T>> convert, CallContext call) => ledger.RunAsync(
        WorkKind.File,
        async () =>
        {
            try
            {
                return await convert();
            }
            catch (Exception error) when (Grant.Current is { CanGrow: true }
                && error is InvalidDataException or EtcdException { Error.Code: StatusCode.InvalidArgument })
            {
                throw new GrantTooSmallException();
            }
        },
        call);

    /// <summary>Call it within <see cref="RunAsync"/>.</summary>
    /// <exception cref="InvalidDataException">The file cannot be read.</exception>
    internal Task<KeyFile> ParseAsync(string fileName, byte[] content, CallContext call)
    {
        // The file exists as bytes and as text before any limit applies.
        Grant.Expect(content.Length * (1L + sizeof(char)));
        return ledger.Threads.RunLongAsync(() => KeyFiles.Read(fileName, content, MostBytes), call.Cancellation);
    }
}
