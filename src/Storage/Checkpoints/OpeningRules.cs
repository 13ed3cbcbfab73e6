using Google.Protobuf;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Disk;
using WebEtcd.Storage.Revisions;

namespace WebEtcd.Storage.Checkpoints;

internal enum OpeningVerdict
{
    /// <summary>META describes the data. Whatever it does not name is left over from a crash, and may be deleted.</summary>
    Open,

    /// <summary>A member writes META before any other data.</summary>
    DataWithoutMeta,

    /// <summary>The WAL is synced before the first tables, so it can replay all that unnamed tables contain.</summary>
    TablesBeyondLog,

    /// <summary>No entry has the keys of a restore.</summary>
    RestoreWithoutCheckpoint,

    TablesOfOtherCluster,
}

/// <summary>What a start has read of a data directory, before it deletes anything.</summary>
/// <param name="Meta">Null if the file is missing.</param>
/// <param name="HasData">Whether there is a log, or a store with tables or records.</param>
/// <param name="NewestTables">The highest applied index of any tables in the store that META names.</param>
/// <param name="TablesCluster">The cluster ID in the tables that META names; 0 if they have none.</param>
internal readonly record struct OpeningFacts(MetaRecord? Meta, bool HasData, bool IsRestored, ulong? NewestTables, ulong LastLogIndex, ulong TablesCluster)
{
    internal OpeningVerdict Verdict => Meta switch
    {
        null => HasData ? OpeningVerdict.DataWithoutMeta : OpeningVerdict.Open,
        { CheckpointIndex: null } when IsRestored => OpeningVerdict.RestoreWithoutCheckpoint,
        { CheckpointIndex: null } when NewestTables > LastLogIndex => OpeningVerdict.TablesBeyondLog,
        _ when TablesCluster != 0 && TablesCluster != Meta.Identity.ClusterId => OpeningVerdict.TablesOfOtherCluster,
        _ => OpeningVerdict.Open,
    };
}

/// <summary>Refuses a data directory of which a start would otherwise delete data that META does not name.</summary>
internal static class OpeningRules
{
    private const string NextStep = "The data was left as it is. If the directory was copied, copy it again, or put the original file back. "
        + "Otherwise replace this member, or restore a backup if it is the only one ('webetcd snapshot restore')";

    /// <summary>Needs no log, which cannot be read without META.</summary>
    internal static void RequireMetaIfData(IDisk disk, DirectoryLayout layout, MetaFile meta)
    {
        if (meta.Current is null)
        {
            bool hasData = LogDirectory.HoldsLog(disk.List(layout.Wal)) || layout.ListStores().Select(disk.List).Any(HoldsData);
            Require(new OpeningFacts { HasData = hasData }, layout, meta);
        }
    }

    internal static void RequireFittingMeta(IDisk disk, DirectoryLayout layout, MetaFile meta, RecoveredCheckpoint? checkpoint, ulong lastLogIndex)
    {
        if (meta.Current is not { } record)
        {
            return;
        }

        string store = layout.StorePath(record.StoreNumber);
        var facts = new OpeningFacts
        {
            Meta = record,
            IsRestored = disk.FileExists(Path.Combine(layout.Member, NoteFile.RestoreName)),
            NewestTables = disk.DirectoryExists(store) ? CheckpointFile.FindNewest(disk.List(store)) : null,
            LastLogIndex = lastLogIndex,
            TablesCluster = ClusterOf(checkpoint),
        };
        Require(facts, layout, meta);
    }

    private static bool HoldsData(IReadOnlyList<string> names) => CheckpointFile.FindNewest(names) is not null || names.Any(RevisionDevice.IsLogFile);

    private static ulong ClusterOf(RecoveredCheckpoint? checkpoint)
    {
        try
        {
            return TablesOwner.Parser.WithDiscardUnknownFields(true).ParseFrom((checkpoint?.Tables ?? default).Span).ClusterId;
        }
        catch (InvalidProtocolBufferException)
        {
            // The state machine reports tables that cannot be read.
            return 0;
        }
    }

    private static void Require(OpeningFacts facts, DirectoryLayout layout, MetaFile meta)
    {
        string TablesOf(ulong? index) => CheckpointFile.PathOf(layout.StorePath(facts.Meta!.StoreNumber), index.GetValueOrDefault());
        (string Reason, string Path)? refusal = facts.Verdict switch
        {
            OpeningVerdict.DataWithoutMeta =>
                ("is missing, although the directory holds a log or a store: the data directory is incomplete", meta.FilePath),
            OpeningVerdict.TablesBeyondLog =>
                ($"names no checkpoint, although {TablesOf(facts.NewestTables)} is newer than the WAL in {layout.Wal}", meta.FilePath),
            OpeningVerdict.RestoreWithoutCheckpoint =>
                ("names no checkpoint, although a restore has written one: the file is damaged or from another time", meta.FilePath),
            OpeningVerdict.TablesOfOtherCluster =>
                ($"belongs to cluster {facts.TablesCluster:x}, but META to cluster {facts.Meta!.Identity.ClusterId:x}", TablesOf(facts.Meta.CheckpointIndex)),
            _ => null,
        };
        if (refusal is var (reason, path))
        {
            throw new StorageException(reason, path).WithNextStep(NextStep);
        }
    }
}
