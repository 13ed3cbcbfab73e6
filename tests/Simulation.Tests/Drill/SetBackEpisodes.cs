using WebEtcd.Simulation.Tests.Joining;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>
/// Events that leave the members with different histories, or with an older one than the backups. Each episode begins with a healthy cluster,
/// and ends before the operator looks at it.
/// </summary>
internal sealed class SetBackEpisodes(
    DrillWorld world, DrillChecks checks, DrillSteps steps, CopyChecks copies, HistoryChecks histories, AdvisedOperator person)
{
    public void SetBackOne() => SetBack(count: 1);

    public void SetBackMajority() => SetBack(count: 2);

    public void SetBackAll() => SetBack(count: 3);

    /// <summary>
    /// The snapshots are of stopped machines, and no election follows that of their start. So two members that come back give the next term the
    /// same number and the same first index as the third one has.
    /// </summary>
    public void ReuseTerm()
    {
        Pod[] old = steps.Shuffled()[..2];
        Volume[] snapshots = TakeSnapshots(old, areStopped: true);
        steps.Wait(3, 50);
        ComeBack(snapshots);
    }

    /// <summary>The only survivor has been down for a while. A careless operator forces it without a comparison.</summary>
    public void OutliveBackups()
    {
        Pod[] pods = steps.Shuffled();
        steps.Stop(pods[0]);
        steps.Wait(10, 40);
        steps.Stop(pods[1..]);
        steps.Empty(pods[1..]);
        copies.Begin();
        checks.AreWritesPaused = world.Scheduler.Chance(30);
        if (world.Scheduler.Chance(50))
        {
            person.Force(pods[0]);
            steps.Wait(0, 60);
            return;
        }

        // Without --join, two empty members found a cluster with the same IDs.
        steps.Start(pods[..world.Scheduler.OneOf([0, 1, 3])]);
    }

    /// <summary>All services start before their volumes are mounted. Then only one volume comes back.</summary>
    public void FoundAgain()
    {
        Pod[] pods = steps.Shuffled();
        Volume real = pods[0].Volume;
        steps.Stop(pods);
        world.Mount(pods[0], new Volume(pods[0]), keepsOld: true);
        steps.Empty(pods[1..]);
        copies.Begin();
        Array.ForEach(pods, pod => pod.AddedTo = null);
        checks.AreWritesPaused = world.Scheduler.Chance(40);
        steps.Start(pods);
        steps.Wait(15, 40);
        steps.Terminate(pods[0]);
        world.Mount(pods[0], real, keepsOld: false);
        steps.Start(pods[0]);
    }

    private void SetBack(int count)
    {
        Volume[] snapshots = TakeSnapshots(steps.Shuffled()[..count], areStopped: world.Scheduler.Chance(25));
        GoOn();
        ComeBack(snapshots);
    }

    private void ComeBack(Volume[] snapshots)
    {
        Pod[] old = [.. snapshots.Select(snapshot => snapshot.Pod)];
        Pod[] newer = [.. world.Production.Except(old)];
        Pod[] pods = [.. old, .. newer];

        // The other members run on, are down, or are cut off. Meanwhile the old ones may write past their end.
        int absence = steps.Random.Next(3);
        steps.Stop(absence == 1 ? pods : old);
        foreach (Volume snapshot in snapshots)
        {
            world.Mount(snapshot.Pod, snapshot, keepsOld: false);
            foreach (Pod other in absence == 2 ? newer : [])
            {
                world.Network.Cut(snapshot.Pod.Host.Id, other.Host.Id);
                world.Network.Cut(other.Host.Id, snapshot.Pod.Host.Id);
            }
        }

        copies.Begin();
        checks.AreWritesPaused = world.Scheduler.Chance(30);
        histories.SendsReads = world.Scheduler.Chance(60);
        int stagger = world.Scheduler.OneOf([0, 8]);
        foreach (Pod pod in old)
        {
            steps.Wait(0, stagger);
            steps.Start(pod);
        }

        steps.Wait(0, world.Scheduler.OneOf([10, 60]));
        world.Network.Heal();
        steps.Start(pods);
        steps.Wait(5, 30);
        if (world.Scheduler.Chance(40))
        {
            // A restart must not end the stop of a member.
            steps.Terminate(world.Scheduler.Chance(50) ? pods : pods[^1..]);
            steps.Start(pods[^1]);
            steps.Wait(0, 10);
            steps.Start(pods);
        }
    }

    private Volume[] TakeSnapshots(Pod[] pods, bool areStopped)
    {
        steps.Terminate(areStopped ? world.Production : []);
        int gapSeconds = areStopped ? 0 : world.Scheduler.OneOf([0, 3, 15]);
        List<Volume> snapshots = [];
        foreach (Pod pod in pods)
        {
            steps.Wait(0, gapSeconds);
            world.Trace.Add("has a snapshot taken", pod.Host.Id);
            snapshots.Add(new Volume(pod) { Disk = VolumeContent.CopyOf(pod.Host.Disk), ClusterId = pod.Volume.ClusterId });
        }

        steps.Heal();
        return [.. snapshots];
    }

    /// <summary>What the snapshots lack: writes, and sometimes elections or a new member.</summary>
    private void GoOn()
    {
        for (int elections = world.Scheduler.OneOf([0, 0, 0, 1, 1, 3]); elections > 0; elections--)
        {
            steps.Wait(0, 5);
            steps.Stop(world.Production.Where(pod => pod.Host.Life is { IsLeader: true }));
            steps.Wait(6);
            steps.Heal();
        }

        if (world.Scheduler.Chance(15))
        {
            world.Checks.Count("snapshots from before a replacement");
            person.Replace(steps.Shuffled()[0]);
            steps.Heal();
        }

        steps.Wait(2, 25);
    }
}
