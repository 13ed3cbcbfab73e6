using WebEtcd.Node.Consensus;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Node.Hosting;

/// <summary>Stops the host. A healthy node waits for running calls; a failed one exits at once, so that it can be restarted.</summary>
internal static class HostShutdown
{
    /// <summary>Lets the errors of the ended calls reach their clients. Calls that are still open then lose their connection.</summary>
    private static readonly TimeSpan GraceAfterFailure = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Makes the failure of any background service a failure of the node. Call it after the host has started. The host itself would stop
    /// without the node's steps after a failure, so it must be set to <see cref="BackgroundServiceExceptionBehavior.Ignore"/>.
    /// </summary>
    public static void WatchServices(IServiceProvider services, FailStop failStop)
    {
        CancellationToken stopping = services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        foreach (BackgroundService service in services.GetServices<IHostedService>().OfType<BackgroundService>())
        {
            _ = WatchAsync(service.ExecuteTask ?? Task.CompletedTask, failStop, stopping);
        }
    }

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

    private static async Task WatchAsync(Task work, FailStop failStop, CancellationToken stopping)
    {
        try
        {
            await work;
        }
#pragma warning disable CA1031 // Whatever has ended the service, the node must not run without it.
        catch (Exception error)
#pragma warning restore CA1031
        {
            // A removed member refuses the calls of its services shortly before it begins to stop.
            bool isPartOfStop = stopping.IsCancellationRequested || (error is EtcdException refusal && refusal.Error == EtcdErrors.Stopped);
            if (!isPartOfStop)
            {
                failStop.Trip(error);
            }
        }
    }
}
