using WebEtcd.Node.Joining;
using WebEtcd.Shared.Findings;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.Joining;

/// <summary>
/// Follows the advice of waiting pods after the faults, in the cases that need an operator: a refused volume, the loss of too many
/// volumes, and a pod that was deleted before the founding. Everything else must heal by itself.
/// </summary>
internal sealed class Operator(JoinWorld world, KeyWriter writer)
{
    private const long RoundUs = 4 * WorldSettings.Second;

    private long _outOfVotersSinceUs;

    public void Start() => world.Scheduler.Every(RoundUs, Step);

    private static string AdviceOf(Pod pod) => (pod.Host.Applicant as ApplicantProcess)?.Reason?.NextStep ?? "";

    private static bool WaitsFor(Pod pod, string url) =>
        (pod.Host.Applicant as ApplicantProcess)?.Reason?.Cause.Contains($"{url} (", StringComparison.Ordinal) == true;

    private bool Step()
    {
        if (world.Foremost is not { } foremost)
        {
            GiveUpFounding();
            GiveUpCluster();
            return true;
        }

        if (IsBlank(foremost) && world.Pods.Where(HasData).All(pod => IsBlank(pod.Host.Life)))
        {
            GiveUpBlankLearners();
            return true;
        }

        Volume[] voters = [.. foremost.Conf.Voters.Select(world.Checks.VolumeOf).OfType<Volume>()];
        if (voters.All(volume => volume.IsMounted) || 2 * voters.Count(CanVote) > voters.Length)
        {
            _outOfVotersSinceUs = 0;
            EmptyRefusedVolumes(foremost);
        }
        else if (_outOfVotersSinceUs == 0 || world.Pods.Any(pod => pod.Host == foremost.Member && pod.StartedUs > _outOfVotersSinceUs))
        {
            // Just after a restart of the survivor, the empty pods still say that it does not answer.
            _outOfVotersSinceUs = world.Scheduler.NowUs;
        }
        else if (world.Scheduler.NowUs - _outOfVotersSinceUs >= RoundUs)
        {
            CheckThatAllWait();
            _outOfVotersSinceUs = 0;
            Repair(foremost, voters);
        }

        return true;
    }

    /// <summary>A member that knows of its removal never votes again, also if only a lost volume knew that too.</summary>
    private static bool CanVote(Volume volume) => volume is { IsMounted: true, KnowsRemoval: false };

    private static bool HasData(Pod pod) => pod.Volume is { IsMounted: true, ClusterId: not 0, KnowsRemoval: false };

    private static bool IsBlank(MemberLife? life) => life?.Runtime.Consensus.Log.LastIndex == 0;

    private void GiveUpFounding()
    {
        string[] advices = [.. world.Pods.Where(pod => !pod.Exists).Select(pod => $"Start {pod.Name}. If that member is permanently lost")];
        foreach (Pod pod in world.Pods.Where(pod => advices.Any(advice => AdviceOf(pod).StartsWith(advice, StringComparison.Ordinal))))
        {
            world.Checks.Count("foundings given up");
            world.Mount(pod, new Volume(pod), keepsOld: false);
        }

        // Until it restarts, a process waits for every member of a cluster that it has seen, also for a pod that was deleted since.
        string[] goneUrls = [.. world.Pods.Where(pod => !pod.Exists).Select(UrlOf), .. FindLostLearnerUrls()];
        foreach (Pod pod in world.Pods.Where(pod => goneUrls.Any(url => WaitsFor(pod, url))))
        {
            world.Terminate(pod);
        }
    }

    private string UrlOf(Pod pod) =>
        HostAddresses.UrlOf(world.Scenario.ChangesAddresses ? world.Addresses.AddressOf(pod.Host.Id) : pod.HostName);

    /// <summary>A learner that was added by hand does not return when its cluster has lost all volumes.</summary>
    private IReadOnlyList<string> FindLostLearnerUrls() =>
        world.Volumes.All(volume => volume.ClusterId == 0) ? Founding.RecordOf(ForeignLearner.HostId, isLearner: true).PeerUrls : [];

