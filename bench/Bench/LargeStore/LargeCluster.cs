using System.Diagnostics;
using System.Net;
using WebEtcd.Bench.Compare;
using WebEtcd.Bench.Scenarios;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Bench.LargeStore;

/// <summary>A cluster whose members can be restarted, and which another member can join. <see cref="Dispose"/> kills the members and deletes their data.</summary>
internal sealed class LargeCluster : IDisposable
{
    private const double QuietCpuSeconds = 0.1;
    private static readonly TimeSpan MaxWaitForQuiet = TimeSpan.FromMinutes(5);

    private readonly ServerCommand _command;
    private readonly List<ServerProcess> _members = [];

    // These have one more element than there are members: for the member that joins.
    private readonly ScratchDirectory[] _directories;
    private readonly int[] _clientPorts;
    private readonly int[] _peerPorts;

    public LargeCluster(ServerCommand command, LargeStoreOptions options)
    {
        int places = options.Members + 1;
        int[] ports = ServerProcess.FreePorts(2 * places);
        (_command, _clientPorts, _peerPorts) = (command, ports[..places], ports[places..]);
        _directories = [.. Enumerable.Range(0, places).Select(member => new ScratchDirectory(options.Directories[member % options.Directories.Count]))];
    }

    /// <summary>The client endpoint of the first member.</summary>
    public DnsEndPoint Endpoint => _members[0].Endpoint;

    /// <summary>The most resident memory of a member since its start.</summary>
    public double PeakMiB => _members.Max(member => member.PeakMiB);

    /// <summary>Starts the members, and makes the first one the leader, so that each run loads the same disk.</summary>
    public async Task StartAsync()
    {
        _members.AddRange(Enumerable.Range(0, _directories.Length - 1).Select(Launch));
        foreach (ServerProcess member in _members)
        {
            await member.WaitHealthyAsync();
        }
        StatusResponse first = await GrpcCaller.CallOnceAsync(Endpoint, "/etcdserverpb.Maintenance/Status", new StatusRequest(), StatusResponse.Parser);
        foreach (ServerProcess member in _members.Skip(1))
        {
            if (await member.IsLeaderAsync())
            {
                await GrpcCaller.CallOnceAsync(member.Endpoint, "/etcdserverpb.Maintenance/MoveLeader", new MoveLeaderRequest { TargetID = first.Header.MemberId }, MoveLeaderResponse.Parser);
            }
        }
    }

    /// <summary>Kills the second member, or the only one. Returns its new process when that is healthy.</summary>
    public async Task<ServerProcess> KillAndRestartAsync()
    {
        int member = Math.Min(1, _members.Count - 1);
        _members[member].Dispose();
        _members[member] = Launch(member);
        await _members[member].WaitHealthyAsync();
        return _members[member];
    }

    /// <summary>Adds a learner, and removes it again. Returns the time from its start until it had all data.</summary>
    public async Task<TimeSpan> JoinAsync()
    {
        using GrpcCaller leader = await GrpcCaller.ConnectAsync(Endpoint);
        long revision = await Revisions.NewestAsync(leader);
        var request = new MemberAddRequest { PeerURLs = { $"http://127.0.0.1:{_peerPorts[^1]}" }, IsLearner = true };
        MemberAddResponse added = await leader.CallAsync("/etcdserverpb.Cluster/MemberAdd", request, MemberAddResponse.Parser);
        ServerCommand joining = _command with { Flags = [.. _command.Flags, ("initial-cluster-state", "existing")] };
        var clock = Stopwatch.StartNew();
        using (var learner = ServerProcess.Launch(joining, _directories[^1].Data, _clientPorts[^1], _members.Count, _peerPorts))
        {
            await Revisions.WaitForAsync(learner.Endpoint, revision, _command.StartDeadline);
            clock.Stop();
        }
        await leader.CallAsync("/etcdserverpb.Cluster/MemberRemove", new MemberRemoveRequest { ID = added.Member.ID }, MemberRemoveResponse.Parser);
        Directory.Delete(_directories[^1].Data, recursive: true);
        return clock.Elapsed;
    }

    /// <summary>Waits for a second in which the members are almost idle, so that their background work does not count for the next measurement.</summary>
    public async Task WaitUntilQuietAsync()
    {
        var clock = Stopwatch.StartNew();
        double before;
        do
        {
            before = _members.Sum(member => member.CpuSeconds);
            await Task.Delay(TimeSpan.FromSeconds(1));
        }
        while (_members.Sum(member => member.CpuSeconds) - before > QuietCpuSeconds && clock.Elapsed < MaxWaitForQuiet);
    }

    /// <summary>The length of the first member's files, after it has stopped deleting files.</summary>
    public async Task<long> DiskBytesAsync()
    {
        long bytes = long.MaxValue, before;
        do
        {
            await Task.Delay(TimeSpan.FromSeconds(1));
            before = bytes;
            bytes = new DirectoryInfo(_directories[0].Data).EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Exists ? file.Length : 0);
        }
        while (bytes < before);
        return bytes;
    }

    public void Dispose()
    {
        _members.ForEach(member => member.Dispose());
        Array.ForEach(_directories, directory => directory.Dispose());
    }

    private ServerProcess Launch(int member) => ServerProcess.Launch(_command, _directories[member].Data, _clientPorts[member], member, _peerPorts[..^1]);
}
