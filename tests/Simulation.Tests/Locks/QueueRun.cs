using WebEtcd.Simulation.Tests.Leases;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.Locks;

internal enum QueueFault
{
    Pause,

    /// <summary>A member's writes are committed, but it gets no answers, so their outcome is unknown to their calls.</summary>
    Deafen,
    CutOff,
    Crash,
    HandOver,
}

/// <summary>Runs one seed: clients compete for a lock and in an election, while one member after another has a fault.</summary>
internal sealed class QueueRun(LeaseWorld world, QueueTampering tampering)
{
    private const int FaultsPerRun = 5;
    private const int ClientsPerQueue = 3;

    private readonly Scheduler _scheduler = world.Scheduler;
    private readonly List<QueueCall> _calls = [];

    public LeaseWorld World => world;

    public QueueTampering Tampering => tampering;

    public bool IsOver { get; private set; }

    public static QueueChecker Run(int seed, QueueTampering tampering)
    {
        using var world = new LeaseWorld(seed, founders: 3, electionMs: 1000, new LeaseTampering());
        return new QueueRun(world, tampering).Run();
    }

    public QueueCall AddCall(MemberLife life, long lease, string? value)
    {
        _calls.Add(new QueueCall(this, life, $"call {_calls.Count + 1}", lease, value));
        return _calls[^1];
    }

    /// <summary>The delay of a request, a cancellation or a step of a call. Most have none.</summary>
    public long DrawDelayUs() => _scheduler.Around(_scheduler.OneOf([0, 0, 0, 0, 0, 5, 30, 300]) * WorldSettings.Millisecond);

    private QueueChecker Run()
    {
        for (int i = 0; i < 2 * ClientsPerQueue; i++)
        {
            new QueueClient(this, campaigns: i % 2 == 0).TakeLease();
        }

        for (int i = 0; i < FaultsPerRun; i++)
        {
            world.RunFor(_scheduler.Around(3 * WorldSettings.Second));

            // The longest faults outlast the timeout of a proposal.
            long durationUs = _scheduler.Around(_scheduler.OneOf([300, 300, 1500, 8000]) * WorldSettings.Millisecond);
            Cause(_scheduler.OneOf(Enum.GetValues<QueueFault>()), _scheduler.OneOf(world.Running), durationUs);
            world.AwaitService();
        }

        IsOver = true;
        world.RunFor(5 * WorldSettings.Second);
        world.RunUntil(() => world.Running.All(static member => member.Life!.State.Leases.Count == 0));
        world.AwaitService();
        var checker = new QueueChecker(_calls, world.Committed);
        Assert.Equal(world.Leader!.State.Kv.CurrentRevision, checker.Revision);
        return checker;
    }

    private void Cause(QueueFault fault, SimulatedMember member, long durationUs)
    {
        world.Trace.Add("has a fault", member.Id, (ulong)durationUs, text: fault.ToString());
        switch (fault)
        {
            case QueueFault.Pause:
                world.PauseFor([member], durationUs);
                return;
            case QueueFault.Deafen:
                Array.ForEach(world.Running, other => world.Network.Cut(other.Id, member.Id));
                break;
            case QueueFault.CutOff:
                world.CutOff(member);
                break;
            case QueueFault.Crash:
                world.Crash(member, CrashStyle.LoseAll);
                break;
            default:
                world.HandOver(member);
                break;
        }

        world.RunFor(durationUs);
        world.Network.Heal();
        world.Start(member);
    }
}
