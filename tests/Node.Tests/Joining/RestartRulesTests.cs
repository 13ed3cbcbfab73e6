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
        var own = new RestartingMember(new NodeIdentity(Cluster, 3), DirectoryId: 103, [Row(1), Row(2), Row(3)]);
        return RestartRules.Decide(settings, own, note, RestartRules.OfOwnCluster(own, answers));
    }

    private static MemberAnswer Answer(ulong id, ulong[]? list = null) =>
        new(new NodeIdentity(Cluster, id), [.. (list ?? [1, 2, 3]).Select(Row)]) { DirectoryId = 100 + id };

    private static MemberRecord Row(ulong id) => new(id, $"n{id}", [$"http://n{id}:2380"], [], IsLearner: false) { DirectoryId = 100 + id };
}