    /// <summary>Discards the remains of a cluster that has lost all its voters: a foreign learner, and the data of removed members.</summary>
    private void GiveUpCluster()
    {
        if (world.Members.TryGetValue(ForeignLearner.HostId, out SimulatedMember? learner) && world.Volumes.All(volume => volume.ClusterId == 0))
        {
            world.Crash(learner, CrashStyle.KeepAll);
        }

        if (world.Pods.Any(pod => AdviceOf(pod).Contains("To bootstrap a new cluster instead", StringComparison.Ordinal))
            && !world.Pods.Any(HasData))
        {
            world.Checks.Count("clusters given up");
            EmptyAllVolumes();
        }
    }

    /// <summary>Only learners are left that have received nothing. The doctor starts no cluster from them, and this operator has no backup.</summary>
    private void GiveUpBlankLearners()
    {
        if (world.Pods.Any(pod => AdviceOf(pod).Contains(RecoverySteps.Doctor, StringComparison.Ordinal)))
        {
            world.Checks.Count("blank learners given up");
            EmptyAllVolumes();
        }
    }

    private void EmptyAllVolumes()
    {
        foreach (Pod pod in world.Pods)
        {
            world.Mount(pod, new Volume(pod), keepsOld: false);
            pod.Detached.Clear();
        }
    }

    private void EmptyRefusedVolumes(MemberLife foremost)
    {
        foreach (MemberRecord member in foremost.State.Membership.Members)
        {
            if (world.Checks.VolumeOf(member.Id)?.Pod is { Exists: true } pod
                && foremost.State.Membership.IsRemoved(pod.Volume.MemberId)
                && (AdviceOf(pod).Contains("newer data directory", StringComparison.Ordinal) || pod.Restart?.Verdict == RestartVerdict.WaitAsForcedOut))
            {
                world.Checks.Count("old volumes refused");
                world.Mount(pod, pod.Detached.Find(volume => volume.MemberId == member.Id) ?? new Volume(pod), keepsOld: false);
            }
        }
    }

    /// <summary>Without a majority of the volumes, no write is acknowledged, and the empty pods say what to do.</summary>
    private void CheckThatAllWait()
    {
        world.Checks.Count("waits without a majority");
        if (writer.LastSentUs > _outOfVotersSinceUs)
        {
            throw new InvalidOperationException("a write is acknowledged without a majority of the volumes");
        }

        // A rolling restart may just have stopped a pod.
        IEnumerable<Pod> empty = world.Pods.Where(
            pod => pod is { Exists: true, Host.Process: not null, Volume.ClusterId: 0 } && pod.StartedUs < _outOfVotersSinceUs);
        if (empty.FirstOrDefault(pod => !AdviceOf(pod).Contains(RecoverySteps.Doctor, StringComparison.Ordinal)) is { } unhelpful)
        {
            throw new InvalidOperationException($"{unhelpful.Name} does not say what to do without a majority, but: {AdviceOf(unhelpful)}");
        }
    }

    /// <summary>Brings the volumes of voters back, or forces a new cluster if too few of them exist.</summary>
    private void Repair(MemberLife foremost, Volume[] voters)
    {
        Volume[] kept = [.. voters.Where(volume => volume is { Pod.Exists: true, KnowsRemoval: false } && volume.Pod.Detached.Contains(volume))];
        if (2 * (kept.Length + voters.Count(CanVote)) > voters.Length)
        {
            world.Checks.Count("majorities brought back");
            Array.ForEach(kept, volume => world.Mount(volume.Pod, volume, keepsOld: true));
            return;
        }

        Pod survivor = world.Pods.Single(pod => pod.Host == foremost.Member);
        if (survivor.Restart?.Reason is not null)
        {
            // The flag counts only after a start without it.
            world.Terminate(survivor);
            return;
        }

        world.Checks.Count("clusters forced");
        world.Trace.Add("is forced", survivor.Host.Id);
        writer.GiveUpMissingKeys(foremost);
        foreach (SimulatedMember host in world.Members.Values.Where(host => host != survivor.Host))
        {
            world.Crash(host, CrashStyle.KeepAll);
        }

        foreach (Pod pod in world.Pods.Where(pod => pod != survivor && pod.Volume.ClusterId != 0))
        {
            world.Mount(pod, new Volume(pod), keepsOld: false);
        }

        world.Terminate(survivor);
        world.Checks.OnForced(survivor.Volume.ClusterId);
        survivor.ForcesCluster = true;
    }
}
