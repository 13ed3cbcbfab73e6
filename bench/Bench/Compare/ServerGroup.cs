using System.Net;
using WebEtcd.Bench.Sockets;

namespace WebEtcd.Bench.Compare;

/// <summary>The running members of one cluster, each with its own directory. <see cref="Dispose"/> kills them.</summary>
internal sealed class ServerGroup : IDisposable
{
    private readonly ServerCommand _command;
    private readonly IReadOnlyList<string> _directories;
    private readonly ClientPorts[] _clientPorts;
    private readonly PeerPort[] _peerPorts;
    private readonly DistantPort[] _distantPorts;
    private readonly ServerProcess[] _members;

    private ServerGroup(ServerCommand command, IReadOnlyList<string> directories)
    {
        int[][] ports = [.. ServerProcess.FreePorts(4 * directories.Count).Chunk(4)];
        bool isDistant = command.PeerRoundTrip > TimeSpan.Zero;
        (_command, _directories) = (command, directories);
        _clientPorts = [.. ports.Select(own => new ClientPorts(own[0], own[2]))];
        _peerPorts = [.. ports.Select(own => new PeerPort(own[1], isDistant ? own[3] : own[1]))];
        _distantPorts = isDistant ? [.. _peerPorts.Select(port => new DistantPort(port.Advertised, port.Listening, command.PeerRoundTrip))] : [];
        _members = [.. Enumerable.Range(0, directories.Count).Select(Launch)];
    }

    public IReadOnlyList<ServerProcess> Members => _members;

    public IReadOnlyList<PeerPort> PeerPorts => _peerPorts;

    /// <summary>The number of the member that was the leader after the start.</summary>
    public int Leader { get; private set; }

    /// <summary>The number of another member, or of the only one.</summary>
    public int Follower => (Leader + 1) % _members.Length;

    /// <summary>The client endpoint of <see cref="Leader"/>.</summary>
    public DnsEndPoint Endpoint => _members[Leader].Endpoint;

    /// <summary>The client endpoints of all members.</summary>
    public IReadOnlyList<DnsEndPoint> Endpoints => [.. _members.Select(member => member.Endpoint)];

    /// <summary>CPU time of all members, in seconds.</summary>
    public double CpuSeconds => _members.Sum(member => member.CpuSeconds);

    /// <summary>The most resident memory of a member since its start.</summary>
    public double PeakMiB => _members.Max(member => member.PeakMiB);

    /// <summary>Starts members in directories whose names begin with <paramref name="dataDirectory"/>.</summary>
    public static Task<ServerGroup> StartAsync(ServerCommand command, string dataDirectory, int members)
        => StartAsync(command, [.. Enumerable.Range(0, members).Select(member => $"{dataDirectory}-{member}")]);

    /// <summary>Starts all members at once and waits until they are healthy.</summary>
    /// <exception cref="IOException">A member is not healthy in time, or there is no leader.</exception>
    public static async Task<ServerGroup> StartAsync(ServerCommand command, IReadOnlyList<string> directories)
    {
        var group = new ServerGroup(command, directories);
        try
        {
            foreach (ServerProcess member in group._members)
            {
                await member.WaitHealthyAsync();
            }
            group.Leader = await group.FindLeaderAsync();
            return group;
        }
        catch
        {
            group.Dispose();
            throw;
        }
    }

    public void Kill(int member) => _members[member].Dispose();

    /// <summary>Kills a member if it is running, and starts it again. Does not wait until it is healthy.</summary>
    public ServerProcess Restart(int member)
    {
        Kill(member);
        return _members[member] = Launch(member);
    }

    public void Dispose()
    {
        Array.ForEach(_members, member => member.Dispose());
        Array.ForEach(_distantPorts, port => port.Dispose());
    }

    /// <summary>Returns the number of the member that leads now.</summary>
    public async Task<int> FindLeaderAsync()
    {
        for (int member = 0; member < _members.Length; member++)
        {
            if (await _members[member].IsLeaderAsync())
            {
                return member;
            }
        }
        throw new IOException("no member is the leader");
    }

    private ServerProcess Launch(int member) => ServerProcess.Launch(_command, _directories[member], _clientPorts[member], member, _peerPorts);
}
