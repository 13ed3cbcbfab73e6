using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.Simulation.Tests.Checks;
using WebEtcd.Simulation.Tests.Clients;
using WebEtcd.Simulation.Tests.Plants;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.Scenarios;

/// <summary>A follower forwards a write to a leader that pauses or fails, and the others elect a new leader.</summary>
public sealed class InFlightWriteTests
{
    private const int Seeds = 30;

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_forwarded_write_is_applied_once_when_the_leader_crashes() => Assert.All(Enumerable.Range(1, Seeds), seed => Assert.Null(Write(seed, hasDied: true)));

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_forwarded_write_is_applied_once_when_the_leader_resumes() => Assert.All(Enumerable.Range(1, Seeds), seed => Assert.Null(Write(seed, hasDied: false)));

    [Fact]
    public void A_forwarded_write_waits_during_a_failed_leadership_transfer()
    {
        (SimulatedWorld world, SimulatedMember leader) = Elect(seed: 1);
        SimulatedMember[] followers = [.. world.Members.Values.Where(member => member != leader)];
        followers[0].Pause();
        leader.Life!.Enter(() => leader.Life.Runtime.Consensus.Inbox.Post(node => node.TransferLeader(followers[0].Id)));
        world.RunUntil(() => leader.Life.Raft.IsTransferringLeadership);

        bool isOver = false;
        Call call = Ask(world, followers[1], () => isOver = true);
        world.RunUntil(() => isOver);
        Assert.Equal((Outcome.Answered, leader), (call.Outcome, world.Leader?.Member));
    }

    private static (SimulatedWorld World, SimulatedMember Leader) Elect(int seed)
    {
        var world = new SimulatedWorld(seed, WorldSettings.Quiet(founders: 3), new Tampering());
        world.Found();
        world.RunUntil(() => world.Leader is not null);
        world.RunFor(WorldSettings.Second);
        return (world, world.Leader!.Member);
    }

    private static Call Ask(SimulatedWorld world, SimulatedMember member, Action onEnd) =>
        Writer.Ask(world, 1, member, new PutRequest { Key = ByteString.CopyFromUtf8("k"), Value = ByteString.CopyFromUtf8("v") }, _ => onEnd());

    private static string? Write(int seed, bool hasDied)
    {
        (SimulatedWorld world, SimulatedMember old) = Elect(seed);
        SimulatedMember follower = world.Members.Values.First(member => member != old);

        old.Pause();
        bool isOver = false;
        Call call = Ask(world, follower, () => isOver = true);
        if (hasDied)
        {
            world.RunFor(100 * WorldSettings.Millisecond);
            world.Crash(old, CrashStyle.LoseAll);
        }

        world.RunUntil(() => isOver);
        Assert.Equal(Outcome.Answered, call.Outcome);
        if (hasDied)
        {
            world.Start(old);
        }
        else
        {
            old.Resume();
        }

        world.RunFor(3 * WorldSettings.Second);
        return HistoryChecker.Check(world.History, CommittedRequest.Of(world.Overseer.Committed.Entries), minTtlSeconds: 2).Violation;
    }
}
