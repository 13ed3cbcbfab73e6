using WebEtcd.Node.Consensus;
using WebEtcd.Node.Startup;
using WebEtcd.Raft;
using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Storage;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Damage;

/// <summary>
/// Reads the data directory of a member that does not serve. It opens the directory as a start does and applies the log, but on an
/// <see cref="OverlayDisk"/>, so no file changes. That takes the time and the memory of a start, and the time of a pass.
/// </summary>
internal static class DirectoryCopy
{
    /// <param name="revisions">The revisions whose times are wanted. A caller that names some has read the directory before, so no pass runs.</param>
    /// <exception cref="StorageException">The directory is damaged, or has no data.</exception>
    public static CopyListing List(IDisk disk, Storage.StorageOptions options, string? logDirectory, IReadOnlyList<long> revisions)
    {
        using var overlay = new OverlayDisk(disk);
        options = options with { GuardsAgainstEtcd = false, ToleratesDamagedNotes = true };
        using var storage = NodeStorage.Open(options, overlay, TimeProvider.System, new SilentObserver());
        storage.AcceptLogLoss();
        RecoveredState recovered = storage.Recovered;
        NodeIdentity identity = recovered.Identity ?? throw new StorageException("does not contain a member's data", options.DataDirectory);
        if (revisions.Count == 0)
        {
            Verify(storage.Verifier);
        }

        // The member's own limits are unknown. Requests are checked against them before they reach the log, with rare exceptions.
        StateMachineOptions machineOptions = StateMachineOptions.CreateOffline() with
        {
            QuotaBytes = -1,
            MaxLearners = int.MaxValue,
            MemberId = identity.MemberId,
            MaxRestoreBytes = static () => Ceilings.PoolOf(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes),
        };
        var machine = new EtcdStateMachine(machineOptions, storage.Revisions);
        storage.RestoreInto(machine, nowMs: 0);
        Apply(machine, recovered.Entries.Where(entry => entry.Index <= recovered.HardState.Commit));

        // No other member can replace the entries of a sole voter.
        if (machine.Membership.Members.All(member => member.Id == identity.MemberId || member.IsLearner))
        {
            Apply(machine, recovered.Entries);
        }

        (ulong lastTerm, ulong lastIndex) = recovered.Entries is [.., { } last]
            ? (last.Term, last.Index)
            : (recovered.LogStartTerm, recovered.LogStartIndex);
        CopySummary summary = MemberCopy.Summarize(machine, lastTerm, lastIndex);
        ulong appliedIndex = machine.AppliedIndex;
        bool isRemoved = machine.Membership.IsRemoved(identity.MemberId);
        Apply(machine, recovered.Entries);

        string name = machine.Membership.NameOrId(identity.MemberId);
        string? stopReason = Divergence.ReasonIn(storage.DamageMark.TryRead(out StorageException? markProblem));
        byte[] joinNote = storage.JoinFile.TryRead(out StorageException? joinProblem);
        byte[] restoreRecord = storage.RestoreFile.TryRead(out StorageException? restoreProblem);
        var copy = new DataCopy(CopyKind.Directory, name, summary, appliedIndex)
        {
            Times = MemberCopy.TimesOf(machine, revisions),
            StoreDiffers = Divergence.IsStoreReason(stopReason),
            State = new MemberState(identity.ClusterId, identity.MemberId, MemberFlags.ListOf(machine.Membership))
            {
                HasStopped = stopReason is not null,
                HasForceFlag = JoinNote.Parser.ParseFrom(joinNote).HadForceFlag,
                IsRemoved = isRemoved,

                // A plan must not count on a copy that only --force-new-cluster starts.
                Damage = (storage.Verifier.Damage ?? recovered.LogLoss)?.Message,
                HasLostLog = recovered.LogLoss is not null,
                LogDirectory = logDirectory ?? "",
                RestoredFrom = RestoreRecords.SourceOf(restoreRecord, summary.Term),
            },
            DataDirectory = options.DataDirectory,
            RestoreArguments = MemberFlags.ForRestore(machine.Membership, identity.MemberId, options.DataDirectory, logDirectory),
        };
        string[] lost = recovered.LogLoss is { } loss ? [$"{loss.Message}. Only --force-new-cluster starts this data, without the missing writes."] : [];
        IEnumerable<string> notes = new[] { markProblem, joinProblem, restoreProblem }.OfType<StorageException>().Select(static note => $"{note.Message}.");
        string[] unverified = storage.Verifier.Failure is { } failure ? [$"The data of {name} was not checked for damage: {failure.TrimEnd('.')}."] : [];
        return new CopyListing([copy], [.. lost, .. notes, .. unverified]);
    }

    /// <summary>A start does not read the older values of a large store.</summary>
    private static void Verify(DiskVerifier verifier)
    {
        verifier.RequestPassSince(TimeProvider.System.GetTimestamp());
        while (verifier.Step(TimeSpan.Zero, pause: static () => { }))
        {
            // The steps end with the pass, with damage, or with a file that cannot be read.
        }
    }

    private static void Apply(EtcdStateMachine machine, IEnumerable<Entry> entries)
    {
        foreach (Entry entry in entries.Where(entry => entry.Index > machine.AppliedIndex))
        {
            if (entry.Type == EntryType.Normal)
            {
                machine.Apply(entry.Index, entry.Term, entry.Data.IsEmpty ? null : EntryPayload.Decode(entry.Data), nowMs: 0);
            }
            else
            {
                machine.ApplyMembership(entry.Index, entry.Term, MembershipChange.Decode(ConfChange.Decode(entry.Type, entry.Data.Span).Context.Span));
            }
        }
    }

    /// <summary>Failures also reach the caller as exceptions.</summary>
    private sealed class SilentObserver : IStorageObserver
    {
        public void SegmentCut(int number)
        {
        }

        public void SegmentRecycled(int number)
        {
        }

        public void CheckpointTaken(ulong appliedIndex, TimeSpan took)
        {
        }

        public void SlowSync(TimeSpan took)
        {
        }

        public void Failed(Exception error)
        {
        }
    }
}
