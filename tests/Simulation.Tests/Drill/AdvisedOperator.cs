using WebEtcd.Shared.Copies;
using WebEtcd.Simulation.Tests.Joining;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>
/// An operator who does not know what has happened, and does what the product advises. It recovers from the copy that <see cref="CopyRules"/>
/// calls the newest. Where these rules leave the choice to a person, it chooses at random.
/// </summary>
internal sealed class AdvisedOperator(DrillWorld world, DrillChecks checks, DrillSteps steps, RestoreTool tool, CopyChecks copies, HistoryChecks histories)
{
    private const int SecondsPerLook = 4;

    /// <summary>After this time with a member that does not serve, the operator opens the manual. Its recipes begin with the comparison.</summary>
    private const int ManualSeconds = 40;
    private const int PatienceSeconds = 120;

    private readonly Etcdctl _etcdctl = new(world, steps);

    /// <summary>Returns when all members serve with every write that the operator has not chosen to lose.</summary>
    public void Recover()
    {
        for (int waited = 0; !steps.WaitUntil(IsRecovered, SecondsPerLook); waited += SecondsPerLook)
        {
            bool isAdvised = world.Production.SelectMany(pod => Advice.Of(world, checks, pod)).Any(advice => advice.AsksToCompare);
            if (isAdvised || (waited >= ManualSeconds && !world.Production.All(checks.IsServingProduction)))
            {
                world.Checks.Count(isAdvised ? "comparisons on advice" : "comparisons by the manual");
                RecoverFromNewestCopy();
                return;
            }

            if (waited >= PatienceSeconds)
            {
                string? missing = world.Production.Select(pod => checks.FindMissingKey(pod.Host.Life!)).Max();
                DrillChecks.Fail(missing is null ? "the cluster does not heal" : $"no finding leads to the copy that has {missing}");
            }

            // Without --join, a replacement needs a quorum.
            Pod? discarded = world.Production.FirstOrDefault(pod => Advice.Of(world, checks, pod).Any(advice => advice.Discards));
            if (discarded is { Volume.ClusterId: not 0 } && (world.RunsWithJoin || HasQuorumWithout(discarded)))
            {
                world.Checks.Count("members replaced on advice");
                Replace(discarded);
                waited = 0;
            }
        }

        world.Checks.Count("recoveries without a comparison");
    }

    public void Replace(Pod pod)
    {
        SetAside(pod);
        if (!world.RunsWithJoin)
        {
            _etcdctl.Remove(pod);
        }

        _etcdctl.Add(pod);
    }

    /// <summary>Stops all members, sets the data of the others aside, and starts this one once with --force-new-cluster.</summary>
    public void Force(Pod kept)
    {
        Pod[] others = [.. world.Production.Where(pod => pod != kept)];
        steps.Terminate(world.Production);
        SetAside(others);
        histories.OnChosen(kept.Volume);
        checks.ClusterId = kept.Volume.ClusterId;
        world.Force(kept);
        steps.Start(kept);
        _etcdctl.Disarm();
        Array.ForEach(others, _etcdctl.Add);
    }

    private bool IsRecovered() => steps.IsHealthy() && !world.Production.Any(pod => DrillChecks.ReportsDifference(pod.Host.Life!));

    private bool HasQuorumWithout(Pod pod) => world.Leader is not null && world.Production.All(other => other == pod || checks.IsServingProduction(other));

    private void RecoverFromNewestCopy()
    {
        checks.AreWritesPaused = true;
        steps.Wait(2);

        // A member that exits again and again cannot be asked, so the operator stops it and reads its directory.
        steps.Terminate(world.Production.Where(pod => world.ExitMessageOf(pod) is not null));
        DataCopy[] all = ReadCopies([.. ReadCopies([]).Select(copy => copy.Summary.Revision).Distinct()]);
        CopyChoice choice = Compare(all);
        DataCopy kept = copies.ChooseAtRandom([choice.Newest, .. choice.Rivals]).Copy;
        Pod? member = world.Production.FirstOrDefault(pod => pod.Name == kept.Name);
        bool hasQuorum = member?.Host.Life is { } life && life.Services.Reports.Describe() is { HasQuorum: true } && checks.IsServingProduction(member);
        if (member is null)
        {
            world.Checks.Count("backups chosen");
            Restore(RestoreCall.Parse(kept.RestoreArguments));
        }
        else if ((kept.IsServing || hasQuorum) && HasQuorumOfOwnHistory(kept, all))
        {
            world.Checks.Count("quorums chosen");
            KeepQuorum();
        }
        else
        {
            world.Checks.Count("single members chosen");
            Force(member);
        }

        checks.AreWritesPaused = false;
    }

    private CopyChoice Compare(DataCopy[] all)
    {
        CopyChoice choice = CopyRules.Choose(all);
        foreach (DataCopy copy in all)
        {
            world.Trace.Add("compares", 0, text: $"{copy.Kind} {copy.Name}: {copy.Summary.Describe()}");
        }

        world.Trace.Add("has compared", 0, text: $"{choice.Outcome}: {string.Join(", ", choice.Rivals.Prepend(choice.Newest).Select(copy => copy.Name))}");
        world.Checks.Count($"comparisons with the outcome {choice.Outcome}");
        return choice;
    }

    /// <summary>One of the two rounds of 'webetcd doctor --compare', with the directories of the members that do not run.</summary>
    private DataCopy[] ReadCopies(long[] revisions) =>
    [
        .. world.Production.Where(pod => pod.Volume.ClusterId != 0).Select(pod => SimulatedDoctor.ReadCopy(world, pod, revisions)),
        .. tool.ReadCopies(revisions).Copies,
    ];

    /// <summary>Stops the members with another history, which may have made others exit, and gives those others time to serve again.</summary>
    private bool HasQuorumOfOwnHistory(DataCopy kept, DataCopy[] all)
    {
        bool IsContained(DataCopy copy) => CopyRules.Choose([kept, copy]) is { Outcome: CopyOutcome.Newest } choice
            && choice.Newest.Summary.Revision == kept.Summary.Revision;

        Pod[] staying = [.. world.Production.Where(pod => checks.IsServingProduction(pod) || all.Any(copy => copy.Name == pod.Name && IsContained(copy)))];
        steps.Terminate(world.Production.Except(staying));
        steps.Start(staying);
        steps.Wait(15);
        return world.Leader is not null && world.Production.Any(pod => pod.Name == kept.Name && checks.IsServingProduction(pod));
    }

    private void KeepQuorum()
    {
        Pod[] leaving = [.. world.Production.Where(pod => !checks.IsServingProduction(pod))];
        SetAside(leaving);
        Array.ForEach(leaving, _etcdctl.Remove);
        _etcdctl.Disarm();
        Array.ForEach(leaving, _etcdctl.Add);
    }

    private void Restore(RestoreCall call)
    {
        steps.Terminate(world.Production);
        foreach (Pod pod in world.Production)
        {
            RestoredVolume restored = tool.Restore(pod, call) ?? throw new InvalidOperationException($"the advised restore of {call} is refused");
            world.Mount(pod, restored.Volume, keepsOld: false);
            checks.ClusterId = restored.Volume.ClusterId;
            checks.Choose(restored.Keys, restored.StartRevision);
            call = restored.ForOthers;
        }

        steps.Start(world.Production);
    }

    private void SetAside(params Pod[] pods)
    {
        steps.Terminate(pods);
        steps.Empty(pods);
    }
}
