using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Findings;
using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>
/// An operator who asks one member, chosen at random, and follows the first advice that it reads. It compares nothing by itself, and takes
/// the steps of the product's plan as printed, except that it sometimes skips one and asks again.
/// </summary>
internal sealed class LazyOperator(
    DrillWorld world, DrillChecks checks, DrillSteps steps, RestoreTool tool, CopyChecks copies, HistoryChecks histories)
{
    private const int SecondsPerLook = 5;
    private const int MaxLooks = 60;
    private const int MaxSkips = 3;

    /// <summary>After this many looks without advice, the operator opens the manual, which says to add --compare and --data-dir.</summary>
    private const int LooksUntilManual = 6;

    private readonly Etcdctl _etcdctl = new(world, steps);
    private readonly SimulatedDoctor _doctor = new(world, tool, AdvertisesLocalhost: world.Scheduler.Chance(20));

    /// <summary>The writes of the history that the last plan has named.</summary>
    private HashSet<string> _named = [];
    private int _skips;

    /// <summary>A step of the last plan was skipped. Other advice in between does not make the operator forget to ask again.</summary>
    private bool _isPlanUnfinished;

    /// <summary>Returns when all members serve with every write that the operator has not chosen to lose.</summary>
    public void Recover()
    {
        int idleLooks = 0;
        for (int look = 0; !steps.WaitUntil(IsRecovered, SecondsPerLook) || _isPlanUnfinished; look++)
        {
            if (look == MaxLooks)
            {
                DrillChecks.Fail("the advice does not lead to a cluster with all writes");
            }

            // Every recipe begins with stopping the clients.
            checks.AreWritesPaused = true;
            steps.Wait(2);

            // A cluster that serves after a skipped step may still have the history that the operator did not want.
            bool opensManual = IsRecovered() || (idleLooks >= LooksUntilManual && !world.Production.All(checks.IsServingProduction));
            idleLooks = Look(world.Scheduler.OneOf(world.Production), opensManual) ? 0 : idleLooks + 1;
            checks.AreWritesPaused = false;
        }

        if (_named.Except(KeyWriter.KeysOf(world.Production[0].Host.Life!)).FirstOrDefault() is { } lost)
        {
            DrillChecks.Fail($"the cluster lacks {lost} of the history that the plan has named");
        }
    }

    private static bool HasData(Pod pod) => pod.Volume.ClusterId != 0;

    private bool IsRecovered() => steps.IsHealthy() && !world.Production.Any(pod => DrillChecks.ReportsDifference(pod.Host.Life!));

    /// <summary>Returns false if the operator has found nothing to do.</summary>
    private bool Look(Pod asked, bool opensManual)
    {
        world.Trace.Add("asks", asked.Host.Id);
        SimulatedDoctor doctor = _doctor with { Endpoints = [asked] };

        // Without a backup of the other founding, only the directory of the refused member shows that there are two.
        if (opensManual && asked.Host.Life is null && HasData(asked)
            && Advice.Of(world, checks, asked).Any(advice => advice.AsksForDirectory))
        {
            return FollowPlan(WithDirectories(doctor with { Endpoints = [.. world.Production] }, [asked]));
        }

        // On a screen with a plan, the findings have no steps of their own.
        if (!opensManual && doctor.Run() is not (null or { Options: [{ Remedy: Remedy.None }] }))
        {
            return FollowPlan(doctor);
        }

        Advice? first = Advice.Of(world, checks, asked).FirstOrDefault(advice => advice.AsksToCompare || advice.Discards);
        if (first?.AsksToCompare ?? opensManual)
        {
            return FollowPlan(doctor with { Compares = true }) || FinishReplacements(opensManual);
        }

        // Without --join, a replacement needs a quorum.
        if (first is not null && HasData(asked) && (world.RunsWithJoin || world.Production.Count(checks.IsServingProduction) > 1))
        {
            world.Checks.Count("members replaced on advice");
            Replace(asked);
            return true;
        }

        return FinishReplacements(isImpatient: false);
    }

    /// <summary>Repeats doctor with more flags for as long as it asks for them.</summary>
    private bool FollowPlan(SimulatedDoctor doctor)
    {
        if (doctor.Run() is not { } plan)
        {
            // The members have found a leader since the last run.
            return false;
        }

        Trace(plan);
        Pod[] PodsOf(Absence absence) =>
            [.. plan.Facts.Absent.Where(absent => absent.Absence == absence).Select(absent => PodOf(absent.Member))];

        if (plan.IfUnusable.Count > 0 && MendBackups(doctor) is { } mended)
        {
            world.Checks.Count("backups made usable on advice");
            return FollowPlan(mended);
        }

        if (plan.Facts.Copies.Count == 0)
        {
            Pod[] running = [.. world.Production.Where(pod => pod.Host.Life is not null)];
            return running.Length > 0
                ? FollowPlan(doctor with { Endpoints = [.. doctor.Endpoints, world.Scheduler.OneOf(running)] })
                : !doctor.NamesBackups && FollowPlan(WithDirectories(doctor with { NamesBackups = true }, world.Production.Where(HasData)));
        }

        if (plan.Kind == PlanKind.FindOut)
        {
            world.Checks.Count("plans that ask for more");
            SimulatedDoctor wider = doctor with { Endpoints = [.. doctor.Endpoints.Union(PodsOf(Absence.Unread))] };
            Pod[] toRead = [.. PodsOf(Absence.Waiting), .. plan.Refused.Select(absent => PodOf(absent.Member)).Where(HasData)];

            // A process that has just ended may still count as connected. The next look shows more.
            return (wider.Endpoints.Count > doctor.Endpoints.Count || toRead.Length > 0) && FollowPlan(WithDirectories(wider, toRead));
        }

        // The operator knows which machines still have a disk, and so whether a silent member is lost for good.
        Pod[] notLost = [.. plan.IfLost.Select(absent => PodOf(absent.Member)).Where(HasData).Except(doctor.Directories)];
        if (notLost.Length > 0)
        {
            world.Checks.Count("silent members read first");
            Pod[] unnamed = [.. notLost.Where(pod => pod.Host.Life is not null).Except(doctor.Endpoints)];
            return FollowPlan(WithDirectories(doctor with { Endpoints = [.. doctor.Endpoints, .. unnamed] }, notLost.Except(unnamed)));
        }

        RecoveryOption option = plan.Options[0];
        if (plan.Kind == PlanKind.Choice || option.Remedy >= Remedy.Replace)
        {
            (DataCopy kept, HashSet<string> keys) = copies.ChooseAtRandom(plan.Options.Select(offer => offer.Kept));
            option = plan.Options.First(offer => ReferenceEquals(offer.Kept, kept));

            // The log on a volume also has the puts that the alarm has refused. A member may have exited since doctor read it.
            _named = kept.Kind switch
            {
                CopyKind.Backup => keys,
                CopyKind.Member when PodOf(kept.Name).Host.Life is { } life => KeyWriter.KeysOf(life),
                _ => [.. checks.Owed],
            };
        }

        world.Checks.Count($"plans of the kind {plan.Kind}");
        world.Checks.Count($"remedies {option.Remedy}");
        checks.ClusterId = option.Kept.Kind == CopyKind.Backup ? checks.ClusterId : option.Kept.State.ClusterId;
        TakeSteps(option, plan.Facts);
        return option.Steps.Count > 0;
    }

    /// <summary>Looks for the place and the key, as a plan has asked. Returns null if nothing is left to try.</summary>
    private SimulatedDoctor? MendBackups(SimulatedDoctor doctor)
    {
        if (world.Bucket.HasFilesAway)
        {
            world.Bucket.BringBack();
            return doctor;
        }

        return world.Bucket.HasEncryptedFiles && doctor.KeyFile != Bucket.RightKeyFile
            ? doctor with { NamesBackups = true, KeyFile = doctor.KeyFile is null ? Bucket.WrongKeyFile : Bucket.RightKeyFile }
            : null;
    }

    private SimulatedDoctor WithDirectories(SimulatedDoctor doctor, IEnumerable<Pod> pods)
    {
        Pod[] stopped = [.. pods];
        steps.Terminate(stopped);
        return doctor with { Directories = [.. doctor.Directories.Union(stopped)] };
    }

    private void TakeSteps(RecoveryOption option, RecoveryFacts facts)
    {
        KnownMember[] absent = [.. facts.Absent.Select(member => member.Member)];
        Pod Find(string name) => Array.Find(absent, member => member.Name == name) is { } member ? PodOf(member) : PodOf(name);

        bool skips = _skips < MaxSkips && option.Steps.Count > 0 && world.Scheduler.Chance(40);
        RecoveryStep? skipped = skips ? world.Scheduler.OneOf(option.Steps) : null;
        _skips += skips ? 1 : 0;
        _isPlanUnfinished = skips;
        try
        {
            foreach (RecoveryStep step in option.Steps)
            {
                world.Trace.Add(ReferenceEquals(step, skipped) ? "skips" : "takes a step", 0, text: step.ToString());
                if (!ReferenceEquals(step, skipped))
                {
                    if (step is { Kind: StepKind.Restore, Members.Count: > 0 })
                    {
                        // The drill restores all pods, also a learner that has joined too recently for the plan to know it.
                        IEnumerable<Pod> known = option.Steps.SelectMany(other => other.Members).Select(Find);
                        world.Production.Except(known).Where(HasData).ToList().ForEach(SetAside);
                    }

                    Take(step, [.. step.Members.Select(Find).Distinct()], option.Kept.RestoreArguments);
                    continue;
                }

                world.Checks.Count($"skipped steps {step.Kind}");

                // The later steps use what these print, or start empty members, which would found a cluster.
                if (step.Kind is StepKind.Force or StepKind.Restore or StepKind.Add || world.Scheduler.Chance(30))
                {
                    return;
                }
            }
        }
        catch (NoEffectException) when (_skips > 0)
        {
            world.Checks.Count("commands that fail after a skipped step");
        }
    }

    private void Take(RecoveryStep step, Pod[] pods, string backup = "")
    {
        switch (step.Kind)
        {
            case StepKind.Stop:
                steps.Terminate(pods.Length == 0 ? world.Production : pods);
                break;
            case StepKind.SetAside:
                Array.ForEach(pods.Length == 0 ? [.. world.Production] : pods, SetAside);
                break;
            case StepKind.Remove:
                _etcdctl.Remove(pods[0]);
                break;
            case StepKind.Disarm:
                _etcdctl.Disarm();
                break;
            case StepKind.Add when !world.RunsWithJoin:
                _etcdctl.AddMember(pods[0], isLearner: true);
                break;
            case StepKind.Promote when !world.RunsWithJoin:
                _etcdctl.Promote(pods[0]);
                break;
            case StepKind.Start when world.RunsWithJoin
                || !step.Text.StartsWith("Only if the members run with --join", StringComparison.Ordinal):
                steps.Start(pods.Length == 0 ? world.Production : pods);
                break;
            case StepKind.DropForceFlag:
                steps.Terminate(pods);
                steps.Start(pods);
                steps.Wait(5);
                break;
            case StepKind.Force:
                steps.Terminate(pods);
                histories.OnChosen(pods[0].Volume);
                world.Force(pods[0]);
                steps.Start(pods);
                break;
            case StepKind.Restore:
                Restore(RestoreCall.Parse(backup));

                // The drill restores all pods as voters, also one that the plan would add as a learner.
                steps.Start(pods.Length == 0 ? [] : world.Production.Except(pods));
                break;
        }
    }

    private void Restore(RestoreCall call)
    {
        // A restore refuses a directory with data.
        if (world.Production.Any(HasData))
        {
            throw new NoEffectException("snapshot restore");
        }

        steps.Terminate(world.Production);
        foreach (Pod pod in world.Production)
        {
            RestoredVolume restored = tool.Restore(pod, call)
                ?? throw new InvalidOperationException($"the advised restore of {call} is refused");
            world.Mount(pod, restored.Volume, keepsOld: false);
            checks.ClusterId = restored.Volume.ClusterId;
            checks.Choose(restored.Keys, restored.StartRevision);
            call = restored.ForOthers;
        }
    }

    /// <summary>
    /// Beside a cluster that serves, the operator still wants its three machines back, and does for each what the manual says about a lost
    /// member. It starts one that has data only if it is impatient, because it may have stopped that one on advice.
    /// </summary>
    private bool FinishReplacements(bool isImpatient)
    {
        if (world.Leader is not { } leader || DrillChecks.ReportsDifference(leader)
            || leader.Runtime.Identity.ClusterId != checks.ClusterId)
        {
            return false;
        }

        Pod[] down = [.. world.Production.Where(pod => pod.DownUntilUs == long.MaxValue && (isImpatient || !HasData(pod)))];
        Pod? learner =
            world.Production.FirstOrDefault(pod => pod.Host.Life is not null && Etcdctl.FindMember(leader, pod) is { IsLearner: true });
        if (learner is not null && !world.RunsWithJoin)
        {
            return Attempt(() => _etcdctl.Promote(learner));
        }

        Pod? next = down.OrderBy(pod => Etcdctl.FindMember(leader, pod) is not { IsLearner: true }).FirstOrDefault();
        if (next is not null && HasData(next))
        {
            steps.Start(next);
            return true;
        }

        // A stopped learner can block every addition. Failures then count as idle looks, so that the operator opens the manual.
        return next is not null && Replace(next);
    }

    private bool Replace(Pod pod)
    {
        var member = new KnownMember(0, pod.Name, []);
        IEnumerable<RecoveryStep> replacement = world.RunsWithJoin
            ? [RecoverySteps.SetAside(member), RecoverySteps.Start(member)]
            : RecoverySteps.Replace(member, []);
        return Attempt(() =>
        {
            foreach (RecoveryStep step in replacement)
            {
                world.Trace.Add("takes a step", 0, text: step.ToString());
                Take(step, [pod]);
            }
        });
    }

    /// <summary>A replacement fails if the cluster loses its quorum meanwhile. The operator then asks again.</summary>
    private bool Attempt(Action commands)
    {
        try
        {
            commands();
            return true;
        }
        catch (NoEffectException)
        {
            world.Checks.Count("replacements that fail");
            return false;
        }
    }

    private void SetAside(Pod pod)
    {
        steps.Terminate(pod);
        world.Mount(pod, new Volume(pod), keepsOld: HasData(pod));
    }

    private Pod PodOf(string name) => world.Production.First(pod => pod.Name == name);

    /// <summary>A member that has not started yet is named by its ID.</summary>
    private Pod PodOf(KnownMember member) =>
        world.Production.First(pod => pod.Name == member.Name || member.PeerUrls.Contains(HostAddresses.UrlOf(pod.HostName)));

    private void Trace(RecoveryPlan plan)
    {
        foreach (DataCopy copy in plan.Facts.Copies)
        {
            string state = $"leader {copy.State.LeaderId:x}, stopped {copy.State.HasStopped}, {copy.State.Alarms.Count} alarms";
            world.Trace.Add(
                "compares", 0, text: $"{copy.Kind} {copy.Name}: {copy.Summary.Describe()}, applied {copy.AppliedIndex}, {state}");
        }

        foreach (BackupFault fault in plan.Facts.Faults)
        {
            world.Trace.Add("cannot use", 0, text: fault.Text);
        }

        string absent = string.Join(", ", plan.Facts.Absent.Select(member => $"{member.Member.Name} {member.Absence}"));
        string options = string.Join(", ", plan.Options.Select(option => $"{option.Remedy} {option.Kept.Name}"));
        world.Trace.Add("reads a plan", 0, text: $"{plan.Kind}: {options}; absent: {absent}");
    }
}
