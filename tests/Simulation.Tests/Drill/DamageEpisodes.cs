using WebEtcd.Node.Joining;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>What failing disks do to the members. No person helps. Each episode begins with a healthy cluster.</summary>
internal sealed class DamageEpisodes(DrillWorld world, DamageOverseer damage, DrillSteps steps)
{
    private const int PatienceSeconds = 150;

    /// <summary>Any file of any member, running or not.</summary>
    public void FlipAnywhere()
    {
        Pod pod = steps.Shuffled()[0];
        if (world.Scheduler.Chance(50))
        {
            steps.Stop(pod);
        }

        FlipAnywhere(pod);
        steps.Wait(1, 5);
        if (world.Scheduler.Chance(30))
        {
            steps.Stop(pod);
        }

        steps.Start(pod);
        steps.Wait(DamageOverseer.PassSeconds + 5);
    }

    public void FlipValue() => Verify(FlipValues(() => steps.Shuffled()[..1]));

    /// <summary>A client meets the damage before a pass does.</summary>
    public void ReadDamagedValue()
    {
        AwaitColdValues();
        Array.ForEach(FlipValues(() => steps.Shuffled()[..1]), damage.Read);
    }

    /// <summary>Only the follower notices soon.</summary>
    public void FlipOnLeaderToo() => Verify(FlipValues(() => [Followers()[0], .. world.Production.Where(pod => pod.Host.Life!.IsLeader)])[0]);

    public void FlipOnTwo() => Verify(FlipValues(() => Followers()[..2]));

    public void FlipOnMajority()
    {
        bool isRead = world.Scheduler.Chance(50);
        if (isRead)
        {
            AwaitColdValues();
        }

        Pod[] pods = FlipValues(() => steps.Shuffled()[..((world.Production.Count / 2) + 1)]);
        if (isRead)
        {
            Array.ForEach(pods, damage.Read);
        }

        Verify(pods);
    }

    /// <summary>The second bit may hit the leader that fills the new member, the new member, or a third one.</summary>
    public void FlipDuringReplacement()
    {
        int repairs = damage.Repairs;
        FlipValue();
        steps.WaitUntil(() => damage.Repairs > repairs, seconds: 30);
        steps.Wait(0, 6);
        FlipAnywhere(steps.Shuffled()[0]);
        steps.Wait(DamageOverseer.PassSeconds + 5);
    }

    /// <summary>The disk refuses an operation of a start. That is no damage.</summary>
    public void FailStart()
    {
        Pod pod = steps.Shuffled()[0];
        steps.Stop(pod);
        steps.Wait(1);
        pod.Host.Disk.FailAt(pod.Host.Disk.Operations + steps.Random.Next(1, 12), world.Scheduler.OneOf([DiskFault.NoSpace, DiskFault.InputOutputError]));
        steps.Start(pod);
        steps.Wait(15);
    }

    /// <summary>Waits until the cluster has healed by itself. Returns false if it rightly waits for a person.</summary>
    public bool Settle()
    {
        if (AwaitHealing())
        {
            // A read may meet damage that no pass has found yet.
            Array.ForEach(steps.Shuffled(), damage.Read);
            if (AwaitHealing())
            {
                return true;
            }
        }

        // Members that stop and resume together may be down just now, or one of them may be about to be replaced.
        if (!steps.WaitUntil(IsExcused, seconds: 15) && AwaitHealing())
        {
            return true;
        }

        RequireReasonToWait();
        return false;
    }

    /// <summary>Two of three members stop at a damaged value, and are judged at the moment at which both run again.</summary>
    public void JudgeResumedMajority()
    {
        AwaitColdValues();
        Pod[] pods = FlipValues(() => Followers()[..2]);
        Array.ForEach(pods, damage.Read);
        steps.Wait(5);
        long endUs = world.Scheduler.NowUs + (PatienceSeconds * WorldSettings.Second);
        while (!Array.TrueForAll(pods, pod => pod.Host.Life is { } life && damage.HasResumed(life) && !IsKnownAsDamaged(pod)))
        {
            Assert.True(world.Scheduler.NowUs < endUs, "the damaged members do not run again together");
            world.RunFor(10 * WorldSettings.Millisecond);
        }

        RequireReasonToWait();
    }

    private bool HasSoundQuorum() =>
        world.Production.Count(pod => !IsDamaged(pod) && pod.Host.Life is { } life && life.Conf.Voters.Contains(life.MemberId))
        > (world.Foremost?.Conf.Voters.Count ?? world.Production.Count) / 2;

    private bool IsExcused() => world.Production.Any(IsDamaged) && (damage.Repairs >= RepairRules.MaxRepairsPerDay || !HasSoundQuorum());

