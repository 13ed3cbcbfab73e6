using WebEtcd.Bench.Disks;
using WebEtcd.SystemTests.Client;

namespace WebEtcd.SystemTests.Harness;

/// <summary>A member of a cluster, with its ports and its data directory. Its process can be stopped and started again.</summary>
internal sealed class ClusterMember : IAsyncDisposable
{
    private const int StopSignal = 19;
    private const int ContinueSignal = 18;

    /// <summary>Replaced as a whole, because clients and the network read it while a test starts the member.</summary>
    private volatile ServerNode[] _lives = [];

    public ClusterMember(ServerProgram program, string name, string folder)
    {
        Program = program;
        Name = name;
        Ports = ServerPorts.Free();
        ListenPeerUrl = AdvertisedPeerUrl = Ports.PeerUrl;
        DataDirectory = Path.Combine(folder, name);
        Client = new EtcdClient(Ports.ClientUrl);
    }

    /// <summary>The program of the next start.</summary>
    public ServerProgram Program { get; set; }

    public string Name { get; }

    public ServerPorts Ports { get; }

    public string ListenPeerUrl { get; set; }

    /// <summary>The address for the other members.</summary>
    public string AdvertisedPeerUrl { get; set; }

    public string DataDirectory { get; }

    /// <summary>Null unless the cluster <see cref="ClusterOptions.HasSlowDisks"/>.</summary>
    public SlowDisk? Disk { get; init; }

    /// <summary>Flags of this member alone. They come last, so they override the others.</summary>
    public IReadOnlyList<string> OwnFlags { get; set; } = [];

    /// <summary>The member ID; 0 until it was read.</summary>
    public ulong Id { get; set; }

    public EtcdClient Client { get; }

    /// <summary>Whether there is a process, suspended or not.</summary>
    public bool IsRunning => _lives.Length > 0 && Process.IsRunning;

    public bool IsPaused { get; private set; }

    /// <summary>The current process, or the last one.</summary>
    public ServerNode Process => _lives[^1];

    /// <summary>The process ID; 0 if there is no process.</summary>
    public int ProcessId => IsRunning ? Process.ProcessId : 0;

    /// <summary>The output of all its processes.</summary>
    public string Output => string.Concat(_lives.Select((life, number) => $"--- {Name}, life {number + 1}\n{life.Output}"));

    /// <summary>Starts the process without waiting for it.</summary>
    public void Launch(string initialCluster, string initialClusterState, IEnumerable<string> moreFlags) =>
        Launch([$"--initial-cluster={initialCluster}", $"--initial-cluster-state={initialClusterState}", .. moreFlags]);

    /// <summary>Starts the process with its name, directory and URLs, and these flags.</summary>
    public void Launch(IEnumerable<string> moreFlags)
    {
        Assert.False(IsRunning, $"{Name} runs already");
        string[] flags =
        [
            $"--name={Name}", $"--data-dir={DataDirectory}",
            $"--listen-client-urls={Ports.ClientUrl}", $"--advertise-client-urls={Ports.ClientUrl}",
            $"--listen-peer-urls={ListenPeerUrl}", $"--initial-advertise-peer-urls={AdvertisedPeerUrl}",
            .. moreFlags, .. OwnFlags,
        ];
        _lives = [.. _lives, ServerNode.LaunchWith(Program, Ports, flags, Disk)];
    }

    /// <summary>Waits until it serves linearizable reads; fails the test with its output if that takes too long.</summary>
    public Task WaitHealthyAsync() => Process.WaitHealthyAsync();

    /// <summary>Kills the process (SIGKILL).</summary>
    public async Task KillAsync()
    {
        await Process.KillAsync();
        IsPaused = false;
    }

    /// <summary>Stops the process gracefully (SIGTERM), and waits for its end.</summary>
    public Task TerminateAsync() => Process.TerminateAsync();

    /// <summary>Suspends the process (SIGSTOP).</summary>
    public async Task PauseAsync()
    {
        await Process.SignalAsync(StopSignal);
        IsPaused = true;
    }

    /// <summary>Resumes the process (SIGCONT).</summary>
    public async Task ResumeAsync()
    {
        await Process.SignalAsync(ContinueSignal);
        IsPaused = false;
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        foreach (ServerNode life in _lives)
        {
            await life.DisposeAsync();
        }
    }
}
