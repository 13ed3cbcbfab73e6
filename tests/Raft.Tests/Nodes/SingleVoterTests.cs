using System.Runtime.CompilerServices;

using System.Text;

namespace WebEtcd.Raft.Tests;

public abstract class SingleVoterTests(bool preVote) : RaftTest(preVote)
{
    public sealed class WithPreVote() : SingleVoterTests(true);

    public sealed class WithoutPreVote() : SingleVoterTests(false);

    [Fact, Trait("Rule", "5")]
    public void A_single_voter_commits_a_batch_only_after_it_was_stored()
    {
        TestNode node = NewNode(1, 1);
        node.BecomeLeader();
        node.Drain();
        Assert.Equal(1UL, node.Commit);

        Assert.Equal(RaftResult.Ok, node.Propose("a", "b", "c"));
        Ready ready = node.Node.Ready();
        Assert.Equal(["a", "b", "c"], ready.Entries.Select(entry => Encoding.UTF8.GetString(entry.Data.Span)));
        Assert.Equal([2UL, 3UL, 4UL], ready.Entries.Select(entry => entry.Index));
        Assert.True(ready.MustSync);
        Assert.Empty(ready.CommittedEntries);
        Assert.Empty(ready.AllMessages());
        Assert.Equal(1UL, node.Commit);

        node.AdvanceAndSync();
        Assert.Equal(4UL, node.Commit);

        Ready next = node.Node.Ready();
        Assert.Equal([2UL, 3UL, 4UL], next.CommittedEntries.Select(entry => entry.Index));
        Assert.Empty(next.Entries);
        Assert.False(next.MustSync);
        Assert.Equal(new HardState(1, 1, 4), next.HardState);
        node.AdvanceAndSync();
        Assert.False(node.Node.HasReady);
        Assert.Equal(4UL, node.Node.Status().Applied);
    }

    [Fact, Trait("Rule", "5")]
    public void A_single_voter_does_not_lead_before_its_own_vote_is_stored()
    {
        TestNode node = NewNode(1, 1);
        node.BecomeCandidate();
        Ready ready = node.Node.Ready();
        Assert.Equal(new HardState(1, 1, 0), ready.HardState);
        Assert.True(ready.MustSync);
        Assert.Equal(RaftRole.Candidate, node.Role);
        node.AdvanceAndSync();
        Assert.Equal(RaftRole.Leader, node.Role);
    }

    [Fact, Trait("Rule", "6")]
    public void Proposals_made_while_a_batch_is_stored_form_the_next_one()
    {
        TestNode node = NewNode(1, 1);
        node.BecomeLeader();
        node.Drain();
        node.Propose("a");
        node.Node.Ready();
        node.Propose("b");
        node.Propose("c");
        node.AdvanceAndSync();
        Assert.Equal(2UL, node.Commit);

        Ready second = node.HandleReady();
        Assert.Equal([3UL, 4UL], second.Entries.Select(entry => entry.Index));
        Assert.Equal([2UL], second.CommittedEntries.Select(entry => entry.Index));
        node.Drain();
        Assert.Equal(4UL, node.Commit);
        Assert.Equal([1UL, 2UL, 3UL, 4UL], node.Applied.Select(entry => entry.Index));
    }

    [Fact]
    public void Entries_handed_out_stay_as_they_were_while_the_log_goes_on()
    {
        TestNode node = NewNode(1, 1);
        node.BecomeLeader();
        node.Drain();
        var kept = new List<IReadOnlyList<Entry>>();
        for (int i = 0; i < 200; i++)
        {
            node.Propose($"x{i}", $"y{i}");
            kept.Add(node.HandleReady().Entries);
            if (i % 50 == 49)
            {
                node.Drain();
                node.Storage.RecordSnapshot(node.Commit, new ConfState { Voters = [1] });
                node.Storage.DropThrough(node.Commit - 1);
            }
        }

        for (int i = 0; i < kept.Count; i++)
        {
            Assert.Equal([$"x{i}", $"y{i}"], kept[i].Select(entry => Encoding.UTF8.GetString(entry.Data.Span)));
        }
    }

    [Fact]
    public void Ready_is_refused_until_the_last_one_was_advanced()
    {
        TestNode node = NewNode(1, 1);
        node.Node.Campaign();
        node.Node.Ready();
        Assert.Throws<InvalidOperationException>(() => node.Node.Ready());
    }

    [Fact]
    public void The_core_does_not_keep_a_large_entry_that_the_storage_has_removed() => Cases.Check([1, 2], count =>
    {
        TestNode node = NewNode(1, 1).Established();
        WeakReference[] payloads = [.. Enumerable.Range(0, count).Select(_ => ApplyAndCompact(node))];
        GC.Collect();
        Assert.DoesNotContain(payloads, payload => payload.IsAlive);
        Assert.Equal((ulong)count + 1, node.Commit);

        [MethodImpl(MethodImplOptions.NoInlining)]
        static WeakReference ApplyAndCompact(TestNode node)
        {
            byte[] payload = new byte[1 << 20];
            node.Node.Propose([payload]);
            node.Drain();
            node.Applied.Clear();
            node.Storage.DropThrough(node.Commit);
            return new WeakReference(payload);
        }
    });
}
