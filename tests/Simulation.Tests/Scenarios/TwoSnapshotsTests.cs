using Google.Protobuf;
using WebEtcd.Peers;
using WebEtcd.Raft;
using WebEtcd.Shared.Protos;
using WebEtcd.Simulation.Tests.Checks;
using WebEtcd.Simulation.Tests.Clients;
using WebEtcd.Simulation.Tests.Plants;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Scenarios;

/// <summary>A member that lags behind gets a snapshot before it has processed an earlier snapshot or commit index.</summary>
public sealed class TwoSnapshotsTests
{
    private const ulong Behind = 3;

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(false)]
    [InlineData(true)]
    public void A_second_snapshot_does_not_harm_a_member_that_has_not_installed_the_first(bool isSecondComplete)
    {
        var world = new SimulatedWorld(1, WorldSettings.Quiet(founders: 3), new Tampering());
        world.Found();
        world.RunUntil(() => world.Leader is not null);
        foreach (ulong other in (ulong[])[1, 2])
        {
            world.Network.Cut(other, Behind);
            world.Network.Cut(Behind, other);
        }

        world.RunUntil(() => world.Leader is { } leader && leader.Member.Id != Behind);
        Write(world, count: 60);
        MemberLife behind = world.Members[Behind].Life!;
        Assert.True(behind.Enter(() =>
        {
            Receive(world.Members[1].Life!, behind, isComplete: true);
            Receive(world.Members[2].Life!, behind, isSecondComplete);
        }));

        world.RunFor(WorldSettings.Second);
        Assert.False(behind.IsOver, $"{behind.Failure}");
        world.Network.Heal();
        Write(world, count: 1);
        world.RunUntil(() => behind.State.Kv.CurrentRevision == world.Leader!.State.Kv.CurrentRevision);
        Assert.True(behind.SnapshotsInstalled > 0);
    }

    /// <summary>Only applied entries are compared with the snapshot's history, and an installation would delete the others.</summary>
    [Fact]
    public void A_snapshot_that_meets_unapplied_commits_is_installed_only_when_it_is_sent_again()
    {
        var world = new SimulatedWorld(1, WorldSettings.Quiet(founders: 3), new Tampering());
        world.Found();
        world.RunUntil(() => world.Leader is not null);
        world.RunFor(WorldSettings.Second);
        MemberLife leader = world.Leader!;
        MemberLife behind = world.Members[(leader.Member.Id % 3) + 1].Life!;
        ulong index = leader.Raft.Status().LastIndex + 1;
        Writer.Ask(world, 2, leader.Member, new PutRequest { Key = ByteString.CopyFromUtf8("last") }, _ => { });
        world.RunUntil(() => behind.Raft.Status().LastIndex == index);
        world.Network.Cut(leader.Member.Id, behind.Member.Id);
        Write(world, count: 60);
        Assert.Equal(index - 1, behind.Raft.HardState.Commit);
        var commit = new Message
        {
            Type = MessageType.Heartbeat,
            From = leader.Member.Id,
            To = behind.Member.Id,
            Term = leader.Raft.HardState.Term,
            Commit = index,
        };

        Assert.True(behind.Enter(() =>
        {
            behind.Port.Handler.Receive(commit);
            Receive(leader, behind, isComplete: true);
        }));
        world.RunUntil(() => behind.State.AppliedIndex >= index);
        world.RunFor(WorldSettings.Second / 10);

        Assert.Equal((0, index), (behind.SnapshotsInstalled, behind.State.AppliedIndex));
        Assert.True(behind.Enter(() => Receive(leader, behind, isComplete: true)));
        world.RunUntil(() => behind.SnapshotsInstalled == 1);
    }

    /// <summary>Stores the bytes of a snapshot, as the transport does.</summary>
    private static void Receive(MemberLife from, MemberLife to, bool isComplete)
    {
        using ISnapshotSource source = from.Port.Handler.OpenSnapshot(0)!;
        var message = new Message
        {
            Type = MessageType.Snapshot,
            From = from.Member.Id,
            To = to.Member.Id,
            Term = from.Raft.HardState.Term,
            Snapshot = new Snapshot(new SnapshotMetadata(1, 1, new ConfState { Voters = [1, 2, 3] }), default),
        };
        ISnapshotSink sink = to.Port.Handler.BeginReceive(new SnapshotHeader(message, source.Manifest, source.Length));
        byte[] piece = new byte[isComplete ? source.Length : 100];
        int count = source.Read(0, piece);
        sink.Write(0, piece.AsSpan(0, count));
        if (isComplete)
        {
            Task completed = sink.CompleteAsync(message);
            Assert.False(completed.IsFaulted, $"{completed.Exception}");
        }

        sink.Dispose();
    }

    private static void Write(SimulatedWorld world, int count)
    {
        for (int i = 0; i < count; i++)
        {
            bool isOver = false;
            var put = new PutRequest { Key = ByteString.CopyFromUtf8($"k{i % 7}"), Value = ByteString.CopyFromUtf8(new string('.', 100)) };
            Call call = Writer.Ask(world, 1, world.Leader!.Member, put, _ => isOver = true);
            world.RunUntil(() => isOver);
            Assert.Equal(Outcome.Answered, call.Outcome);
        }
    }
}