    private void RequireReasonToWait()
    {
        bool hasSoundQuorum = HasSoundQuorum();
        if (!IsExcused())
        {
            DrillChecks.Fail("the cluster does not heal");
        }

        // A member that has just stopped again needs a round to get the leader's reason.
        Pod? FindSilent() => world.Production.FirstOrDefault(pod => IsKnownAsDamaged(pod) && FindReason(pod) is not { IsProgress: false });
        if (!steps.WaitUntil(() => FindSilent() is null, seconds: 10))
        {
            DrillChecks.Fail($"{FindSilent()!.Name} is damaged, and nothing says why it is not replaced");
        }

        if (hasSoundQuorum && world.Leader is null)
        {
            DrillChecks.Fail("the sound members have a quorum, and do not serve");
        }

        world.Checks.Count(hasSoundQuorum ? "clusters that wait after two repairs" : "clusters that wait without a sound quorum");
    }

    /// <summary>A member that resumes for the sake of a quorum has forgotten its damage, until its first pass finds that again.</summary>
    private bool IsDamaged(Pod pod) => IsKnownAsDamaged(pod)
        || (pod.Host.Life is { } life && damage.HasResumed(life) && !life.Runtime.State.Storage.Verifier.IsSoundSince(timestamp: 0));

    private static bool IsKnownAsDamaged(Pod pod) =>
        pod.Host.Applicant is ApplicantProcess { IsDamaged: true } || pod.Host.Life?.Runtime.State.Storage.Verifier.Damage is not null;

    /// <summary>The next pass comes at once.</summary>
    private static void Verify(params Pod[] pods)
    {
        foreach (Pod pod in pods)
        {
            pod.Host.Life?.Runtime.State.Storage.Verifier.RequestPassSince(pod.Host.Time.GetTimestamp());
        }
    }

    /// <summary>Two damaged members stop and resume together for a while, so a replacement may begin just before the time is up.</summary>
    private bool AwaitHealing()
    {
        int repairs = damage.Repairs;
        return steps.WaitUntil(IsHealed, PatienceSeconds) || (damage.Repairs > repairs && AwaitHealing());
    }

    private bool IsHealed() => steps.IsHealthy() && !world.Production.Any(pod => IsKnownAsDamaged(pod) || damage.HasCertainDamage(pod));

    /// <summary>A running member without a leader has the finding of a lost quorum.</summary>
    private JoinReason? FindReason(Pod pod) => pod.Host.Life is not { } life ? (pod.Host.Applicant as ApplicantProcess)?.Reason
        : world.Leader is null ? RepairReasons.NoLeader
        : world.KeeperOf(pod)!.Repairs.Cases.FirstOrDefault(known => known.MemberId == life.MemberId)?.Reason;

    /// <summary>Until the oldest values no longer fit into memory.</summary>
    private void AwaitColdValues() => steps.WaitUntil(() => world.Foremost?.State.Kv.CurrentRevision >= 160, seconds: 200);

    private Pod[] Followers() => [.. steps.Shuffled().Where(pod => !pod.Host.Life!.IsLeader)];

    /// <summary>Most bits of a file may be unused, so most flips aim at the part that has content.</summary>
    private void FlipAnywhere(Pod pod)
    {
        SimulatedDisk disk = pod.Host.Disk;
        string[] files = [.. disk.Files().Where(path => disk.Contents(path).Length > 0)];
        if (files.Length > 0)
        {
            string path = world.Scheduler.OneOf(files);
            byte[] bytes = disk.Contents(path);
            int used = bytes.AsSpan().LastIndexOfAnyExcept((byte)0) + 1;
            int bit = steps.Random.Next(8 * (used > 0 && world.Scheduler.Chance(80) ? used : bytes.Length));

            // With one of these notes damaged, a member waits for a person. The tests of the storage have that case.
            if (Path.GetFileName(path) is not ("scratch-join" or "scratch-damage" or "scratch-restore"))
            {
                damage.Flip(pod, path, bit, isCertain: false);
            }
        }
    }

    /// <summary>Flips a bit of the oldest value. An orderly restart before puts it into a checkpoint.</summary>
    private Pod[] FlipValues(Func<Pod[]> choose)
    {
        foreach (Pod pod in world.Production)
        {
            world.Terminate(pod);
        }

        steps.Wait(2);
        if (!steps.WaitUntil(() => steps.IsHealthy() && world.Leader is not null, PatienceSeconds))
        {
            // An earlier flip has come to light.
            return [world.Production[0]];
        }

        Pod[] pods = choose();
        foreach (Pod pod in pods)
        {
            SimulatedDisk disk = pod.Host.Disk;
            string path = disk.Files().First(file => Path.GetFileName(file).StartsWith("rev.log.", StringComparison.Ordinal));
            damage.Flip(pod, path, 8L * (disk.Contents(path).AsSpan().IndexOf("key-"u8) + 50), isCertain: true);
        }

        return pods;
    }
}
