using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Findings;
using static WebEtcd.Shared.Tests.Copies.Samples;

namespace WebEtcd.Shared.Tests.Copies;

public sealed class RecoveryRulesTests
{
    private static readonly DataCopy[] s_alarmed = [Member(1, 20, leader: 1, alarms: 3), Member(2, 20, leader: 1, alarms: 3)];

    [Fact]
    public void A_stopped_member_that_contains_the_majority_is_the_one_plan()
    {
        RecoveryPlan plan = Plan([.. s_alarmed, Stopped(Member(3, 50))]);

        Assert.Equal(["Force n3"], OptionsOf(plan));
        Assert.Equal(
            ["Stop n1 n2 n3", "SetAside n1", "SetAside n2", "SaveCopy n3", "Force n3", "Update n3", "Disarm", "Add n1", "Start n1", "Promote n1"],
            StepsOf(plan).Take(10));
    }

    [Fact]
    public void Branched_histories_are_a_choice_and_the_majority_needs_no_outage()
    {
        DataCopy[] majority = [Member(1, 22, leader: 1, history: 1, alarms: 3), Member(2, 22, leader: 1, history: 1, alarms: 3)];
        RecoveryPlan plan = Plan([.. majority, Stopped(Member(3, 50))]);

        Assert.Equal(PlanKind.Choice, plan.Kind);
        Assert.Equal(["Force n3", "Replace n1"], OptionsOf(plan));
        Assert.Equal(["Stop n3", "SetAside n3", "Remove n3", "Disarm", "Add n3", "Start n3", "Promote n3"], StepsOf(plan, option: 1));
    }

    [Theory]
    [InlineData(Absence.Unread)]
    [InlineData(Absence.Waiting)]
    public void No_copy_is_chosen_while_another_one_runs_unread(Absence absence)
    {
        RecoveryPlan plan = Plan(s_alarmed, Absent(3, absence));
        Assert.Equal(PlanKind.FindOut, plan.Kind);
        Assert.Empty(plan.Options);
    }

    [Fact]
    public void Steps_beside_silent_members_hold_only_if_these_are_lost()
    {
        RecoveryPlan plan = Plan([Member(1, 20)], Absent(2, Absence.Silent), Absent(3, Absence.Empty));
        Assert.Equal(["Force n1"], OptionsOf(plan));
        Assert.Equal("n2", Assert.Single(plan.IfLost).Member.Name);
        Assert.Equal("n3", Assert.Single(Plan(s_alarmed, Absent(3, Absence.Silent)).IfLost).Member.Name);
    }

    [Fact]
    public void An_alarm_that_is_left_needs_only_to_be_ended()
    {
        DataCopy OfRemoved(ulong id) => Member(id, 20, leader: 1, alarms: 9);

        Assert.Equal(["Disarm"], StepsOf(Plan([OfRemoved(1), OfRemoved(2), OfRemoved(3)])));
        Assert.Equal(["Disarm"], StepsOf(Plan([OfRemoved(1)], Absent(2, Absence.Unread), Absent(3, Absence.Unread))));
        Assert.Equal(["Disarm"], StepsOf(Plan(s_alarmed, Absent(3, Absence.Empty))));
    }

    [Fact]
    public void An_alarm_for_all_members_is_never_just_ended()
    {
        DataCopy Differing(ulong id) => Member(id, 20, leader: 1, alarms: 0);

        Assert.Equal(["Force n1", "Force n2", "Force n3"], OptionsOf(Plan([Differing(1), Differing(2), Differing(3)])));
    }

    [Fact]
    public void An_alarm_for_all_members_of_a_single_node_is_only_ended()
    {
        DataCopy single = Member(1, 20, leader: 1, alarms: 0);

        Assert.Equal(["Disarm"], StepsOf(Plan([single with { State = single.State with { Members = [Row(1)] } }])));
    }

    [Fact]
    public void A_member_that_is_only_cut_off_needs_no_step_also_after_a_compaction()
    {
        DataCopy[] serving = [Member(2, 50, leader: 2), Member(3, 50, leader: 2)];
        DataCopy[] compacted = [.. serving.Select(copy => copy with { Times = new Dictionary<long, long>() })];

        Assert.Equal(["None n2"], OptionsOf(Plan([Member(1, 20), .. serving])));
        Assert.Equal(["None n2"], OptionsOf(Plan([Member(1, 20), .. compacted])));
    }

    [Fact]
    public void Stopped_members_are_just_started_unless_those_that_lack_writes_are_a_quorum()
    {
        Assert.Equal(["Start n1 n2"], StepsOf(Plan([OnDisk(Member(1, 20)), OnDisk(Member(2, 50)), Member(3, 50)])));
        Assert.Equal(["Force n3"], OptionsOf(Plan([OnDisk(Member(1, 20)), OnDisk(Member(2, 20)), Member(3, 50)])));
    }

