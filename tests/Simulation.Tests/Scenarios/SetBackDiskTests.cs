using Google.Protobuf;
using WebEtcd.Node.Damage;
using WebEtcd.Raft;
using WebEtcd.Shared.Protos;
using WebEtcd.Simulation.Tests.Checks;
using WebEtcd.Simulation.Tests.Clients;
using WebEtcd.Simulation.Tests.Plants;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.Scenarios;

/// <summary>
/// Two of three members come back from disks that were copied while the cluster was stopped. So their next term has the same number as the third
/// member's last one, and begins at the same index: terms and indexes alone show nothing.
/// </summary>
public sealed class SetBackDiskTests
{
    private const ulong Newest = 3;
    private const int LostWrites = 20;

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(0, false, true, "leader of term")]
    [InlineData(2 * LostWrites, false, true, "leader of term")]
    [InlineData(3 * LostWrites, true, true, "leader of term")]
    [InlineData(0, false, false, "and its leader only")]
    [InlineData(3 * LostWrites, true, false, "snapshot lacks")]
    public void The_newest_member_stops_before_its_data_changes(int laterWrites, bool compactsLog, bool hasMarks, string proof)
    {
        SimulatedWorld world = SetBack(laterWrites, compactsLog, Responses(hasMarks));
        SimulatedMember newest = world.Members[Newest];
        world.Start(newest);
        HashKVResponse before = newest.Life!.State.HashKv(0);

        ExpectStop(world, proof);
        Assert.Equal(before, newest.Life.State.HashKv(0));

        // Without the others, nothing could prove it again.
        StopAll(world);
        world.Start(newest);
        Assert.True(newest.Life!.Runtime.Consensus.Divergence.IsDeclared);
        world.Start(world.Members[1]);
        world.RunFor(10 * WorldSettings.Second);
        Assert.Null(world.Leader);
        Assert.Equal(before, newest.Life.State.HashKv(0));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void The_stores_show_what_the_logs_cannot()
    {
        SimulatedWorld world = SetBack(laterWrites: 2 * LostWrites, compactsLog: false, Responses(hasMarks: false));
        world.Start(world.Members[Newest]);

        ExpectStop(world, "its store differs");
    }

    /// <summary>Both timelines have the same term and commit index, and the leader gets only the newest member's request.</summary>
    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(true)]
    [InlineData(false)]
    public void Only_without_its_mark_does_a_member_of_another_timeline_confirm_its_own_read(bool hasMark)
    {
        var requests = new LoneRequests(hasMark) { IsJudgedFromOutside = true };
        SimulatedWorld world = SetBack(LostWrites, compactsLog: false, requests);
        SimulatedMember newest = world.Members[Newest];
        requests.AreResponsesLost = true;
        world.Start(newest);
        world.RunUntil(() => newest.Life!.Raft.SoftState.Leader != 0);
        ulong leader = world.Leader!.Member.Id;
        world.Network.Cut(world.Members.Keys.Single(id => id != leader && id != Newest), leader);

        Call read = Writer.Ask(world, 1, newest, new RangeRequest { Key = ByteString.CopyFromUtf8("later/0") }, static _ => { });
        world.RunFor(100 * WorldSettings.Millisecond);

        Assert.Equal(hasMark, newest.Life!.Runtime.Consensus.Divergence.IsDeclared);
        Assert.Equal(!hasMark, read.Response is RangeResponse { Count: 0 });
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void An_alarm_that_a_client_raises_stops_no_member()
    {
        SimulatedWorld world = FoundAndStop(compactsLog: false, Responses(hasMarks: true));
        StartAll(world);
        MemberLife leader = world.Leader!;
        leader.Enter(() => leader.Threads.Run(() =>
            _ = DivergenceReports.TryRaiseAlarmAsync(leader.State, leader.Services.Proposer, Newest, CancellationToken.None)));

        world.RunFor(10 * WorldSettings.Second);

        Assert.True(DivergenceReports.HasAlarm(world.Members[Newest].Life!.State, Newest));
        Assert.All(world.Members.Values, member => Assert.Null(member.Life!.Services.Reports.Describe()));
    }

    private static void ExpectStop(SimulatedWorld world, string proof)
    {
        world.RunUntil(() => world.Leader is { } leader && DivergenceReports.HasAlarm(leader.State, Newest));
        world.RunFor(10 * WorldSettings.Second);
        Assert.Contains(proof, world.Members[Newest].Life!.Runtime.Consensus.Divergence.Reason, StringComparison.Ordinal);
        foreach (SimulatedMember member in world.Members.Values)
        {
            DivergenceCase found = member.Life!.Services.Reports.Describe()!;
            Assert.True(found.HasQuorum);
            Assert.Equal([false, false, true], found.Copies.Select(copy => copy.IsDiverged));
            Assert.Equal(world.Members.Values.Select(other => other.Life!.State.Kv.CurrentRevision), found.Copies.Select(copy => copy.Summary!.Revision));
        }
    }

    /// <summary>Returns with the two old members running, and the newest one stopped.</summary>
    private static SimulatedWorld SetBack(int laterWrites, bool compactsLog, Tampering responses)
    {
        // The same seed gives the same disks.
        SimulatedWorld copies = FoundAndStop(compactsLog, responses);
        SimulatedWorld world = FoundAndStop(compactsLog, responses);
        StartAll(world);
        Write(world, "lost", LostWrites);
        world.RunFor(WorldSettings.Second);
        ulong lastTerm = world.Leader!.Raft.HardState.Term;
        StopAll(world);

        foreach (ulong id in (ulong[])[1, 2])
        {
            world.Members[id].Disk = copies.Members[id].Disk.Restart(1, CrashStyle.KeepAll);
            world.Start(world.Members[id]);
        }

        world.RunUntil(() => world.Leader is not null);
        Assert.Equal(lastTerm, world.Leader!.Raft.HardState.Term);
        Write(world, "later", laterWrites);
        return world;
    }

    private static Tampering Responses(bool hasMarks) =>
        hasMarks ? new Tampering { IsJudgedFromOutside = true } : new WithoutTermMarks { IsJudgedFromOutside = true };

    private static SimulatedWorld FoundAndStop(bool compactsLog, Tampering responses)
    {
        // Only a world that compares disks has a large log.
        var settings = WorldSettings.Quiet(founders: 3, comparesDisks: !compactsLog, noticesLostLinks: true);
        var world = new SimulatedWorld(1, settings, responses);
        world.Found();
        world.RunUntil(() => world.Leader is not null);
        Write(world, "early", count: 3);
        world.RunFor(3 * WorldSettings.Second);
        StopAll(world);
        world.Started = life => life.Threads.Run(() =>
        {
            RepeatAsync(life, life.Services.Comparison.StepAsync);
            RepeatAsync(life, life.Services.Reports.StepAsync);
        });
        return world;
    }

    private static async void RepeatAsync(MemberLife life, Func<CancellationToken, Task> step)
    {
        while (true)
        {
            await Task.Delay(TimeSpan.FromSeconds(1), life.Member.Time);
            await step(CancellationToken.None);
        }
    }

    private static void StartAll(SimulatedWorld world)
    {
        world.Members.Values.ToList().ForEach(world.Start);
        world.RunUntil(() => world.Leader is not null);
    }

    private static void StopAll(SimulatedWorld world) => world.Members.Values.ToList().ForEach(world.Stop);

    private static void Write(SimulatedWorld world, string folder, int count)
    {
        for (int i = 0; i < count; i++)
        {
            bool isOver = false;
            var put = new PutRequest { Key = ByteString.CopyFromUtf8($"{folder}/{i}"), Value = ByteString.CopyFromUtf8(new string('.', 100)) };
            Call call = Writer.Ask(world, 1, world.Leader!.Member, put, _ => isOver = true);
            world.RunUntil(() => isOver);
            Assert.Equal(Outcome.Answered, call.Outcome);
        }
    }

    /// <param name="hasMark">False plants the bug that a request for a read has a term, but no mark.</param>
    private sealed class LoneRequests(bool hasMark) : Tampering
    {
        public bool AreResponsesLost { get; set; }

        public override Message? OnSend(SimulatedWorld world, Message message)
        {
            if (message.Type == MessageType.ReadIndex && !hasMark)
            {
                (message.Commit, message.Vote) = (0, 0);
            }

            bool isResponse = message is { From: Newest, Type: MessageType.AppendResponse or MessageType.HeartbeatResponse };
            return isResponse && AreResponsesLost ? null : message;
        }
    }
}
