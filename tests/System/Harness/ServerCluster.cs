using Google.Protobuf;
using WebEtcd.Bench.Disks;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Network;

namespace WebEtcd.SystemTests.Harness;

/// <summary>A cluster of real processes on loopback, each with its own data directory. Disposing it kills them.</summary>
internal sealed class ServerCluster : IAsyncDisposable
{
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(2);
    private readonly TestDirectory _directory = new();
    private readonly CancellationTokenSource _end = new();
    private readonly ClusterOptions _options;
    private readonly List<ClusterMember> _formerMembers = [];
    private volatile ClusterMember[] _members = [];

    private ServerCluster(ClusterOptions options)
    {
        _options = options.HasPeerTls ? options with { Flags = [.. options.Flags, "--peer-auto-tls"] } : options;
        Network = options.HasFaultNetwork ? new FaultNetwork() : null;
        for (int i = 1; i <= options.Size; i++)
        {
            AddPlace($"n{i}");
        }
    }

    public IReadOnlyList<ClusterMember> Members => _members;

    /// <summary>The members that have a process.</summary>
    public IReadOnlyList<ClusterMember> Running => [.. _members.Where(member => member.IsRunning)];

    /// <summary>The network between the members; null if they are connected directly.</summary>
    public FaultNetwork? Network { get; }

    /// <summary>The value of etcdctl's <c>--endpoints</c>.</summary>
    public string Endpoints => string.Join(',', _members.Select(member => member.Ports.ClientUrl));

    /// <summary>The value of <c>--initial-cluster</c> for the current members.</summary>
    public string InitialCluster => string.Join(',', _members.Select(member => $"{member.Name}={member.AdvertisedPeerUrl}"));

    /// <summary>Canceled at the end of the cluster.</summary>
    public CancellationToken Ended => _end.Token;

    /// <summary>The output of all processes.</summary>
    public string Output => string.Join('\n', _members.Concat(_formerMembers).Select(member => member.Output));

    /// <summary>Creates the members of a cluster without starting them.</summary>
    public static ServerCluster Prepare(ClusterOptions options) => new(options);

    /// <summary>Starts all members at once and waits until they are healthy.</summary>
    public async Task StartAsync()
    {
        Array.ForEach(_members, Launch);
        foreach (ClusterMember member in _members)
        {
            await member.WaitHealthyAsync();
            await Eventually.TrueAsync($"the id of {member.Name}", async () =>
            {
                Answer<StatusResponse> answer = await member.Client.StatusAsync(ProbeTimeout);
                member.Id = answer.IsOk ? answer.Value.Header.MemberId : 0;
                return answer.IsOk;
            });
        }
    }

    /// <summary>Starts a founding member, or any member again.</summary>
    public void Launch(ClusterMember member) => member.Launch(InitialCluster, "new", _options.Flags);

    /// <summary>Starts a member that was added to the running cluster.</summary>
    public void LaunchAdded(ClusterMember member) => member.Launch(InitialCluster, "existing", _options.Flags);

    /// <summary>Starts a member again and waits until it is healthy.</summary>
    public async Task RestartAsync(ClusterMember member)
    {
        Launch(member);
        await member.WaitHealthyAsync();
    }

    /// <summary>Creates another member with unused ports and a new directory.</summary>
    public ClusterMember AddPlace(string name)
    {
        var member = new ClusterMember(_options.Program, name, _directory.Root) { Disk = _options.HasSlowDisks ? new SlowDisk() : null };
        string host = _options.HasPeerTls ? "https://127.0.0.1" : "http://127.0.0.1";
        member.ListenPeerUrl = $"{host}:{member.Ports.Peer}";
        member.AdvertisedPeerUrl = $"{host}:{Network?.Add(name, member.Ports.Peer, () => member.ProcessId) ?? member.Ports.Peer}";
        _members = [.. _members, member];
        return member;
    }

    /// <summary>Stops a member and removes it from this object.</summary>
    public async Task RemovePlaceAsync(ClusterMember member)
    {
        _members = [.. _members.Except([member])];
        _formerMembers.Add(member);
        if (member.IsRunning)
        {
            await member.KillAsync();
        }
    }

    /// <summary>Waits for a leader that a majority agrees on, and returns it.</summary>
    public Task<ClusterMember> LeaderAsync(ClusterMember? but = null) => Eventually.GetAsync("a leader", async () =>
    {
        (ClusterMember member, Answer<StatusResponse> status)[] answers = await Task.WhenAll(Running.Where(member => !member.IsPaused).Select(async member => (member, status: await member.Client.StatusAsync(ProbeTimeout))));
        IGrouping<ulong, (ClusterMember member, Answer<StatusResponse> status)>[] leaders = answers.Where(answer => answer.status.IsOk && answer.status.Value.Leader != 0).GroupBy(answer => answer.status.Value.Leader).ToArray();
        IGrouping<ulong, (ClusterMember member, Answer<StatusResponse> status)>? agreed = leaders.FirstOrDefault(group => group.Count() > _members.Length / 2);
        return answers.FirstOrDefault(answer => answer.status.IsOk && answer.member != but && answer.status.Value.Header.MemberId == agreed?.Key).member;
    });

    public async Task WaitAppliedAsync(long revision)
    {
        var request = new RangeRequest { Key = ByteString.CopyFromUtf8("level?"), Serializable = true };
        foreach (ClusterMember member in Running)
        {
            await Eventually.TrueAsync($"{member.Name} at revision {revision}", async () => await member.Client.RangeAsync(request, ProbeTimeout) is { IsOk: true } answer && answer.Value.Header.Revision >= revision);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        foreach (ClusterMember? member in _members.Concat(_formerMembers))
        {
            await member.DisposeAsync();
        }
        Network?.Dispose();
        _directory.Dispose();
        _end.Dispose();
    }
}

/// <summary>The options of a cluster.</summary>
internal sealed record ClusterOptions
{
    public ServerProgram Program { get; init; } = ServerProgram.Target();

    /// <summary>Number of members at the start.</summary>
    public int Size { get; init; } = 3;

    /// <summary>Whether the members are connected by a network whose links can be cut or slowed.</summary>
    public bool HasFaultNetwork { get; init; }

    /// <summary>Whether the members use TLS with each other, with certificates that they make themselves.</summary>
    public bool HasPeerTls { get; init; }

    /// <summary>Whether a test can delay the syncs of each member.</summary>
    public bool HasSlowDisks { get; init; }

    public IReadOnlyList<string> Flags { get; init; } = [];
}
