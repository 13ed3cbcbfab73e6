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
    private readonly ServerGroup _group;

    /// <summary>The directories of the members, and last that of the member that joins.</summary>
    private readonly ScratchDirectory[] _directories;

    private LargeCluster(ServerCommand command, ServerGroup group, ScratchDirectory[] directories) => (_command, _group, _directories) = (command, group, directories);

    /// <summary>The client endpoint of the first member.</summary>
    public DnsEndPoint Endpoint => _group.Members[0].Endpoint;

    /// <inheritdoc cref="ServerGroup.PeakMiB"/>
    public double PeakMiB => _group.PeakMiB;

    public static async Task<LargeCluster> StartAsync(ServerCommand command, LargeStoreOptions options)
    {
        ScratchDirectory[] directories = [.. Enumerable.Range(0, options.Members + 1).Select(member => new ScratchDirectory(options.Directories[member % options.Directories.Count]))];
        try
        {
            return new LargeCluster(command, await ServerGroup.StartAsync(command, [.. directories[..^1].Select(directory => directory.Data)]), directories);
        }
        catch
        {
            Array.ForEach(directories, directory => directory.Dispose());
            throw;
        }
    }

    /// <summary>Makes the first member the leader, so that each run loads the same disk.</summary>
    public async Task LetFirstMemberLeadAsync()
    {
        if (_group.Leader > 0)
        {
            StatusResponse first = await GrpcCaller.CallOnceAsync(Endpoint, "/etcdserverpb.Maintenance/Status", new StatusRequest(), StatusResponse.Parser);
            await GrpcCaller.CallOnceAsync(_group.Endpoint, "/etcdserverpb.Maintenance/MoveLeader", new MoveLeaderRequest { TargetID = first.Header.MemberId }, MoveLeaderResponse.Parser);
        }
    }

    /// <summary>Kills the second member, or the only one. Returns its new process when that is healthy.</summary>
    public async Task<ServerProcess> KillAndRestartAsync()
    {
        ServerProcess restarted = _group.Restart(Math.Min(1, _group.Members.Count - 1));
        await restarted.WaitHealthyAsync();
        return restarted;
    }

    /// <summary>Adds a learner, and removes it again. Returns the time from its start until it had all data.</summary>
    public async Task<TimeSpan> JoinAsync()
    {
        using GrpcCaller leader = await GrpcCaller.ConnectAsync(Endpoint);
        long revision = await Revisions.NewestAsync(leader);
        int[] ports = ServerProcess.FreePorts(3);
        var request = new MemberAddRequest { PeerURLs = { $"http://127.0.0.1:{ports[1]}" }, IsLearner = true };
        MemberAddResponse added = await leader.CallAsync("/etcdserverpb.Cluster/MemberAdd", request, MemberAddResponse.Parser);
        ServerCommand joining = _command with { Flags = [.. _command.Flags, ("initial-cluster-state", "existing")] };
        var clock = Stopwatch.StartNew();
        var clientPorts = new ClientPorts(ports[0], ports[2]);
        PeerPort[] peerPorts = [.. _group.PeerPorts, new(ports[1], ports[1])];
        using (var learner = ServerProcess.Launch(joining, _directories[^1].Data, clientPorts, _group.Members.Count, peerPorts))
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
            before = _group.CpuSeconds;
            await Task.Delay(TimeSpan.FromSeconds(1));
        }
        while (_group.CpuSeconds - before > QuietCpuSeconds && clock.Elapsed < MaxWaitForQuiet);
    }

    /// <summary>The length of the first member's files, after it has stopped deleting files.</summary>
    public async Task<long> DiskBytesAsync()
    {
        long bytes = long.MaxValue, before;
        do
        {
            await Task.Delay(TimeSpan.FromSeconds(2));
            before = bytes;
            bytes = new DirectoryInfo(_directories[0].Data).EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Exists ? file.Length : 0);
        }
        while (bytes < before);
        return bytes;
    }

    public void Dispose()
    {
        _group.Dispose();
        Array.ForEach(_directories, directory => directory.Dispose());
    }
}
