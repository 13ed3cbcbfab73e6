using WebEtcd.Shared.Memory;

namespace WebEtcd.Logic.Files;

/// <summary>
/// Limits the imports and exports of all pages and of the REST API. Converting a file takes about eight times its size in memory, so only
/// one is converted at a time. Thread-safe.
/// </summary>
public sealed class FileConversions(MemoryBudget budget) : IDisposable
{
    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>The largest file at the moment.</summary>
    public int MostBytes => (int)budget.Largest(Ceilings.File);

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
