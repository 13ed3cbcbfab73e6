using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Google.Protobuf;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Metrics;
using WebEtcd.Node.Startup;
using WebEtcd.Raft;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Backups;
using WebEtcd.Shared.Protos.Origins;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Membership;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.Storage.Checkpoints;

namespace WebEtcd.Node.Restores;

/// <summary>Writes a restored state as the data of a founding member, and runs the checks of a start on it. Everything is synced at the end.</summary>
internal static class SnapshotRestore
{
    private const ulong FirstTerm = 1;

    /// <param name="record">Gets the ID of the cluster, and is stored with the data.</param>
    public static async Task<RestoreResult> WriteAsync(RestoreTarget target, RestoredState state, RestoreRecord record, RestoreRules rules, TimeProvider time)
    {
        StateTables tables = state.Tables;
        var start = ClusterStart.Found(target.Node);
        ReplaceMembers(tables, start, record.StartRevision);
        target.Begin?.Invoke();
        DeferredStorageObserver observer = new(new NodeMeters());

        // The log must begin after the checkpoint. No entry has the restored state, so a member that is added later needs a snapshot.
        using var storage = NodeStorage.Open(target.Storage with { CatchUpEntries = 0 }, target.Disk, time, observer);

        // The records are checked while they are written, because a large store would otherwise be read from the disk again.
        var machine = new EtcdStateMachine(StateMachineOptions.CreateOffline(), storage.Revisions);
        PendingRestore check = machine.BeginRestore(tables.ToByteArray(), tables.AppliedIndex);
        record.ClusterId = rules.ChooseClusterId(start.Identity.ClusterId, WriteRecords(state, storage, check));
        storage.RestoreFile.Write(record.ToByteArray());
        storage.Bootstrap(start.Identity with { ClusterId = record.ClusterId });
        IReadOnlyList<Entry> entries = ClusterStart.FirstEntries(start.Founders);
        storage.Append(new HardState(FirstTerm, 0, (ulong)entries.Count), entries, sync: true);

        ReadOnlyMemory<byte> lastOrigins = default;
        tables.Origins = OriginsOf(state.Origins.Select(block => lastOrigins = block.ToArray()), storage);
        Finish(machine, check, storage);
        machine.AddProofs(tables, record.ClusterId);
        await storage.CheckpointAsync(tables.AppliedIndex, FirstTerm, tables.CurrentRevision, tables.ToByteArray());
        if (observer.Failure is { } failure)
        {
            throw new IOException(failure.Message, failure);
        }

        long timeMs = state.TimeMs != 0 ? state.TimeMs : TimeMsOf(record.SourceRevision, lastOrigins);
        return new RestoreResult(record, state.Description, machine.Kv.KeyCount, tables.Leases.Count, timeMs);
    }

    /// <summary>Replaces the members, with their alarms, and the log position of the old cluster. The keys stay.</summary>
    private static void ReplaceMembers(StateTables tables, ClusterStart start, long startRevision)
    {
        tables.AppliedIndex = (ulong)start.Founders.Count;
        tables.AppliedTerm = FirstTerm;
        tables.Members.Clear();
        tables.Members.AddRange(start.Founders.OrderBy(founder => founder.Id).Select(RowOf));
        tables.RemovedMemberIds.Clear();
        AlarmMember[] fences = [.. tables.Alarms.Where(alarm => alarm.MemberID == Fence.MemberId)];
        tables.Alarms.Clear();
        tables.Alarms.AddRange(fences);
        tables.ClearDowngradeTarget();
        if (startRevision > tables.CurrentRevision)
        {
            tables.CurrentRevision = startRevision;
            tables.ScheduledCompactRevision = startRevision;
        }
    }

    private static MemberRow RowOf(MemberRecord member)
    {
        var row = new MemberRow { Id = member.Id, Name = member.Name, IsLearner = member.IsLearner };
        row.PeerUrls.AddRange(member.PeerUrls);
        row.ClientUrls.AddRange(member.ClientUrls);
        return row;
    }

    /// <summary>Returns a hash of all that members must agree on. Releases that restore the members of one cluster must compute the same.</summary>
    private static byte[] WriteRecords(RestoredState state, NodeStorage storage, PendingRestore check)
    {
        // These depend on the full backup that the restore began with, not on the state.
        StateTables compared = state.Tables.Clone();
        compared.ClearFinishedCompactRevision();
        compared.ClusterVersion = "";
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hash.AppendData(compared.ToByteArray());
        Revision lastRevision = default;
        foreach (RevisionRecord record in state.History)
        {
            if (record.Revision <= lastRevision)
            {
                throw new IOException($"The backup is damaged: revision {record.Revision} comes after {lastRevision}.");
            }

            lastRevision = record.Revision;
            storage.Revisions.Append(record);
            check.Visit(RevisionRecordView.Of(record));
            Append(hash, record);
        }

        return hash.GetHashAndReset();
    }

    private static void Append(IncrementalHash hash, RevisionRecord record)
    {
        KeyValue pair = record.KeyValue;
        ReadOnlySpan<long> numbers = [record.Revision.Main, record.Revision.Sub, pair.CreateRevision, pair.Version, pair.Lease, pair.Key.Length, pair.Value.Length];
        hash.AppendData(MemoryMarshal.AsBytes(numbers));
        hash.AppendData(pair.Key.Span);
        hash.AppendData(pair.Value.Span);
    }

    /// <summary>When the last revision was made; 0 if the last block of origins does not end with it.</summary>
    private static long TimeMsOf(long revision, ReadOnlyMemory<byte> lastOrigins)
    {
        OriginBlockRow block = OriginBlockRow.Parser.ParseFrom(lastOrigins.Span);
        return ChainLink.MarkOf(revision, block);
    }

    private static OriginTables? OriginsOf(IEnumerable<ReadOnlyMemory<byte>> blocks, NodeStorage storage)
    {
        try
        {
            return OriginBackup.Restore(blocks, storage.Revisions);
        }
        catch (InvalidProtocolBufferException error)
        {
            throw new IOException($"The backup is damaged: {error.Message}", error);
        }
    }

    private static void Finish(EtcdStateMachine machine, PendingRestore check, NodeStorage storage)
    {
        try
        {
            machine.Restore(check.Finish(storage.Revisions), nowMs: 0);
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

    /// <summary>When the old cluster had this state; 0 to take the time of its last revision.</summary>
    public long TimeMs { get; init; }
}
