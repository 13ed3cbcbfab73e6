using WebEtcd.Shared.Findings;
using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>Three members with hourly and continuous backups, of which each keeps only its last. All times are simulated.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class HealthyDayTests
{
    /// <summary>
    /// The time for which the members run in each minute of the day. Their wall clocks, by which backups are due and pruned, skip the rest,
    /// because the heartbeats of a whole day take minutes to simulate.
    /// </summary>
    private static readonly long s_minuteUs = (Environment.GetEnvironmentVariable("WEBETCD_LONG_RUN") == "1" ? 60 : 2) * WorldSettings.Second;

    private static readonly FindingCode[] s_codes = [FindingCodes.BackupGone, FindingCodes.BackupOverdue, FindingCodes.BackupFailed];

    [Fact]
    public void A_day_with_restarts_and_pruning_reports_no_backup_as_gone_or_overdue()
    {
        const int Seed = 1;
        var world = new DrillWorld(Seed, new DrillPlant(), backups: new DrillSettings(IsContinuous: true, TimeSpan.FromHours(1), KeepCount: 1));
        world.RunSeed(Seed, nameof(HealthyDayTests), () => Live(world));
    }

    private static void Live(DrillWorld world)
    {
        var writer = new KeyWriter(world) { IsPaused = () => !world.Scheduler.Chance(5) };
        writer.Start();
        for (int restart = 0; world.Scheduler.NowUs < 24 * 60 * s_minuteUs; restart++)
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
            pod.DownUntilUs = world.Scheduler.NowUs + (downMinutes * s_minuteUs);
            Pass(world, downMinutes + 5);
        }

        Assert.InRange(writer.Acknowledged, 50, int.MaxValue);
        Assert.InRange(world.Bucket.Deletions, 100, int.MaxValue);

        // The same members do report a real loss.
        world.Bucket.Files.Clear();
        world.RunFor(120 * WorldSettings.Second);
        Assert.Equal(DrillWorld.Size, FindingsOf(world).Count(finding => finding.Code == FindingCodes.BackupGone));
    }

    private static void Pass(DrillWorld world, int minutes)
    {
        for (int minute = 0; minute < minutes; minute++)
        {
            foreach (Pod pod in world.Production)
            {
                pod.Host.Time.WallOffsetUs += (60 * WorldSettings.Second) - s_minuteUs;
            }

            world.RunFor(s_minuteUs);
            Assert.Empty(FindingsOf(world));
        }
    }

    private static IEnumerable<Finding> FindingsOf(DrillWorld world) =>
        world.Production.SelectMany(pod => world.BackupsOf(pod)?.FindProblems() ?? []).Where(finding => s_codes.Contains(finding.Code));
}
