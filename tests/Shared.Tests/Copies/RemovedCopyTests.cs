using WebEtcd.Shared.Copies;
using static WebEtcd.Shared.Tests.Copies.Samples;

namespace WebEtcd.Shared.Tests.Copies;

/// <summary>No plan forces a start on data that has removed its own member, and none passes over its writes.</summary>
public sealed class RemovedCopyTests
{
    [Fact]
    public void The_only_copy_is_saved_and_checked_before_any_data_is_set_aside()
    {
        RecoveryOption option = Assert.Single(Plan(Removed(20)).Options);

        Assert.Equal(
            ["Stop 1", "StartRemoved 1", "SaveBackup 1", "CheckBackup", "Stop 1", "SetAside 1", "Restore", "Start"], StepsOf(option));
        Assert.Equal("etcdctl --endpoints=CLIENT_URL snapshot save rescue.db", option.Steps[2].Command);
        Assert.EndsWith("at least revision 20", option.Steps[3].Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(20, 25, "Force n2")]
    [InlineData(19, 26, "Force n2")]
    [InlineData(19, 25, "Rescue n1")]
    public void A_survivor_is_preferred_only_if_it_has_the_same_writes_applied_or_in_its_log(long revision, ulong lastIndex, string expected)
    {
        DataCopy survivor = Member(2, revision);

        RecoveryPlan plan = Plan(Removed(20), survivor with { Summary = survivor.Summary with { LastIndex = lastIndex } });

        Assert.Equal([expected], OptionsOf(plan));
    }

    [Fact]
    public void A_longer_log_of_another_term_or_cluster_proves_nothing()
    {
        DataCopy longer = Member(2, 19) with { Summary = Member(2, 19).Summary with { LastIndex = 26 } };

        Assert.Contains("Rescue n1", OptionsOf(Plan(Removed(20), longer with { Summary = longer.Summary with { Term = 1 } })));
        Assert.Contains("Rescue 1", OptionsOf(Plan(Removed(20), longer with { State = longer.State with { ClusterId = 8 } })));
    }

    [Fact]
    public void A_backup_is_preferred_only_if_it_is_not_older()
    {
        Assert.Equal(["Restore chain"], OptionsOf(Plan(Removed(20), Backup(20))));
        Assert.Equal(["Rescue 1"], OptionsOf(Plan(Removed(20), Backup(19))));
    }

    [Fact]
    public void A_damaged_survivor_is_not_preferred() => Assert.Equal(["Rescue n1"], OptionsOf(Plan(Removed(20), Damaged(Member(2, 20)))));

    [Fact]
    public void Entries_after_the_removal_do_not_outweigh_a_newer_backup()
    {
        DataCopy removed = Removed(20) with { Summary = Removed(20).Summary with { Term = 3, LastIndex = 40 }, Times = Member(1, 30).Times };

        Assert.Equal(["Restore chain"], OptionsOf(Plan(removed, Backup(25))));
    }

    [Fact]
    public void The_data_is_matched_with_its_member_by_ID_and_that_member_is_not_added_again()
    {
        DataCopy[] copies = MemberNames.Align([Removed(20), Member(2, 20)]);
        IReadOnlyList<AbsentMember> absent = MemberSearch.FindAbsent([], copies);

        string[] steps = StepsOf(RecoveryRules.Plan(new RecoveryFacts(copies, absent)).Options[0]);

        Assert.Equal(["n3"], absent.Select(member => member.Member.Name));
        Assert.Equal(["SetAside n1", "Add n3"], steps.Where(step => step is "SetAside n1" or ['A', ..]));
    }

    [Theory]
    [InlineData(true, "Restore n1 n2 n3")]
    [InlineData(false, "Restore n2 n3")]
    public void A_restore_includes_the_removed_member_only_if_its_flags_name_it(bool isNamed, string expected)
    {
        DataCopy first = Member(2, 19) with { RestoreArguments = "--name n2" };
        first = isNamed ? first : first with { State = first.State with { Members = [Row(2), Row(3)] } };

        Assert.Contains(expected, StepsOf(Assert.Single(Plan(Removed(20), first, Member(3, 19), Backup(25)).Options)));
    }

    [Fact]
    public void The_remaining_members_resume_without_it() =>
        Assert.Equal(["Start n2 n3"], StepsOf(Assert.Single(Plan(Removed(20), OnDisk(Member(2, 20)), OnDisk(Member(3, 20))).Options)));

    [Fact]
    public void A_removal_that_is_not_committed_does_not_prevent_a_forced_start() =>
        Assert.Equal(["Force 1"], OptionsOf(Plan(Removed(20) with { State = Removed(20).State with { IsRemoved = false } })));

    [Theory]
    [InlineData(25, "Force n2")]
    [InlineData(26, "Resume n2")]
    public void The_stopped_survivor_of_two_resumes_only_if_it_has_applied_the_removal(ulong appliedIndex, string expected)
    {
        DataCopy survivor = OnDisk(Member(2, 20));
        survivor = survivor with
        {
            AppliedIndex = appliedIndex,
            Summary = survivor.Summary with { LastIndex = 26 },
            State = survivor.State with { Members = [Row(2)] },
        };

        Assert.Equal([expected], OptionsOf(Plan(Removed(20), survivor)));
    }

    [Fact]
    public void A_replacement_with_the_same_name_is_still_missed()
    {
        DataCopy current = WithRows(Member(2, 22), row => row.Id == 1 ? row with { Id = 11 } : row);

        DataCopy[] copies = MemberNames.Align([Removed(20), current, Member(3, 19)]);

        Assert.Equal(["n1"], MemberSearch.FindAbsent([], copies).Select(member => member.Member.Name));
    }

    [Fact]
    public void The_deletion_of_all_keys_is_a_write_too() =>
        Assert.Equal(["Rescue 1"], OptionsOf(Plan(Removed(20) with { Summary = Removed(20).Summary with { KeyCount = 0 } }, Backup(19))));

    [Fact]
    public void Data_that_was_set_aside_is_put_back_in_place_of_the_present_data()
    {
        DataCopy successor = WithRows(Member(3, 5), row => row.Id == 1 ? row with { Id = 11 } : row) with { DataDirectory = "/data1" };

        string[] steps = StepsOf(Assert.Single(Plan(Removed(20) with { KeptFolder = "/data1/member.kept-1" }, successor).Options));

        Assert.Equal(
            ["Stop n3", "SetAside n3", "PutBack 1", "StartRemoved 1", "SaveBackup 1", "CheckBackup", "Stop 1", "SetAside 1", "Restore n3", "Start n3"],
            steps);
    }

    /// <summary>The directory of n1, which has applied one entry more than its last write.</summary>
    private static DataCopy Removed(long revision)
    {
        DataCopy copy = OnDisk(Member(1, revision));
        return copy with
        {
            Name = "1",
            AppliedIndex = copy.AppliedIndex + 1,
            Summary = copy.Summary with { LastIndex = copy.AppliedIndex + 1 },
            State = copy.State with { Members = [Row(2), Row(3)], IsRemoved = true },
        };
    }

    private static RecoveryPlan Plan(params DataCopy[] copies) => RecoveryRules.Plan(new RecoveryFacts(MemberNames.Align(copies), []));

    private static IEnumerable<string> OptionsOf(RecoveryPlan plan) => plan.Options.Select(option => $"{option.Remedy} {option.Kept.Name}");

    private static string[] StepsOf(RecoveryOption option) =>
        [.. option.Steps.Select(step => string.Join(' ', step.Members.Prepend(step.Kind.ToString())))];
}
