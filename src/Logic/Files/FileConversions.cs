using WebEtcd.Shared.Memory;

namespace WebEtcd.Logic.Files;

/// <summary>
/// Limits the imports and exports of all pages and of the REST API. Converting a file takes about eight times its size in memory, so only
/// one is converted at a time. Thread-safe.
/// </summary>
/// <param name="budget">Null outside a node.</param>
public sealed class FileConversions(MemoryBudget? budget = null) : IDisposable
{
    private const int LeastBytes = 1 << 20;

    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>The largest file at the moment. Its conversion may take half of the memory that keys and connections leave.</summary>
    public int MostBytes => budget is null
        ? KeyFile.LargestBytes
        : (int)Math.Min(KeyFile.MostBytesOf(budget.HeapBytes), Math.Max(LeastBytes, budget.FreeBytes / 16));

    /// <summary>Runs a conversion when the earlier ones have ended.</summary>
    public async Task<T> RunAsync<T>(Func<Task<T>> convert, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(convert);
        await _turn.WaitAsync(cancellation);
        try
        {
            return await convert();
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Dispose() => _turn.Dispose();
}
