using WebEtcd.Node.Joining;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Storage;

namespace WebEtcd.Node.Tests.Joining;

/// <summary>The start of n3, a member of n1, n2 and n3.</summary>
public sealed class RestartRulesTests
{
    private const ulong Cluster = 7;

    private static readonly JoinSettings Plain = new("n3", ["http://n3:2380"], [], 0, "token");
    private static readonly JoinSettings Forced = Plain with { ForcesCluster = true };

    [Fact]
    public void A_member_resumes_whether_the_others_answer_or_not()
    {
        Assert.Equal(RestartVerdict.Resume, Decide(Plain, new JoinNote()));
        Assert.Equal(RestartVerdict.Resume, Decide(Plain, new JoinNote(), Answer(1), Answer(2)));
    }

    [Fact]
    public void The_flag_is_applied_after_a_lost_quorum()
    {
        Assert.Equal(RestartVerdict.Force, Decide(Forced, new JoinNote()));
        Assert.Equal(RestartVerdict.Force, Decide(Forced, new JoinNote(), Answer(1, list: [1, 2, 3, 4, 5]) with { Identity = new NodeIdentity(8, 1) }));
    }

    [Fact]
    public void The_flag_is_applied_beside_members_that_have_lost_their_data()
    {
        MemberAnswer[] refounded = [Answer(1) with { DirectoryId = 901 }, Answer(2) with { DirectoryId = 902 }];

        Assert.Equal(RestartVerdict.Force, Decide(Forced, new JoinNote(), refounded));
    }

    [Fact]
    public void The_flag_is_not_applied_beside_a_quorum()
    {
        Assert.Equal(RestartVerdict.ResumeWithQuorum, Decide(Forced, new JoinNote(), Answer(1)));
        Assert.Equal(RestartVerdict.ResumeWithQuorum, Decide(Forced, new JoinNote(), Answer(1) with { DirectoryId = 0 }));

        // Both other members were replaced while n3 was down.
        Assert.Equal(RestartVerdict.ResumeWithQuorum, Decide(Forced, new JoinNote(), Answer(4, list: [3, 4, 5])));
    }

    [Fact]
    public void A_flag_that_was_left_in_place_is_not_applied_when_this_member_starts_first() =>
        Assert.Equal(RestartVerdict.ResumeWithLeftOverFlag, Decide(Forced, new JoinNote { HadForceFlag = true }));

    [Fact]
    public void A_forced_start_that_fails_early_is_repeated_or_taken_back()
    {
        var note = new JoinNote();
        RestartRules.Remember(Forced, MemberOf(1, 2, 3), note, RestartVerdict.Force);
        Assert.Equal(RestartVerdict.Force, Decide(Forced, note));
        Assert.Equal(RestartVerdict.ResumeWithQuorum, Decide(Forced, note, Answer(1)));

        RestartRules.Remember(Forced, MemberOf(1, 2, 3), note, RestartVerdict.ResumeWithQuorum);
        Assert.Empty(note.ForcedIds);
        Assert.Equal(RestartVerdict.ResumeWithLeftOverFlag, Decide(Forced, note));
    }

    [Fact]
    public void A_forced_start_that_succeeds_uses_up_the_flag()
    {
        var note = new JoinNote();
        RestartRules.Remember(Forced, MemberOf(1, 2, 3), note, RestartVerdict.Force);
        RestartingMember grown = MemberOf(3, 4, 5);
        Assert.Equal(RestartVerdict.ResumeWithLeftOverFlag, RestartRules.Decide(Forced, grown, note, []));

        RestartRules.Remember(Forced, grown, note, RestartVerdict.ResumeWithLeftOverFlag);
        Assert.Equal([1UL, 2UL], note.ForcedIds);
    }

    [Fact]
    public void A_member_that_waits_with_the_flag_names_steps_that_apply_it()
    {
        RestartingMember own = MemberOf(1, 2, 3);
        var note = new JoinNote();
        RestartRules.Remember(Forced, own, note, RestartVerdict.WaitAsForcedOut);
        Assert.Equal(RestartVerdict.WaitAsForcedOut, Decide(Forced, note));
        Assert.Contains("once without", RestartReasons.Of(RestartVerdict.WaitAsForcedOut, Forced, own)!.NextStep, StringComparison.Ordinal);

        RestartRules.Remember(Plain, own, note, Decide(Plain, note));
        Assert.Equal(RestartVerdict.Force, Decide(Forced, note));
    }

