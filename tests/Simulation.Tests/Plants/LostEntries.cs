using WebEtcd.Raft;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Plants;

/// <summary>One member gets heartbeats, but no entries.</summary>
internal sealed class LostEntries : Tampering
{
    public ulong To { get; set; }

    /// <summary>A follower ignores the response that takes the place of an append.</summary>
    public override Message OnSend(SimulatedWorld world, Message message) =>
        message.To == To && message.Entries.Count > 0
            ? new Message { Type = MessageType.HeartbeatResponse, From = message.From, To = To, Term = message.Term }
            : message;
}
