using System.Collections.Concurrent;

namespace WebEtcd.Node.Security;

/// <summary>Lets simultaneous callers with the same key share one check. It holds at most one entry per open call.</summary>
internal sealed class SharedChecks
{
    /// <summary>The result is null if the check has failed or its caller has cancelled it. Another caller then runs its own.</summary>
    private readonly ConcurrentDictionary<string, Task<bool?>> _running = new(StringComparer.Ordinal);

    public async Task<bool> RunAsync(string key, Func<Task<bool>> check, CancellationToken cancellation)
    {
        var own = new TaskCompletionSource<bool?>(TaskCreationOptions.RunContinuationsAsynchronously);
        while (_running.GetOrAdd(key, own.Task) is var first && first != own.Task)
        {
            if (await first.WaitAsync(cancellation) is { } shared)
            {
                return shared;
            }
        }

        bool? result = null;
        try
        {
            result = await check();
            return result.Value;
        }
        finally
        {
            _running.TryRemove(key, out _);
            own.SetResult(result);
        }
    }
}
