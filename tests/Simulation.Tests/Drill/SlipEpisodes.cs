using WebEtcd.Simulation.Tests.Joining;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>
/// Slips of an operator after which the wrong advice would give up the only copy. Each begins with a healthy cluster, and returns the
/// pod that the operator then looks at.
/// </summary>
internal sealed class SlipEpisodes(DrillWorld world, DrillChecks checks, DrillSteps steps, RestoreTool tool)
{
    /// <summary>An emptied member starts once without the settings of its cluster, and accepts writes.</summary>
    public Pod StartOneAlone()
    {
        Pod lone = steps.Shuffled()[0];
        steps.Terminate(lone);
        steps.Empty(lone);
        lone.RunsAlone = true;
        steps.Start(lone);
        AwaitWrites(lone);
        steps.Terminate(lone);
        lone.RunsAlone = false;
        steps.Start(lone);
        return lone;
    }

    /// <summary>One member is repaired by a restore with only --data-dir, while the others serve.</summary>
    public Pod RestoreOneAlone() => RestoreAlone(steps.Shuffled()[..1]);

    /// <summary>Each member is restored with only --data-dir, so all get the same IDs and the default peer URL.</summary>
    public Pod RestoreEachAlone() => RestoreAlone(steps.Shuffled());

    /// <summary>The leader is removed. Then the disks of the others and the backups are lost.</summary>
    public Pod LoseAllButRemoved() => LoseAfterRemoval(survivors: 0);

    /// <summary>The same, but one other member survives. It is killed so early that it may not have applied the removal.</summary>
    public Pod LoseOneAfterRemoval() => LoseAfterRemoval(survivors: 1);

    /// <summary>All disks are lost. Only one member is restored, and all start.</summary>
    public Pod RestoreOnlyOne() => RestoreAfterLoss(count: 1)[0];

    /// <summary>All members are restored, and accept writes that no backup has. Then two disks are lost.</summary>
    public Pod LoseTwoAfterRestore()
    {
        Pod[] pods = RestoreAfterLoss(count: 3);
        world.Bucket.Files.Clear();
        AwaitWrites(pods[0]);
        checks.AreWritesPaused = true;
        steps.Wait(2);
        steps.Terminate(pods);
        steps.Empty(pods[1..]);
        world.Bucket.Files.Clear();
        steps.Start(pods);
        return pods[0];
    }

    private Pod[] RestoreAfterLoss(int count)
    {
        AwaitBackup();
        Pod[] pods = steps.Shuffled();
        steps.Terminate(pods);
        steps.Empty(pods);
        RestoreCall call = tool.FindBest(checks.Owed).Call!;
        foreach (Pod pod in pods[..count])
        {
            RestoredVolume restored = tool.Restore(pod, call)!;
            world.Mount(pod, restored.Volume, keepsOld: false);
            checks.ClusterId = restored.Volume.ClusterId;
            checks.Choose(restored.Keys, restored.StartRevision);
            call = restored.ForOthers;
        }

        steps.Start(pods);
        return pods;
    }

    private RestoreCall AwaitBackup()
    {
        if (!steps.WaitUntil(() => tool.FindBest(checks.Owed).Call is not null, seconds: 90))
        {
            DrillChecks.Fail("no backup is saved");
        }

        return tool.FindBest(checks.Owed).Call!;
    }

    private Pod RestoreAlone(Pod[] pods)
    {
        RestoreCall call = AwaitBackup() with { MemberFlags = [] };
        steps.Terminate(pods);
        foreach (Pod pod in pods)
        {
            RestoredVolume restored = tool.Restore(pod, call)!;
            world.Mount(pod, restored.Volume, keepsOld: false);
            call = restored.ForOthers;
        }

        world.Bucket.Files.Clear();
        steps.Start(pods);
        AwaitWrites(pods);
        return pods[0];
    }

    private Pod LoseAfterRemoval(int survivors)
    {
        Pod[] pods = [.. steps.Shuffled().OrderByDescending(pod => pod.Host.Life!.IsLeader)];
        checks.AreWritesPaused = true;
        steps.Wait(2);
        pods[0].DownUntilUs = long.MaxValue;
        Etcdctl.BeginRemoval(pods[0]);
        world.RunUntil(() => pods[0].Host.Life is not { } life || life.State.Membership.IsRemoved(life.MemberId));
        steps.Stop(pods[1..]);
        steps.Terminate(pods[0]);
        steps.Empty(pods[(1 + survivors)..]);
        world.Bucket.Files.Clear();
        steps.Start(pods[1..(1 + survivors)]);
        return pods[0];
    }

    private void AwaitWrites(params Pod[] pods)
    {
        if (!steps.WaitUntil(() => Array.TrueForAll(pods, pod => pod.Volume.HasAcknowledged), seconds: 120))
        {
            DrillChecks.Fail("a member that is alone accepts no write");
        }
    }
}
