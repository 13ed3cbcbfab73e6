using System.Globalization;
using Google.Protobuf;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Metrics;
using WebEtcd.Node.Options;
using WebEtcd.Node.Startup;
using WebEtcd.Raft;
using WebEtcd.Shared.Protos.Origins;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Membership;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.Storage.Bolt;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Snapshots;

/// <summary>
/// Creates the data of a founding member from a backup, in a temporary folder. After the checks of a start have passed and everything is
/// synced, the data is moved into place.
/// </summary>
internal static class SnapshotRestore
{
    private const ulong FirstTerm = 1;

    /// <summary>Returns the message to print.</summary>
    /// <param name="editTables">Changes the tables before they are written.</param>
    public static async Task<string> RunAsync(IDiskFile file, SnapshotOptions options, Action<StateTables>? editTables = null)
    {
        NodeOptions node = options.Node!;
        using var target = new RestoreDirectory(node.Storage.DataDir, node.Storage.WalDir);
        if (!options.SkipHashCheck)
        {
            BackupHash.Verify(file);
        }

        var backup = new BackupReader(file);
        var state = new RestoredState(file.Path, backup.Tables(), backup.History(RestoredState.RaftIndex), backup.Origins());
        return await WriteAsync(target, state, options, editTables);
    }

    /// <inheritdoc cref="RunAsync"/>
    public static async Task<string> WriteAsync(
        RestoreDirectory target, RestoredState state, SnapshotOptions options, Action<StateTables>? editTables = null)
    {
        NodeOptions node = options.Node!;
        StateTables tables = state.Tables;
        var start = ClusterStart.Found(node);
        ReplaceMembers(tables, start, options.BumpRevision);
        editTables?.Invoke(tables);
        target.Begin();
        await WriteAsync(target.TemporaryPath, state, tables, start);
        target.Commit();

        string members = string.Join(", ", start.Founders.Select(founder => founder.Id.ToString("x", CultureInfo.InvariantCulture)));
        return $"Restored {state.Description} to {node.Storage.DataDir}: "
            + $"revision {tables.CurrentRevision}, {tables.Leases.Count} leases, cluster {start.Identity.ClusterId:x} of {members}.";
    }

    /// <summary>Replaces the members and the log position of the old cluster. The keys stay.</summary>
    private static void ReplaceMembers(StateTables tables, ClusterStart start, ulong revisionBump)
    {
        tables.AppliedIndex = (ulong)start.Founders.Count;
        tables.AppliedTerm = FirstTerm;
        tables.Members.Clear();
        tables.Members.AddRange(start.Founders.OrderBy(founder => founder.Id).Select(RowOf));
        tables.RemovedMemberIds.Clear();
        tables.ClearDowngradeTarget();
        if (revisionBump > 0)
        {
            tables.CurrentRevision += (long)revisionBump;
            tables.ScheduledCompactRevision = tables.CurrentRevision;
        }
    }

    private static MemberRow RowOf(MemberRecord member)
    {
        var row = new MemberRow { Id = member.Id, Name = member.Name, IsLearner = member.IsLearner };
        row.PeerUrls.AddRange(member.PeerUrls);
        row.ClientUrls.AddRange(member.ClientUrls);
        return row;
    }

    private static async Task WriteAsync(string directory, RestoredState backup, StateTables tables, ClusterStart start)
    {
        DeferredStorageObserver observer = new(new NodeMeters());
        using var storage = NodeStorage.Open(
            new Storage.StorageOptions { DataDirectory = directory, GuardsAgainstEtcd = true }, new PhysicalDisk(), TimeProvider.System, observer);
        storage.Bootstrap(start.Identity);
        IReadOnlyList<Entry> entries = ClusterStart.FirstEntries(start.Founders);
        storage.Append(new HardState(FirstTerm, 0, (ulong)entries.Count), entries, sync: true);

        // The records are checked while they are written, because a large store would otherwise be read from the disk again.
        PendingRestore check = new EtcdStateMachine(new StateMachineOptions(), storage.Revisions).BeginRestore(tables.ToByteArray(), tables.AppliedIndex);
        Revision lastRevision = default;
        foreach (RevisionRecord record in backup.History)
        {
            if (record.Revision <= lastRevision)
            {
                throw new IOException($"The backup is damaged: revision {record.Revision} comes after {lastRevision}.");
            }

            lastRevision = record.Revision;
            storage.Revisions.Append(record);
            check.Visit(RevisionRecordView.Of(record));
        }

        tables.Origins = OriginsOf(backup, storage);
        Finish(check, storage);
        await storage.CheckpointAsync(tables.AppliedIndex, FirstTerm, tables.CurrentRevision, tables.ToByteArray());
        if (observer.Failure is { } failure)
        {
            throw new IOException(failure.Message, failure);
        }
    }

    private static OriginTables? OriginsOf(RestoredState backup, NodeStorage storage)
    {
        try
        {
            return OriginBackup.Restore(backup.Origins, storage.Revisions);
        }
        catch (InvalidProtocolBufferException error)
        {
            throw new IOException($"The backup is damaged: {error.Message}", error);
        }
    }

    private static void Finish(PendingRestore check, NodeStorage storage)
    {
        try
        {
            check.Finish(storage.Revisions);
        }
        catch (InvalidOperationException error)
        {
            throw new IOException($"The backup is damaged: {error.Message}", error);
        }
    }
}

/// <summary>The content of a restore. The records and the origins are read once, while they are written.</summary>
/// <param name="Description">Names the source in messages.</param>
internal sealed record RestoredState(
    string Description, StateTables Tables, IEnumerable<RevisionRecord> History, IEnumerable<ReadOnlyMemory<byte>> Origins)
{
    /// <summary>The entry of the new log to which all records are assigned.</summary>
    public const ulong RaftIndex = 1;
}
