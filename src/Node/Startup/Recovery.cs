using WebEtcd.Node.Consensus;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Options;
using WebEtcd.Raft;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Memory;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Lease;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Storage;
using WebEtcd.Storage.Checkpoints;
using WatchOptions = WebEtcd.StateMachine.Watch.WatchOptions;

namespace WebEtcd.Node.Startup;

/// <summary>The stored state with which Raft starts.</summary>
internal sealed record RecoveredLog(EntryStore Entries, HardState HardState, ConfState Members);

/// <summary>Restores the state machine and the in-memory log from the data directory. A new directory gets its identity and first entries.</summary>
internal static class Recovery
{
    /// <summary>The identity in the data directory; a new directory gets the identity in <paramref name="start"/>.</summary>
    /// <exception cref="IOException">The directory belongs to another member.</exception>
    public static NodeIdentity RecoverIdentity(ClusterStart start, NodeStorage storage)
    {
        if (storage.Recovered.Identity is not { } storedIdentity)
        {
            storage.Bootstrap(start.Identity);
            return start.Identity;
        }

        // An empty log gets its first entries from the options, so the directory must belong to the member that they describe.
        return !IsLogNew(storage) || storedIdentity == start.Identity
            ? storedIdentity
            : throw new IOException(
                $"The data directory belongs to member {storedIdentity.MemberId:x} of cluster {storedIdentity.ClusterId:x} and is still "
                    + $"empty, but this start is member {start.Identity.MemberId:x} of cluster {start.Identity.ClusterId:x}: "
                    + "start it with the flags that it was created with, or use another --data-dir.");
    }

    /// <summary>
    /// Stores an id for a data directory without an id, which is new or was written by a release without these ids. Call before any other member connects.
    /// </summary>
    public static void EnsureDirectoryId(ClusterStart start, NodeStorage storage, Random random)
    {
        if (storage.Identities.Own == 0)
        {
            ulong id = start.DirectoryId != 0 ? start.DirectoryId : (ulong)random.NextInt64(1, long.MaxValue);
            storage.Remember(storage.Identities with { Own = id });
        }
    }

    /// <summary>True for the first start, and after a start that was interrupted before the first entries were written.</summary>
    public static bool IsLogNew(NodeStorage storage) =>
        storage.Recovered is { Checkpoint: null, Entries.Count: 0, LogStartIndex: 0, HardState.Term: 0 }
        || IsFoundingIncomplete(storage.Recovered);

    /// <summary>Whether the log or the checkpoint tells this member who the others are.</summary>
    public static bool HasLog(RecoveredState recovered) =>
        (recovered.Checkpoint is not null || recovered.Entries.Count > 0) && !IsFoundingIncomplete(recovered);

    /// <summary>
    /// Whether a crash has cut the batch that adds the founders. A part of them would be a smaller cluster with a quorum of its own.
    /// The whole batch commits exactly its entries, and in its term no member has voted or acknowledged anything.
    /// </summary>
    private static bool IsFoundingIncomplete(RecoveredState recovered) =>
        recovered is { Checkpoint: null, LogStartIndex: 0, HardState.Term: MembershipEntry.FoundingTerm }
        && recovered.WrittenCommit != (ulong)recovered.Entries.Count;

    public static EtcdStateMachine RecoverStateMachine(
        NodeOptions options, NodeIdentity identity, NodeStorage storage, MonotonicClock clock, MemoryBudget memory,
        Func<LeaseTimes, LeaseTimes> adjustLeaseTimes)
    {
        long electionMs = options.Raft.ElectionTimeoutMs;
        EtcdStateMachine stateMachine = null!;
        stateMachine = new EtcdStateMachine(
            new StateMachineOptions
            {
                QuotaBytes = options.Storage.QuotaBackendBytes,
                MaxTxnOps = options.Limits.MaxTxnOps,
                MaxLearners = options.Cluster.MaxLearners,
                MemberId = identity.MemberId,
                ClusterId = identity.ClusterId,
                JournalClockMs = options.Backups.IsContinuous ? () => clock.Time.GetUtcNow().ToUnixTimeMilliseconds() : null,
                MaxRestoreBytes = () => Ceilings.PoolOf(memory.HeapBytes),
                Watches = new WatchOptions
                {
                    ProgressNotifyIntervalMs = (long)options.Watch.ProgressNotifyInterval.TotalMilliseconds,
                    FeedBatchBytes = QueuedEvents.BatchBytesOf(memory.Events),
                    Memory = memory.Clients,
                    MaxPreviousBytes = () => memory.Largest(Ceilings.Response),
                    MaxRevisionChanges = () => IndexMemory.MaxWatchedChanges(stateMachine, memory.HeapBytes),
                },

                // As in etcd: one and a half election timeouts, in whole seconds.
                MinLeaseTtlSeconds = ((3 * electionMs / 2) + 999) / 1000,
                LeaseTimes = adjustLeaseTimes(LeaseTimes.Of(electionMs)),
            },
            storage.Revisions);
        try
        {
            storage.RestoreInto(stateMachine, clock.NowMs);
        }
        catch (Exception error) when (error is InvalidOperationException or NotSupportedException or Google.Protobuf.InvalidProtocolBufferException)
        {
            throw new IOException($"The data directory {options.Storage.DataDir} cannot be used: {error.Message}", error);
        }

        return stateMachine;
    }

