using System.Runtime.InteropServices;
using WebEtcd.Cli;
using WebEtcd.Node.Standby;
using WebEtcd.Shared.Services;
using WebEtcd.Storage;

namespace WebEtcd.Node.Consoles;

/// <summary>
/// The command <c>webetcd console</c>: the dashboard on a temporary copy of a backup or of a running cluster. The address goes to the standard
/// output, all else to the standard error. Exit codes: 0 stopped, 1 failed, 2 bad arguments.
/// </summary>
internal sealed class ConsoleCommand(ConsoleOptions options) : IDisposable
{
    private const int Failed = 1;
    private static readonly PosixSignal[] StopSignals = [PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGHUP, PosixSignal.SIGQUIT];

    private readonly CancellationTokenSource _stop = new();
    private readonly ConsoleProgress _progress = new(Console.Error, isTerminal: !Console.IsErrorRedirected);
    private volatile ConsoleDirectory? _directory;

    public static async Task<int> RunAsync(string[] args)
    {
        var options = ConsoleOptions.Parse(args, Environment.GetEnvironmentVariable);
        if (await options.PrintHelpOrErrorsAsync(Console.Out, Console.Error) is { } exitCode)
        {
            return exitCode;
        }

        if (options is { User: { } user, Password: null })
        {
            options.Password = MemberRemote.AskForPassword(user);
        }

        using var command = new ConsoleCommand(options);
        return await command.RunAsync();
    }

    public void Dispose()
    {
        _progress.Dispose();
        _stop.Dispose();
    }

    private async Task<int> RunAsync()
    {
        PosixSignalRegistration[] signals = [.. StopSignals.Select(signal => PosixSignalRegistration.Create(signal, OnSignal))];
        AppDomain.CurrentDomain.UnhandledException += (_, _) => _directory?.Dispose();
        try
        {
            ConsoleHost.RequireFreePort(options.Port);
            foreach (string abandoned in ConsoleDirectory.DeleteAbandoned(options.TempDirectory))
            {
                await Console.Error.WriteLineAsync($"Deleted {abandoned}, which a killed console has left.");
            }

            using var directory = ConsoleDirectory.Create(options.TempDirectory);
            _directory = directory;
            await (options.Backup is null ? ShowClusterAsync(directory) : ShowBackupAsync(directory));
            return 0;
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            return 0;
        }
        catch (Exception error) when (error is FollowSourceException or StorageException or IOException or UnauthorizedAccessException)
        {
            _progress.Dispose();
            await Console.Error.WriteLineAsync($"webetcd console: {error.Message}");
            return Failed;
        }
        finally
        {
            Array.ForEach(signals, static signal => signal.Dispose());
        }
    }

    private async Task ShowBackupAsync(ConsoleDirectory directory)
    {
        BackupConsole backup = await BackupConsole.RestoreAsync(options, directory, Console.Error, _progress, _stop.Token);
        await using var host = new ConsoleHost(
            directory.DataDirectory, options.Port, options.Label, BackupConsole.WriteRefusal,
            services => services.AddSingleton<IConsoleService>(backup));
        await ServeAsync(host, static _ => Task.CompletedTask);
    }

    private async Task ShowClusterAsync(ConsoleDirectory directory)
    {
        using var survey = new SourceSurvey(options, TimeProvider.System);
        await survey.BeginAsync(_stop.Token);
        await ClusterConsole.AnnounceAsync(survey.Current, directory, Console.Error);
        string? writeRefusal = options.AllowsWrites ? null : ClusterConsole.WriteRefusal;
        await using var host = new ConsoleHost(
            directory.DataDirectory, options.Port, options.Label, writeRefusal, services => ClusterConsole.Register(services, survey));
        await ServeAsync(host, cancellation => ClusterConsole.WaitForFirstCopyAsync(host.Services, _progress, cancellation));
    }

    /// <summary>Prints the address when the keys are there, and serves until a signal arrives.</summary>
    /// <exception cref="IOException">The node has failed.</exception>
    private async Task ServeAsync(ConsoleHost host, Func<CancellationToken, Task> waitForKeys)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token, host.Stopping);
        try
        {
            await host.StartAsync(end.Token);
            await waitForKeys(end.Token);
            _progress.Report(1);
            _progress.Dispose();
            string access = options.AllowsWrites ? "Changes on its pages are written to the cluster" : "It is read-only";
            await Console.Error.WriteLineAsync($"The console is ready. {access}. Ctrl+C ends it and deletes the copy. Keep its address to yourself:");
            await Console.Out.WriteLineAsync(host.Address);
            await Task.Delay(Timeout.InfiniteTimeSpan, end.Token);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            if (host.Failure is { } failure)
            {
                throw new IOException($"The copy has failed: {failure.Message}", failure);
            }
        }
    }

    private void OnSignal(PosixSignalContext signal)
    {
        if (_stop.IsCancellationRequested)
        {
            // A second signal ends the process at once.
            _directory?.Dispose();
            Environment.Exit(0);
        }

        signal.Cancel = true;
        _ = _stop.CancelAsync();
    }
}
