using WebEtcd.Peers;
using WebEtcd.Peers.Protocol;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Simulation.Tests.World;

/// <summary>Code of the product that runs on a host: a whole node, or a process that is not a member yet.</summary>
internal interface IProcess
{
    SimulatedMember Member { get; }

    /// <summary>Runs the asynchronous code of the process.</summary>
    MemberThreads Threads { get; }

    bool IsOver { get; }

    /// <summary>Runs an action as part of this process. Returns false when the action or the process failed.</summary>
    bool Enter(Action action);

    /// <summary>Answers a call to the peer port.</summary>
    /// <exception cref="EtcdException">The error is sent to the caller.</exception>
    Task<ReadOnlyMemory<byte>> ServeAsync(PeerHello hello, PeerMethod method, ReadOnlyMemory<byte> request);
}
