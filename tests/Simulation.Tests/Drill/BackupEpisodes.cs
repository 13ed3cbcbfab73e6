using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Restores;
using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>What happens to the backups, and what the operator does with them. Each episode begins with a healthy cluster.</summary>
internal sealed class BackupEpisodes(DrillWorld world, DrillChecks checks, DrillSteps steps, RestoreTool tool)
{
    private const int NoticeSeconds = (int)(DrillChecks.NoticeUs / WorldSettings.Second);

    public void FailPlace()
    {
        world.Bucket.IsDown = true;
        if (world.Scheduler.Chance(50))
        {
            steps.Wait(1, 20);
        }
        else
        {
            steps.Wait(45);
            checks.RequireFinding(world.Backups.IsContinuous ? "is behind" : "have a problem", "while the place is down", world.Production);
        }

        world.Bucket.IsDown = false;
        checks.TroubleUs = world.Scheduler.NowUs;
    }

    public void CutFile()
    {
        KeyValuePair<string, (byte[] Bytes, DateTimeOffset ChangedAt)>[] files = [.. world.Bucket.Files.OrderByDescending(file => file.Value.ChangedAt)];
        if (files.Length > 0)
        {
            string path = files[steps.Random.Next(world.Scheduler.Chance(50) ? Math.Min(4, files.Length) : files.Length)].Key;
            world.Trace.Add("cuts a file", 0, text: path);
            world.Bucket.Cut(path);
            checks.TroubleUs = world.Scheduler.NowUs;
            steps.Wait(world.Scheduler.Chance(70) ? NoticeSeconds : 1);
        }
    }

    /// <summary>A copy of production is restored for tests, and runs with production's flags.</summary>
    public void RunTestCopy()
    {
        if (tool.FindBest(checks.Owed).Call is not { } call || tool.Restore(world.TestCopy, call) is not { } copy)
        {
            return;
        }

        world.Mount(world.TestCopy, copy.Volume, keepsOld: false);
        steps.Start(world.TestCopy);
        bool IsReported() => world.Pods.SelectMany(world.FindingsOf).Any(finding => finding.Title == PlaceFindings.SharedTitle);
        steps.Wait(10, 30);
        steps.WaitUntil(IsReported, NoticeSeconds);
        checks.RequireFinding(PlaceFindings.SharedTitle, "beside a test copy", world.Pods);

        // Sometimes the copy is the last to write before a disaster.
        if (world.Scheduler.Chance(50))
        {
            LoseAllVolumes();
        }

        steps.Delete(world.TestCopy);
    }

    public void LoseAllVolumes()
    {
        world.Checks.Count("disasters");
        checks.CheckBackups();
        steps.Stop(world.Production);
        steps.Empty(world.Production);
        checks.OnDisaster();
        steps.Wait(0, 5);
        if (world.Scheduler.Chance(70))
        {
            StartEmpty();
        }

        if (tool.FindBest(checks.Owed).Call is not { } saved)
        {
            // The disaster came before the first backup, or its only file was cut.
            steps.Start(world.Production);
            Adopt();
            return;
        }

        CheckRestoreOfFolder();
        RestoredVolume first = RestoreHostByHost(saved, triesLatest: world.Backups.IsContinuous);
        if (world.Scheduler.Chance(40))
        {
            RestoreAgain(first);
        }
    }

    /// <summary>Takes the cluster that the empty pods found for production.</summary>
    public void Adopt()
    {
        if (!steps.WaitUntil(() => world.Production.All(pod => pod.Host.Life is { Raft.SoftState.Leader: not 0 }), seconds: 60))
        {
            DrillChecks.Fail("empty pods found no cluster");
        }

        checks.ClusterId = world.Production[0].Volume.ClusterId;
    }

    /// <summary>If a restore of the folder chooses by itself, it must choose the lost cluster's last saved state.</summary>
    public void CheckRestoreOfFolder()
    {
        RestoreCall? call = tool.ChooseFromFolder();
        world.Checks.Count(call is null ? "the restore of the folder asked" : "the restore of the folder chose by itself");

        // A name has whole seconds, so the newest backup of another member may have one more write.
        if (call is not null && tool.ReadKeys(call) is { } keys && checks.Owed.Except(keys).Count() > (world.Backups.IsContinuous ? 0 : 1))
        {
            DrillChecks.Fail($"the restore of the folder silently takes {call.File}, which lacks {checks.Owed.Except(keys).First()}");
        }
    }

