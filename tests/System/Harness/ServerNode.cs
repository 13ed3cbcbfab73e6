using System.Diagnostics;
using System.Text;
using WebEtcd.Bench.Disks;
using WebEtcd.Testing;
using WebEtcd.Testing.Network;

namespace WebEtcd.SystemTests.Harness;

/// <summary>A server process. <see cref="DisposeAsync"/> kills it.</summary>
internal sealed class ServerNode : IAsyncDisposable
{
    /// <summary>The time limit of a start or a stop.</summary>
    public static readonly TimeSpan Deadline = Eventually.Deadline;

    private const int TerminateSignal = 15;
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);
    private readonly Process _process;
    private readonly StringBuilder _output = new();

    private ServerNode(ServerProgram program, Process process, ServerPorts ports)
    {
        Program = program;
        Ports = ports;
        _process = process;
        Http = new HttpClient { BaseAddress = new Uri(ports.ClientUrl), Timeout = Patience.Long };
    }

    public ServerProgram Program { get; }

    public ServerPorts Ports { get; }

    public HttpClient Http { get; }

    public int ProcessId => _process.Id;

    public string Output
    {
        get
        {
            lock (_output)
            {
                return _output.ToString();
            }
        }
    }

    public bool IsRunning => !_process.HasExited;

    /// <summary>Starts a node and waits until it is healthy; fails the test with the node's output if that takes too long.</summary>
    public static async Task<ServerNode> StartAsync(ServerProgram program, string dataDirectory, params string[] moreFlags)
    {
        ServerNode node = Launch(program, dataDirectory, ServerPorts.Free(), moreFlags);
        try
        {
            await node.WaitHealthyAsync();
            return node;
        }
        catch
        {
            await node.DisposeAsync();
            throw;
        }
    }

    /// <summary>Waits until the node is healthy; fails the test with its output if it ends or takes too long.</summary>
    public async Task WaitHealthyAsync()
    {
        var clock = Stopwatch.StartNew();
        while (!await IsHealthyAsync())
        {
            if (!IsRunning || clock.Elapsed > Deadline)
            {
                string fate = IsRunning ? $"is not healthy after {Deadline.TotalSeconds} s" : $"ended with code {_process.ExitCode}";
                Assert.Fail($"{Program.Name} {fate}; it printed:\n{Output}");
            }
            await Task.Delay(PollInterval);
        }
    }

    /// <summary>Starts a node without waiting.</summary>
    public static ServerNode Launch(ServerProgram program, string dataDirectory, ServerPorts ports, params string[] moreFlags)
        => LaunchWith(program, ports, ["--name=n1", $"--data-dir={dataDirectory}", .. AddressFlags(ports, "n1"), .. moreFlags]);

    /// <summary>The address flags of a single node.</summary>
    public static string[] AddressFlags(ServerPorts ports, string name = "default") =>
    [
        $"--listen-client-urls={ports.ClientUrl}", $"--advertise-client-urls={ports.ClientUrl}",
        $"--listen-peer-urls={ports.PeerUrl}", $"--initial-advertise-peer-urls={ports.PeerUrl}",
        $"--initial-cluster={name}={ports.PeerUrl}",
    ];

    /// <summary>Starts a node with only these flags.</summary>
    public static ServerNode LaunchWith(ServerProgram program, ServerPorts ports, IEnumerable<string> flags, SlowDisk? disk = null)
    {
        var start = new ProcessStartInfo(program.File, [.. program.FirstArguments, .. flags])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = Path.GetTempPath(),
        };
        foreach (string? variable in start.Environment.Keys.Where(name => name.StartsWith("ETCD", StringComparison.Ordinal)).ToArray())
        {
            start.Environment.Remove(variable);
        }
        Process process = (disk is null ? Process.Start(start) : disk.Start(start)) ?? throw new InvalidOperationException($"cannot start {program.File}");
        var node = new ServerNode(program, process, ports);
        process.OutputDataReceived += node.Keep;
        process.ErrorDataReceived += node.Keep;
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        return node;
    }

    /// <summary>Kills the process (SIGKILL) and waits for its end.</summary>
    public async Task KillAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
    }

    /// <summary>Stops the process gracefully (SIGTERM) and returns its exit code; fails the test if that takes too long.</summary>
    public async Task<int> TerminateAsync()
    {
        await SignalAsync(TerminateSignal);
        return await WaitForExitAsync();
    }

    public Task SignalAsync(int signal) => CommandRun.OfAsync("kill", [$"-{signal}", ProcessId.ToString()]);

    /// <summary>Waits for the end of the process and returns its exit code; fails the test if that takes too long.</summary>
    public async Task<int> WaitForExitAsync()
    {
        using var patience = new CancellationTokenSource(Deadline);
        try
        {
            await _process.WaitForExitAsync(patience.Token);
        }
        catch (OperationCanceledException)
        {
            Assert.Fail($"{Program.Name} still runs after {Deadline.TotalSeconds} s; it printed:\n{Output}");
        }
        return _process.ExitCode;
    }

    public async ValueTask DisposeAsync()
    {
        if (IsRunning)
        {
            await KillAsync();
        }
        _process.Dispose();
        Http.Dispose();
    }

    private void Keep(object sender, DataReceivedEventArgs line)
    {
        lock (_output)
        {
            _ = line.Data is null ? _output : _output.AppendLine(line.Data);
        }
    }

    private async Task<bool> IsHealthyAsync()
    {
        try
        {
            using HttpResponseMessage answer = await Http.GetAsync(new Uri("/health", UriKind.Relative));
            return answer.IsSuccessStatusCode;
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            return false;
        }
    }
}

/// <summary>The ports of a node on loopback.</summary>
internal sealed record ServerPorts(int Client, int Peer)
{
    public string ClientUrl => $"http://127.0.0.1:{Client}";

    public string PeerUrl => $"http://127.0.0.1:{Peer}";

    public static ServerPorts Free() => new(LoopbackPorts.Free(), LoopbackPorts.Free());
}
