using WebEtcd.Node.Consensus;
using WebEtcd.Raft;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.Storage.Disk;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.Plants;

/// <summary>Planted bug: an acknowledgement does not wait for the sync.</summary>
/// <param name="isOwn">Whether it is the leader's acknowledgement to itself, or that of a follower.</param>
internal sealed class EarlyAcknowledgements(bool isOwn) : LogRules
{
    public override bool Holds(Message promise) => !(promise.Type == MessageType.AppendResponse && (promise.To == promise.From) == isOwn);
}

/// <summary>Planted bug: a member goes on where it has to wait for its disk.</summary>
internal class SkippedWait(DiskWait skipped) : LogRules
{
    public override DiskWait WaitBefore(Ready ready, HardState previous) => Skip(base.WaitBefore(ready, previous));

    public override DiskWait WaitAfterStep(bool isSoleVoter, long leadMs, long leadBytes, long maxLeadBytes) =>
        Skip(base.WaitAfterStep(isSoleVoter, leadMs, leadBytes, maxLeadBytes));

    private DiskWait Skip(DiskWait wait) => wait == skipped ? DiskWait.None : wait;
}

/// <summary>Planted bug: a candidate asks for votes before its term is on its disk.</summary>
internal sealed class EarlyCampaigns() : SkippedWait(DiskWait.Election)
{
    public override bool Holds(Message promise) => promise.Type is not (MessageType.Vote or MessageType.PreVote);
}

/// <summary>Planted bug: a commit index waits for the sync of a later batch, however long that takes.</summary>
internal sealed class UnflushedCommits : LogRules
{
    public override long CommitFlushDueMs(Ready batch, long dueMs, long nowMs) => long.MaxValue;
}

/// <summary>Planted bug: a checkpoint does not sync the log between its tables and META.</summary>
internal sealed class CheckpointsAheadOfLog : Tampering
{
    public override IDisk DiskOf(SimulatedDisk disk, Action onSync) => new Disk(disk, onSync);

    private sealed class Disk(SimulatedDisk inner, Action onSync) : TimedDisk(inner, onSync)
    {
        private bool _isInCheckpoint;

        protected override void Sync(IDiskFile file)
        {
            string name = Path.GetFileName(file.Path);
            _isInCheckpoint = name != "META" && (_isInCheckpoint || name.StartsWith("tables", StringComparison.Ordinal));
            if (!_isInCheckpoint || !name.StartsWith("raft.wal", StringComparison.Ordinal))
            {
                base.Sync(file);
            }
        }
    }
}
