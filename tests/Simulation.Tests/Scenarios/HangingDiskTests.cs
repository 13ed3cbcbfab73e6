using Google.Protobuf;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.Simulation.Tests.Checks;
using WebEtcd.Simulation.Tests.Clients;
using WebEtcd.Simulation.Tests.Plants;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.Scenarios;

/// <summary>What clients see of three members while syncs hang. All times are simulated.</summary>
public sealed class HangingDiskTests
{
    private const long QuickUs = 20 * WorldSettings.Millisecond;
    private const long HangUs = 30 * WorldSettings.Second;
    private static readonly ByteString s_key = ByteString.CopyFromUtf8("k");

    private readonly SimulatedWorld _world = new(1, WorldSettings.Quiet(3, checkpointLogBytes: 64 << 20), new Tampering());
    private readonly MemberLife _leader;
    private readonly MemberLife _follower;

    public HangingDiskTests()
    {
        _world.Found();
        _world.RunUntil(() => _world.Leader is not null);
        _world.RunFor(3 * WorldSettings.Second);
        _leader = _world.Leader!;
        _follower = _world.Members.Values.First(member => member != _leader.Member).Life!;
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(true)]
    [InlineData(false)]
    public void A_member_answers_ahead_of_its_disk_and_a_power_cut_of_all_loses_nothing(bool isLeader)
    {
        MemberLife hanging = Hang(isLeader ? _leader : _follower);

        // More appends than the 512 of etcd's window.
        for (int i = 0; i < 600; i++)
        {
            Assert.True(IsQuick(hanging, Put()));
        }

        Assert.True(IsQuick(hanging, new RangeRequest { Key = s_key }));
        Assert.Equal(600UL, hanging.State.AppliedIndex - hanging.Runtime.Consensus.State.DurableIndex);

        long revision = hanging.State.Kv.CurrentRevision;
        List<SimulatedMember> members = [.. _world.Members.Values];
        members.ForEach(member => _world.Crash(member, CrashStyle.LoseAll));
        members.ForEach(_world.Start);
        Assert.Equal(revision - 600, hanging.Member.Life!.State.Kv.CurrentRevision);
        _world.RunUntil(() => members.All(member => member.Life!.State.Kv.CurrentRevision == revision));
    }

    [Fact]
    public void Two_hanging_disks_stop_writes_but_not_reads()
    {
        Hang(_leader);
        Hang(_follower);
        Assert.False(IsQuick(_follower, Put()));
        Assert.True(IsQuick(_follower, new RangeRequest { Key = s_key }));
    }

    [Fact]
    public void A_leader_whose_disk_hangs_for_more_than_five_seconds_is_replaced()
    {
        Assert.True(IsQuick(Hang(_leader), Put()));
        _world.RunFor(4900 * WorldSettings.Millisecond);
        Assert.True(IsQuick(_leader, Put()));

        _world.RunFor(5 * WorldSettings.Second);
        Assert.NotSame(_leader, _world.Leader);
        Assert.True(IsQuick(_follower, Put()));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void The_lead_is_counted_in_memory_and_ends_at_half_of_its_share()
    {
        MemoryShare share = _follower.Runtime.Memory.Peers;
        share.Resize(100_000);
        Hang(_follower);
        for (int i = 0; i < 4; i++)
        {
            Assert.True(IsQuick(_follower, Put(10_000)));
        }

        Assert.InRange(share.UsedBytes, 40_000, 50_000);
        Assert.False(_follower.Runtime.Consensus.State.DiskHold.IsHeld);
        Assert.False(IsQuick(_follower, Put(10_000)));
        Assert.True(_follower.Runtime.Consensus.State.DiskHold.IsHeld);
        Assert.True(IsQuick(_leader, Put()));

        _world.RunFor(HangUs + WorldSettings.Second);
        _world.RunUntil(() => share.UsedBytes == 0);
        Assert.True(IsQuick(_follower, Put()));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Reads_do_not_repeat_a_probe_whose_answer_waits_for_the_disk()
    {
        const int Reads = 100;
        Assert.True(IsQuick(Hang(_follower), Put()));
        _leader.Enter(() => _leader.Port.Handler.ReportUnreachable(_follower.MemberId));
        int before = _world.Network.Delivered;
        for (int i = 0; i < Reads; i++)
        {
            Assert.True(IsQuick(_leader, new RangeRequest { Key = s_key }));
        }

        // A read takes two heartbeats and their answers. A probe would be the fifth message.
        Assert.InRange(_world.Network.Delivered - before, 3.9 * Reads, 4.5 * Reads);
    }

    private static PutRequest Put(int bytes = 1) => new() { Key = s_key, Value = ByteString.CopyFrom(new byte[bytes]) };

    private static MemberLife Hang(MemberLife life)
    {
        life.Member.StallUs = HangUs;
        return life;
    }

    private bool IsQuick(MemberLife life, IMessage request)
    {
        long endUs = _world.Scheduler.NowUs + QuickUs;
        Call call = Writer.Ask(_world, 1, life.Member, request, static _ => { });
        while (call.Outcome != Outcome.Answered && _world.Scheduler.RunNext(endUs))
        {
        }

        return call.Outcome == Outcome.Answered;
    }
}
