using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Jobs;
using WebEtcd.Node.Restores;
using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>Wrong clocks and a removed member, with the invariants of point-in-time restores and of pruning.</summary>
internal sealed class ClockEpisodes(DrillWorld world, DrillChecks checks, DrillSteps steps, RestoreTool tool)
{
    public const string Restored = "times restored";
    public const string Ambiguous = "times refused as ambiguous";
    public const string Pruned = "locations pruned";

    private const long YearSeconds = 365 * 86_400;
    private const int TimesPerCheck = 12;

    private static readonly long[] s_errorSeconds =
        [-59 * YearSeconds, -YearSeconds, -8 * 3600, -600, -70, -30, 30, 70, 600, 8 * 3600, YearSeconds, 9 * YearSeconds];

    private Pod[] Members => [.. world.Production.Where(pod => pod.Exists)];

    private MemberLife Leader => steps.WaitUntil(() => world.Leader is not null, seconds: 60)
        ? world.Leader!
        : throw new InvalidOperationException("the cluster has no leader");

    private Pod LeadingPod => PodOf(Leader);

    /// <summary>The clock of the leader, or of all members, is wrong for a while.</summary>
    public void JumpClock()
    {
        SetWrongClock(world.Scheduler.Chance(50) ? Members : [LeadingPod]);
        steps.Wait(3, 20);
        CorrectClocks();
    }

    /// <summary>The leader restarts with a wrong clock, which stays wrong.</summary>
    public void BootWithWrongClock()
    {
        Pod pod = LeadingPod;
        steps.Terminate(pod);
        SetWrongClock([pod]);
        steps.Start(pod);
        steps.Wait(8, 15);
    }

    /// <summary>The leader cannot reach the bucket, so files are named by other clocks than revisions are dated by.</summary>
    public void LetSkewedFollowersWrite()
    {
        Pod leader = world.CutFromBucket = LeadingPod;
        SetWrongClock(Members.Where(pod => pod != leader));
        steps.Wait(40, 80);
        world.CutFromBucket = null;
    }

    public void RemoveMember()
    {
        Pod leader = LeadingPod;
        Pod pod = steps.Shuffled().First(other => other != leader);
        steps.Stop(pod);
        pod.Exists = false;
        new Etcdctl(world, steps).Remove(pod);
    }

    /// <summary>A time gives a revision that was current then by the recorded times, or is refused for a reason.</summary>
    public void CheckTimes()
    {
        checks.AreWritesPaused = true;
        steps.Wait(2);
        if (!steps.WaitUntil(() => FindSavedPeriod() is not null, seconds: 120))
        {
            DrillChecks.Fail("the backup does not reach the last revision");
        }

        CoveredPeriod period = FindSavedPeriod()!;
        var history = new HistoryTail(Leader.State.Kv);
        long[] times = [.. Enumerable.Range(0, (int)period.End.Revision + 1).Select(revision => history.TimeMsOf(revision))];
        for (int i = 0; i < TimesPerCheck; i++)
        {
            long near = steps.Random.NextInt64(Math.Max(2, period.Start.Revision - 2), times.Length);
            CheckTime(times[near] + world.Scheduler.OneOf([-1, 0, 1, 400, 400, 5000, -40_000]), times, period);
        }

        checks.AreWritesPaused = false;
    }

    /// <summary>With right clocks again, all changes so far are pruned in their turn, and the check of all files passes.</summary>
    /// <param name="needsChain">Whether several members have begun a chain at the bootstrap. The manual then asks for --chain.</param>
    public void CheckPruning(bool needsChain)
    {
        CorrectClocks();
        long revision = Leader.State.Kv.CurrentRevision;
        string[] ofRemoved = [.. tool.List().Backups.Where(IsOfRemovedMember)];
        BackupChain Current() => tool.List().Chains.MaxBy(chain => chain.End.Index)!;
        bool IsPruned() => Current().Files.All(file => file.Backup is not null || file.To.Revision > revision);
        if (!steps.WaitUntil(IsPruned, seconds: 400))
        {
            DrillChecks.Fail("the backup location grows without bound");
        }

        if (ofRemoved.Except(tool.List().Backups).Any())
        {
            DrillChecks.Fail("a full backup of a removed member is deleted");
        }

        // A base may be saved a moment before the piece that leads to it.
        string name = needsChain ? Current().Name : "";
        bool Passes() => tool.CheckAll(name).Failure is null;
        if (!steps.WaitUntil(Passes, seconds: 5) && !(HasLateBase(Current()) && steps.WaitUntil(Passes, (int)world.Backups.Interval.TotalSeconds)))
        {
            DrillChecks.Fail($"the check fails after a pruning: {tool.CheckAll(name).Failure}");
        }

        world.Checks.Count(Pruned);
    }

    /// <summary>
    /// The manual names this gap: with --backup-keep 1, the changes between two nearly simultaneous full backups can be pruned
    /// before the base of the earlier one is saved. It ends with that member's next backup.
    /// </summary>
    private bool HasLateBase(BackupChain chain) => world.Backups.KeepCount == 1
        && chain.Periods is [{ Pieces: [], Bases: [_] } late, { } rest]
        && rest.Start.TimeMs - late.Start.TimeMs < 2 * ContinuousBackup.StepInterval.TotalMilliseconds;

    /// <param name="times">The recorded time of each revision.</param>
    private void CheckTime(long timeMs, long[] times, CoveredPeriod period)
    {
        var request = new RestoreRequest(new RestoreMoment(TimeMs: timeMs), $"{period.LastFile.Chain:x16}");
        if (tool.ReadKeys(new RestoreCall(request)) is { } keys)
        {
            // Each revision after the first adds one key.
            int revision = keys.Count + 1;
            world.Checks.Count(Restored);
            if (times[revision] > timeMs || (revision + 1 < times.Length && times[revision + 1] <= timeMs))
            {
                DrillChecks.Fail($"a restore takes another time: revision {revision} of {times[revision]} for {timeMs}");
            }

            return;
        }

        long[] covered = times[((int)period.Start.Revision + 1)..];
        bool isOnlyPeriod = tool.List().Chains is [{ Periods.Count: 1 }];
        if (isOnlyPeriod && times.SequenceEqual(times.Order()) && covered is [var first, ..] && first <= timeMs && timeMs <= covered[^1])
        {
            DrillChecks.Fail($"a clear time is refused: {tool.LastRefusal}");
        }

        world.Checks.Count(tool.LastRefusal.StartsWith("Cannot tell", StringComparison.Ordinal) ? Ambiguous : "times not covered");
    }

    private CoveredPeriod? FindSavedPeriod() => tool.List().Chains
        .SelectMany(chain => chain.Periods)
        .LastOrDefault(period => period.End.Revision == world.Leader?.State.Kv.CurrentRevision);

    private Pod PodOf(MemberLife life) => Members.First(pod => pod.Host == life.Member);

    private bool IsOfRemovedMember(string backup) =>
        world.Production.Any(pod => !pod.Exists && backup.StartsWith($"{pod.Name}-", StringComparison.Ordinal));

    private void SetWrongClock(IEnumerable<Pod> pods) => SetClocks(pods, world.Scheduler.OneOf(s_errorSeconds));

    private void CorrectClocks() => SetClocks(world.Production, errorSeconds: 0);

    private void SetClocks(IEnumerable<Pod> pods, long errorSeconds)
    {
        foreach (Pod pod in pods)
        {
            world.Trace.Add("sets its clock", pod.Host.Id, text: $"{errorSeconds} s");
            pod.Host.Time.WallOffsetUs = errorSeconds * WorldSettings.Second;
        }
    }
}
