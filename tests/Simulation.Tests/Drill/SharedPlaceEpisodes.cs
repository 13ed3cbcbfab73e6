using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Restores;
using WebEtcd.Shared.Copies;
using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>
/// A clone or a rehearsed restore runs for a while with the place of production. <see cref="RealStates"/> judges each restore. Each episode
/// begins with a healthy cluster.
/// </summary>
internal sealed class SharedPlaceEpisodes(DrillWorld world, DrillChecks checks, DrillSteps steps, RestoreTool tool)
{
    private const int NoticeSeconds = (int)(DrillChecks.NoticeUs / WorldSettings.Second);
    private const int MomentsPerChain = 4;

    /// <summary>A member's volume is cloned and forced in a network of its own. Mostly production is quiet, so the clone continues its chain.</summary>
    public void RunClone()
    {
        checks.AreWritesPaused = world.Scheduler.Chance(85);
        steps.Wait(4);
        Pod original = steps.Shuffled()[0];
        var volume = new Volume(world.Clone) { Disk = VolumeContent.CopyOf(original.Host.Disk), ClusterId = original.Volume.ClusterId };
        world.Mount(world.Clone, volume, keepsOld: false);
        world.CloneName = original.Name;
        world.Clone.ForcesCluster = true;
        checks.Rival = volume;
        foreach (Pod pod in world.Production)
        {
            world.Network.Cut(pod.Host.Id, world.Clone.Host.Id);
            world.Network.Cut(world.Clone.Host.Id, pod.Host.Id);
        }

        RunBesideProduction(world.Clone);
        world.Network.Heal();
        checks.Rival = null;
    }

    public void Rehearse()
    {
        if (tool.FindBest(checks.Owed).Call is { Request: var request } call
            && tool.Restore(world.TestCopy, call with { Request = request with { Bump = world.Scheduler.Chance(30) ? 0 : null } }) is { } copy)
        {
            world.Mount(world.TestCopy, copy.Volume, keepsOld: false);
            RunBesideProduction(world.TestCopy);
        }
    }

    /// <summary>Production goes on until it has noticed the other cluster, and has saved its own state again.</summary>
    public void LiveOn()
    {
        checks.AreWritesPaused = world.Scheduler.Chance(40);
        steps.Wait(2, 15);
        RestoreSomeMoments();
        checks.AreWritesPaused |= world.Scheduler.Chance(60);
        steps.Wait(NoticeSeconds);
        checks.AreWritesPaused = true;
        steps.Wait(10);
        RestoreSomeMoments();

        HashSet<string> served = KeyWriter.KeysOf(world.Production.First(checks.IsServingProduction).Host.Life!);
        bool IsOfProduction(RestoreCall call) => tool.ReadKeys(call)?.SetEquals(served) == true;
        bool isChosen = tool.ReadKeys(RestoreCall.Latest) is not null;
        world.Checks.Count(isChosen ? "'latest' chose by itself" : "'latest' asked for a chain");
        if (isChosen && !IsOfProduction(RestoreCall.Latest))
        {
            DrillChecks.Fail("'latest' silently restores the wrong state");
        }

        if (!isChosen && !tool.ReadChoices().Any(IsOfProduction))
        {
            DrillChecks.Fail("no choice that 'latest' prints restores production");
        }

        CheckDoctor(isChosen, IsOfProduction);
    }

    /// <summary>The restores may be refused, or give the state of either cluster.</summary>
    public void RestoreSomeMoments()
    {
        foreach (BackupChain chain in tool.List().Chains)
        {
            RestoreMoment[] ends = [.. chain.Files.Take(30).Select(file => new RestoreMoment(file.To.Revision) { Index = file.To.Index })];
            steps.Random.Shuffle(ends);
            IEnumerable<RestoreMoment> moments = ends.Take(MomentsPerChain).Select(end => world.Scheduler.Chance(50) ? end : end with { Index = null });
            foreach (RestoreMoment moment in moments.Append(new RestoreMoment()))
            {
                tool.ReadKeys(new RestoreCall(new RestoreRequest(moment, chain.Name)));
                if (tool.LastRefusal.Contains("but the chain ends with", StringComparison.Ordinal))
                {
                    // The operator chooses that end, which may still have a wrong link.
                    world.Checks.Count("forks refused");
                    tool.ReadKeys(RefusedMomentOf(chain));
                }

                if (tool.LastRefusal.Contains("different timelines", StringComparison.Ordinal))
                {
                    world.Checks.Count("wrong links refused");
                    RequireLastGoodMoment(chain);
                }
            }
        }
    }

