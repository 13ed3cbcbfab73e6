using WebEtcd.Node.Consensus;
using WebEtcd.Raft;

namespace WebEtcd.Node.Tests.Consensus;

public sealed class SoleVoterProofTests
{
    private readonly SoleVoterProof _proof = new();

    [Fact]
    public void The_first_entry_of_the_own_term_proves_it()
    {
        RaftNode node = Node(1);
        node.Campaign();
        Entry first = FirstOfTerm(node);

        Assert.False(_proof.CanProve(node, new Entry(first.Term - 1, first.Index - 1, EntryType.Normal, default)));
        Assert.True(_proof.CanProve(node, first));
        Assert.False(_proof.IsValid);

        _proof.Establish();
        Assert.True(_proof.IsValid);
        Assert.False(_proof.CanProve(node, first));

        _proof.Invalidate();
        Assert.False(_proof.IsValid);
    }

    [Fact]
    public void A_second_voter_prevents_the_proof()
    {
        RaftNode node = Node(1);
        node.Campaign();
        Entry first = FirstOfTerm(node);
        node.ApplyConfChange(new ConfChange(ConfChangeType.AddNode, 2));

        Assert.False(_proof.CanProve(node, first));
    }

    [Fact]
    public void A_follower_cannot_prove_it()
    {
        RaftNode node = Node(1);
        Assert.False(_proof.CanProve(node, new Entry(1, 1, EntryType.Normal, default)));
    }

    private static RaftNode Node(params ulong[] voters) => new(new RaftConfig
    {
        Id = 1,
        Random = new Random(1),
        Applied = 1,
        Log = new EntryStore(1, 1, new ConfState { Voters = voters }),
        HardState = new HardState(1, 0, 1),
        Members = new ConfState { Voters = voters },
    });

    // The member's own vote counts only after it is stored, so the entry comes in a later round.
    private static Entry FirstOfTerm(RaftNode node)
    {
        while (node.HasReady)
        {
            IReadOnlyList<Entry> entries = node.Ready().Entries;
            List<Message> own = [];
            node.AdvanceBeforeSync(own);
            own.ForEach(message => node.Step(message));
            if (entries.Count > 0)
            {
                return Assert.Single(entries);
            }
        }

        throw new InvalidOperationException("the node did not begin its term");
    }
}
