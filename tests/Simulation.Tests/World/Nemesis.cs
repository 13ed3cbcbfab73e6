using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.World;

/// <summary>Causes the faults that the settings of a world allow, and ends them again.</summary>
internal sealed class Nemesis
{
    private const long WallJumpUs = 3600 * WorldSettings.Second;
    private readonly SimulatedWorld _world;
    private readonly Scheduler _scheduler;
    private readonly List<(int Weight, Action Fault)> _faults;

    public Nemesis(SimulatedWorld world)
    {
        _world = world;
        _scheduler = world.Scheduler;
        WorldSettings settings = world.Settings;
        _faults =
        [
            (settings.CrashWeight, Crash),
            (settings.CrashWithinWeight, CrashWithin),
            (settings.DiskErrorWeight, FailDisk),
            (settings.PauseWeight, Pause),
            (settings.PartitionWeight, Partition),
            (settings.ClockWeight, SkewClock),
            (settings.SlowDiskWeight, SlowDisk),
            (settings.StallWeight, StallDisk),
            (settings.TransferWeight, Transfer),
            (settings.WipeWeight, Wipe),
            (settings.DeposeWeight, Depose),
        ];
    }

    public bool IsOver { get; private set; }

    public void Start()
    {
        _scheduler.Every(_world.Settings.FaultEveryUs, Strike);
        _scheduler.Every(100 * WorldSettings.Millisecond, RestartSome);
    }

    /// <summary>Ends all faults and starts every member that can run.</summary>
    public void End()
    {
        IsOver = true;
        _world.Network.Calm();
        foreach (SimulatedMember member in _world.Members.Values)
        {
            member.Disk.FailAt(-1, DiskFault.None);
            member.SlowSyncUs = 0;
            member.StallUs = 0;
            member.Time.RatePpm = 1_000_000;
            if (member.IsPaused)
            {
                member.Resume();
            }
        }

        RestartSome();
    }

    private bool Strike()
    {
        int total = _faults.Sum(fault => fault.Weight);
        int chosen = total == 0 || IsOver ? 0 : _scheduler.Random.Next(total);
        foreach ((int weight, Action fault) in _faults)
        {
            if (!IsOver && chosen < weight)
            {
                fault();
                break;
            }

            chosen -= weight;
        }

        return !IsOver;
    }

    private bool RestartSome()
    {
        foreach (SimulatedMember member in _world.Members.Values)
        {
            if (member.Life is null && member.CanRun && (IsOver || _scheduler.Chance(12)))
            {
                _world.Start(member);
            }
        }

        return true;
    }

    private SimulatedMember? Victim()
    {
        // Prefer the leader: its faults have larger effects.
        if (_world.Leader is { } leader && _scheduler.Chance(40))
        {
            return leader.Member;
        }

        SimulatedMember[] up = [.. _world.Members.Values.Where(member => member.IsUp)];
        return up.Length == 0 ? null : _scheduler.OneOf(up);
    }

    private void Crash()
    {
        if (_scheduler.Chance(5))
        {
            CutAllPower();
        }
        else if (Victim() is { } victim && _scheduler.Chance(15))
        {
            _world.Stop(victim);
        }
        else if (Victim() is { } other)
        {
            _world.Crash(other, _scheduler.OneOf([CrashStyle.LoseAll, CrashStyle.Shuffle, CrashStyle.Shuffle, CrashStyle.KeepAll]));
        }
    }

    private void CutAllPower()
    {
        _world.Events.PowerCutsOfAll++;
        foreach (SimulatedMember member in _world.Members.Values)
        {
            _world.Crash(member, _scheduler.OneOf([CrashStyle.LoseAll, CrashStyle.LoseAll, CrashStyle.Shuffle]));
        }
    }

    /// <summary>Other crashes seldom hit the moment in which a member is ahead of its disk.</summary>
    private void MaybeCrashSoon(SimulatedMember victim)
    {
        if (_world.Settings.CrashWeight == 0 || _scheduler.Chance(50))
        {
            return;
        }

        _scheduler.After(_scheduler.Random.NextInt64(400 * WorldSettings.Millisecond), () =>
        {
            if (!IsOver && _scheduler.Chance(40))
            {
                CutAllPower();
            }
            else if (!IsOver)
            {
                _world.Crash(victim, CrashStyle.Shuffle);
            }
        });
    }

    private void CrashWithin() => FailDisk(DiskFault.Crash);

    private void FailDisk() => FailDisk(_scheduler.OneOf([DiskFault.InputOutputError, DiskFault.NoSpace, DiskFault.ShortWrite]));

    private void FailDisk(DiskFault fault)
    {
        if (Victim() is { } victim)
        {
            int after = _scheduler.Random.Next(1, 30);
            _world.Trace.Add("will fail", victim.Id, (ulong)fault, (ulong)after);
            victim.Disk.FailAt(victim.Disk.Operations + after, fault);
        }
    }

    private void Pause()
    {
        if (Victim() is { } victim)
        {
            _world.Events.Pauses++;
            _world.Trace.Add("pauses", victim.Id);
            victim.Pause();
            _scheduler.After(_scheduler.Random.NextInt64(3 * WorldSettings.Second), () =>
            {
                if (victim.IsPaused)
                {
                    _world.Trace.Add("goes on", victim.Id);
                    victim.Resume();
                }
            });
        }
    }

