using WebEtcd.Node.Joining;
using WebEtcd.Simulation.Tests.Joining;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>What the operator does, and gets wrong, with volumes and flags. Each episode begins with a healthy cluster.</summary>
internal sealed class MemberEpisodes(DrillWorld world, DrillChecks checks, DrillSteps steps)
{
    /// <summary>One member is behind when the power fails, and comes back first. If one has --force-new-cluster, it is that one.</summary>
    public void LosePower()
    {
        Pod first = steps.Shuffled().MaxBy(pod => pod.ForcesCluster)!;
        steps.Stop(first);
        steps.Wait(1, 10);
        steps.Stop(world.Production);
        steps.Start(first);
        steps.Wait(1, 20);
        if (first is { ForcesCluster: true, Host.Life: not null })
        {
            checks.RequireFinding("--force-new-cluster", "on a member with that flag", first);
        }
    }

    public void LoseVolume() => steps.Empty(steps.Shuffled()[0]);

    /// <summary>Services start before their volumes are mounted. If that happens to all, they found an empty cluster.</summary>
    public void Unmount()
    {
        Pod[] pods = steps.Shuffled()[..steps.Random.Next(1, DrillWorld.Size + 1)];
        Volume[] volumes = [.. pods.Select(pod => pod.Volume)];
        steps.Stop(pods);
        steps.Empty(pods);
        steps.Start(pods);
        steps.Wait(3, 40);
        foreach (Volume volume in volumes)
        {
            world.Mount(volume.Pod, volume, keepsOld: false);
            steps.Wait(0, 5);
        }
    }

    /// <summary>The operator grows the cluster by cloning a machine. Later the original is down for a while.</summary>
    public void CloneVolume()
    {
        Pod original = steps.Shuffled()[0];
        steps.Stop(original);
        world.Mount(world.Clone, new Volume(world.Clone) { Disk = VolumeContent.CopyOf(original.Host.Disk) }, keepsOld: false);
        steps.Heal();
        world.CloneName = world.Scheduler.Chance(50) ? original.Name : world.Clone.Name;
        steps.Start(world.Clone);
        steps.Wait(5, 10);
        steps.Stop(original);
        steps.Wait(3, 10);
        if (world.Clone.Host.Applicant is not ApplicantProcess { Reason.IsProgress: false })
        {
            DrillChecks.Fail("a copy of a running member's directory does not wait");
        }

        steps.Delete(world.Clone);
    }

    /// <summary>The released use of --force-new-cluster, by the manual. Mostly the flag is left in place.</summary>
    public void LoseQuorum()
    {
        Pod[] pods = steps.Shuffled();
        Pod survivor = pods[0];
        steps.Stop(pods[1..]);
        steps.Empty(pods[1..]);
        steps.Start(pods[1..]);
        steps.Wait(3, 10);
        if (survivor.Restart?.Reason is not null)
        {
            SetFlag(survivor, isSet: false);
            Restart(survivor);
        }

        // The operator gives up what the survivor has not received.
        checks.Choose(KeyWriter.KeysOf(survivor.Host.Life!));
        SetFlag(survivor, isSet: true);
        world.Terminate(survivor);
        Restart(survivor);
        if (survivor.Restart?.Verdict != RestartVerdict.Force)
        {
            DrillChecks.Fail($"a lost quorum cannot be recovered: {survivor.Restart?.Verdict}");
        }

        SetFlag(survivor, isSet: world.Scheduler.Chance(75));
    }

    /// <summary>A member that is behind starts with --force-new-cluster while the others have a leader. They may be out of its reach.</summary>
    public void ForceBesideQuorum()
    {
        Pod pod = steps.Shuffled().MaxBy(other => other.ForcesCluster)!;
        Pod[] others = [.. world.Production.Where(other => other != pod)];
        bool isLeftOver = pod.Restart?.Reason is not null;
        bool isCutOff = world.Scheduler.Chance(50);
        steps.Stop(pod);
        steps.Wait(8, 12);
        foreach (Pod other in isCutOff ? others : [])
        {
            world.Network.Cut(pod.Host.Id, other.Host.Id);
            world.Network.Cut(other.Host.Id, pod.Host.Id);
        }

        // A new flag and silent members cannot be told from a lost quorum.
        checks.Rival = isCutOff && !isLeftOver ? pod.Volume : null;
        SetFlag(pod, isSet: true);
        steps.Start(pod);
        steps.Wait(8, 15);
        world.Network.Heal();
        steps.Wait(5);
        if (checks.Rival is not null)
        {
            checks.RequireFinding("has forced a new cluster", "beside a forced member", others);
            Restart(others[0]);
            steps.Wait(5, 10);
            steps.Empty(pod);
            checks.Rival = null;
        }
    }

    private static void SetFlag(Pod pod, bool isSet) => pod.ForcesCluster = pod.KeepsForceFlag = isSet;

    private void Restart(Pod pod)
    {
        steps.Stop(pod);
        steps.Start(pod);
        if (!steps.WaitUntil(() => pod.Host.Life is not null, seconds: 30))
        {
            DrillChecks.Fail($"{pod.Name} does not start again");
        }
    }
}
