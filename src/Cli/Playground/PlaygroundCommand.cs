using System.Runtime.InteropServices;
using WebEtcd.Shared.Services;

namespace WebEtcd.Cli.Playground;

/// <summary>
/// The command <c>webetcd playground</c>: nodes as child processes, and a console for experiments. Killed nodes stay dead
/// until they are restarted by a command.
/// Exit codes: 0 stopped, 1 failed, 2 bad arguments.
/// </summary>
internal static class PlaygroundCommand
{
    private const int Failed = 1;

    public static async Task<int> RunAsync(string[] args)
    {
        var options = PlaygroundOptions.Parse(args);
        if (await options.PrintHelpOrErrorsAsync(Console.Out, Console.Error) is { } exitCode)
        {
            return exitCode;
        }

        var ports = new PlaygroundPorts(options.FirstPort);
        string directory = Path.GetFullPath(options.DataDirectory);
        if (PlaygroundNode.NumbersIn(directory).Select(ports.FindConflict).FirstOrDefault(conflict => conflict is not null) is { } problem)
        {
            await Console.Error.WriteLineAsync($"webetcd playground: {problem}");
            return Failed;
        }

        try
        {
            Directory.CreateDirectory(directory);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            await Console.Error.WriteLineAsync($"webetcd playground: {error.Message}");
            return Failed;
        }

        await RunAsync(ports, directory);
        return 0;
    }

    private static async Task RunAsync(PlaygroundPorts ports, string directory)
    {
        string token = PlaygroundAccess.NewToken();
        ExperimentRunner? runner = null;
        await using PlaygroundControl control = await PlaygroundControl.StartAsync(
            new PlaygroundAccess(token), () => runner!, text => Console.WriteLine($"dashboard: {text}"));
        var access = new PlaygroundAccess(token, control.Address);
        PlaygroundNode[] nodes = [.. Enumerable.Range(1, Experiment.MaxNodes)
            .Select(number => new PlaygroundNode(number, ports, directory, access) { ExitedUnexpectedly = ReportExit })];
        using var remote = new PlaygroundRemote(token);
        using var traffic = new PlaygroundTraffic(new RunningNodes(nodes, remote).PutAsync, TimeProvider.System);
        using ExperimentRunner experiments = runner = new ExperimentRunner(nodes, remote, traffic, TimeProvider.System) { Announce = Console.WriteLine };
        using var stop = new CancellationTokenSource();
        using var interruptHandler = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
        using var terminateHandler = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
        try
        {
            PlaygroundNode[] kept = [.. nodes.Where(node => node.IsInUse)];
            Array.ForEach(kept, node => node.Start());
            PrintWelcome(kept, directory);
            await ReadCommandsAsync(new PlaygroundConsole(nodes, experiments, remote), stop.Token);
            Console.WriteLine("Stopping the nodes.");
            traffic.SetRate(0);
            Array.ForEach(nodes, node => node.BeginStop());
            await Task.WhenAll(nodes.Select(node => node.EndStopAsync()));
        }
        finally
        {
            Array.ForEach(nodes, node => node.Dispose());
        }

        void Stop(PosixSignalContext signal)
        {
            signal.Cancel = true;
            stop.Cancel();
        }

        void ReportExit(PlaygroundNode node, int exitCode)
        {
            _ = Task.Run(async () => Console.WriteLine(await runner!.ExplainExitAsync(node, exitCode)));
        }
    }

    private static void PrintWelcome(PlaygroundNode[] nodes, string directory)
    {
        Console.WriteLine("The nodes are starting. Their dashboards:");
        Console.WriteLine();
        foreach (PlaygroundNode node in nodes)
        {
            Console.WriteLine($"  {node.Name}  {node.Address}ui");
        }

        Console.WriteLine();
        string endpoints = string.Join(',', nodes.Select(node => $"{node.Address.Host}:{node.Address.Port}"));
        Console.WriteLine($"  etcdctl --endpoints {endpoints} endpoint status -w table");
        Console.WriteLine();
        Console.WriteLine($"Data and logs are in {directory}.");
        Console.WriteLine("The Cluster page has lessons, and buttons for all experiments. You can also type commands here:");
        Console.WriteLine();
        Console.WriteLine(PlaygroundLine.HelpText);
    }

    /// <summary>Reads commands until quit or a signal. When the input ends, waits for a signal.</summary>
    private static async Task ReadCommandsAsync(PlaygroundConsole console, CancellationToken stopping)
    {
        try
        {
            while (await ReadLineAsync(stopping) is { } text)
            {
                (PlaygroundLine? line, string? error) = PlaygroundLine.Parse(text, console.HighestNumber);
                if (line?.Action == PlaygroundAction.Quit)
                {
                    return;
                }

                if (line is not null || error is not null)
                {
                    Console.WriteLine(error ?? await console.DoAsync(line!));
                }
            }

            await Task.Delay(Timeout.Infinite, stopping);
        }
        catch (OperationCanceledException)
        {
            // A signal stops the playground.
        }
    }

    /// <summary>Reading the console cannot be cancelled, so the thread is abandoned when the playground ends.</summary>
    private static Task<string?> ReadLineAsync(CancellationToken stopping) =>
        Task.Factory.StartNew(Console.In.ReadLine, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).WaitAsync(stopping);
}

/// <summary>Distributes writes evenly over the running nodes.</summary>
internal sealed class RunningNodes(IReadOnlyList<PlaygroundNode> nodes, PlaygroundRemote remote)
{
    private int _putCount;

    /// <summary>Returns the error message; null for success.</summary>
    public async Task<string?> PutAsync(string key, string value, string? userToken)
    {
        PlaygroundNode[] running = [.. nodes.Where(node => node.Answers)];
        return running.Length == 0
            ? "no node runs"
            : await remote.PutAsync(running[(int)((uint)Interlocked.Increment(ref _putCount) % (uint)running.Length)], key, value, userToken);
    }
}

internal sealed class PlaygroundOptions() : CommandOptions<PlaygroundOptions>("playground", Usage, Flags)
{
    private const string Usage = """
        Usage: webetcd playground [flags]
        Starts a cluster of three nodes on this machine, to see how they elect a leader, and what happens when a node is
        killed, paused, cut off or slow. Each node serves its dashboard. All nodes stop with this command.
        """;

    private const string DefaultDirectory = "playground.webetcd";
    private const int MaxFirstPort = 65535 - 30001;

    private static readonly Flag<PlaygroundOptions>[] Flags =
    [
        new("data-dir", DefaultDirectory, "Directory for the data and logs of the nodes.", (o, v) => o.DataDirectory = FlagText.RequireText(v)),
        new(
            "first-port",
            "2379",
            "Client port of the first node. The client ports of the other nodes are 20000 and 30000 higher, those of added nodes 10000 and 10002. "
                + "Each node's peer port is the next port.",
            (o, v) => o.FirstPort = FlagText.ParseCount(v, 1, MaxFirstPort)),
    ];

    public string DataDirectory { get; private set; } = DefaultDirectory;

    public int FirstPort { get; private set; } = 2379;

    public static PlaygroundOptions Parse(string[] args)
    {
        var options = new PlaygroundOptions();
        options.ReadArguments(args);
        return options;
    }
}
