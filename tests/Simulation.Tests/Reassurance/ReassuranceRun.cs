using Google.Protobuf;
using WebEtcd.Raft;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.Reassurance;

/// <summary>A cluster in which one fault follows another before it is mended, so that findings hide each other. Witnesses look every second.</summary>
internal sealed class ReassuranceRun(int seed, IReadOnlyList<Witness> witnesses)
{
    private const int Episodes = 3;
    private const long Second = WorldSettings.Second;
    private const long UsualCapacity = 1L << 40;

    private readonly Random _random = new(seed);
    private readonly int _founders = seed % 4 == 0 ? 5 : 3;
    private WatchedWorld _world = null!;

    public List<string> Story { get; } = [];

    private MemberLife[] Voters => [.. _world.Running.Where(life => _world.Leader?.State.Membership.Find(life.MemberId) is { IsLearner: false })];

    public void Run()
    {
        Action<SimulatedMember>[] faults = [Kill, Kill, CutOff, CutLink, Pause, SetClock, FillDisk, RaiseAlarm, AddBehindCut, Replace];
        _world = new WatchedWorld(seed, _founders);
        Mend();
        Pass(15);
        for (int episode = 0; episode < Episodes; episode++)
        {
            for (int step = 0; step < 2 && _world.Running.Any(); step++)
            {
                Action<SimulatedMember> fault = OneOf(faults);
                SimulatedMember target = OneOf([.. _world.Running]).Member;
                Story.Add($"{_world.Scheduler.NowUs / Second} s: {fault.Method.Name} n{target.Id}");
                fault(target);
                Pass(step == 0 ? _random.Next(15, 22) : _random.Next(15, 45));
                AskDoctor(_world, isCalm: false);
            }

            Mend();
            Pass(_random.Next(15, 35));
            if (_random.Next(4) == 0)
            {
                (WatchedWorld original, WatchedWorld copied) = Restore();
                _world = _random.Next(2) == 0 ? original : copied;
            }
        }

        // The second mending covers changes that were committed only after the first.
        Mend();
        Pass(50);
        AskDoctor(_world, isCalm: true);
        foreach (Witness witness in witnesses)
        {
            Array.ForEach(Voters, witness.LookAtCalm);
        }

        if (seed % 2 == 0)
        {
            MixHistories();
        }
    }

    private void Kill(SimulatedMember member) => _world.Crash(member, CrashStyle.KeepAll);

    private void Pause(SimulatedMember member) => member.Pause();

    private void SetClock(SimulatedMember member) => member.Time.WallOffsetUs = _random.Next(2) == 0 ? 4 * Second : -600 * Second;

    private void FillDisk(SimulatedMember member) => member.Disk.Capacity = 512 << 20;

    private void CutOff(SimulatedMember member)
    {
        foreach (SimulatedMember other in _world.Members.Values.Where(other => other != member))
        {
            Cut(member, other);
        }
    }

    private void CutLink(SimulatedMember member) => Cut(member, OneOf([.. _world.Members.Values.Where(other => other != member)]));

    private void RaiseAlarm(SimulatedMember member) => SetAlarm(AlarmRequest.Types.AlarmAction.Activate);

    /// <summary>A member that only the leader cannot reach keeps the old list of members.</summary>
    private void AddBehindCut(SimulatedMember member)
    {
        if (_world.Leader is { } leader && leader.Member != member)
        {
            Cut(member, leader.Member);
            Add();
        }
    }

    private void Replace(SimulatedMember member)
    {
        if (Voters.Length >= 3)
        {
            Kill(member);
            Pass(15);
            Propose(ConfChangeType.RemoveNode, MembershipChange.OfId(MembershipChangeKind.Remove, member.Id));
            Add();
        }
    }

    /// <summary>All machines stop, and start again beside copies of them, with the same names, IDs and terms.</summary>
    private (WatchedWorld Original, WatchedWorld Copied) Restore()
    {
        Story.Add($"{_world.Scheduler.NowUs / Second} s: Restore");
        WatchedWorld original = _world;
        var copied = new WatchedWorld(_random.Next(), _founders);
        foreach (SimulatedMember member in original.Members.Values)
        {
            Kill(member);
            copied.Founding.Join(member.Id, original.Members.Keys);
            SimulatedMember copy = copied.AddMember(member.Id, member.IsFounder);
            copy.Disk = member.Disk.Copy();
            copy.IsRemoved = member.IsRemoved;
        }

        Mend();
        _world = copied;
        Mend();
        AskDoctor(original, isCalm: false);
        return (original, copied);
    }