    private void Partition()
    {
        _world.Events.Partitions++;
        ulong[] ids = [.. _world.Members.Keys];
        _scheduler.Random.Shuffle(ids);
        ulong[] some = ids[..(_scheduler.Chance(50) ? 1 : (ids.Length + 1) / 2)];
        int kind = _scheduler.Random.Next(4);
        _world.Trace.Add("cuts off", some[0], (ulong)some.Length, (ulong)kind);
        foreach (ulong inner in some)
        {
            foreach (ulong outer in ids.Except(some))
            {
                if (kind != 0)
                {
                    _world.Network.Cut(inner, outer);
                }

                if (kind != 1)
                {
                    _world.Network.Cut(outer, inner);
                }
            }
        }

        _scheduler.After(_scheduler.Random.NextInt64(3 * WorldSettings.Second), _world.Network.Heal);
    }

    private void SkewClock()
    {
        if (Victim() is { } victim)
        {
            victim.Time.RatePpm = _scheduler.Random.Next(900_000, 1_100_001);
            victim.Time.WallOffsetUs = _scheduler.Random.NextInt64(-WallJumpUs, WallJumpUs);
            _world.Trace.Add("drifts", victim.Id, (ulong)victim.Time.RatePpm);
        }
    }

    private void SlowDisk()
    {
        if (Victim() is { } victim)
        {
            victim.SlowSyncUs = _scheduler.Random.NextInt64(20 * WorldSettings.Millisecond, 1500 * WorldSettings.Millisecond);
            _world.Trace.Add("has a slow disk", victim.Id, (ulong)victim.SlowSyncUs);
            MaybeCrashSoon(victim);
            _scheduler.After(_scheduler.Random.NextInt64(2 * WorldSettings.Second), () => victim.SlowSyncUs = 0);
        }
    }

    private void StallDisk()
    {
        if (Victim() is { } victim)
        {
            _world.Events.Stalls++;
            victim.StallUs = _scheduler.Random.NextInt64(10 * WorldSettings.Second);
            _world.Trace.Add("waits for its disk", victim.Id, (ulong)victim.StallUs);
            MaybeCrashSoon(victim);
        }
    }

    /// <summary>
    /// Restarts a member on an empty disk. This is done only when the others have a quorum without it and have all met it: a member that was never met looks
    /// like one that starts for the first time. A founder that was alone would found its own cluster again, and serve until another member reaches it.
    /// </summary>
    private void Wipe()
    {
        if (Victim() is not { } victim || _world.Leader is not { } leader || leader.Raft.IsConfChangePending)
        {
            return;
        }

        IReadOnlyList<ulong> voters = leader.Conf.Voters;

        // The removal of another voter may be in progress.
        int fewest = _world.Settings.ChangesMembers ? 4 : 3;
        SimulatedMember[] others = [.. _world.Members.Values.Where(member => member != victim && member.CanRun)];
        if (voters.Count >= fewest
            && !(victim.IsFounder && _world.Settings.Founders == 1)
            && voters.All(voter => _world.Members[voter] is { CanRun: true, IsWiped: false })
            && Array.TrueForAll(others, other => _world.Network.HasMet(other.Id, victim.Id)))
        {
            _world.Wipe(victim);
        }
    }

    /// <summary>After other faults, a leader mostly steps down before its successor has committed anything.</summary>
    private void Depose()
    {
        if (_world.Leader is not { Conf.Voters.Count: > 1 } leader)
        {
            return;
        }

        Transfer(leader, _scheduler.OneOf([.. leader.Conf.Voters.Where(voter => voter != leader.MemberId)]));
        ulong term = leader.Raft.HardState.Term;
        long endUs = _scheduler.NowUs + (WorldSettings.Second / 2);
        _scheduler.Every(WorldSettings.Millisecond / 2, () =>
        {
            bool hasRival = _world.Members.Values.Any(member => member.Life?.Raft.HardState.Term > term);
            if (hasRival && !IsOver && !leader.IsOver)
            {
                CutOff([leader.Member.Id, .. leader.Conf.Learners]);
            }

            return !hasRival && _scheduler.NowUs < endUs;
        });
    }

    private void CutOff(ulong[] some)
    {
        _world.Events.Partitions++;
        _world.Trace.Add("is deposed", some[0], (ulong)some.Length);
        foreach (ulong inner in some)
        {
            foreach (ulong outer in _world.Members.Keys.Except(some))
            {
                _world.Network.Cut(inner, outer);
                _world.Network.Cut(outer, inner);
            }
        }

        _scheduler.After(_scheduler.Around(WorldSettings.Second), _world.Network.Heal);
    }

    private void Transfer()
    {
        if (_world.Leader is { } leader)
        {
            Transfer(leader, _scheduler.OneOf([.. _world.Members.Keys]));
        }
    }

    private void Transfer(MemberLife leader, ulong target)
    {
        _world.Events.Transfers++;
        _world.Trace.Add("hands over", leader.Member.Id, target);
        leader.Enter(() => leader.Runtime.Consensus.Inbox.Post(node => node.TransferLeader(target)));
    }
}
