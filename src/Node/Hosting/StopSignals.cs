using System.Runtime.InteropServices;

namespace WebEtcd.Node.Hosting;

/// <summary>
/// Handles SIGTERM, SIGINT and SIGQUIT from the first moment of the program on, so that the process always ends with its own exit code
/// instead of the code for a signal.
/// </summary>
internal sealed class StopSignals : IDisposable
{
    /// <summary>As in etcd. After code 0, systemd would not restart the member.</summary>
    public const int QuitCode = 2;

    private readonly CancellationTokenSource _stopRequested = new();
    private readonly PosixSignalRegistration _terminate;
    private readonly PosixSignalRegistration _interrupt;
    private readonly PosixSignalRegistration? _quit;
    private volatile bool _stopsInOrder;
    private volatile bool _isQuitting;

    public StopSignals()
    {
        _terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, OnSignal);
        _interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, OnSignal);

        // On Windows this is Ctrl+Break, which the host handles as an ordinary stop.
        _quit = OperatingSystem.IsWindows() ? null : PosixSignalRegistration.Create(PosixSignal.SIGQUIT, OnQuit);
    }

    /// <summary>Runs for each SIGQUIT, before the stop begins. It must not wait for long.</summary>
    public Action? Quitting { get; set; }

    /// <summary>Returns the exit code of the process, given that of the server.</summary>
    public int ExitCodeOf(int code) => _isQuitting ? QuitCode : code;

    /// <summary>Before this call a signal ends the process at once. After it, a signal cancels the returned token, and the host stops in order.</summary>
    public CancellationToken BeginOrderlyStop()
    {
        _stopsInOrder = true;
        return _stopRequested.Token;
    }

    /// <summary>Has the effect of a signal.</summary>
    public void RequestStop()
    {
        if (!_stopsInOrder)
        {
            Environment.Exit(ExitCodeOf(0));
        }

        _stopRequested.Cancel();
    }

    public void Dispose()
    {
        _terminate.Dispose();
        _interrupt.Dispose();
        _quit?.Dispose();
    }

    /// <summary>The runtime calls this on a new thread, so a starved thread pool does not delay it.</summary>
    private void OnQuit(PosixSignalContext signal)
    {
        _isQuitting = true;
        Quitting?.Invoke();
        OnSignal(signal);
    }

    private void OnSignal(PosixSignalContext signal)
    {
        signal.Cancel = true;
        RequestStop();
    }
}

/// <summary>Replaces a host's default lifetime, which handles signals: <see cref="StopSignals"/> does that for the whole process.</summary>
internal sealed class NoSignals : IHostLifetime
{
    public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
