using System.Runtime.InteropServices;
using WebEtcd.Cli;
using WebEtcd.Cli.Folders;
using WebEtcd.Cli.Playground;
using WebEtcd.Cli.Secrets;
using WebEtcd.Node.ClientPort;
using WebEtcd.Node.Consoles;
using WebEtcd.Node.Damage;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Options;
using WebEtcd.Node.Restores;

OpenFileLimit.Raise();
args = EtcdArguments.WithoutProgram(args);

// The image cannot have /app as its working directory (see Publishing.targets). A directory that the user has chosen stays.
if (Environment.GetEnvironmentVariable(UnusedEtcdData.ImageVariable) is { } imageDirectory
    && Directory.Exists(imageDirectory)
    && Environment.CurrentDirectory == "/")
{
    Environment.CurrentDirectory = imageDirectory;
}

args = args is ["help", [not '-', ..] topic, ..] ? [topic, "--help"] : args;
return args switch
{
    [[not '-', ..], "--version"] => await ServeAsync(["--version"]),
    ["help", ..] => await CommandList.PrintAsync(Console.Out),
    ["diff", .. string[] rest] => await RunFolderCommandAsync(FolderAction.Diff, rest),
    ["apply", .. string[] rest] => await RunFolderCommandAsync(FolderAction.Apply, rest),
    ["rollback", .. string[] rest] => await RunFolderCommandAsync(FolderAction.Rollback, rest),
    ["console", .. string[] rest] => await ConsoleCommand.RunAsync(rest),
    ["doctor", .. string[] rest] =>
        await DoctorCommand.RunAsync(rest, Console.Out, Console.Error, LocalCopies.ReadAsync, Environment.GetEnvironmentVariable),
    ["health", .. string[] rest] => await HealthCommand.RunAsync(rest),
    ["notify-test", .. string[] rest] => await NotifyTestCommand.RunAsync(rest, Console.Out, Console.Error),
    ["playground", .. string[] rest] => await PlaygroundCommand.RunAsync(rest),
    ["changes", .. string[] rest] => await RunUntilInterruptedAsync(stop => ChangesCommand.RunAsync(rest, Terminal.OfProcess(), stop)),
    ["take-over", .. string[] rest] => await RunUntilInterruptedAsync(stop => TakeOverCommand.RunAsync(rest, Console.Out, Console.Error, stop)),
    ["snapshot", .. string[] rest] => await SnapshotCommand.RunAsync(rest),
    ["tls", .. string[] rest] => await TlsCommand.RunAsync(rest, Console.Out, Console.Error),
    ["gateway" or "grpc-proxy", ..] => await ReferToEtcdAsync(args[0]),
    [[not '-', ..] word, ..] => await CommandList.RefuseAsync(word, Console.Error),
    _ => await ServeAsync(args),
};

// A CI system cancels a job with SIGTERM, and its log must still get the rollback command. "timeout" sends that signal twice.
static Task<int> RunFolderCommandAsync(FolderAction action, string[] args) => RunUntilInterruptedAsync(async interrupted =>
{
    using var stop = CancellationTokenSource.CreateLinkedTokenSource(interrupted);
    using var terminated = PosixSignalRegistration.Create(PosixSignal.SIGTERM, signal =>
    {
        signal.Cancel = true;
        stop.Cancel();
    });
    return await FolderCommand.RunAsync(action, args, Terminal.OfProcess(), stop.Token);
});

static async Task<int> RunUntilInterruptedAsync(Func<CancellationToken, Task<int>> run)
{
    using var stop = new CancellationTokenSource();
    Console.CancelKeyPress += (_, pressed) =>
    {
        // A second one ends the process at once.
        pressed.Cancel = !stop.IsCancellationRequested;
        stop.Cancel();
    };
    return await run(stop.Token);
}

static async Task<int> ServeAsync(string[] args)
{
    // First of all, since a signal may arrive at any moment.
    using var signals = new StopSignals();
    return signals.ExitCodeOf(await ServerProgram.RunAsync(args, signals, EtcdutlDirectory.ConvertAsync));
}

static async Task<int> ReferToEtcdAsync(string command)
{
    await Console.Error.WriteLineAsync(
        $"webetcd: there is no {command} command. etcd's own works in front of WebEtcd: run 'etcd {command} start' of an etcd release, "
        + "with WebEtcd's client URLs as --endpoints. See 'Procedures that differ from etcd' in docs/migrating.md.");
    return 2;
}