    /// <summary>The in-memory log with the entries on disk. The log of a founding member begins with the entries that add the founders.</summary>
    /// <param name="forcedSelf">This member if it forces a new cluster; otherwise null.</param>
    public static RecoveredLog RecoverLog(ClusterStart start, MemberRecord? forcedSelf, NodeStorage storage, EtcdStateMachine stateMachine)
    {
        IReadOnlyList<MemberRecord> founders = start.Founders;
        RecoveredState recovered = storage.Recovered;
        HardState hardState = recovered.HardState;
        IReadOnlyList<Entry> entries = recovered.Entries;
        if (forcedSelf is not null)
        {
            // Before the loss is accepted, so that a start which fails leaves the log as it is.
            ForcedCluster.ThrowIfRemoved(forcedSelf.Id, stateMachine.Membership, hardState.Commit, entries);
            storage.AcceptLogLoss();
        }

        storage.ThrowIfLogLost();
        if (IsLogNew(storage))
        {
            // A member that joins begins without entries. The first ones from its leader replace those of an incomplete founding.
            entries = ClusterStart.FirstEntries(founders);
            hardState = default;
            if (founders.Count > 0)
            {
                hardState = new HardState(MembershipEntry.FoundingTerm, 0, (ulong)entries.Count);
                storage.Append(hardState, entries, sync: true);
            }
        }

        IReadOnlyList<Entry> forcedEntries = [];
        if (forcedSelf is not null)
        {
            hardState = hardState with { Commit = ForcedCluster.FindLastKeptIndex(forcedSelf.Id, hardState.Commit, entries) };
            forcedEntries = ForcedCluster.CreateEntries(forcedSelf, stateMachine.Membership.Members, stateMachine.AppliedIndex, hardState, entries);
            if (forcedEntries.Count > 0)
            {
                hardState = hardState with { Term = forcedEntries[0].Term, Commit = forcedEntries[^1].Index };
            }

            storage.Append(hardState, forcedEntries, sync: true);
        }
        else if (StartCommit.Of(hardState.Commit, entries, MembershipEntry.FoundingTerm) is var commit && commit > hardState.Commit)
        {
            hardState = hardState with { Commit = commit };
            storage.Append(hardState, [], sync: true);
        }

        // Also at a later start, since a crash may have followed the first entries.
        if (entries.Count > 0)
        {
            storage.RequireEntriesFromNowOn();
        }

        ConfState members = MembershipEntry.ConfStateOf(stateMachine);
        var log = new EntryStore(recovered.LogStartIndex, recovered.LogStartTerm, members, BufferPool.OfProcess);
        log.Write(entries);
        log.Write(forcedEntries);
        if (recovered is { LogStartIndex: 0, Checkpoint.AppliedIndex: > 0 })
        {
            // The checkpoint may come from a restore, whose keys are in no entry. Without the first entry, a new member gets a snapshot.
            log.DropThrough(1);
        }

        recovered.ReleaseEntries();
        return new RecoveredLog(log, hardState, members);
    }
}

/// <summary>--force-new-cluster: makes a one-member cluster of this member's log, after the other members are lost.</summary>
internal static class ForcedCluster
{
    /// <summary>
    /// The stored commit index lags, so entries after it may have been acknowledged. The others have an unknown outcome for their clients, and
    /// may be applied too. Only a removal of this member that is not known to be committed is dropped, with the entries after it.
    /// </summary>
    public static ulong FindLastKeptIndex(ulong ownId, ulong commitIndex, IReadOnlyList<Entry> entries) => entries
        .Where(entry => entry.Index > commitIndex)
        .TakeWhile(entry => entry.Type == EntryType.Normal || !IsRemovalOf(ownId, ChangeOf(entry)))
        .Select(entry => entry.Index)
        .LastOrDefault(commitIndex);

