using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Mvcc;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Revisions;

namespace WebEtcd.Storage.Checkpoints;

// The steps of a start. They run on one thread, before the storage is shared.
public sealed partial class NodeStorage
{
    private const string StepAfterLogLoss = "Acknowledged writes may be missing, so the data was left as it is. "
        + "If the directory was copied, copy it again. If the WAL is on a disk of its own, mount that disk and pass --wal-dir. "
        + "Otherwise replace this member, or restore a backup. If 'webetcd doctor --data-dir' finds no better data, "
        + "--force-new-cluster starts this member without the missing writes";

    /// <summary>Refuses a log with a <see cref="RecoveredState.LogLoss"/>, unless that was accepted.</summary>
    /// <exception cref="StorageException">It names the file and the next step.</exception>
    public void ThrowIfLogLost()
    {
        if (_unacceptedLoss is { } loss)
        {
            throw loss.WithNextStep(StepAfterLogLoss);
        }
    }

    /// <summary>Continues the log after what is left of it. No later start can see the loss, so call it only when a person has chosen this data.</summary>
    public void AcceptLogLoss()
    {
        if (_unacceptedLoss is null)
        {
            return;
        }

        if (_log.LastIndex < Recovered.LastIndex)
        {
            // META first: a log that is repaired and still ends before the checkpoint could not be forced again.
            _checkpoints.RestartLog(Recovered.Checkpoint!, Recovered.HardState);
        }

        if (_openedRange is null)
        {
            _revisions.Current.Revisions.DeleteKeptFiles();
        }

        if (_meta.Current is { HasHadEntries: true } meta)
        {
            _meta.Write(meta with { HasHadEntries = false });
        }

        PrepareForWrites(_revisions.Current.Number);
        _unacceptedLoss = null;
    }

    /// <summary>Makes later starts refuse a log without records. Call it during a start, once the log has durable entries.</summary>
    public void RequireEntriesFromNowOn()
    {
        RequireWritable();
        if (_meta.Current is { HasHadEntries: false, CheckpointIndex: null } meta)
        {
            _meta.Write(meta with { HasHadEntries = true });
        }
    }

    /// <summary>Loads the checkpoint into a new state machine on <see cref="Revisions"/>.</summary>
    /// <exception cref="StorageException">The store is damaged.</exception>
    public void RestoreInto(EtcdStateMachine machine, long nowMs)
    {
        ArgumentNullException.ThrowIfNull(machine);
        RefCountedStore store = _revisions.Current;
        try
        {
            try
            {
                Restore();
            }
            catch (StoreMismatchException) when (store.Revisions.HasUsedOutlines)
            {
                // An outline may keep a hole that its file no longer has. FasterKV's index was built from it too.
                RevisionStore suspect = store.Revisions;
                suspect.DeleteOutlines();
                store.Revisions = RevisionStore.Open(_disk, _layout.StorePath(store.Number), store.Layout, _latch, _openedRange);
                suspect.Dispose();
                Restore();
            }
        }
        catch (StoreMismatchException mismatch)
        {
            throw StorageException.Damage($"{DescribeFiles(store)}. {mismatch.Message.TrimEnd('.')}", _layout.StorePath(store.Number));
        }

        void Restore() => machine.Restore(Recovered.Checkpoint?.Tables ?? default, Recovered.Checkpoint?.AppliedIndex ?? 0, nowMs);
    }

    private string DescribeFiles(RefCountedStore store)
    {
        CheckpointRange range = _openedRange.GetValueOrDefault();
        string NameAt(long address) => RevisionDevice.NameOf((int)(address >> store.Layout.SegmentBits));
        string first = NameAt(range.Begin);
        string last = NameAt(Math.Max(range.Begin, range.End - 1));
        string tables = Path.GetFileName(CheckpointFile.PathOf("", Recovered.Checkpoint!.AppliedIndex));
        return $"the records in {(first == last ? first : $"{first} to {last}")} do not match {tables}";
    }

    /// <summary>Checks that the log files which META names exist, and reads the checkpoint.</summary>
    private (RecoveredCheckpoint? Checkpoint, CheckpointRange? Range) ReadNamedFiles(string store, MetaRecord? meta)
    {
        try
        {
            _segments.RequireContiguous(Geometry.SegmentOf(_logStart.Position.Address));
            return meta?.CheckpointIndex is { } appliedIndex ? CheckpointFile.Read(_disk, store, appliedIndex) : (null, null);
        }
        catch (StorageException e)
        {
            throw _meta.ExplainMissingFile(e);
        }
    }

    /// <summary>Deletes what META does not name. Only after META, the log and the checkpoint were read, and fit each other.</summary>
    private void PrepareForWrites(int storeNumber)
    {
        _meta.RewriteRecords();
        _layout.DeleteOtherStores(storeNumber);
        CheckpointFile.DeleteOthers(_disk, _layout.StorePath(storeNumber), _meta.Current?.CheckpointIndex);
        _log.PrepareForAppends(_meta.Current?.LogStart ?? _logStart);
    }
}
