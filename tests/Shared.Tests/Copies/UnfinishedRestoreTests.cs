using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Findings;
using static WebEtcd.Shared.Tests.Copies.Samples;

namespace WebEtcd.Shared.Tests.Copies;

/// <summary>n1 was restored from revision 20 of a chain, and begins with revision 120. The processes of n2 and n3 wait without data.</summary>
public sealed class UnfinishedRestoreTests
{
    private const string Target = "--data-dir DIRECTORY --name n2 --initial-advertise-peer-urls https://n2:2380 "
        + "--initial-cluster n1=https://n1:2380,n2=https://n2:2380,n3=https://n3:2380";

    private static readonly RestoreSource s_source = new("a.db", "00c1", "20@25", Revision: 20, StartRevision: 120);

    private static readonly DataCopy s_chain = Backup(20) with { RestoreArguments = "/backups --chain 00c1 --at latest --key-file key" };

    [Fact]
    public void Each_member_is_listed_once_and_the_missing_ones_are_restored()
    {
        RecoveryPlan plan = Plan([Restored(1)]);

        RecoveryOption option = Assert.Single(plan.Options);
        Assert.Equal([("n2", Absence.Empty), ("n3", Absence.Empty)], plan.Facts.Absent.Select(absent => (absent.Member.Name, absent.Absence)));
        Assert.Equal(["Stop n2 n3", "SetAside n2", "SetAside n3", "Restore n2", "Restore n3", "Start n2 n3"], StepsOf(option));
        Assert.Equal($"webetcd snapshot restore LOCATION --chain 00c1 --at 20@25 --bump-revision 100 {Target}", option.Steps[3].Command);
        Assert.Matches("Replace LOCATION .* --root-password-file", option.Steps[3].Text);
        Assert.All(option.Steps.Where(step => step.Kind == StepKind.Restore), step =>
            Assert.Contains($"must print 'cluster {Restored(1).State.ClusterId:x}'", step.Text, StringComparison.Ordinal));
        Assert.Equal(Remedy.Force, option.LastResort?.Remedy);
    }

    [Theory]
    [InlineData(120)]
    [InlineData(20)]
    public void The_source_gives_its_location_and_is_no_other_timeline(long start)
    {
        RecoveryOption option = Assert.Single(Plan([Restored(1, s_source with { StartRevision = start }), s_chain]).Options);

        Assert.Equal(
            $"webetcd snapshot restore /backups --chain 00c1 --at 20@25 --key-file key --bump-revision {start - 20} {Target}", option.Steps[3].Command);
    }

    [Theory]
    [InlineData("/backups/a.db", "/backups/a.db")]
    [InlineData("/backups/b.db", "LOCATION/a.db")]
    public void A_full_backup_is_named(string listed, string expected)
    {
        DataCopy restored = Restored(1, s_source with { Chain = "", Moment = "" });

        RecoveryPlan plan = Plan([restored, Backup(20) with { Name = listed, RestoreArguments = listed }]);

        Assert.Equal($"webetcd snapshot restore {expected} --bump-revision 100 {Target}", plan.Options[0].Steps[3].Command);
    }

    [Fact]
    public void Later_writes_of_the_source_remain_a_choice() => Assert.Equal(
        [Remedy.FinishRestore, Remedy.Restore],
        Plan([Restored(1), s_chain with { Summary = Backup(21).Summary }]).Options.Select(option => option.Remedy));

    [Fact]
    public void A_cluster_that_has_served_and_lost_two_disks_is_forced()
    {
        DataCopy survivor = Restored(1);

        Assert.Equal(Remedy.Force, Assert.Single(Plan([survivor with { Summary = survivor.Summary with { Term = 2 } }]).Options).Remedy);
        Assert.Equal(Remedy.Force, Assert.Single(Plan([survivor with { State = survivor.State with { RestoredFrom = null } }]).Options).Remedy);
    }

    [Fact]
    public void The_source_of_a_cluster_that_has_served_remains_a_choice()
    {
        DataCopy survivor = Restored(1) with { Summary = Restored(1).Summary with { Term = 2 } };

        Assert.Equal([Remedy.Force, Remedy.Restore], Plan([survivor, s_chain]).Options.Select(option => option.Remedy));
    }

