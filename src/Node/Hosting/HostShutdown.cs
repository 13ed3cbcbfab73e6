using WebEtcd.Node.Consensus;

namespace WebEtcd.Node.Hosting;

/// <summary>Stops the host. A healthy node waits for running calls; a failed one exits at once, so that it can be restarted.</summary>
internal static class HostShutdown
{
    /// <summary>Lets the errors of the ended calls reach their clients. Calls that are still open then lose their connection.</summary>
    private static readonly TimeSpan GraceAfterFailure = TimeSpan.FromSeconds(1);

    /// <summary>Waits until a stop is requested, and stops the host.</summary>
    public static async Task WaitAsync(IHost host, FailStop failStop)
    {
        // The raft thread may request the stop, and must not run it.
        var requested = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.Register(requested.SetResult);
        await requested.Task;

        using var patience = new CancellationTokenSource();
        Task stop = host.StopAsync(patience.Token);
        if (await Task.WhenAny(stop, failStop.Failed) != stop)
        {
            patience.CancelAfter(GraceAfterFailure);
        }

        try
        {
            await stop;
        }
        catch (Exception error) when (patience.IsCancellationRequested && error is OperationCanceledException or AggregateException)
        {
            // Services were cut short. The failure that caused this is in the log.
        }
    }
}
