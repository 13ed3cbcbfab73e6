using WebEtcd.Shared.Copies;
using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>
/// Judges what happens to the copies of the data after a quorum has lost writes. Until the operator chooses a history, each acknowledged write
/// that has survived stays on a volume, and no advice gives up its last copy. A backup with writes that the cluster lacks stays for good.
/// </summary>
internal sealed class CopyChecks(DrillWorld world, DrillChecks checks, RestoreTool tool)
{
    private readonly List<HashSet<string>> _backups = [];
    private HashSet<string> _onlySaved = [];

    /// <summary>
    /// The disks have just been set back. The manual names the loss of the writes that no copy has, and of those after a stored commit index.
    /// </summary>
    public void Begin()
    {
        VolumeContent[] volumes = [.. world.Volumes.Select(volume => VolumeContent.Of(world, volume))];
        IEnumerable<MemberLife> running = world.Production.Select(pod => pod.Host.Life).OfType<MemberLife>();
        HashSet<string> committed = [.. volumes.SelectMany(volume => volume.Committed), .. running.SelectMany(KeyWriter.KeysOf)];
        HashSet<string> saved = tool.FindBest(checks.Owed).Keys;
        _onlySaved = [.. saved.Except(committed)];
        _backups.Add(saved);
        if (checks.Owed.Except(committed).Except(saved).Any(key => volumes.Any(volume => volume.All.Contains(key))))
        {
            world.Checks.Count("lives with a write only after a stored commit index");
        }

        checks.Choose(committed.Union(saved).ToHashSet());
        checks.Copies = this;
    }

    /// <summary>The operator has finished, so the members must agree again.</summary>
    public void End() => checks.Copies = null;

    /// <summary>Each write must be in a copy that the comparison offers. So if it offers only one, the operator loses nothing.</summary>
    public (DataCopy Copy, HashSet<string> Keys) ChooseAtRandom(IEnumerable<DataCopy> copies)
    {
        (DataCopy Copy, HashSet<string> Keys)[] offered = [.. copies.Select(copy => (copy, KeysOf(copy)))];
        if (checks.Owed.Except(offered.SelectMany(offer => offer.Keys)).FirstOrDefault() is { } hidden)
        {
            DrillChecks.Fail($"the comparison passes over the newest copy: none that it offers has {hidden}");
        }

        _backups.AddRange(offered.Where(offer => offer.Copy.Kind == CopyKind.Backup).Select(offer => offer.Keys));
        (DataCopy Copy, HashSet<string> Keys) kept = world.Scheduler.OneOf(offered);
        world.Trace.Add("chooses", 0, text: kept.Copy.Name);
        checks.Choose(kept.Keys);
        return kept;
    }

    public void CheckStep()
    {
        if (FindMissingKey(without: null) is { } deleted)
        {
            DrillChecks.Fail($"the newest copy is deleted: no volume has {deleted} any more");
        }

        foreach (Pod pod in world.Production)
        {
            if (Advice.Of(world, checks, pod).FirstOrDefault(advice => advice.Discards) is { } advice
                && FindMissingKey(without: pod.Volume) is { } key)
            {
                DrillChecks.Fail($"the newest copy is called deletable: only {pod.Name} has {key}, and is told: {advice.Text}");
            }
        }
    }

    /// <summary>For each noted backup, the keys that this member lacks.</summary>
    public List<string[]> FindOnlySaved(Pod member)
    {
        HashSet<string> served = KeyWriter.KeysOf(member.Host.Life!);
        return [.. _backups.Select(backup => backup.Except(served).ToArray()).Where(keys => keys.Length > 0)];
    }

    public void CheckRestorable(string[] keys)
    {
        if (keys.Except(tool.FindBest(keys).Keys).FirstOrDefault() is { } pruned)
        {
            DrillChecks.Fail($"a backup with writes that the cluster lacks is deleted: {pruned} can no longer be restored");
        }
    }

    private HashSet<string> KeysOf(DataCopy copy) => copy.Kind == CopyKind.Backup
        ? tool.ReadKeys(RestoreCall.Parse(copy.RestoreArguments))
            ?? throw new InvalidOperationException($"the offered {copy.Name} cannot be restored")
        : VolumeContent.Of(world, world.Production.First(pod => pod.Name == copy.Name).Volume).All;

    private string? FindMissingKey(Volume? without)
    {
        Volume[] volumes = [.. world.Volumes.Where(volume => volume != without)];
        HashSet<string> missing = [.. checks.Owed.Except(_onlySaved)];

        // Asking a running member is much cheaper than reading a volume.
        foreach (Volume volume in volumes.Where(volume => volume is { IsMounted: true, Pod.Host.Life: not null }))
        {
            missing.ExceptWith(KeyWriter.KeysOf(volume.Pod.Host.Life!));
        }

        foreach (Volume volume in volumes.TakeWhile(_ => missing.Count > 0))
        {
            missing.ExceptWith(VolumeContent.Of(world, volume).All);
        }

        return missing.FirstOrDefault();
    }
}
