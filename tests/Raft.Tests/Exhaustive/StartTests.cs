namespace WebEtcd.Raft.Tests;

/// <summary>All stored states around a log of three entries.</summary>
public abstract class StartTests(bool preVote) : RaftTest(preVote)
{
    public sealed class WithPreVote() : StartTests(true);

    public sealed class WithoutPreVote() : StartTests(false);

    [Fact, Trait("Rule", "7")]
    public void A_member_starts_with_the_highest_index_that_it_knows_as_committed() => Cases.Check(
        from stored in Numbers(0, 4)
        from compacted in Numbers(0, 3)
        from applied in Numbers(0, 4)
        select new { stored, compacted, applied },
        c =>
        {
            ulong done = Math.Max(c.applied, c.compacted);
            ulong commit = Math.Max(c.stored, done);
            if (commit > 3 || (c.applied > 0 && c.applied < c.compacted))
            {
                Assert.Throws<RaftInvariantException>(Start);
                return;
            }

            TestNode node = Start();
            Assert.Equal((new HardState(4, 2, commit), default(SoftState)), (node.Node.HardState, node.Node.SoftState));
            Assert.Equal(done, node.Node.Status().Applied);
            bool isNew = commit > Math.Max(c.stored, c.compacted);
            Assert.Equal(isNew || commit > done, node.Node.HasReady);
            Ready ready = node.HandleReady();
            Assert.Equal((isNew, false), (ready.HardState is not null, ready.MustSync));
            Assert.Equal(Numbers(done + 1, commit), ready.CommittedEntries.Select(entry => entry.Index));

            TestNode Start() => NodeWithLog(1, [1, 2], new HardState(4, 2, c.stored), [1, 2, 2], options =>
            {
                options.Storage.DropThrough(c.compacted);
                options.Applied = c.applied;
            });
        });

    [Fact, Trait("Rule", "7")]
    public void A_member_without_a_stored_hard_state_has_none_to_write()
    {
        TestNode node = NodeWithLog(1, [1, 2], default, [1, 1], options => options.Applied = 2);
        Assert.Equal((2UL, false), (node.Commit, node.Node.HasReady));
    }
}
