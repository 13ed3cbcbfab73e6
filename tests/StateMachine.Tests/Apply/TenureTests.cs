using Google.Protobuf;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.StateMachine.Membership;

namespace WebEtcd.StateMachine.Tests.Apply;

public sealed class TenureTests
{
    private readonly TestMachine _machine = new();

    public TenureTests()
    {
        Add(1, term: 1);
        Add(2, term: 1);
        Name(1, "b");
        Name(2, "a");
    }

    private IReadOnlyList<MemberTenure> Tenures => _machine.Machine.Membership.Tenures.All;

    [Fact]
    public void A_removed_member_keeps_its_name_and_a_new_one_takes_its_place_but_not_its_color()
    {
        Assert.Empty(Tenures);
        Remove(2, term: 3);
        Add(3, term: 4);
        _machine.Restart();

        MemberTenure[] expected =
        [
            new(1, Place: 1, Color: 2) { VoterTerm = 0 },
            new(2, Place: 0, Color: 1) { Name = "a", VoterTerm = 0, RemovedTerm = 3 },
            new(3, Place: 0, Color: 3) { AddedTerm = 4, VoterTerm = 4 },
        ];
        Assert.Equal(expected, Tenures);
    }

    [Fact]
    public void Founders_that_have_names_at_once_get_their_places_by_name()
    {
        Apply(new MembershipChange(MembershipChangeKind.Add, new MemberRecord(3, "A", ["http://3"], [], false)), term: 1);
        Add(4, term: 2);
        Assert.Equal([3ul, 2ul, 1ul, 4ul], Tenures.OrderBy(tenure => tenure.Place).Select(tenure => tenure.MemberId));
    }

    [Fact]
    public void Members_change_after_a_checkpoint_of_an_earlier_release()
    {
        Add(3, term: 2);
        Name(3, "c");
        StateTables older = StateTables.Parser.ParseFrom(_machine.Machine.SerializeTables());
        Assert.Equal(1u, older.Format);
        older.Tenures.Clear();
        _machine.RestartFrom(older.ToByteArray(), _machine.Machine.AppliedIndex);

        Remove(3, term: 5);
        Assert.Equal([(2ul, ""), (1ul, ""), (3ul, "c")], Tenures.Select(tenure => (tenure.MemberId, tenure.Name)));
    }

    [Fact]
    public void The_table_is_bounded_however_many_members_with_long_names_are_removed()
    {
        for (ulong id = 3; id < 103; id++)
        {
            Add(id, term: id);
            Name(id, new string('n', 10_000));
            Remove(id, term: id);
        }

        Assert.Equal([2, 1, .. Enumerable.Range(103 - TenureTable.MaxRemoved, TenureTable.MaxRemoved)], Tenures.Select(tenure => (int)tenure.MemberId));
        Assert.InRange(_machine.Machine.SerializeTables().Length, 0, 12_000);
    }

    private void Add(ulong id, ulong term) =>
        Apply(new MembershipChange(MembershipChangeKind.Add, new MemberRecord(id, "", [$"http://{id}"], [], false)), term);

    private void Remove(ulong id, ulong term) => Apply(MembershipChange.OfId(MembershipChangeKind.Remove, id), term);

    private void Name(ulong id, string name) => Assert.Null(_machine.Machine.Membership.SetAttributes(id, name, [], 0, 0));

    private void Apply(MembershipChange change, ulong term) => Assert.Null(_machine.Machine.ApplyMembership(++_machine.Index, term, change).Error);
}
