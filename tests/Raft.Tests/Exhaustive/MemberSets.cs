namespace WebEtcd.Raft.Tests;

/// <summary>The model of a configuration. Each ID from 1 on has a letter: V for a voter, L for a learner, B for both.</summary>
internal sealed class MemberSets(string letters)
{
    public ulong[] Voters => field ??= Having("VB");

    public ulong[] Learners => field ??= Having("LB");

    public ulong[] All => field ??= Having("VLB");

    public ConfState State => new() { Voters = Voters, Learners = Learners };

    public MemberSets After(ConfChange change) =>
        new(string.Concat(letters.Select((letter, i) => (ulong)i + 1 != change.NodeId ? letter : change.Type switch
        {
            ConfChangeType.AddNode => 'V',
            ConfChangeType.AddLearnerNode => 'L',
            ConfChangeType.RemoveNode => '-',
            _ => letter,
        })));

    public bool IsMajority(Func<ulong, bool> agrees) => 2 * Voters.Count(agrees) > Voters.Length;

    public void AssertEquals(ConfState found)
    {
        Expect.Sequence(Voters, found.Voters);
        Expect.Sequence(Learners, found.Learners);
    }

    public override string ToString() => letters;

    private ulong[] Having(string wanted) =>
        [.. RaftTest.Numbers(1, (ulong)letters.Length).Where(id => wanted.Contains(letters[(int)id - 1]))];
}
