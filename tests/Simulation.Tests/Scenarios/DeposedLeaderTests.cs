using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.Simulation.Tests.Clients;
using WebEtcd.Simulation.Tests.Plants;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.Scenarios;

/// <summary>
/// A deposed leader loses power while it writes the batch that replaces its last entry. Random runs hardly get there: the crash must
/// hit this one write, and a sector must end between the hard state and the end of the first entry.
/// </summary>
public sealed class DeposedLeaderTests
{
    private const int SectorBytes = 512;

    /// <summary>Less than the record of an empty entry, so that one run has the end of a sector within that record.</summary>
    private const int StepBytes = 56;

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_torn_batch_never_commits_the_entry_that_it_replaces()
    {
        int tornBatches = 0;
        for (int valueBytes = 0; valueBytes < SectorBytes; valueBytes += StepBytes)
        {
            tornBatches += TearReplacement(valueBytes) ? 1 : 0;
        }

        Assert.NotEqual(0, tornBatches);
    }

    /// <summary>Returns whether the member restarted with the entry that was to be replaced.</summary>
    /// <param name="valueBytes">The size of that entry's value, which moves the next batch within its sector.</param>
    private static bool TearReplacement(int valueBytes)
    {
        var world = new TearingWorld();
        world.Found();
        world.RunUntil(() => world.Leader is not null);
        world.RunFor(200 * WorldSettings.Millisecond);
        MemberLife old = world.Leader!;
        SimulatedMember member = old.Member;
        ulong oldTerm = old.Raft.HardState.Term;
        ulong index = old.Runtime.Consensus.Log.LastIndex + 1;

        foreach (ulong other in world.Members.Keys.Where(id => id != member.Id))
        {
            world.Network.Cut(member.Id, other);
            world.Network.Cut(other, member.Id);
        }

        var put = new PutRequest { Key = ByteString.CopyFromUtf8("k"), Value = ByteString.CopyFrom(new byte[valueBytes]) };
        Writer.Ask(world, 1, member, put, _ => { });
        world.RunUntil(() => world.Leader?.Raft.HardState.Commit >= index);
        world.Network.Heal();

        // A heartbeat brings the new term. The next write is the replacement.
        world.RunUntil(() => old.Raft.HardState.Term > oldTerm);
        member.Disk.FailAt(member.Disk.Operations + 1, DiskFault.Crash);
        world.RunUntil(() => member.Life is null);

        // The overseer compares the committed entries of a member that starts with those of the others.
        world.Start(member);
        MemberLife life = member.Life!;
        bool isTorn = life.Runtime.Consensus.Log.LastIndex == index && life.Raft.HardState.Commit < index;
        world.RunUntil(() => life.State.AppliedIndex >= world.Leader?.Raft.HardState.Commit);
        return isTorn;
    }

    private sealed class TearingWorld() : SimulatedWorld(seed: 1, WorldSettings.Quiet(founders: 3), new Tampering())
    {
        protected override void LosePower(SimulatedMember member, MemberLife? life, CrashStyle? style = null) =>
            base.LosePower(member, life, CrashStyle.KeepFirstSector);
    }
}
