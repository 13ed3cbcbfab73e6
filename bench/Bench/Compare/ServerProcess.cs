using System.Diagnostics;
using System.Net;
using System.Net.NetworkInformation;
using System.Text;
using System.Text.Json.Nodes;
using WebEtcd.Bench.Cli;
using WebEtcd.Bench.Disks;
using WebEtcd.Bench.Measuring;
using WebEtcd.Bench.Sockets;

namespace WebEtcd.Bench.Compare;

/// <summary>A running server. <see cref="Dispose"/> kills the process.</summary>
internal sealed class ServerProcess : IDisposable
{
    private const string PortsVariable = "WEBETCD_BENCH_PORTS";

    private readonly HttpClient _http;
    private readonly Process _process;
    private readonly ServerCommand _command;
    private readonly Stopwatch _sinceStart;
    private readonly StringBuilder _output = new();
    private bool _isDisposed;

    private ServerProcess(Process process, ServerCommand command, ClientPorts ports, Stopwatch sinceStart)
    {
        _process = process;
        _command = command;
        _sinceStart = sinceStart;
        Endpoint = command.Endpoint(ports.Main);
        DnsEndPoint endpoint = command.Endpoint(command.HttpPortOf(ports));
        var handler = new SocketsHttpHandler();
        if (endpoint is TlsEndPoint tls)
        {
            handler.SslOptions = tls.ClientOptions();
        }
        _http = new HttpClient(handler) { BaseAddress = new Uri($"{(endpoint is TlsEndPoint ? "https" : "http")}://{endpoint.Host}:{endpoint.Port}"), Timeout = TimeSpan.FromSeconds(5) };
    }

    public DnsEndPoint Endpoint { get; }

    /// <summary>Null unless the command has a <see cref="ServerCommand.SyncDelayMs"/>.</summary>
    public SlowDisk? Disk { get; private init; }

    /// <summary>The time from the start of the process to its first successful response.</summary>
    public TimeSpan StartupTime { get; private set; }

    public double ResidentMiB
    {
        get
        {
            _process.Refresh();
            return _process.WorkingSet64 / (1024.0 * 1024);
        }
    }

    /// <summary>The resident memory that is no page of a file, and that the system therefore cannot drop. Linux only.</summary>
    public double AnonymousMiB => ReadCounter("status", "RssAnon:") / 1024.0;

    /// <summary>Bytes that the process has caused to be written to disks. Linux only; a tmpfs does not count.</summary>
    public long WrittenBytes => ReadCounter("io", "write_bytes:");

    /// <summary>The most resident memory since the start.</summary>
    public double PeakMiB
    {
        get
        {
            _process.Refresh();
            return _process.PeakWorkingSet64 / (1024.0 * 1024);
        }
    }

    /// <summary>CPU time of the process, in seconds.</summary>
    public double CpuSeconds => CpuClock.SecondsOf(_process);

    /// <summary>Starts a single-node server and waits until <c>/health</c> succeeds.</summary>
    /// <exception cref="IOException">The process ended or is not healthy in time; the message has its last output.</exception>
    public static async Task<ServerProcess> StartAsync(ServerCommand command, string dataDirectory)
    {
        int[] ports = FreePorts(3);
        ServerProcess server = Launch(command, dataDirectory, new ClientPorts(ports[0], ports[2]), 0, [new PeerPort(ports[1], ports[1])]);
        await server.WaitHealthyAsync();
        return server;
    }

    /// <summary>Starts a member without waiting until it is healthy.</summary>
    public static ServerProcess Launch(ServerCommand command, string dataDirectory, ClientPorts ports, int member, IReadOnlyList<PeerPort> peerPorts)
    {
        var sinceStart = Stopwatch.StartNew();
        SlowDisk? disk = command.SyncDelayMs is { } delayMs ? new SlowDisk { DelayMs = delayMs } : null;
        ProcessStartInfo start = command.StartInfo(dataDirectory, ports, member, peerPorts);
        Process process = (disk is null ? Process.Start(start) : disk.Start(start)) ?? throw new IOException($"cannot start {command.Path}");
        var server = new ServerProcess(process, command, ports, sinceStart) { Disk = disk };
        process.OutputDataReceived += server.AppendOutput;
        process.ErrorDataReceived += server.AppendOutput;
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        return server;
    }

    /// <summary>Waits until <c>/health</c> succeeds, and kills the process if that takes too long.</summary>
    /// <exception cref="IOException">The process ended or is not healthy in time; the message has its last output.</exception>
    public async Task WaitHealthyAsync()
    {
        while (!await IsHealthyAsync())
        {
            if (_process.HasExited || _sinceStart.Elapsed > _command.StartDeadline)
            {
                string failure = _process.HasExited ? $"ended with code {_process.ExitCode}" : $"did not answer within {_command.StartDeadline.TotalSeconds} s";
                Dispose();
                throw new IOException($"{_command.Name} ({_command.Path}) {failure}:\n{Output}");
            }
            await Task.Delay(TimeSpan.FromMilliseconds(2));
        }
        StartupTime = _sinceStart.Elapsed;
    }

