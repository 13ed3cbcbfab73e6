using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Options;
using WebEtcd.Node.ClientPort;
using WebEtcd.Node.Clients;
using WebEtcd.Node.Services.Watches;

namespace WebEtcd.Node.Hosting;

/// <summary>
/// The stop of a member that a signal has asked for. Clients open an ended stream again at once, so they are sent away before it ends.
/// <list type="number">
/// <item>The ports take no new connection.</item>
/// <item>Open connections take no new call: HTTP/2 sends GOAWAY, and HTTP/1.1 closes after its response.</item>
/// <item>Watchers get the revision from which they can go on.</item>
/// <item>Streams and waits for locks end, with <see cref="ApplicationStopping"/> (<see cref="Api.LongCalls"/>).</item>
/// <item>A leader hands leadership over (<see cref="HostedNode.StoppingAsync"/>).</item>
/// <item>The other calls finish, while this member still takes part in consensus.</item>
/// <item>The hosted services stop, and then the threads (<see cref="NodeRuntime.Dispose"/>).</item>
/// </list>
/// The host runs the steps from the fourth on. A member that has failed or was removed begins there, since it can serve nothing more.
/// </summary>
/// <param name="services">Asked only after the start, because the host creates this object before the node exists.</param>
internal sealed class StopOrder(IHostApplicationLifetime host, IServiceProvider services) : IHostApplicationLifetime
{
    /// <summary>The longest time for which a client that does not read its watch delays the next step.</summary>
    private static readonly TimeSpan ProgressTimeout = TimeSpan.FromMilliseconds(500);

    private int _hasBegun;

    public CancellationToken ApplicationStarted => host.ApplicationStarted;

    public CancellationToken ApplicationStopping => host.ApplicationStopping;

    public CancellationToken ApplicationStopped => host.ApplicationStopped;

    /// <summary>
    /// The host's own handler of signals would begin the stop before SIGQUIT has its report. Only Windows needs that handler, which keeps
    /// the process alive while its console closes. It gets this order, or it would begin with the fourth step.
    /// </summary>
    public static void AddTo(IServiceCollection services) => services
        .AddSingleton<StopOrder>()
        .AddSingleton<IHostLifetime>(static p => !OperatingSystem.IsWindows() ? new NoSignals() : new ConsoleLifetime(
            p.GetRequiredService<IOptions<ConsoleLifetimeOptions>>(),
            p.GetRequiredService<IHostEnvironment>(),
            p.GetRequiredService<StopOrder>(),
            p.GetRequiredService<IOptions<HostOptions>>(),
            p.GetRequiredService<ILoggerFactory>()));

    /// <summary>Begins the stop, and returns at once. May be called again.</summary>
    public void StopApplication()
    {
        if (!host.ApplicationStarted.IsCancellationRequested)
        {
            // The ports open last, so there are no clients yet.
            host.StopApplication();
        }
        else if (Interlocked.Exchange(ref _hasBegun, 1) == 0)
        {
            _ = Task.Run(RunAsync, CancellationToken.None);
        }
    }

    private async Task RunAsync()
    {
        try
        {
            await services.GetRequiredService<ClientPortListenerFactory>().UnbindAllAsync();
            services.GetRequiredService<ClientConnections>().RequestClose();
            await services.GetRequiredService<WatchSessions>().PrepareResumeAsync(ProgressTimeout);
        }
        finally
        {
            host.StopApplication();
        }
    }
}