    private RestoreCall RefusedMomentOf(BackupChain chain) =>
        RestoreCall.Parse($"place --chain {chain.Name} --at {tool.LastRefusal.Split("--at ")[1].Split(',')[0]}");

    private void RequireLastGoodMoment(BackupChain chain)
    {
        if (tool.ReadKeys(RefusedMomentOf(chain)) is null)
        {
            DrillChecks.Fail($"the last good moment that a refusal names cannot be restored: {tool.LastRefusal}");
        }
    }

    /// <summary>doctor names each chain, offers production, and agrees with 'latest'.</summary>
    private void CheckDoctor(bool isChosen, Func<RestoreCall, bool> isOfProduction)
    {
        RecoveryPlan plan = new SimulatedDoctor(world, tool, AdvertisesLocalhost: false) { NamesBackups = true }.Run()!;
        string[] texts = [.. plan.Facts.Copies.Select(copy => copy.Name), .. plan.Facts.Problems, .. plan.Facts.Faults.Select(fault => fault.Text)];
        if (tool.List().Chains.FirstOrDefault(chain => !texts.Any(text => text.Contains(chain.Name, StringComparison.Ordinal))) is { } hidden)
        {
            DrillChecks.Fail($"doctor hides chain {hidden.Name}");
        }

        RestoreCall[] calls = [.. plan.Options.Select(option => RestoreCall.Parse(option.Kept.RestoreArguments))];
        bool[] offers = [.. calls.Select(isOfProduction)];

        // An older full backup of the other cluster has writes that production lacks. doctor asks about it, and 'latest' does not.
        bool asksOnlyAboutFiles = plan.Kind == PlanKind.Choice && offers[0] && calls[1..].All(call => call.File is not null)
            && plan.Options.Skip(1).All(option => option.Kept.Summary.Revision < plan.Options[0].Kept.Summary.Revision);

        // 'latest' chooses before it reads the files, so it may also ask about the end of a chain that doctor finds unusable.
        bool agrees = isChosen
            ? plan.IfUnusable.Count == 0 && (plan.Kind == PlanKind.Step || asksOnlyAboutFiles)
            : plan.Kind == PlanKind.Choice || tool.ReadCopies(revisions: []).Faults.Count > 0;
        if (!offers.Contains(true) || !agrees)
        {
            string names = string.Join(", ", plan.Options.Select(option => option.Kept.Name));
            DrillChecks.Fail($"doctor disagrees with 'latest' or passes over production: {plan.Kind} of {names}");
        }
    }

    private void RunBesideProduction(Pod other)
    {
        steps.Start(other);
        if (!steps.WaitUntil(() => other.Host.Life is { IsLeader: true }, seconds: 30))
        {
            DrillChecks.Fail($"{other.Name} does not serve");
        }

        steps.Wait(3);
        checks.AreWritesPaused = false;
        for (int rounds = steps.Random.Next(1, 4); rounds > 0; rounds--)
        {
            checks.Writer.IsKnown = world.Scheduler.OneOf<Func<Pod, bool>>([pod => pod == other, pod => pod == other, pod => pod != other, _ => true]);
            steps.Wait(2, 8);
        }

        checks.Writer.IsKnown = null;
        if (world.Scheduler.Chance(25))
        {
            // The other cluster notices production too, and may prune.
            steps.Wait(40, NoticeSeconds);
        }

        steps.Delete(other);
    }
}