    [Fact]
    public void A_backup_that_is_newer_than_the_survivor_is_restored() =>
        Assert.Equal(["Restore chain"], OptionsOf(Plan([Member(3, 20), Backup(50)], Absent(1, Absence.Empty), Absent(2, Absence.Empty))));

    [Fact]
    public void A_forced_member_beside_its_old_cluster_is_replaced()
    {
        DataCopy forced = Member(3, 20, leader: 3);
        forced = forced with { State = forced.State with { Members = [Row(3)] } };

        Assert.Equal(["Replace n1"], OptionsOf(Plan([Member(1, 50, leader: 1), Member(2, 50, leader: 1), forced])));
    }

    [Fact]
    public void Steps_know_of_a_wal_dir_of_join_and_of_learners()
    {
        DataCopy stopped = Stopped(Member(3, 10));
        stopped = stopped with { State = stopped.State with { LogDirectory = "/fast/wal" } };
        DataCopy[] joining = [.. s_alarmed.Select(copy => copy with { State = copy.State with { Joins = true } })];
        DataCopy[] withLearner = [.. s_alarmed.Append(stopped).Select(copy => WithRows(copy, row => row with { IsLearner = row.Id == 3 }))];

        RecoveryStep setAside = Plan([.. s_alarmed, stopped]).Options[0].Steps.Single(step => step.Kind == StepKind.SetAside);
        Assert.EndsWith(" /fast/wal", setAside.Command, StringComparison.Ordinal);
        Assert.Equal(["Disarm", "Start n3"], StepsOf(Plan([.. joining, stopped])).TakeLast(2));
        Assert.Equal(["Add n3", "Start n3"], StepsOf(Plan(withLearner)).TakeLast(2));
    }

    [Fact]
    public void A_second_forced_start_in_a_row_first_drops_the_flag()
    {
        DataCopy survivor = Member(1, 20);
        survivor = survivor with { State = survivor.State with { HasForceFlag = true } };

        Assert.Contains("DropForceFlag n1", StepsOf(Plan([survivor], Absent(2, Absence.Empty), Absent(3, Absence.Empty))));
    }

    [Fact]
    public void A_survivor_is_not_chosen_for_entries_that_its_disk_lacks()
    {
        DataCopy survivor = Member(1, 20);
        survivor = survivor with { State = survivor.State with { UnsyncedEntries = 5 } };

        RecoveryPlan plan = Plan([survivor], Absent(2, Absence.Empty), Absent(3, Absence.Empty));

        Assert.Equal(PlanKind.FindOut, plan.Kind);
        Assert.Empty(plan.Options);
        Assert.Equal("n1", Assert.Single(plan.AheadOfDisk).Name);
    }

    [Fact]
    public void A_voter_with_an_unconfirmed_leader_is_waited_for_and_a_learner_is_not()
    {
        DataCopy[] withLearner = [.. new[] { Unconfirmed(Member(3, 20)), Member(2, 20) }.Select(WithLearner)];

        Assert.Equal(["Force n2"], OptionsOf(Plan(withLearner, Absent(1, Absence.Silent))));
        Assert.Equal(["None n1"], OptionsOf(Plan([Member(1, 20, leader: 1), Member(2, 20, leader: 1), Unconfirmed(Member(3, 20))])));
        Assert.Single(Plan([Unconfirmed(Member(1, 20))], Absent(2, Absence.Silent), Absent(3, Absence.Silent)).Unconfirmed);
        Assert.Equal(PlanKind.FindOut, Plan([Unconfirmed(Member(1, 20)), Member(2, 20, leader: 1)], Absent(3, Absence.Silent)).Kind);
    }

    [Fact]
    public void An_election_that_waits_for_disks_is_not_blamed_on_the_network()
    {
        static DataCopy Hanging(DataCopy copy) => copy with { State = copy.State with { UnsyncedEntries = 1 } };

        Assert.Equal(["n2", "n3"], Plan([Member(1, 20), Hanging(Member(2, 20)), Hanging(Member(3, 20))]).AheadOfDisk.Select(copy => copy.Name));
    }

    [Fact]
    public void A_refused_member_of_another_founding_must_be_read()
    {
        var refused = new AbsentMember(Row(3) with { HasOtherData = true }, Absence.Silent, "");
        RecoveryPlan plan = Plan([Member(1, 20, leader: 1), Member(2, 20, leader: 1)], refused);

        Assert.Equal([refused], plan.Refused);
        Assert.Empty(plan.Options);
    }

    [Theory]
    [InlineData("'/my backups' --chain 1f --at latest --key-file k", "list '/my backups' --chain 1f --check latest --key-file k")]
    [InlineData("/backups/n1.db --key-file k", "status /backups/n1.db --key-file k")]
    public void An_unchecked_backup_is_checked_before_any_other_step(string source, string check)
    {
        RecoveryPlan plan = Plan([Member(3, 20), Backup(50) with { IsUnchecked = true, RestoreArguments = source }]);
        Assert.Equal($"webetcd snapshot {check}", plan.Options[0].Steps[0].Command);
    }

