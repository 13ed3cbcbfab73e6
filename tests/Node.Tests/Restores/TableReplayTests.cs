using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Restores;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Backups;
using WebEtcd.Shared.Protos.Tables;

namespace WebEtcd.Node.Tests.Restores;

public sealed class TableReplayTests
{
    [Fact]
    public void A_revision_in_the_middle_of_a_copied_batch_has_the_leases_of_its_keys()
    {
        var replay = new TableReplay(new StateTables(), new RestorePlan(Base: null!, Pieces: [], Revision: 5, TimeMs: long.MinValue));
        replay.BeginPiece();
        foreach (long id in (long[])[1, 2, 3])
        {
            var grant = new LeaseChange { Granted = { new CopiedLease { Id = id, TtlSeconds = 900 } } };
            replay.Apply(new TableChange { Index = 20, Revision = 9, HasMadeRevision = true, Follow = new FollowRequest { Leases = grant } });
        }

        replay.UseLease(2);
        Assert.Equal(new LeaseRow { Id = 2, TtlSeconds = 900 }, Assert.Single(replay.Finish().Leases));
    }
}
