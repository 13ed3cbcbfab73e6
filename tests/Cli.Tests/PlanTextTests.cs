using System.Text.Json;
using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Findings;

namespace WebEtcd.Cli.Tests;

/// <summary>What the plan says about members that are cut off, or whose disks are behind or damaged.</summary>
public sealed class PlanTextTests
{
    private const string Damage = "rev.log.00000000 at offset 64";

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void A_member_that_is_ahead_of_its_disk_is_not_stopped_before_its_keys_are_saved(ulong unconfirmedLeader)
    {
        DataCopy survivor = Member(1, state => state with { UnsyncedEntries = 19, UnconfirmedLeaderId = unconfirmedLeader });

        Assert.EndsWith(
            ": etcdctl --endpoints=http://n1:2379 --cacert=ca.pem --command-timeout=10m get '' --prefix --consistency=s -w json > n1-keys.json",
            Print([survivor], "--cacert=ca.pem"),
            StringComparison.Ordinal);
    }

    [Fact]
    public void With_authentication_the_keys_are_saved_on_the_dashboard()
    {
        string screen = Print([Member(1, state => state with { UnsyncedEntries = 19 })], "--user=root");

        Assert.Contains("Sign in as root to the dashboard of n1 at http://n1:2379", screen, StringComparison.Ordinal);
        Assert.DoesNotContain("etcdctl", screen, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(7, false)]
    [InlineData(8, true)]
    public void A_choice_between_different_clusters_names_them(ulong clusterId, bool isNamed)
    {
        DataCopy other = Member(2, state => state with { ClusterId = clusterId });
        string screen = Print([Member(1, state => state), other with { Summary = other.Summary with { LastWriteMs = 2000 } }]);

        Assert.Contains("Choose one timeline", screen, StringComparison.Ordinal);
        Assert.Equal(isNamed, screen.Contains("n2: cluster 8", StringComparison.Ordinal));
        Assert.Equal(isNamed, screen.Contains("wrong data directory", StringComparison.Ordinal));
    }

    [Fact]
    public void A_damaged_survivor_is_kept_only_with_a_warning() =>
        Assert.Contains($"The data of member n1 is damaged: {Damage}. It may have writes", Print([Damaged(1)]), StringComparison.Ordinal);

    [Fact]
    public void The_plan_says_why_it_passes_over_a_survivor()
    {
        var backup = new DataCopy(CopyKind.Backup, "chain 1", new CopySummary(20, 1000, 19, Term: 0, LastIndex: 0), AppliedIndex: 25);

        string screen = Print([Damaged(1), backup]);

        Assert.Contains("The newest of these data sets is backup chain 1.", screen, StringComparison.Ordinal);
        Assert.Contains($"{Damage}. The plan therefore does not use this data set.", screen, StringComparison.Ordinal);
    }

    [Fact]
    public void A_damaged_directory_beside_a_serving_cluster_is_named()
    {
        DataCopy leader = Member(2, state => state with { LeaderId = 2 }) with { IsServing = true };

        string screen = Print([Damaged(1) with { Kind = CopyKind.Directory }, leader]);

        Assert.Contains(
            $"The data of n1 in /data is damaged: {Damage}. Starting the member does not repair it.", screen, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("no-quorum", true)]
    [InlineData("no-leader", true)]
    [InlineData("no-quorum", false)]
    public void The_error_of_a_member_that_is_cut_off_says_if_the_others_serve(string code, bool serves)
    {
        DataCopy other = Member(2, state => state with { LeaderId = serves ? 2UL : 0 }) with { IsServing = serves };
        RecoveryPlan plan = RecoveryRules.Plan(new RecoveryFacts([Member(1, state => state), other], []));
        using var body = JsonDocument.Parse($$"""{"member": "n1", "findings": [{"code": "{{code}}", "level": "error"}]}""");

        IEnumerable<string> lines = FindingText.LinesOf(
            [new DoctorAnswer(new Uri("http://n1:2379"), body.RootElement)], plan, new EtcdctlAccess([], [], _ => null));

        Assert.Equal(serves, lines.Contains("    The cluster serves now: n2 has a leader."));
    }

    [Theory]
    [InlineData(CopyKind.Directory, true)]
    [InlineData(CopyKind.Member, false)]
    public void The_URL_of_a_member_that_does_not_run_is_only_the_last_known_one(CopyKind kind, bool isDoubted)
    {
        DataCopy diverged = Member(2, state => state with { HasStopped = true }) with { Kind = kind };

        string screen = Print([Member(1, state => state), diverged with { Summary = new CopySummary(1, 0, 0, Term: 1, LastIndex: 3) }]);

        Assert.Contains("member add n2", screen, StringComparison.Ordinal);
        Assert.Equal(isDoubted, screen.Contains("The steps use the last known peer URLs of n2.", StringComparison.Ordinal));
    }

    [Fact]
    public void Members_at_new_addresses_are_first_told_to_get_their_old_ones_back()
    {
        DataCopy moved = Member(2, state => state with { AdvertisedPeerUrls = ["http://new:2380"], Joins = false });

        Assert.Contains(
            "n2 advertises http://new:2380, but its cluster has recorded http://n2:2380.",
            Print([Member(1, state => state), moved]),
            StringComparison.Ordinal);
        Assert.DoesNotContain("advertises", Print([moved]), StringComparison.Ordinal);
    }

    [Fact]
    public void The_forced_steps_for_new_addresses_and_their_warnings_follow_the_repair_and_a_condition()
    {
        DataCopy moved = Member(2, state => state with { AdvertisedPeerUrls = ["http://new:2380"], Joins = false });
        var facts = new RecoveryFacts([Member(1, state => state), moved], [])
        {
            KeptFolders = [new KeptFolder("/data/member.kept-1", "n1")],
            Faults = [.. CopyListing.OfUnusablePlace("The bucket is unreachable.").Faults],
        };

        string screen = string.Join('\n', PlanText.LinesOf(RecoveryRules.Plan(facts), listsCopies: true, readVariable: _ => "set"));

        string[] parts = screen.Split("Plan:")[1].Split("only if the recorded peer URLs cannot be made to work again");
        Assert.Matches(@"1\. Wait .* repair the network between n1, n2, so that .* recorded peer URLs\.\n  Take steps 2 to \d+ $", parts[0]);
        string[] conditional =
        [
            "2. Stop the clients", "--force-new-cluster", "An earlier recovery plan set data aside", "Those backups may contain newer data",
            "also had n3", "unset ETCDCTL_ENDPOINTS",
        ];
        Assert.All(conditional, words => Assert.Contains(words, parts[1], StringComparison.Ordinal));
        Assert.All(conditional, words => Assert.DoesNotContain(words, parts[0], StringComparison.Ordinal));
    }

    [Fact]
    public void The_unread_members_of_another_cluster_are_listed_beside_a_plan_without_steps()
    {
        DataCopy serving = Member(5, state => state with { LeaderId = 5, ClusterId = 8, Members = [Row(5)] }) with { IsServing = true };
        DataCopy old = Member(1, state => state.WithMembers([Row(1) with { PeerUrls = [] }]) with { IsMisplaced = true });

        string[] parts = Print([serving, old with { Kind = CopyKind.Directory }]).Split("Data sets:");

        Assert.Contains("n2 (http://n2:2380): a data set of cluster 7 lists this member", parts[0], StringComparison.Ordinal);
        Assert.Contains("n3 (http://n3:2380)", parts[0], StringComparison.Ordinal);
        Assert.Contains("nothing to recover", parts[1], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_address_beside_a_recorded_name_is_mentioned_only_if_no_member_reaches_it(bool isReached)
    {
        DataCopy peer = Member(1, state => state with { Members = [Row(1), Row(2) with { Answers = isReached }, Row(3)] });
        DataCopy other = Member(2, state => state with { AdvertisedPeerUrls = ["http://10.0.0.2:2380"], Joins = false });

        Assert.Equal(!isReached, Print([peer, other]).Contains("n2 advertises http://10.0.0.2:2380", StringComparison.Ordinal));
    }

    [Fact]
    public void The_plan_says_to_which_member_it_has_assigned_a_foreign_directory()
    {
        DataCopy directory = Member(1, state => state with { Members = [Row(1) with { Name = "a1" }] }) with { Kind = CopyKind.Directory };

        string screen = Print([directory with { State = directory.State.WithMembers([Row(1)]) with { IsMisplaced = true } }]);

        Assert.Contains(
            "/data has the data of a1 (http://n1:2380), a member of another cluster. This plan assumes that n1", screen, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(1, false)]
    public void A_restore_beside_only_blank_members_first_asks_for_the_others(long keys, bool asks)
    {
        DataCopy added = Member(3, state => state with { Members = [] }) with { Summary = new CopySummary(1, 0, keys, Term: 0, LastIndex: 0) };
        var backup = new DataCopy(CopyKind.Backup, "chain 1", new CopySummary(20, 1000, 19, Term: 0, LastIndex: 0), AppliedIndex: 25);

        Assert.Equal(asks, Print([added, backup]).Contains("with the client URLs of the other members", StringComparison.Ordinal));
    }

    private static DataCopy Damaged(ulong id) => Member(id, state => state with { Damage = Damage });

    private static DataCopy Member(ulong id, Func<MemberState, MemberState> change) =>
        new(CopyKind.Member, $"n{id}", new CopySummary(20, 1000, 19, Term: 2, LastIndex: 25), AppliedIndex: 25)
        {
            Address = $"http://n{id}:2379",
            DataDirectory = "/data",
            State = change(new MemberState(ClusterId: 7, id, [Row(1), Row(2), Row(3)])),
        };

    private static KnownMember Row(ulong id) => new(id, $"n{id}", [$"http://n{id}:2380"]);

    private static string Print(DataCopy[] copies, params string[] etcdctlFlags)
    {
        RecoveryPlan plan = RecoveryRules.Plan(new RecoveryFacts(copies, []) { EtcdctlFlags = etcdctlFlags });
        return string.Join('\n', PlanText.LinesOf(plan, listsCopies: true, readVariable: _ => null));
    }
}