    [Fact]
    public void Steps_beside_unusable_backups_hold_only_if_these_are_lost()
    {
        BackupFault[] faults = [BackupFault.OfPlace("empty"), new("chain", 50, "newer"), new("old", 10, "older")];
        IEnumerable<string> Doubts(params DataCopy[] copies) =>
            RecoveryRules.Plan(new RecoveryFacts(copies, []) { Faults = faults }).IfUnusable.Select(fault => fault.Text);

        Assert.Equal(["empty", "newer", "older"], Doubts(Member(3, 20)));
        Assert.Equal(["empty", "newer"], Doubts(Member(3, 20), Backup(15)));
        Assert.Equal(["empty"], Doubts(Member(3, 20), Backup(50)));
        Assert.Empty(Doubts(Member(3, 50, leader: 3)));
    }

    [Fact]
    public void A_kept_folder_is_put_back_and_no_data_is_moved_into_it()
    {
        string folder = Path.Combine("/data3", "member.kept-3");
        DataCopy[] copies = [Member(3, 10, leader: 3), OnDisk(Member(3, 50)) with { KeptFolder = folder }];
        RecoveryPlan plan = RecoveryRules.Plan(new RecoveryFacts(copies, []) { KeptFolders = [new(folder, Member: null)] });

        Assert.Equal(["Stop n3", "SetAside n3", "PutBack n3", "SaveCopy n3", "Force n3", "Update n3", "Disarm"], StepsOf(plan));
        Assert.Contains($"{folder}-2", plan.Options[0].Steps[1].Command, StringComparison.Ordinal);
    }

    [Fact]
    public void A_learner_is_added_after_a_restore()
    {
        DataCopy[] members = [.. new[] { Member(3, 20), Member(2, 20) }.Select(copy => WithLearner(copy) with { RestoreArguments = "flags" })];
        Assert.Equal(["Restore n2", "Start n2", "Add n3", "Start n3"], StepsOf(Plan([.. members, Backup(50)])).TakeLast(4));
    }

    [Fact]
    public void Each_step_that_changes_a_flag_says_what_to_do_with_a_configuration_file()
    {
        DataCopy survivor = Member(1, 20);
        survivor = survivor with { State = survivor.State with { HasForceFlag = true } };
        RecoveryStep[] steps =
        [
            .. Plan([survivor], Absent(2, Absence.Empty)).Options[0].Steps.Where(step => step.Kind is StepKind.DropForceFlag or StepKind.Force),
            .. Plan([Backup(50)]).Options[0].Steps.Where(step => step.Kind == StepKind.Restore),
            .. RecoverySteps.Add(Row(2), []).Where(step => step.Kind == StepKind.Start),
            .. RecoverySteps.AfterAdd(Row(2), [], new Addition([Row(1)], IsVoter: true, OthersJoin: true)),
        ];

        Assert.Equal(6, steps.Count(step => step.Text.Contains("configuration file", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_damaged_survivor_is_restored_from_an_equal_backup() =>
        Assert.Equal(["Restore chain"], OptionsOf(Plan([Damaged(Member(3, 20)), Backup(20) with { Summary = Backup(20).Summary with { Term = 0 } }])));

    [Fact]
    public void A_stopped_member_with_damage_is_not_started_and_does_not_count_for_a_quorum()
    {
        DataCopy damaged = Damaged(OnDisk(Member(1, 20)));

        Assert.Equal(["Start n2 n3"], StepsOf(Plan([damaged, OnDisk(Member(2, 20)), OnDisk(Member(3, 20))])));
        Assert.Equal(["Force n2"], OptionsOf(Plan([damaged, Member(2, 20)], Absent(3, Absence.Silent))));
    }

    private static DataCopy Unconfirmed(DataCopy copy) => copy with { State = copy.State with { UnconfirmedLeaderId = 1 } };

    private static DataCopy WithLearner(DataCopy copy) => WithRows(copy, row => row with { IsLearner = row.Id == 3 });

    private static AbsentMember Absent(ulong id, Absence absence) => new(Row(id), absence, "");

    private static RecoveryPlan Plan(DataCopy[] copies, params AbsentMember[] absent) =>
        RecoveryRules.Plan(new RecoveryFacts(copies, absent));

    private static IEnumerable<string> OptionsOf(RecoveryPlan plan) => plan.Options.Select(option => $"{option.Remedy} {option.Kept.Name}");

    private static IEnumerable<string> StepsOf(RecoveryPlan plan, int option = 0) =>
        plan.Options[option].Steps.Select(step => string.Join(' ', step.Members.Prepend(step.Kind.ToString())));
}
