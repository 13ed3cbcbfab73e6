using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using WebEtcd.Shared.Services;

namespace WebEtcd.Cli.Playground;

/// <summary>A node of the playground, as a child process. One thread at a time may change it; any thread may read its state.</summary>
internal sealed class PlaygroundNode(int number, PlaygroundPorts ports, string directory, PlaygroundAccess access) : IDisposable
{
    private const string RemovedSuffix = ".removed";

    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The beginnings of variables that would lead a node to the files or the cluster of a real one. Others are passed on.</summary>
    private static readonly string[] ForeignVariables =
        ["ETCD_CONFIG_FILE", "ETCD_WAL_DIR", "ETCD_INITIAL_", "ETCD_DISCOVERY", "ETCD_JOIN", "ETCD_FORCE_NEW_CLUSTER", "ETCD_FOLLOW", "ETCD_BACKUP_"];

    private readonly Lock _logLock = new();
    private Process? _process;
    private StreamWriter? _log;
    private volatile bool _isStopping;
    private volatile bool _hasExited = true;
    private volatile bool _isPaused;
    private volatile bool _isInUse = IsKept(number, directory);
    private int _exitCode;
    private bool _wasAdded;

    public int Number => number;

    public string Name => $"n{number}";

    /// <summary>The address that users see.</summary>
    public Uri Address => new($"http://localhost:{ports.ClientPort(number)}");

    /// <summary>The address for the playground's requests. For "localhost", .NET tries ::1 first, and Windows takes 2 s to refuse that.</summary>
    public Uri ListenAddress => new($"http://127.0.0.1:{ports.ClientPort(number)}");

    public string LogPath => Path.Combine(directory, Name + ".log");

    public string PeerUrl => ports.PeerUrl(number);

    /// <summary>False for a free place: a node that was never added, or was removed.</summary>
    public bool IsInUse => _isInUse;

    public bool Answers => IsRunning && !IsPaused;

    public bool IsRunning => !_hasExited;

    public bool IsPaused => _isPaused;

    /// <summary>Exit code after a crash; null if the node runs or was stopped on purpose.</summary>
    public int? ExitCode => _isStopping || IsRunning ? null : Volatile.Read(ref _exitCode);

    /// <summary>Called with the exit code when the process ends unexpectedly.</summary>
    public Action<PlaygroundNode, int>? ExitedUnexpectedly { get; set; }

    private string DataPath => Path.Combine(directory, Name);

    /// <summary>The numbers of the nodes that a playground in this directory starts with.</summary>
    public static IEnumerable<int> NumbersIn(string directory) => Enumerable.Range(1, Experiment.MaxNodes).Where(node => IsKept(node, directory));

    public string? FindPortConflict() => ports.FindConflict(number);

    /// <summary>Starts the node of a member that was just added.</summary>
    public void Join()
    {
        if (Directory.Exists(DataPath))
        {
            Retire();
        }

        _wasAdded = true;
        Start();
        _isInUse = true;
    }

    /// <summary>Frees the place of a stopped node. Its data replaces the data of the last node that was removed from this place.</summary>
    public void Retire()
    {
        _isInUse = false;
        string removed = DataPath + RemovedSuffix;
        if (Directory.Exists(DataPath))
        {
            if (Directory.Exists(removed))
            {
                Directory.Delete(removed, recursive: true);
            }

            Directory.Move(DataPath, removed);
        }

        Directory.CreateDirectory(removed);
    }

    public void Start()
    {
        _isStopping = false;
        _isPaused = false;
        _process?.Dispose();
        _log ??= new StreamWriter(LogPath, append: true) { AutoFlush = true };
        var startInfo = new ProcessStartInfo(Environment.ProcessPath!)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (string name in startInfo.Environment.Keys.Where(IsForeign).ToArray())
        {
            startInfo.Environment.Remove(name);
        }

        startInfo.Environment[PlaygroundAccess.TokenVariable] = access.Token;
        startInfo.Environment[PlaygroundAccess.ControlVariable] = access.Control?.ToString();
        foreach (string argument in ProgramArguments().Concat(NodeArguments([.. NumbersIn(directory).Union([number])])))
        {
            startInfo.ArgumentList.Add(argument);
        }

        var process = new Process { StartInfo = startInfo, EnableRaisingEvents = true };
        process.OutputDataReceived += (_, line) => Log(line.Data);
        process.ErrorDataReceived += (_, line) => Log(line.Data);
        process.Exited += (_, _) => OnExit(process);
        _process = process;
        _hasExited = false;
        process.Start();
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
    }

    public void Kill()
    {
        _isStopping = true;
        _isPaused = false;
        _process?.Kill();
        _process?.WaitForExit();
        _hasExited = true;
    }

    public void Pause()
    {
        ProcessSignal.Pause(_process!);
        _isPaused = true;
    }

    public void Resume()
    {
        ProcessSignal.Continue(_process!);
        _isPaused = false;
    }

