using Google.Protobuf;
using Google.Protobuf.Collections;
using WebEtcd.Shared.Protos;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Reassurance;

internal enum Fact
{
    /// <summary>Two members run, and no cut is between them.</summary>
    Talk,

    /// <summary>A member has a leader in a term.</summary>
    Follows,

    /// <summary>A member has committed all that the leader has.</summary>
    HasEntries,

    /// <summary>Two members have the same members.</summary>
    SameMembers,

    /// <summary>Two members have the same keys and values at a revision.</summary>
    SameData,

    /// <summary>The wall clocks of two members are within a second.</summary>
    SameTime,

    /// <summary>A member has more than 1 GiB free.</summary>
    HasSpace,

    /// <summary>The cluster has a leader.</summary>
    IsLed,

    /// <summary>The leader has no alarm.</summary>
    NoAlarm,

    /// <summary>The leader does not have this member.</summary>
    IsNoMember,
}

/// <summary>When each fact last held, read from the hosts, the network and the cores. It uses nothing that members report.</summary>
internal sealed class Truth(SimulatedWorld world)
{
    private readonly Dictionary<(Fact, ulong, ulong, ulong), long> _lastHeldUs = [];

    public bool HeldWithin(TimeSpan time, Fact fact, ulong first = 0, ulong second = 0, ulong third = 0) =>
        _lastHeldUs.TryGetValue((fact, first, second, third), out long atUs) && world.Scheduler.NowUs - atUs <= time.TotalMicroseconds;

    public void Record()
    {
        MemberLife? leader = world.Leader;
        Set(leader is not null, Fact.IsLed);
        Set(leader is not null && leader.State.Alarms.Get(AlarmType.None).Count == 0, Fact.NoAlarm);
        foreach (SimulatedMember member in world.Members.Values)
        {
            Set(leader is not null && leader.State.Membership.Find(member.Id) is null, Fact.IsNoMember, member.Id);
            Set(member.Disk.Capacity > 1L << 30, Fact.HasSpace, member.Id);
            if (member.IsUp)
            {
                Set(member.Life!.Raft.HardState.Commit >= leader?.Raft.HardState.Commit, Fact.HasEntries, member.Id);
                RecordRunning(member, member.Life!);
            }
        }
    }

    /// <summary>These worlds compact nothing.</summary>
    private static RepeatedField<KeyValue> PairsOf(MemberLife life, long revision) =>
        life.State.Range(new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0), Revision = revision }).Kvs;

    private void RecordRunning(SimulatedMember member, MemberLife life)
    {
        Set(true, Fact.Follows, member.Id, life.Raft.SoftState.Leader, life.Raft.HardState.Term);
        foreach (SimulatedMember other in world.Members.Values.Where(other => other.IsUp))
        {
            Set(!world.Network.IsCut(member.Id, other.Id) && !world.Network.IsCut(other.Id, member.Id), Fact.Talk, member.Id, other.Id);
            Set(Math.Abs(member.Time.WallOffsetUs - other.Time.WallOffsetUs) <= WorldSettings.Second, Fact.SameTime, member.Id, other.Id);
            bool isSame = life.State.Membership.Members.Select(row => (row.Id, row.IsLearner))
                .SequenceEqual(other.Life!.State.Membership.Members.Select(row => (row.Id, row.IsLearner)));
            Set(isSame, Fact.SameMembers, member.Id, other.Id);
            for (long revision = 1; revision <= Math.Min(life.State.Kv.CurrentRevision, other.Life.State.Kv.CurrentRevision); revision++)
            {
                Set(PairsOf(life, revision).SequenceEqual(PairsOf(other.Life, revision)), Fact.SameData, member.Id, other.Id, (ulong)revision);
            }
        }
    }

    private void Set(bool holds, Fact fact, ulong first = 0, ulong second = 0, ulong third = 0)
    {
        if (holds)
        {
            _lastHeldUs[(fact, first, second, third)] = world.Scheduler.NowUs;
        }
    }
}