    /// <summary>The services start without their data, as if they could not read the backups then. They take more backups than they keep. Sometimes they lose their volumes again.</summary>
    private void StartEmpty()
    {
        checks.AreWritesPaused = world.Scheduler.Chance(40);
        int intervalSeconds = (int)Math.Min(30, world.Backups.Interval.TotalSeconds);
        do
        {
            steps.Stop(world.Production);
            steps.Empty(world.Production);
            steps.Start(world.Production);
            steps.Wait(20, 20 + ((world.Backups.KeepCount + 1) * intervalSeconds));
            if (checks.Owed.Count > 0)
            {
                checks.RequireFinding(PlaceFindings.NewClusterTitle, "on an empty cluster", world.Production);
            }
        }
        while (world.Scheduler.Chance(25));
        checks.AreWritesPaused = false;
    }

    /// <summary>The first restore was too late, so the operator goes back to an earlier state.</summary>
    private void RestoreAgain(RestoredVolume first)
    {
        steps.Heal();
        steps.Wait(10, 20);
        RestoreCall earlier = EarlierThan(first);
        if (tool.Restore(world.Production[0], earlier) is { } trial)
        {
            world.Checks.Count("second restores");
            steps.Stop(world.Production);
            checks.Choose(trial.Keys);
            RestoreHostByHost(earlier, triesLatest: false);
        }
    }

    private RestoreCall EarlierThan(RestoredVolume restored)
    {
        RestoreRequest request = restored.ForOthers.Request with { Bump = null };
        var moment = new RestoreMoment(Math.Max(1, restored.SourceRevision - steps.Random.Next(1, 4)));
        return restored.ForOthers with { Request = request.At is null ? request : request with { At = moment } };
    }

    /// <summary>Each host restores its member and starts it. The last one is late, and may not use the printed command.</summary>
    private RestoredVolume RestoreHostByHost(RestoreCall chosen, bool triesLatest)
    {
        Pod[] pods = steps.Shuffled();
        if (world.Scheduler.Chance(70))
        {
            steps.Stop(pods);
        }

        RestoredVolume first = (triesLatest ? TryLatest(pods[0]) : null) ?? Require(pods[0], chosen);
        if (first.StartRevision < checks.HighestRevision)
        {
            DrillChecks.Fail($"revisions are given out again: {first.StartRevision} after {checks.HighestRevision}");
        }

        checks.ClusterId = first.Volume.ClusterId;
        checks.Choose(first.Keys, first.StartRevision);
        Run(first);
        steps.Wait(0, 5);
        Run(Require(pods[1], first.ForOthers));
        steps.Wait(5, 30);
        RestoreCall careless = steps.Random.Next(3) switch { 0 => first.ForOthers, 1 => triesLatest ? RestoreCall.Latest : chosen, _ => EarlierThan(first) };
        if (tool.Restore(pods[2], careless) is { } last)
        {
            Run(last);
            if (last.Volume.ClusterId == checks.ClusterId)
            {
                return first;
            }

            steps.Wait(8);
            checks.RequireFinding("is in another cluster", "between members of two restores", pods);
        }

        Run(Require(pods[2], first.ForOthers));
        return first;
    }

    /// <summary>If 'latest' chooses by itself, it must choose the lost cluster's last saved state.</summary>
    private RestoredVolume? TryLatest(Pod pod)
    {
        RestoredVolume? restored = tool.Restore(pod, RestoreCall.Latest);
        world.Checks.Count(restored is null ? "'latest' asked for a chain" : "'latest' chose by itself");
        if (restored is not null && checks.Owed.FirstOrDefault(key => !restored.Keys.Contains(key)) is { } key && !restored.NamesNewerBackup)
        {
            DrillChecks.Fail($"'latest' silently restores the wrong state: it lacks {key}");
        }

        return restored?.NamesNewerBackup == true ? null : restored;
    }

    private RestoredVolume Require(Pod pod, RestoreCall call) =>
        tool.Restore(pod, call) ?? throw new InvalidOperationException($"a saved write is lost: the restore of {call} is refused");

    private void Run(RestoredVolume restored)
    {
        Pod pod = restored.Volume.Pod;
        pod.ForcesCluster = false;
        world.Mount(pod, restored.Volume, keepsOld: false);
        steps.Start(pod);
    }
}