    [Fact]
    public void A_removed_member_is_told_to_move_its_data_only_without_join()
    {
        string byHand = RestartReasons.AfterRemoval(Plain with { DataDirectory = "/data/n3" });
        Assert.Matches("another machine.*newer data directory.*members serve, stop its service.*move the 'member' folder out of /data/n3", byHand);

        JoinSettings joining = Plain with { JoinUrls = [new Uri("http://n1:2380")] };
        Assert.Equal("If it should be a member again, restart it. It then joins, or logs why it waits", RestartReasons.AfterRemoval(joining));
    }

    [Fact]
    public void A_copy_waits_while_its_original_runs_and_afterwards()
    {
        Assert.Equal(RestartVerdict.WaitAsCopy, Decide(Plain, new JoinNote(), Answer(3)));
        Assert.Equal(RestartVerdict.WaitAsCopy, Decide(Plain, new JoinNote { IsCopy = true }, Answer(1), Answer(2)));
        Assert.Equal(RestartVerdict.WaitAsCopy, Decide(Forced, new JoinNote { HadForceFlag = true }, Answer(3)));
        Assert.Equal(RestartVerdict.Resume, Decide(Plain, new JoinNote(), Answer(3) with { DirectoryId = 903 }));
    }

    [Fact]
    public void A_copy_can_be_forced_into_a_cluster_of_its_own() =>
        Assert.Equal(RestartVerdict.Force, Decide(Forced, new JoinNote(), Answer(1), Answer(2), Answer(3)));

    [Theory]
    [InlineData("n4", "http://n4:2380", true)]
    [InlineData("n3", "http://n4:2380", false)]
    [InlineData("n4", "http://n3:2380", false)]
    public void With_join_a_directory_does_not_start_under_another_name_at_another_address(string name, string url, bool waits)
    {
        JoinSettings settings = Plain with { Name = name, PeerUrls = [url], JoinUrls = [new Uri("http://peers:2380")] };

        Assert.Equal(waits ? RestartVerdict.WaitAsOtherMember : RestartVerdict.Resume, Decide(settings, new JoinNote(), Answer(1)));
    }

    [Fact]
    public void A_member_that_was_forced_out_waits_unless_it_has_a_quorum()
    {
        MemberAnswer forcer = Answer(1, list: [1]) with { ForcedIds = [2, 3] };

        Assert.Equal(RestartVerdict.WaitAsForcedOut, Decide(Plain, new JoinNote(), forcer));
        Assert.Equal(RestartVerdict.WaitAsForcedOut, Decide(Plain, new JoinNote { IsForcedOut = true }));
        Assert.Equal(RestartVerdict.WaitAsForcedOut, Decide(Forced, new JoinNote(), forcer));
        Assert.Equal(RestartVerdict.Resume, Decide(Plain, new JoinNote { IsForcedOut = true }, forcer, Answer(2)));
        Assert.Equal(RestartVerdict.Force, Decide(Forced, new JoinNote { IsForcedOut = true }));
    }

    private static RestartVerdict Decide(JoinSettings settings, JoinNote note, params MemberAnswer[] answers)
    {
        RestartingMember own = MemberOf(1, 2, 3);
        return RestartRules.Decide(settings, own, note, RestartRules.OfOwnCluster(own, answers));
    }

    private static RestartingMember MemberOf(params ulong[] ids) => new(new NodeIdentity(Cluster, 3), DirectoryId: 103, [.. ids.Select(Row)]);

    private static MemberAnswer Answer(ulong id, ulong[]? list = null) =>
        new(new NodeIdentity(Cluster, id), [.. (list ?? [1, 2, 3]).Select(Row)]) { DirectoryId = 100 + id };

    private static MemberRecord Row(ulong id) => new(id, $"n{id}", [$"http://n{id}:2380"], [], IsLearner: false) { DirectoryId = 100 + id };
}
