using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Joining;

/// <summary>
/// Starts the pods that are down, and changes the size as Kubernetes does: it creates or deletes pods at once, and then restarts the others
/// with the new size, from the last to the first. So members declare different sizes for a while.
/// </summary>
internal sealed class StatefulSet(JoinWorld world)
{
    private const long RoundUs = 250 * WorldSettings.Millisecond;

    /// <summary>An operator restarts the next pod by hand when one is not ready for this long.</summary>
    private const long PatienceUs = 10 * WorldSettings.Second;

    private readonly Scheduler _scheduler = world.Scheduler;
    private readonly Queue<SizeChange> _changes = new(world.Scenario.Changes);
    private long _nextStepUs;
    private long _lastStepUs;

    /// <summary>All changes of size are made.</summary>
    public bool IsDone => _changes.Count == 0 && IsSettled;

    /// <summary>All pods have the declared size, and no surplus pod is left.</summary>
    private bool IsSettled => world.Pods.All(pod => pod.Exists ? pod.Size == world.DeclaredSize && !IsSurplus(pod) : IsSurplus(pod));

    public void Start()
    {
        Declare(new SizeChange(world.Scenario.FirstSize, KeepsPods: false));
        _nextStepUs = _scheduler.Random.NextInt64(world.Scenario.FaultsUs / 2);
        _scheduler.Every(RoundUs, Step);
    }

    private bool Step()
    {
        foreach (Pod pod in world.Pods)
        {
            if (pod is { Exists: true, Host.Process: null } && _scheduler.NowUs >= pod.DownUntilUs)
            {
                world.Start(pod.Host);
            }
        }

        if (_scheduler.NowUs >= _nextStepUs && TryAdvance())
        {
            _lastStepUs = _scheduler.NowUs;
            _nextStepUs = _scheduler.NowUs + _scheduler.Random.NextInt64((world.IsCalm ? 1 : _scheduler.Chance(20) ? 15 : 3) * WorldSettings.Second);
        }

        return true;
    }

    private bool TryAdvance()
    {
        if (world.Pods.LastOrDefault(pod => pod.Exists && pod.Size != world.DeclaredSize) is { } outdated)
        {
            return TryRestart(outdated);
        }

        if (!IsSettled)
        {
            return TryDeleteRemovedPods();
        }

        if (!_changes.TryDequeue(out SizeChange? change))
        {
            return false;
        }

        if (!DataGuard.IsVisible(world, change.Size, without: null))
        {
            _changes.Clear();
            return false;
        }

        world.Checks.Count("changes of size");
        Declare(change);
        return true;
    }

    public void Declare(SizeChange change)
    {
        world.Trace.Add("declares", 0, (ulong)change.Size, text: change.ToString());
        world.DeclaredSize = change.Size;
        foreach (Pod pod in world.Pods)
        {
            if (IsSurplus(pod))
            {
                pod.Volume.WasSurplus |= pod.Exists;
                pod.Detached.ForEach(volume => volume.WasSurplus = true);
            }
            else if (!pod.Exists)
            {
                pod.Exists = true;
                pod.Size = change.Size;
                pod.DownUntilUs = _scheduler.NowUs + _scheduler.Random.NextInt64(3 * WorldSettings.Second);
            }
        }

        if (!change.KeepsPods)
        {
            DeleteSurplusPods();
        }
    }

    private bool TryRestart(Pod outdated)
    {
        bool areOthersReady = world.Pods.All(pod => !pod.Exists || pod.Size != world.DeclaredSize || IsSurplus(pod) || IsReady(pod));
        if (!areOthersReady && _scheduler.NowUs - _lastStepUs < PatienceUs)
        {
            return false;
        }

        outdated.Size = world.DeclaredSize;
        world.Terminate(outdated);
        if (!world.IsCalm && _scheduler.Chance(30))
        {
            // Its image is pulled slowly.
            outdated.DownUntilUs = _scheduler.NowUs + _scheduler.Random.NextInt64(PatienceUs);
        }

        return true;
    }

    private bool TryDeleteRemovedPods()
    {
        // Without a cluster, the surplus pods only keep the others from founding one.
        bool hasData = world.Volumes.Any(volume => volume.ClusterId != 0);
        bool hasShrunk = world.Leader is { } leader
            && leader.State.AppliedIndex >= world.Foremost!.State.AppliedIndex
            && leader.State.Membership.Members.All(member => world.Checks.VolumeOf(member.Id) is not { } volume || !IsSurplus(volume.Pod));
        if (hasData && !hasShrunk)
        {
            return false;
        }

        DeleteSurplusPods();
        return true;
    }

    private void DeleteSurplusPods()
    {
        foreach (Pod pod in world.Pods.Where(pod => pod.Exists && IsSurplus(pod)))
        {
            world.Trace.Add("is deleted", pod.Host.Id);
            pod.Exists = false;
            world.Terminate(pod);
        }
    }

    private bool IsSurplus(Pod pod) => pod.Ordinal >= world.DeclaredSize;

    private static bool IsReady(Pod pod) => pod.Host.Life is { Raft.SoftState.Leader: not 0 };
}

/// <summary>
/// Keeps the data of a cluster where founders ask for it. If all pods of the declared size were empty while data lay elsewhere, no process
/// could tell that from a new installation.
/// </summary>
internal static class DataGuard
{
    /// <summary>Whether a pod that all founders ask has data, or no data exists.</summary>
    /// <param name="without">A volume that is about to leave its pod.</param>
    /// <param name="isDestroyed">Whether that volume ceases to exist.</param>
    public static bool IsVisible(JoinWorld world, int size, Volume? without, bool isDestroyed = false)
    {
        int asked = world.Pods.Where(pod => pod.Exists).Select(pod => pod.Size).Append(size).Min();
        Volume[] withData = [.. world.Volumes.Where(volume => volume.ClusterId != 0 && !(isDestroyed && volume == without))];
        return withData.Length == 0 || withData.Any(volume => volume != without && volume.IsMounted && volume.Pod.Ordinal < asked);
    }
}
