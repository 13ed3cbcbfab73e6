using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>The steps of which the operator's episodes consist. The invariants are checked after each wait.</summary>
internal sealed class DrillSteps(DrillWorld world, DrillChecks checks)
{
    private const int PatienceSeconds = 180;
    private const int SecondsPerLook = 10;

    public Random Random => world.Scheduler.Random;

    public Pod[] Shuffled()
    {
        Pod[] pods = [.. world.Production];
        Random.Shuffle(pods);
        return pods;
    }

    public void Wait(int minSeconds, int maxSeconds = 0)
    {
        world.RunFor(Random.NextInt64(minSeconds * WorldSettings.Second, (Math.Max(minSeconds, maxSeconds) * WorldSettings.Second) + 1));
        checks.CheckStep();
    }

    /// <summary>Returns false if the condition has not held within that time.</summary>
    public bool WaitUntil(Func<bool> condition, int seconds)
    {
        for (int waited = 0; waited < seconds && !condition(); waited++)
        {
            world.RunFor(WorldSettings.Second);
        }

        checks.CheckStep();
        return condition();
    }

    /// <summary>Kills the processes, and keeps them down.</summary>
    public void Stop(params IEnumerable<Pod> pods)
    {
        foreach (Pod pod in pods)
        {
            pod.DownUntilUs = long.MaxValue;
            world.Crash(pod.Host, world.Scheduler.OneOf([CrashStyle.LoseAll, CrashStyle.Shuffle, CrashStyle.KeepAll]));
        }
    }

    /// <summary>Stops the processes in order, and keeps them down.</summary>
    public void Terminate(params IEnumerable<Pod> pods)
    {
        foreach (Pod pod in pods)
        {
            pod.DownUntilUs = long.MaxValue;
            world.Terminate(pod);
        }
    }

    public void Start(params IEnumerable<Pod> pods)
    {
        foreach (Pod pod in pods)
        {
            pod.Exists = true;
            pod.DownUntilUs = world.Scheduler.NowUs;
        }
    }

    public void Empty(params IEnumerable<Pod> pods)
    {
        foreach (Pod pod in pods)
        {
            world.Mount(pod, new Volume(pod), keepsOld: false);
        }
    }

    public void Delete(Pod pod)
    {
        Empty(pod);
        pod.Exists = false;
    }

    /// <summary>
    /// Waits until production has three voters with every write. Beside a leader, the operator empties the volume of a process that waits with data,
    /// as its message says.
    /// </summary>
    public void Heal()
    {
        Start(world.Production);
        for (int waited = 0; !WaitUntil(IsHealthy, SecondsPerLook); waited += SecondsPerLook)
        {
            if (waited >= PatienceSeconds)
            {
                string? missing = world.Production.Where(checks.IsServingProduction).Select(pod => checks.FindMissingKey(pod.Host.Life!)).Max();
                DrillChecks.Fail(missing is null ? "the cluster does not heal" : $"an acknowledged write is lost: {missing} does not return");
            }

            if (world.Production.Any(checks.IsServingProduction))
            {
                Empty([.. world.Production.Where(pod => pod.Volume.ClusterId != 0 && pod.Host.Applicant is ApplicantProcess { Reason.IsProgress: false })]);
            }
        }

        checks.SteadySinceUs = world.Scheduler.NowUs;
    }

    public bool IsHealthy() => world.Production.All(checks.IsServingProduction)
        && world.Production.Select(pod => pod.Host.Life!).All(life =>
            life.Conf.Voters.Count == world.Production.Count
            && life.State.Membership.Members.All(member => member.IsStarted && world.Production.Any(pod => pod.Host.Life!.MemberId == member.Id))
            && checks.FindMissingKey(life) is null);
}