    /// <summary>Two copies of the cluster get different writes. Then one machine gets the disk of the other copy. Only a person could mend that.</summary>
    private void MixHistories()
    {
        (WatchedWorld original, WatchedWorld copied) = Restore();

        // A log that is shorter than what its member has acknowledged would end the process.
        Write(times: 8, "a", "b");
        _world = original;
        Write(times: 1, "c");
        if (Voters.Where(life => !life.IsLeader).ToArray() is [var restored, var restarted, ..])
        {
            Story.Add($"n{restored.MemberId} gets the disk of its copy");
            Kill(restored.Member);
            restored.Member.Disk = copied.Members[restored.MemberId].Disk.Copy();
            _world.Start(restored.Member);
            Pass(8);
            Kill(restarted.Member);
            _world.Start(restarted.Member);
            Pass(20);
        }
    }

    private void Write(int times, params string[] keys)
    {
        IEnumerable<RequestOp> puts = keys.Select(key => new RequestOp { RequestPut = new PutRequest { Key = ByteString.CopyFromUtf8(key) } });
        for (int i = 0; i < times; i++)
        {
            Post(new InternalRaftRequest { Txn = new TxnRequest { Success = { puts } } });
        }

        Pass(3);
    }

    /// <summary>Asks one member of the present world and one of another, or of the same.</summary>
    private void AskDoctor(WatchedWorld other, bool isCalm)
    {
        MemberLife[] MembersOf(WatchedWorld world) => isCalm ? Voters : [.. world.Running.Where(life => life.State.Membership.Find(life.MemberId) is not null)];
        if (MembersOf(_world) is [_, ..] first && MembersOf(other) is [_, ..] second)
        {
            MemberLife[] endpoints = [OneOf(first), OneOf(second)];
            foreach (Witness witness in witnesses)
            {
                witness.Doctor(endpoints, areOneCluster: other == _world, isCalm);
            }
        }
    }

    private void Mend()
    {
        _world.Network.Heal();
        foreach (SimulatedMember member in _world.Members.Values)
        {
            member.Time.WallOffsetUs = 0;
            member.Disk.Capacity = UsualCapacity;
            member.Resume();
            _world.Start(member);
        }

        Pass(8);
        SetAlarm(AlarmRequest.Types.AlarmAction.Deactivate);
        StartAdded();
        foreach (MemberRecord learner in _world.Leader?.State.Membership.Members.Where(member => member.IsLearner) ?? [])
        {
            Propose(ConfChangeType.AddNode, MembershipChange.OfId(MembershipChangeKind.Promote, learner.Id));
        }
    }

    private void Add()
    {
        ulong id = (ulong)_world.Members.Count + 1;
        if (id <= 9)
        {
            Propose(ConfChangeType.AddLearnerNode, new MembershipChange(MembershipChangeKind.Add, Founding.RecordOf(id, isLearner: true)));
            StartAdded();
        }
    }

    private void StartAdded()
    {
        ulong[] ids = [.. _world.Leader?.State.Membership.Members.Select(member => member.Id) ?? []];
        foreach (ulong id in ids.Where(id => !_world.Members.ContainsKey(id)))
        {
            _world.Founding.Join(id, ids);
            _world.Start(_world.AddMember(id, isFounder: false));
            Pass(4);
        }
    }

    private void SetAlarm(AlarmRequest.Types.AlarmAction action) =>
        Post(new InternalRaftRequest { Alarm = new AlarmRequest { Action = action, MemberID = 1, Alarm = AlarmType.Nospace } });

    private void Post(InternalRaftRequest request)
    {
        if (_world.Leader is { } leader)
        {
            leader.Enter(() => leader.Runtime.Consensus.Inbox.Post(leader.Runtime.Consensus.Tracker.Register(request, CancellationToken.None)));
        }
    }

    private void Propose(ConfChangeType type, MembershipChange change)
    {
        if (_world.Leader is { } leader)
        {
            leader.Enter(() => leader.Runtime.Consensus.Inbox.Post(leader.Runtime.Consensus.Tracker.RegisterChange(change, type, CancellationToken.None)));
            Pass(2);
        }
    }

    private void Cut(SimulatedMember one, SimulatedMember other)
    {
        _world.Network.Cut(one.Id, other.Id);
        _world.Network.Cut(other.Id, one.Id);
    }

    /// <summary>Witnesses look first, so they also see a member in the moment in which it resumes.</summary>
    private void Pass(int seconds)
    {
        for (int i = 0; i < seconds; i++)
        {
            _world.Truth.Record();
            foreach (MemberLife life in _world.Running)
            {
                ClusterView view = life.Observation.View();
                foreach (Witness witness in witnesses)
                {
                    witness.Look(_world, life, view);
                }
            }

            _world.PassSecond();
        }
    }

    private T OneOf<T>(T[] choices) => choices[_random.Next(choices.Length)];
}