    /// <summary>Asks the node to terminate, and does not wait for that.</summary>
    public void BeginStop()
    {
        _isStopping = true;
        if (IsRunning)
        {
            if (IsPaused)
            {
                Resume();
            }

            ProcessSignal.Terminate(_process!);
        }
    }

    /// <summary>Waits until the node has stopped, and kills it after a timeout.</summary>
    public async Task EndStopAsync()
    {
        if (_process is null)
        {
            return;
        }

        using var timeout = new CancellationTokenSource(StopTimeout);
        try
        {
            await _process.WaitForExitAsync(timeout.Token);
            _hasExited = true;
        }
        catch (OperationCanceledException)
        {
            Kill();
        }
    }

    public void Dispose()
    {
        if (IsRunning)
        {
            Kill();
        }

        _process?.Dispose();
        lock (_logLock)
        {
            _log?.Dispose();
            _log = null;
        }
    }

    /// <summary>The password of a real cluster's root would stop a node, which has no users.</summary>
    internal static bool IsForeign(string variable) =>
        variable == "ETCD_ROOT_PASSWORD" || ForeignVariables.Any(start => variable.StartsWith(start, StringComparison.OrdinalIgnoreCase));

    /// <summary>The folders show which nodes the last run of the playground had: the founders that were not removed, and the added nodes.</summary>
    private static bool IsKept(int number, string directory)
    {
        string data = Path.Combine(directory, $"n{number}");
        return Directory.Exists(data) || (number <= PlaygroundPorts.Founders && !Directory.Exists(data + RemovedSuffix));
    }

    private void OnExit(Process process)
    {
        // This event is of an earlier process. The node was restarted before the event arrived.
        if (process != _process)
        {
            return;
        }

        Volatile.Write(ref _exitCode, process.ExitCode);
        _hasExited = true;
        if (!_isStopping)
        {
            ExitedUnexpectedly?.Invoke(this, process.ExitCode);
        }
    }

    private void Log(string? line)
    {
        // The last lines of a process may arrive after Dispose.
        lock (_logLock)
        {
            if (line is not null)
            {
                _log?.WriteLine(line);
            }
        }
    }

    /// <summary>The first arguments of a command line that starts this program again: none for an executable, or the DLL for dotnet.</summary>
    private static IEnumerable<string> ProgramArguments() =>
        Path.GetFileNameWithoutExtension(Environment.ProcessPath!).Equals("dotnet", StringComparison.OrdinalIgnoreCase)
            ? [Path.Combine(AppContext.BaseDirectory, "webetcd.dll")]
            : [];

    /// <summary>With --join, the leader replaces a damaged member.</summary>
    private string[] NodeArguments(int[] numbers) =>
    [
        "--name", Name,
        "--data-dir", DataPath,
        "--listen-client-urls", $"http://127.0.0.1:{ports.ClientPort(number)}",
        "--advertise-client-urls", $"http://127.0.0.1:{ports.ClientPort(number)}",
        "--listen-peer-urls", PeerUrl,
        "--initial-advertise-peer-urls", PeerUrl,
        "--join", string.Join(',', numbers.Select(ports.PeerUrl)),
        "--cluster-size", $"{numbers.Length}",
        "--initial-cluster-state", !_wasAdded && number <= PlaygroundPorts.Founders ? "new" : "existing",
        "--initial-cluster-token", "playground",
        "--snapshot-catchup-entries", $"{PlaygroundLag.CatchUpEntries}",
        "--max-learners", $"{Experiment.MaxNodes - 1}",
    ];
}

/// <summary>
/// The ports of the nodes. By default, clients use 2379, 22379 and 32379, as in etcd's example. Each peer port is the next port after a client port.
/// </summary>
internal sealed class PlaygroundPorts(int firstPort)
{
    /// <summary>Number of nodes of a new playground.</summary>
    public const int Founders = 3;

    private static readonly int[] PortOffsets = [0, 20000, 30000, 10000, 10002];

    /// <param name="node">The number of the node, from 1.</param>
    public int ClientPort(int node) => firstPort + PortOffsets[node - 1];

    public int PeerPort(int node) => ClientPort(node) + 1;

    public string PeerUrl(int node) => $"http://127.0.0.1:{PeerPort(node)}";

    /// <summary>Returns an error message if a port of the node is in use; null if both are free.</summary>
    public string? FindConflict(int node)
    {
        foreach ((int port, string use) in new[] { (ClientPort(node), "clients"), (PeerPort(node), "peers") })
        {
            if (!IsFree(port))
            {
                return $"port {port}, which node n{node} needs for {use}, is in use. Stop what listens there, or choose other ports with --first-port.";
            }
        }

        return null;
    }

    private static bool IsFree(int port)
    {
        try
        {
            using var listener = new TcpListener(IPAddress.Loopback, port) { ExclusiveAddressUse = true };
            listener.Start();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
