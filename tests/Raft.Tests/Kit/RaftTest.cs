namespace WebEtcd.Raft.Tests;

/// <summary>
/// Creates the nodes of a test class. Such a class is abstract, and its two nested subclasses run its tests with and
/// without pre-vote.
/// </summary>
public abstract class RaftTest(bool preVote)
{
    internal bool PreVote => preVote;

    /// <summary>The role in which a campaign begins.</summary>
    private protected RaftRole CampaignRole => preVote ? RaftRole.PreCandidate : RaftRole.Candidate;

    /// <summary>The numbers from the first to the last, both included.</summary>
    internal static ulong[] Numbers(ulong first, ulong last) =>
        first > last ? [] : [.. Enumerable.Sequence(first, last, 1UL)];

    /// <summary>Each subclass checks every second case. For large sets in which pre-vote plays no part.</summary>
    private protected void CheckHalf<T>(IEnumerable<T> cases, Action<T> check) =>
        Cases.Check(cases.Where((_, position) => int.IsEvenInteger(position) == preVote), check);

    private protected TestNode NewNode(ulong id, params ulong[] voters) => NewNode(id, new ConfState { Voters = voters });

    private protected TestNode NewNode(ulong id, ConfState members, Action<TestNodeOptions>? configure = null)
    {
        var options = new TestNodeOptions { Storage = new EntryStore(0, 0, members), Members = members, PreVote = preVote };
        configure?.Invoke(options);
        return new TestNode(id, options);
    }

    /// <summary>Creates a node that ran before: its log has entries with these terms from index 1 on.</summary>
    private protected TestNode NodeWithLog(
        ulong id, ulong[] voters, HardState hardState, ulong[] terms, Action<TestNodeOptions>? configure = null) =>
        NewNode(id, new ConfState { Voters = voters }, options =>
        {
            options.HardState = hardState;
            options.Storage.Write(Entries.Of(1, terms));
            configure?.Invoke(options);
        });

    private protected Group NewGroup(int size, Action<TestNodeOptions>? configure = null)
    {
        var members = new ConfState { Voters = Numbers(1, (ulong)size) };
        var group = new Group();
        foreach (ulong id in members.Voters)
        {
            group.Add(NewNode(id, members, options =>
            {
                options.Seed = (int)id;
                configure?.Invoke(options);
            }));
        }

        return group;
    }
}