    /// <summary>Waits for the end of the work that follows a start, but at most for ten seconds.</summary>
    public async Task WaitUntilIdleAsync()
    {
        const double MaxIdleCores = 0.05;
        var interval = TimeSpan.FromMilliseconds(500);
        for (int i = 0; i < 20; i++)
        {
            double before = CpuSeconds;
            await Task.Delay(interval);
            if (CpuSeconds - before < MaxIdleCores * interval.TotalSeconds)
            {
                return;
            }
        }
    }

    /// <summary>Creates a client for a server without TLS.</summary>
    public HttpClient CreateHttpClient() => new() { BaseAddress = _http.BaseAddress, Timeout = TimeSpan.FromMinutes(1) };

    /// <summary>Whether the member reports that it is the leader.</summary>
    public async Task<bool> IsLeaderAsync()
    {
        using HttpResponseMessage response = await _http.PostAsync(new Uri("/v3/maintenance/status", UriKind.Relative), new StringContent("{}"));
        JsonNode? status = await JsonNode.ParseAsync(await response.EnsureSuccessStatusCode().Content.ReadAsStreamAsync());
        return status?["leader"]?.GetValue<string>() == status?["header"]?["member_id"]?.GetValue<string>();
    }

    /// <summary>Returns the text of <c>/metrics</c>.</summary>
    public Task<string> ReadMetricsAsync() => _http.GetStringAsync(new Uri("/metrics", UriKind.Relative));

    /// <summary>Stops the process gracefully. Fails if the process does not end in time.</summary>
    public async Task StopAsync()
    {
        using (var kill = Process.Start("kill", ["-TERM", _process.Id.ToString()]))
        {
            await kill.WaitForExitAsync();
        }
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        await _process.WaitForExitAsync(deadline.Token);
    }

    public void Dispose()
    {
        if (_isDisposed)
        {
            return;
        }
        _isDisposed = true;
        if (!_process.HasExited)
        {
            _process.Kill();

            // With a timeout, this call waits only for the process. Without a timeout, it would also wait for the end of the output, which this same thread may
            // have to read.
            _process.WaitForExit(_command.StartDeadline);
        }
        _process.Dispose();
        _http.Dispose();
    }

    private string Output
    {
        get
        {
            lock (_output)
            {
                return _output.ToString();
            }
        }
    }

    private long ReadCounter(string file, string name)
    {
        string line = File.ReadLines($"/proc/{_process.Id}/{file}").First(line => line.StartsWith(name, StringComparison.Ordinal));
        return long.Parse(string.Concat(line.Where(char.IsAsciiDigit)));
    }

    private void AppendOutput(object sender, DataReceivedEventArgs line)
    {
        lock (_output)
        {
            if (_output.Length < 8192)
            {
                _output.AppendLine(line.Data);
            }
        }
    }

    private async Task<bool> IsHealthyAsync()
    {
        try
        {
            using HttpResponseMessage response = await _http.GetAsync(new Uri("/health", UriKind.Relative));
            return response.IsSuccessStatusCode;
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            return false;
        }
    }

    /// <summary>
    /// Returns free ports of the range in <see cref="PortsVariable"/>. The default is below the range that the system uses for outgoing connections, because an
    /// outgoing connection could take a port of that range before the server starts.
    /// </summary>
    /// <exception cref="IOException">The range has too few free ports.</exception>
    public static int[] FreePorts(int count)
    {
        var usedPorts = IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Select(address => address.Port).ToHashSet();
        (int first, int last) = PortRange(Environment.GetEnvironmentVariable(PortsVariable));
        int[] ports = Enumerable.Range(first, last - first + 1).Where(port => !usedPorts.Contains(port)).ToArray();
        if (ports.Length < count)
        {
            throw new IOException($"{count} free ports are needed, and {first} to {last} has {ports.Length}");
        }
        Random.Shared.Shuffle(ports);
        return ports[..count];
    }

    /// <exception cref="UsageException">The text is no range like 13000-13099.</exception>
    internal static (int First, int Last) PortRange(string? text)
    {
        if (string.IsNullOrEmpty(text))
        {
            return (10_000, 31_999);
        }
        return text.Split('-') is [var from, var to] && ushort.TryParse(from, out ushort first) && ushort.TryParse(to, out ushort last) && first > 0 && first <= last
            ? (first, last)
            : throw new UsageException($"{PortsVariable} is a range like 13000-13099, not '{text}'");
    }
}
