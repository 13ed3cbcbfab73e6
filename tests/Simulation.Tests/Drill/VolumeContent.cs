using WebEtcd.Node.Consensus;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Startup;
using WebEtcd.Raft;
using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Storage.Disk;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>The keys on a volume, read from a copy of its files.</summary>
/// <param name="Committed">The keys up to the stored commit index.</param>
/// <param name="All">Also the keys in later entries of the log, which a forced start applies.</param>
internal sealed record VolumeContent(HashSet<string> Committed, HashSet<string> All)
{
    /// <summary>A snapshot of a machine's disk. Its member may be running.</summary>
    public static SimulatedDisk CopyOf(SimulatedDisk disk)
    {
        var copy = new SimulatedDisk();
        foreach (string path in disk.Files())
        {
            copy.CreateDirectory(Path.GetDirectoryName(path)!);
            using IDiskFile file = copy.Open(path, DiskOpenMode.CreateNew);
            file.Write(0, disk.Contents(path));
        }

        return copy.Restart(0, CrashStyle.KeepAll);
    }

    public static VolumeContent Of(DrillWorld world, Volume volume)
    {
        if (volume.ClusterId == 0)
        {
            return new VolumeContent([], []);
        }

        SimulatedDisk disk = CopyOf(volume.Pod.Volume == volume ? volume.Pod.Host.Disk : volume.Disk);
        var directory = OpenedDataDirectory.Open(world.Options, disk, volume.Pod.Host.Time, derived => NodeSizes.Shrink(derived, world.Settings));
        using NodeStorage storage = directory.Storage;
        RecoveredState recovered = storage.Recovered;
        HashSet<string> stored = recovered.Identity is { } identity
            ? KeyWriter.KeysOf(Recovery.RecoverStateMachine(world.Options, identity, storage, directory.Clock, directory.Memory, static times => times))
            : [];
        Entry[] later = [.. recovered.Entries.Where(entry => entry.Index > (recovered.Checkpoint?.AppliedIndex ?? 0))];
        return new VolumeContent(
            [.. stored, .. KeysOf(later.Where(entry => entry.Index <= recovered.HardState.Commit))], [.. stored, .. KeysOf(later)]);
    }

    private static IEnumerable<string> KeysOf(IEnumerable<Entry> entries) => entries
        .Where(entry => entry is { Type: EntryType.Normal, Data.IsEmpty: false })
        .Select(entry => EntryPayload.Decode(entry.Data).Put?.Key.ToStringUtf8())
        .OfType<string>();
}
