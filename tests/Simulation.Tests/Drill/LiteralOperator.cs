using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Findings;
using WebEtcd.Simulation.Tests.Joining;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>An operator who takes all printed steps of a plan and no others. It replaces no member on its own.</summary>
internal sealed class LiteralOperator(DrillWorld world, DrillChecks checks, DrillSteps steps, RestoreTool tool, MovedDiskChecks moves)
{
    private const int MaxLooks = 4;
    private const int SecondsPerLook = 15;
    private const int SecondsToHeal = 90;

    private readonly PrintedSteps _printed = new(world, checks, steps, tool);

    /// <param name="stopped">The pods whose data directories the operator passes to doctor without being asked.</param>
    public void Recover(IReadOnlyList<Pod> stopped)
    {
        for (int look = 0; look < MaxLooks && !steps.WaitUntil(steps.IsHealthy, SecondsPerLook); look++)
        {
            checks.AreWritesPaused = true;
            steps.Wait(2);
            RecoveryPlan plan = AskDoctor(look == 0 ? stopped : []);
            if (plan.Options.Count == 0)
            {
                continue;
            }

            moves.Check(plan);
            RecoveryOption option = world.Scheduler.OneOf(plan.Options);
            Follow(option);
            if (option.IfMoved is { } forced && !moves.DoRecordedUrlsWork && !steps.WaitUntil(steps.IsHealthy, SecondsPerLook))
            {
                world.Checks.Count("conditional steps taken");
                option = forced;
                Follow(option);
            }

            // Only a start of the members shows whether they reach each other.
            if (option.Remedy > Remedy.Resume)
            {
                break;
            }
        }

        if (!steps.WaitUntil(steps.IsHealthy, SecondsToHeal))
        {
            DrillChecks.Fail("the printed steps do not end with a serving cluster that has all its members");
        }
    }

    private RecoveryPlan AskDoctor(IReadOnlyList<Pod> stopped)
    {
        steps.Terminate(stopped);
        var doctor = new SimulatedDoctor(world, tool, AdvertisesLocalhost: false)
        {
            Endpoints = [.. world.Production.Where(pod => pod.Host.Process is not null)],
            Directories = stopped,
            Compares = true,
        };
        RecoveryPlan plan = doctor.Run()!;
        IEnumerable<AbsentMember> wanted = plan.Facts.Absent.Where(absent => absent.Absence == Absence.Waiting).Concat(plan.Refused);
        Pod[] toRead = [.. wanted.Select(absent => moves.PodOf(absent.Member.Name)).Except(stopped)];
        return toRead.Length > 0 ? AskDoctor([.. stopped, .. toRead]) : plan;
    }

    private void Follow(RecoveryOption option)
    {
        world.Checks.Count($"remedies {option.Remedy}");
        if (option.Remedy == Remedy.Restore && moves.IsAheadOfMembers(option.Kept))
        {
            world.Checks.Count("restores of a backup that is ahead");
        }

        if (option.Remedy != Remedy.Resume)
        {
            checks.Choose(moves.KeysOf(option.Kept));
        }

        checks.ClusterId = option.Kept.Kind == CopyKind.Backup ? checks.ClusterId : option.Kept.State.ClusterId;

        // A name may be that of data which a step sets aside.
        foreach ((RecoveryStep step, Pod[] pods) in option.Steps.Select(step => (step, step.Members.Select(moves.PodOf).ToArray())).ToList())
        {
            _printed.Take(step, pods, option.Kept);
        }

        checks.AreWritesPaused = false;
    }
}