    [Fact]
    public void Any_copy_of_the_cluster_may_show_that_it_has_had_a_leader()
    {
        DataCopy kept = OnDisk(Restored(2)) with { KeptFolder = "/data2/member.kept" };

        Assert.Contains("Restore n2", StepsOf(Plan([Restored(1), kept]).Options[0]));
        Assert.False(IsFinished(Plan([Restored(1), kept with { Summary = kept.Summary with { Term = 2 } }])));
        Assert.False(IsFinished(Plan([Restored(1), kept with { State = kept.State with { RestoredFrom = null } }])));
        Assert.False(IsFinished(Plan([Restored(1) with { State = Restored(1).State with { UnconfirmedLeaderId = 2 } }])));
    }

    [Theory]
    [InlineData(120, 3, true)]
    [InlineData(120, 4, false)]
    [InlineData(121, 3, false)]
    public void A_newer_backup_shows_that_too(long revision, ulong index, bool isFinished) =>
        Assert.Equal(isFinished, IsFinished(Plan([Restored(1), Backup(revision) with { AppliedIndex = index }])));

    [Theory]
    [InlineData(120, true)]
    [InlineData(121, false)]
    public void A_newer_backup_counts_also_if_it_is_damaged(long revision, bool isFinished)
    {
        RecoveryFacts facts = Plan([Restored(1)]).Facts with { Faults = [new BackupFault("other", revision, "It is damaged.")] };

        Assert.Equal(isFinished, IsFinished(RecoveryRules.Plan(facts)));
    }

    [Theory]
    [InlineData(Absence.Silent)]
    [InlineData(Absence.Waiting)]
    [InlineData(Absence.Unread)]
    public void Each_other_founder_must_be_read_as_empty(Absence absence) =>
        Assert.False(IsFinished(Plan([Restored(1)], [Waiting(2), Waiting(3) with { Absence = absence }])));

    [Fact]
    public void A_process_is_matched_only_by_a_peer_URL_and_a_name_that_are_its_own()
    {
        Assert.False(IsFinished(Plan([Restored(1)], [Waiting(2), Waiting(3) with { PeerUrls = [] }])));
        Assert.False(IsFinished(Plan([Restored(1)], [Waiting(2), Waiting(3), Waiting(4) with { PeerUrls = Row(3).PeerUrls }])));
        Assert.False(IsFinished(Plan([Restored(1)], [Waiting(2), Waiting(3) with { Name = "n1" }])));
    }

    [Fact]
    public void A_stopped_member_is_started_too() => Assert.Equal("Start n1 n2 n3", StepsOf(Plan([OnDisk(Restored(1))]).Options[0])[^1]);

    [Fact]
    public void Two_restored_members_need_no_third() =>
        Assert.Equal(Remedy.Resume, Assert.Single(Plan([OnDisk(Restored(1)), OnDisk(Restored(2))], [Waiting(3)]).Options).Remedy);

    [Fact]
    public void A_restore_without_keys_is_never_forced() =>
        Assert.Null(Assert.Single(Plan([Restored(1) with { Summary = Restored(1).Summary with { KeyCount = 0 } }]).Options).LastResort);

    private static DataCopy Restored(ulong id, RestoreSource? source = null)
    {
        source ??= s_source;
        DataCopy copy = WithRows(Member(id, 20), row => new KnownMember(row.Id, $"{row.Id:x}", row.PeerUrls));
        return copy with
        {
            Summary = new CopySummary(source.StartRevision, LastWriteMs: 0, KeyCount: 19, Term: 1, LastIndex: 3),
            AppliedIndex = 3,
            Times = new Dictionary<long, long>(),
            State = copy.State with { RestoredFrom = source, Joins = true },
        };
    }

    private static MemberReply Waiting(ulong id) =>
        MemberReply.Without(new MemberAddress(new Uri(Row(id).ClientUrls[0])), Absence.Empty, "it waits", $"n{id}") with { PeerUrls = Row(id).PeerUrls };

    private static RecoveryPlan Plan(DataCopy[] copies, MemberReply[]? replies = null) =>
        RecoveryRules.Plan(new RecoveryFacts(copies, MemberSearch.FindAbsent(replies ?? [Waiting(2), Waiting(3)], copies)));

    private static bool IsFinished(RecoveryPlan plan) => plan.Options.Any(option => option.Remedy == Remedy.FinishRestore);

    private static string[] StepsOf(RecoveryOption option) =>
        [.. option.Steps.Select(step => string.Join(' ', step.Members.Prepend(step.Kind.ToString())))];
}
