using WebEtcd.Node.Restores;
using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Findings;
using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>Takes a step of a plan as it is printed. A command that has no effect fails the seed.</summary>
internal sealed class PrintedSteps(DrillWorld world, DrillChecks checks, DrillSteps steps, RestoreTool tool)
{
    private static readonly RestoreCall s_rescue = new(new RestoreRequest(), RecoverySteps.RescueFile);

    private readonly Etcdctl _etcdctl = new(world, steps);

    /// <summary>The keys of the backup that the operator has saved and verified; null before that.</summary>
    public HashSet<string>? SavedKeys { get; private set; }

    /// <param name="pods">Those that the step names.</param>
    public void Take(RecoveryStep step, Pod[] pods, DataCopy kept)
    {
        world.Trace.Add("takes a step", 0, text: step.ToString());
        switch (step.Kind)
        {
            case StepKind.Stop:
                steps.Terminate(pods);
                break;
            case StepKind.SetAside:
                world.Mount(pods[0], new Volume(pods[0]), keepsOld: pods[0].Volume.ClusterId != 0);
                break;
            case StepKind.Connect:
                world.Checks.Count("networks repaired");
                world.Network.Heal();
                break;
            case StepKind.Force:
                pods[0].ForcesCluster = true;
                steps.Start(pods);
                break;
            case StepKind.Remove:
                _etcdctl.Remove(pods[0]);
                break;
            case StepKind.Add when !world.RunsWithJoin:
                _etcdctl.AddMember(pods[0], isLearner: true);
                break;
            case StepKind.Promote when !world.RunsWithJoin:
                _etcdctl.Promote(pods[0]);
                break;
            case StepKind.Start when world.RunsWithJoin || !step.Text.StartsWith("Only if the members run with --join", StringComparison.Ordinal):
                steps.Start(pods);
                break;
            case StepKind.StartRemoved:
                StartRemoved(pods[0]);
                break;
            case StepKind.SaveBackup:
                SaveBackup(pods[0]);
                break;
            case StepKind.CheckBackup when kept.Kind != CopyKind.Backup:
                SavedKeys = tool.ReadKeys(s_rescue) ?? throw new InvalidOperationException("the saved backup fails its verification");
                break;
            case StepKind.Restore when step.Command.Contains("--bump-revision", StringComparison.Ordinal):
                Restore(pods, _ => RestoreCall.Parse(step.Command["webetcd snapshot restore ".Length..].Split(" --data-dir ")[0]));
                break;
            case StepKind.Restore when kept.Kind != CopyKind.Backup:
                Restore(pods, pod => s_rescue with { MemberFlags = world.ClusterFlagsOf(pod, pods) });
                break;
            case StepKind.Restore:
                Restore(pods, _ => RestoreCall.Parse(kept.RestoreArguments));
                break;
            case var _ when step.Command.Split(' ') is [.., "member", "update", { } id, _]:
                world.Checks.Count(step.Command.EndsWith("PEER_URL", StringComparison.Ordinal) ? "conditional updates" : "updates");
                _etcdctl.Update(Convert.ToUInt64(id, fromBase: 16), pods[0]);
                break;
        }
    }

    private static async void Download(MemberLife life, TaskCompletionSource<byte[]> result)
    {
        List<byte> file = [];
        await foreach (ReadOnlyMemory<byte> part in new SimulatedBackupMember(life.Runtime).ReadBackupAsync(static _ => { }, CancellationToken.None))
        {
            file.AddRange(part.Span);
        }

        result.SetResult([.. file]);
    }

    /// <summary>The supervisor starts the pod again if it exits.</summary>
    private void StartRemoved(Pod pod)
    {
        int livesBefore = pod.Host.Lives;
        pod.RunsAlone = true;
        steps.Start(pod);
        steps.Wait(10);
        pod.RunsAlone = false;
        if (pod.Host.Life is null || pod.Host.Lives - livesBefore > 2)
        {
            DrillChecks.Fail($"the removed {pod.Name} does not run after two starts");
        }
    }

    private void SaveBackup(Pod pod)
    {
        MemberLife life = pod.Host.Life!;
        TaskCompletionSource<byte[]> file = new();
        life.Enter(() => life.Threads.Run(() => Download(life, file)));
        if (!life.Runtime.Consensus.State.ClusterState.HasState || !steps.WaitUntil(() => file.Task.IsCompleted, seconds: 10))
        {
            throw new NoEffectException("snapshot save");
        }

        world.Bucket.Files[RecoverySteps.RescueFile] = (file.Task.Result, pod.Host.Time.GetUtcNow());
    }

    /// <summary>Each restore prints the request for the next one.</summary>
    private void Restore(Pod[] pods, Func<Pod, RestoreCall> callOf)
    {
        RestoreRequest? printed = null;
        foreach (Pod pod in pods)
        {
            RestoreCall call = printed is null ? callOf(pod) : callOf(pod) with { Request = printed };
            RestoredVolume restored = tool.Restore(pod, call) ?? throw new InvalidOperationException($"the advised restore of {call} is refused");
            world.Mount(pod, restored.Volume, keepsOld: false);
            checks.ClusterId = restored.Volume.ClusterId;
            checks.Choose(restored.Keys, restored.StartRevision);
            printed = restored.ForOthers.Request;
        }
    }
}
