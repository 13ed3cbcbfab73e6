using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Findings;
using WebEtcd.Simulation.Tests.Joining;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>
/// An operator who follows the finding of one pod, and then every printed step of the plan. No data may be set aside before it was
/// compared or saved. In the end the chosen timeline is served, and all other acknowledged keys are in data that was set aside.
/// </summary>
internal sealed class SlipOperator(DrillWorld world, DrillChecks checks, DrillSteps steps, RestoreTool tool)
{
    private readonly PrintedSteps _printed = new(world, checks, steps, tool);

    /// <param name="asked">The pod that the operator looks at. If it is stopped, doctor gets its directory.</param>
    /// <param name="acknowledged">The keys that any member has acknowledged, and that the slip itself has not lost.</param>
    public void Recover(Pod asked, IReadOnlySet<string> acknowledged)
    {
        var doctor = new SimulatedDoctor(world, tool, AdvertisesLocalhost: false)
        {
            Endpoints = ChooseEndpoints(asked),
            Directories = asked.Host.Process is null ? [asked] : [],
            Compares = true,
            NamesRemovedById = true,
        };
        RecoveryPlan plan = doctor.Run()!;
        if (plan.Options.Count == 0)
        {
            DrillChecks.Fail("the plan has no steps");
        }

        bool HasServed(DataCopy copy) => world.Volumes.Any(volume => volume.ClusterId == copy.State.ClusterId && volume.HasAcknowledged);
        if (plan.Options.Any(offer => offer.Remedy == Remedy.FinishRestore && HasServed(offer.Kept)))
        {
            DrillChecks.Fail("fresh restores would outvote a member that has served");
        }

        // Other drills choose backups.
        RecoveryOption[] ofMembers = [.. plan.Options.Where(offer => offer.Kept.Kind != CopyKind.Backup).DefaultIfEmpty(plan.Options[0])];
        RecoveryOption option = world.Scheduler.OneOf(ofMembers);
        HashSet<string> timeline = option.Kept.Kind == CopyKind.Backup
            ? tool.ReadKeys(RestoreCall.Parse(option.Kept.RestoreArguments))!
            : VolumeContent.Of(world, PodOf(option.Kept.Name).Volume).All;
        if (plan.Kind != PlanKind.Choice && acknowledged.Except(timeline).FirstOrDefault() is { } hidden)
        {
            DrillChecks.Fail($"the plan silently chooses a copy without {hidden}");
        }

        Pod[] members = Follow(option, [.. plan.Facts.Copies.Where(copy => copy.Kind != CopyKind.Backup).Select(copy => PodOf(copy.Name).Volume)]);
        CheckEnd(members, [.. timeline.Intersect(acknowledged)], acknowledged);
    }

    /// <summary>A finding that does not ask for all members leaves the operator with the one that it looks at.</summary>
    private Pod[] ChooseEndpoints(Pod asked)
    {
        Pod[] running = [.. world.Production.Where(pod => pod.Host.Process is not null)];
        if (asked.Host.Life is not { State.Membership.Members.Count: 1 } life)
        {
            return running;
        }

        Finding finding = asked.Start!.CreateLoneFindings(life.State.Membership).FindProblems().Single();
        string advice = world.Plant.AdviceOf(finding.NextStep);
        if (finding.Level == FindingLevel.Advice)
        {
            DrillChecks.Fail("a member that is alone by mistake has no warning");
        }

        // The operator takes the first sentence that says what to do.
        string first = advice.Split(". ").First(sentence => new Advice(sentence) is { AsksToCompare: true } or { Discards: true });
        if (new Advice(first).Discards)
        {
            DrillChecks.Fail($"data is set aside before it was compared or saved: {first}");
        }

        return first.Contains("client URLs of all members", StringComparison.Ordinal) ? running : [asked];
    }

    /// <summary>Returns the pods that the steps leave running.</summary>
    private Pod[] Follow(RecoveryOption option, HashSet<Volume> compared)
    {
        world.Checks.Count($"remedies {option.Remedy}");

        // A name may be that of data which a step sets aside.
        foreach ((RecoveryStep step, Pod[] pods) in option.Steps.Select(step => (step, step.Members.Select(PodOf).ToArray())).ToList())
        {
            bool isSafe = option.Remedy == Remedy.Rescue ? _printed.SavedKeys is not null : compared.Contains(pods.FirstOrDefault()?.Volume!);
            if (step.Kind == StepKind.SetAside && pods[0].Volume.ClusterId != 0 && !isSafe)
            {
                DrillChecks.Fail($"data is set aside before it was compared or saved: {step}");
            }

            if (step.Command.StartsWith("etcdctl ", StringComparison.Ordinal) && !step.Command.Contains("--endpoints=", StringComparison.Ordinal))
            {
                DrillChecks.Fail($"a command would go to the default address: {step}");
            }

            _printed.Take(step, pods, option.Kept);
        }

        return [.. world.Production.Where(pod => pod.DownUntilUs != long.MaxValue)];
    }

    private void CheckEnd(Pod[] members, HashSet<string> timeline, IReadOnlySet<string> acknowledged)
    {
        bool Serves(Pod pod) => pod.Host.Life is { Raft.SoftState.Leader: not 0 } life
            && life.Conf.Voters.Count == members.Length
            && timeline.IsSubsetOf(KeyWriter.KeysOf(life));

        if (members.Length < world.Production.Count - 1 || !steps.WaitUntil(() => Array.TrueForAll(members, Serves), seconds: 90))
        {
            DrillChecks.Fail("the printed steps do not end with one cluster that serves the chosen timeline");
        }

        IEnumerable<string> setAside = world.Production.SelectMany(pod => pod.Detached).SelectMany(volume => VolumeContent.Of(world, volume).All);
        if (acknowledged.Except(timeline).Except(setAside).FirstOrDefault() is { } lost)
        {
            DrillChecks.Fail($"an acknowledged key is neither served nor set aside: {lost}");
        }
    }

    private Pod PodOf(string name) => world.Production.First(pod => pod.Name == name || $"{pod.Volume.MemberId:x}" == name);
}