    /// <summary>The id of a removed member cannot be added again, so the forced entries would leave a log without voters.</summary>
    /// <exception cref="IOException">The checkpoint or a committed entry removes this member.</exception>
    public static void ThrowIfRemoved(ulong ownId, MembershipStore checkpoint, ulong commitIndex, IReadOnlyList<Entry> entries)
    {
        IEnumerable<Entry> changes = entries.Where(entry => entry.Index <= commitIndex && entry.Type != EntryType.Normal);
        if (checkpoint.IsRemoved(ownId) || changes.Any(entry => IsRemovalOf(ownId, ChangeOf(entry))))
        {
            throw new IOException(
                $"--force-new-cluster cannot use this data: member {ownId:x} was removed from its cluster. "
                    + $"Keep the data, and run {RecoverySteps.Doctor} with it in --data-dir, and with the other members and the backups. "
                    + "If no other data set has the same writes, the plan shows how to save them.");
        }
    }

    /// <summary>Returns the entries to append after the last committed entry. They remove all other members, and make this member a voter.</summary>
    /// <param name="checkpointMembers">The members in the checkpoint, which is at <paramref name="appliedIndex"/>.</param>
    public static IReadOnlyList<Entry> CreateEntries(
        MemberRecord self, IReadOnlyList<MemberRecord> checkpointMembers, ulong appliedIndex, HardState hardState, IReadOnlyList<Entry> entries)
    {
        SortedDictionary<ulong, MemberRecord> members = MembersAt(hardState.Commit, checkpointMembers, appliedIndex, entries);
        var entriesToAppend = new List<Entry>();
        if (!members.TryGetValue(self.Id, out MemberRecord? ownRecord))
        {
            Add(new MembershipChange(MembershipChangeKind.Add, self), ConfChangeType.AddNode);
        }
        else if (ownRecord.IsLearner)
        {
            Add(MembershipChange.OfId(MembershipChangeKind.Promote, self.Id), ConfChangeType.AddNode);
        }

        foreach (ulong otherId in members.Keys.Where(id => id != self.Id))
        {
            Add(MembershipChange.OfId(MembershipChangeKind.Remove, otherId), ConfChangeType.RemoveNode);
        }

        return entriesToAppend;

        void Add(MembershipChange change, ConfChangeType type)
        {
            var confChange = new ConfChange(type, change.Member.Id) { Context = change.Encode() };
            ulong index = hardState.Commit + (ulong)entriesToAppend.Count + 1;
            entriesToAppend.Add(new Entry(Math.Max(1, hardState.Term), index, EntryType.ConfChangeV2, confChange.Encode()));
        }
    }

    /// <summary>The members after all entries of the log, committed or not.</summary>
    public static IReadOnlyList<MemberRecord> FindMembers(IReadOnlyList<MemberRecord> checkpointMembers, ulong appliedIndex, IReadOnlyList<Entry> entries) =>
        [.. MembersAt(ulong.MaxValue, checkpointMembers, appliedIndex, entries).Values];

    private static MembershipChange ChangeOf(Entry entry) => MembershipChange.Decode(ConfChange.Decode(entry.Type, entry.Data.Span).Context.Span);

    private static bool IsRemovalOf(ulong id, MembershipChange change) => change.Kind == MembershipChangeKind.Remove && change.Member.Id == id;

    private static SortedDictionary<ulong, MemberRecord> MembersAt(
        ulong commitIndex, IReadOnlyList<MemberRecord> checkpointMembers, ulong appliedIndex, IReadOnlyList<Entry> entries)
    {
        var members = new SortedDictionary<ulong, MemberRecord>(checkpointMembers.ToDictionary(member => member.Id));
        foreach (Entry entry in entries.Where(entry => entry.Index > appliedIndex && entry.Index <= commitIndex && entry.Type != EntryType.Normal))
        {
            MembershipChange change = ChangeOf(entry);
            ulong id = change.Member.Id;
            switch (change.Kind)
            {
                case MembershipChangeKind.Add:
                    members.TryAdd(id, change.Member);
                    break;
                case MembershipChangeKind.Promote when members.TryGetValue(id, out MemberRecord? learner):
                    members[id] = learner with { IsLearner = false };
                    break;
                case MembershipChangeKind.Update when members.TryGetValue(id, out MemberRecord? moved):
                    members[id] = moved with { PeerUrls = change.Member.PeerUrls };
                    break;
                case MembershipChangeKind.Remove:
                    members.Remove(id);
                    break;
            }
        }

        return members;
    }
}
