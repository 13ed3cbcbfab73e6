using System.Runtime.InteropServices;

namespace WebEtcd.Node.Hosting;

/// <summary>
/// Handles SIGTERM and SIGINT from the first moment of the program on, so that the process always ends with its own exit code instead of the code for a signal.
/// </summary>
internal sealed class StopSignals : IDisposable
{
    private readonly CancellationTokenSource _stopRequested = new();
    private readonly PosixSignalRegistration _terminate;
    private readonly PosixSignalRegistration _interrupt;
    private volatile bool _stopsInOrder;

    public StopSignals()
    {
        _terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, OnSignal);
        _interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, OnSignal);
    }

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
            Environment.Exit(0);
        }

        _stopRequested.Cancel();
    }

    public void Dispose()
    {
        _terminate.Dispose();
        _interrupt.Dispose();
    }

    private void OnSignal(PosixSignalContext signal)
    {
        signal.Cancel = true;
        RequestStop();
    }
}
