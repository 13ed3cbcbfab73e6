using WebEtcd.Shared.Findings;
using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>Three members with hourly and continuous backups, of which each keeps only its last. All times are simulated.</summary>
public sealed class HealthyDayTests
{
    private const long MinuteUs = 60 * WorldSettings.Second;
    private const long LookUs = 5 * WorldSettings.Second;

    private static readonly FindingCode[] s_codes = [FindingCodes.BackupGone, FindingCodes.BackupOverdue, FindingCodes.BackupFailed];

    [Fact]
    public void A_day_with_restarts_and_pruning_reports_no_backup_as_gone_or_overdue()
    {
        int seed = Enumerable.Range(1, 100).First(candidate => DrillSettings.Draw(candidate).IsContinuous);
        var world = new DrillWorld(seed, new DrillPlant()) { Backups = new DrillSettings(IsContinuous: true, TimeSpan.FromHours(1), KeepCount: 1) };
        world.RunSeed(seed, nameof(HealthyDayTests), () => Live(world));
    }

    private static void Live(DrillWorld world)
    {
        var writer = new KeyWriter(world) { IsPaused = () => !world.Scheduler.Chance(1) };
        writer.Start();
        for (int restart = 0; world.Scheduler.NowUs < 24 * 60 * MinuteUs; restart++)
        {
            Pass(world, minutes: 47);
            Pod pod = world.Production[restart % DrillWorld.Size];
            if (restart % 2 == 0)
            {
                world.Terminate(pod);
            }
            else
            {
                world.Crash(pod.Host, CrashStyle.LoseAll);
            }

            // Some members miss two backups.
            int downMinutes = restart % 7 == 3 ? 130 : 1;
            pod.DownUntilUs = world.Scheduler.NowUs + (downMinutes * MinuteUs);
            Pass(world, downMinutes + 1);
        }

        Assert.InRange(writer.Acknowledged, 100, int.MaxValue);
        Assert.InRange(world.Bucket.Deletions, 100, int.MaxValue);

        // The same members do report a real loss.
        world.Bucket.Files.Clear();
        world.RunFor(2 * MinuteUs);
        Assert.Equal(DrillWorld.Size, FindingsOf(world).Count(finding => finding.Code == FindingCodes.BackupGone));
    }

    private static void Pass(DrillWorld world, int minutes)
    {
        for (long passedUs = 0; passedUs < minutes * MinuteUs; passedUs += LookUs)
        {
            world.RunFor(LookUs);
            Assert.Empty(FindingsOf(world));
        }
    }

    private static IEnumerable<Finding> FindingsOf(DrillWorld world) =>
        world.Production.SelectMany(pod => world.BackupsOf(pod)?.FindProblems() ?? []).Where(finding => s_codes.Contains(finding.Code));
}
