using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Tables;

namespace WebEtcd.StateMachine.Tests.Apply;

/// <summary>A history is a list of entries: the digit of the term, and a letter for a request.</summary>
public sealed class TermTableTests
{
    [Theory]
    [InlineData("1 2 2a", "1 2 2a 2b 3 3c", false)]
    [InlineData("1 2", "1 2 2a", false)]
    [InlineData("1 2 2a 3 3c", "1 2 2a", false)]
    [InlineData("", "1 2 2a", false)]
    [InlineData("1 2 2a 2b", "1 2 2a 3 3c", true)]
    [InlineData("1 2 2a 2b 3", "1 2 2a 3 3c 3d", true)]
    [InlineData("1 2 2a 3 3b", "1 2 2a 3 3c 3d", true)]
    [InlineData("1 2 2a 3", "1 2 2a 4 4c", true)]
    public void A_snapshot_of_another_history_contradicts(string own, string leader, bool expected) =>
        Assert.Equal(expected, Contradicts(Run(own), Run(leader)));

    [Theory]
    [InlineData("1 2 2a 2b", "1 2 2a 2b 3 3c", false)]
    [InlineData("1 2", "1 2 2a", false)]
    [InlineData("1 2 2a 3 3c", "1 2 2a", false)]
    [InlineData("", "1 2 2a", false)]
    [InlineData("1 2 2a 3 3b", "1 2 2a 3 3c 3d 4", true)]
    [InlineData("1 2 2a 2b 3", "1 2 2a 3 3c", true)]
    public void The_last_row_of_another_history_contradicts(string own, string leader, bool expected)
    {
        EtcdStateMachine machine = Run(leader).Machine;

        Assert.Equal(expected, machine.Terms.Contradicts(Run(own).Machine.Terms.Last, machine.AppliedIndex));
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(2, 2)]
    [InlineData(4, 3)]
    [InlineData(6, 6)]
    [InlineData(7, 0)]
    public void The_mark_of_an_applied_index_is_the_last_row_up_to_it(ulong index, ulong expected)
    {
        EtcdStateMachine machine = Run("1 2 2a 2b 3 3c").Machine;

        Assert.Equal(expected, machine.Terms.MarkAt(index, machine.AppliedIndex).Index);
    }

    [Fact]
    public void Members_that_were_upgraded_at_different_entries_agree()
    {
        string[] entries = "1 2 2a 2b 3 3c 3d 4 4e".Split(' ');
        for (int own = 1; own < entries.Length; own++)
        {
            for (int leader = 1; leader <= entries.Length; leader++)
            {
                TestMachine behind = Run(string.Join(' ', entries[..^1]), upgradeAt: own);
                TestMachine ahead = Run(string.Join(' ', entries), upgradeAt: leader);
                Assert.False(Contradicts(behind, ahead));
                Assert.False(ahead.Machine.Terms.Contradicts(behind.Machine.Terms.Last, ahead.Machine.AppliedIndex));
            }
        }
    }

    [Fact]
    public void A_member_without_rows_knows_its_last_term() => Assert.True(Contradicts(Run("1 2 2a 2b", upgradeAt: 4), Run("1 2 2a 3 3c")));

    [Fact]
    public void Only_the_last_terms_are_kept()
    {
        var leader = new TestMachine();
        for (ulong index = 1; index <= 2 * TermTable.MaxRows; index++)
        {
            leader.Machine.Apply(index, term: index, request: null, nowMs: 0);
        }

        Assert.Equal(TermTable.MaxRows, StateTables.Parser.ParseFrom(leader.Machine.SerializeTables()).Terms.Count);
        Assert.False(Contradicts(Run("1 2 3"), leader));
    }

    private static bool Contradicts(TestMachine own, TestMachine leader) =>
        own.Machine.Terms.Contradicts(own.Machine.PrepareRestore(leader.Machine.SerializeTables(), leader.Machine.AppliedIndex, leader.Store));

    /// <param name="upgradeAt">After this entry the member restarts from tables without terms.</param>
    private static TestMachine Run(string history, int upgradeAt = 0)
    {
        var member = new TestMachine();
        ulong index = 0;
        foreach (string entry in history.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            InternalRaftRequest? request = entry.Length == 1 ? null : new InternalRaftRequest { ID = entry[1], Put = TestMachine.PutOf(entry) };
            member.Machine.Apply(++index, (ulong)(entry[0] - '0'), request, nowMs: 0);
            if (index == (ulong)upgradeAt)
            {
                StateTables older = StateTables.Parser.ParseFrom(member.Machine.SerializeTables());
                older.Terms.Clear();
                member.RestartFrom(older.ToByteArray(), index);
            }
        }

        member.Restart();
        return member;
    }
}
