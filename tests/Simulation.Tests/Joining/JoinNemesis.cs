using WebEtcd.Simulation.Tests.World;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.Joining;

/// <summary>Causes the faults of a <see cref="JoinScenario"/>. Many last longer than the time for which --join waits for a silent member.</summary>
internal sealed class JoinNemesis
{
    private const long FoundingUs = 7 * WorldSettings.Second;

    private readonly JoinWorld _world;
    private readonly Scheduler _scheduler;
    private readonly Action[] _faults;

    public JoinNemesis(JoinWorld world)
    {
        _world = world;
        _scheduler = world.Scheduler;
        JoinScenario scenario = world.Scenario;
        _faults =
        [
            .. Enumerable.Repeat(Crash, scenario.CrashWeight),
            .. Enumerable.Repeat(FailDisk, scenario.CrashWeight / 2),
            .. Enumerable.Repeat(Pause, scenario.PauseWeight),
            .. Enumerable.Repeat(Partition, scenario.PartitionWeight),
            .. Enumerable.Repeat(Wipe, scenario.WipeWeight),
            .. Enumerable.Repeat(ReturnOldVolume, scenario.OldVolumeWeight),
            SkewClock,
        ];
    }

    private bool IsFounding => _scheduler.NowUs < FoundingUs;

    public void Start()
    {
        if (_world.Scenario.TroublesFounding)
        {
            _scheduler.Every(WorldSettings.Second, () => IsFounding && Strike());
        }

        _scheduler.At(FoundingUs / 2, () => _scheduler.Every(_world.Scenario.FaultEveryUs, Strike));
    }

    public void End()
    {
        _world.IsCalm = true;
        _world.Network.Calm();
        _world.Trace.Add("is calm", 0);
        foreach (Pod pod in _world.Pods)
        {
            pod.DownUntilUs = 0;
            pod.Host.Disk.FailAt(-1, DiskFault.None);
            if (pod.Host.IsPaused)
            {
                pod.Host.Resume();
            }
        }
    }

    /// <summary>Mounts the volume of a member that was replaced, if one is left. A random fault rarely comes that late.</summary>
    public bool TryReturnReplacedVolume()
    {
        IEnumerable<Volume> detached = _world.Pods.Where(pod => pod.Exists).SelectMany(pod => pod.Detached);
        return detached.FirstOrDefault(volume => _world.Leader!.State.Membership.IsRemoved(volume.MemberId)) is { } old && TryReturn(old);
    }

    private bool Strike()
    {
        if (!_world.IsCalm)
        {
            _scheduler.OneOf(_faults)();
        }

        return !_world.IsCalm;
    }

    /// <summary>Prefers the leader, and pods that are in the middle of joining.</summary>
    private Pod Victim()
    {
        Pod[] pods = [.. _world.Pods.Where(pod => pod.Exists)];
        Pod[] preferred = _scheduler.Random.Next(4) switch
        {
            0 => [.. pods.Where(pod => pod.Host.Life is { IsLeader: true })],
            1 => [.. pods.Where(pod => pod.Host.Life is not { } life || !life.Conf.Voters.Contains(life.MemberId))],
            _ => [],
        };
        return _scheduler.OneOf(preferred.Length > 0 ? preferred : pods);
    }

    private long Duration() => _scheduler.Random.NextInt64((IsFounding || _scheduler.Chance(50) ? 2 : 20) * WorldSettings.Second);

    private void Crash()
    {
        foreach (Pod pod in _scheduler.Chance(10) ? _world.Pods : [Victim()])
        {
            pod.DownUntilUs = _scheduler.NowUs + Duration();
            if (_scheduler.Chance(20))
            {
                _world.Terminate(pod);
            }

            _world.Crash(pod.Host, _scheduler.OneOf([CrashStyle.LoseAll, CrashStyle.Shuffle, CrashStyle.KeepAll]));
        }
    }

    private void FailDisk()
    {
        SimulatedMember host = Victim().Host;
        int after = _scheduler.Random.Next(1, 50);
        DiskFault fault = _scheduler.OneOf([DiskFault.Crash, DiskFault.Crash, DiskFault.InputOutputError]);
        _world.Trace.Add("will fail", host.Id, (ulong)fault, (ulong)after);
        host.Disk.FailAt(host.Disk.Operations + after, fault);
    }

    private void Pause()
    {
        SimulatedMember host = Victim().Host;
        if (host.Process is not { } process || host.IsPaused)
        {
            return;
        }

        _world.Trace.Add("pauses", host.Id);
        host.Pause();
        _scheduler.After(Duration(), () =>
        {
            if (host.IsPaused && host.Process == process)
            {
                _world.Trace.Add("goes on", host.Id);
                host.Resume();
            }
        });
    }

    private void Partition()
    {
        ulong[] some = [.. new[] { Victim().Host.Id, Victim().Host.Id }.Take(_scheduler.Random.Next(1, 3)).Distinct()];
        int kind = _scheduler.Random.Next(5);
        _world.Trace.Add("cuts off", some[0], some[^1], (ulong)kind);
        foreach (ulong inner in some)
        {
            // The last kind cuts only some of the links.
            foreach (ulong outer in _world.Members.Keys.Except(some).Where(_ => kind != 4 || _scheduler.Chance(50)))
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

        _scheduler.After(Duration(), _world.Network.Heal);
    }

    private void SkewClock()
    {
        SimulatedMember host = Victim().Host;
        host.Time.RatePpm = _scheduler.Random.Next(900_000, 1_100_001);
        host.Time.WallOffsetUs = _scheduler.Random.NextInt64(-3600, 3600) * WorldSettings.Second;
    }

    private void Wipe()
    {
        for (int count = _world.Scenario.WipesMajority ? _scheduler.Random.Next(1, 4) : 1; count > 0; count--)
        {
            Pod pod = Victim();
            bool keepsOld = _world.Scenario.OldVolumeWeight > 0 && _scheduler.Chance(70);
            if (MayLeave(pod.Volume, isDestroyed: !keepsOld))
            {
                _world.Checks.Count("volumes lost");
                _world.Mount(pod, new Volume(pod), keepsOld);
                pod.DownUntilUs = _scheduler.NowUs + (Duration() / 4);
            }
        }
    }

    private void ReturnOldVolume()
    {
        Volume[] detached = [.. _world.Pods.Where(pod => pod.Exists).SelectMany(pod => pod.Detached)];
        if (detached.Length > 0)
        {
            TryReturn(_scheduler.OneOf(detached));
        }
    }

    private bool TryReturn(Volume old)
    {
        if (!MayLeave(old.Pod.Volume, isDestroyed: false))
        {
            return false;
        }

        _world.Checks.Count("old volumes returned");
        _world.Mount(old.Pod, old, keepsOld: true);
        return true;
    }

    private bool MayLeave(Volume volume, bool isDestroyed)
    {
        if (!DataGuard.IsVisible(_world, _world.DeclaredSize, volume, isDestroyed))
        {
            return false;
        }

        if (_world.Scenario.WipesMajority || IsFounding)
        {
            return true;
        }

        IReadOnlyList<ulong> voters = _world.Foremost?.Conf.Voters ?? [];
        return 2 * voters.Count(id => _world.Checks.VolumeOf(id) is { IsMounted: true } other && other != volume) > voters.Count;
    }
}
