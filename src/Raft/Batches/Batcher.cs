namespace WebEtcd.Raft;

/// <summary>Hands the owner all that has changed since the last batch, one batch at a time (rules 5 to 7).</summary>
internal sealed class Batcher(RaftConfig config, LocalMember member, MemberLog log, Outbox outbox)
{
    private readonly List<Message> _ownPromises = [];
    private HardState _handedHardState = StartState(config.HardState, log);
    private SoftState _handedSoftState;

    /// <summary>The payload bytes that the owner is applying; null while it has no batch.</summary>
    private ulong? _openBatchBytes;

    public bool HasWork =>
        outbox.HasWork || log.HasWork || member.HardState != _handedHardState || member.SoftState != _handedSoftState;

    private ulong MaxApplyBytes =>
        config.MaxCommittedSizePerReady == 0 ? config.MaxSizePerMessage : config.MaxCommittedSizePerReady;

    public Ready Take()
    {
        if (_openBatchBytes is not null)
        {
            throw new InvalidOperationException("The last batch is not finished: call AdvanceBeforeSync first.");
        }

        HardState hard = member.HardState;
        SoftState soft = member.SoftState;
        CheckInvariants(hard);
        IReadOnlyList<Entry> entries = log.TakeEntriesToStore();
        var batch = new Ready
        {
            HardState = hard == _handedHardState ? null : hard,
            SoftState = soft == _handedSoftState ? null : soft,
            Snapshot = log.TakeSnapshotToInstall(),
            Entries = entries,
            MustSync = entries.Count > 0 || hard.Term != _handedHardState.Term || hard.Vote != _handedHardState.Vote,
            CommittedEntries = log.TakeEntriesToApply(MaxApplyBytes),
            ImmediateMessages = outbox.TakeImmediate(),
            MessagesAfterSync = outbox.TakePromises(),
            ReadStates = outbox.TakeReads(),
        };
        outbox.MoveOwnPromisesTo(_ownPromises);
        _handedHardState = hard;
        _handedSoftState = soft;
        _openBatchBytes = EntrySize.PayloadBytes(batch.CommittedEntries);
        return batch;
    }

    public void Finish(List<Message> ownPromises)
    {
        log.FinishBatch();
        member.Leadership?.OnApplied(_openBatchBytes.GetValueOrDefault());
        _openBatchBytes = null;
        ownPromises.AddRange(_ownPromises);
        _ownPromises.Clear();
    }

    /// <summary>Rule 37. It runs before a batch is made, so that no broken state reaches the disk or another member.</summary>
    private void CheckInvariants(HardState hard)
    {
        if (hard.Term < _handedHardState.Term || hard.Commit < _handedHardState.Commit)
        {
            throw new RaftInvariantException($"the hard state has gone back from {_handedHardState} to {hard}");
        }

        log.CheckInvariants();
        member.Leadership?.CheckInvariants();
    }

    /// <summary>The hard state that a starting member need not write (rule 7).</summary>
    private static HardState StartState(HardState stored, MemberLog log) =>
        stored with { Commit = stored.IsEmpty ? log.Commit : Math.Max(stored.Commit, log.Compacted) };
}
