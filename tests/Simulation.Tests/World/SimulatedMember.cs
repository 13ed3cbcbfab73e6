using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.World;

/// <summary>The host of a member over all its lives: its disk, its clocks, and its current faults.</summary>
internal sealed class SimulatedMember(ulong id, Scheduler scheduler, bool isFounder)
{
    private readonly List<Action> _held = [];

    /// <summary>The number of the host. It is also the id of the member, unless members join by themselves.</summary>
    public ulong Id { get; } = id;

    public bool IsFounder { get; } = isFounder;

    public SimulatedDisk Disk { get; set; } = new();

    public MemberTime Time { get; } = new(scheduler);

    /// <summary>The current life; null while the member is down.</summary>
    public MemberLife? Life { get; set; }

    /// <summary>The process that runs here and is not a member yet.</summary>
    public IProcess? Applicant { get; set; }

    public IProcess? Process => Life ?? Applicant;

    public int Lives { get; set; }

    /// <summary>Paused as by SIGSTOP: the member does nothing, and messages to it wait.</summary>
    public bool IsPaused { get; private set; }

    /// <summary>The member was removed from the cluster, knows it, and never starts again.</summary>
    public bool IsRemoved { get; set; }

    /// <summary>The disk is lost: another member must replace this one.</summary>
    public bool IsLost { get; set; }

    /// <summary>The member has restarted on an empty disk with its old id.</summary>
    public bool IsWiped { get; set; }

    /// <summary>Longest duration of a sync at present, in microseconds; 0 for the usual one.</summary>
    public long SlowSyncUs { get; set; }

    /// <summary>Extra duration of every sync, in microseconds.</summary>
    public long SyncDelayUs { get; set; }

    /// <summary>Duration of the next sync, in microseconds; 0 for the usual one.</summary>
    public long StallUs { get; set; }

    public bool IsUp => Life is not null && !IsPaused;

    /// <summary>The member can run again when all faults are over.</summary>
    public bool CanRun => !IsRemoved && !IsLost;

    public void Pause() => IsPaused = true;

    public void Resume()
    {
        IsPaused = false;
        Action[] held = [.. _held];
        _held.Clear();
        Life?.Wake();
        foreach (Action arrival in held)
        {
            arrival();
        }
    }

    /// <summary>Delivers something to the member: at once, after it resumes when it is paused, and never when it is down.</summary>
    public void Arrive(Action<MemberLife> arrival)
    {
        if (IsPaused)
        {
            MemberLife? expected = Life;
            _held.Add(() =>
            {
                if (Life is { } life && life == expected)
                {
                    arrival(life);
                }
            });
        }
        else if (Life is { } life)
        {
            arrival(life);
        }
    }

    /// <summary>Delivers something to one process: at once, after it resumes when it is paused, and never when it has ended.</summary>
    public void Arrive(IProcess process, Action arrival)
    {
        if (IsPaused)
        {
            _held.Add(() => Arrive(process, arrival));
        }
        else if (Process == process)
        {
            arrival();
        }
    }

    public override string ToString() =>
        $"{Id}: {(IsRemoved ? "removed" : IsLost ? "lost" : Process is null ? "down" : IsPaused ? "paused" : "up")} {Process}";
}
