using WebEtcd.Shared.Protos;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>A client that compacts all but the last revisions. That deletes the times by which copies and backups are compared.</summary>
internal sealed class Compactor(DrillWorld world, DrillChecks checks)
{
    private const int MaxKeptRevisions = 20;

    public void Start()
    {
        world.Scheduler.Every(20 * WorldSettings.Second, Compact);
        world.Scheduler.Every(WorldSettings.Second, Finish);
    }

    private bool Compact()
    {
        if (world.Leader is { } leader && !checks.AreWritesPaused)
        {
            long revision = Math.Max(1, leader.State.Kv.CurrentRevision - world.Scheduler.Random.Next(MaxKeptRevisions));
            var request = new InternalRaftRequest { Compaction = new CompactionRequest { Revision = revision } };
            leader.Enter(() => leader.Runtime.Consensus.Inbox.Post(leader.Runtime.Consensus.Tracker.Register(request, CancellationToken.None)));
        }

        return true;
    }

    private bool Finish()
    {
        foreach (MemberLife life in world.Production.Select(pod => pod.Host.Life).OfType<MemberLife>().Where(life => life.State.Kv.IsCompactionPending))
        {
            life.Enter(() => life.State.Kv.CompactPhysically(static () => false));
        }

        return true;
    }
}
