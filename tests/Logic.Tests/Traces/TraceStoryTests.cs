using WebEtcd.Logic.Traces;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Observation;
using static WebEtcd.Shared.Observation.TraceEventKind;
using static WebEtcd.Testing.Fakes.TraceScenes;

namespace WebEtcd.Logic.Tests.Traces;

public sealed class TraceStoryTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(900)]
    public void A_put_has_its_true_times_whenever_the_members_began_to_record(int headStartMs)
    {
        TraceStory story = StoryOf(Change(Change(Put(), 2, Shift), 3, Shift));
        Assert.Equal(
            [
                (0, "The client sends a put to n1."),
                (1, "n1 forwards the put to leader n2."),
                (11, "n2 appends the put to its WAL as entry 7, and replicates it to n1 and n3."),
                (12, "n3 appends entry 7 to its WAL."),
                (15, "n2 has synced its WAL."),
                (21, "n1 appends entry 7 to its WAL."),
                (26, "n1 has synced its WAL, and acknowledges the entry."),
                (36, "n2 commits entry 7, and sends the commit index to n1."),
                (46, "n1 learns of the commit, and applies the put as MVCC revision 5."),
                (47, "A watcher of the key gets the watch event."),
                (48, "The client gets the response, at revision 5."),
                (500, "n3 has synced its WAL, and acknowledges the entry."),
                (501, "n2 receives the acknowledgement of n3."),
            ],
            story.Steps.Select(step => ((int)step.Main.At.TotalMilliseconds, story.Text.SentenceOf(step))));
        Assert.Equal("The messages between n1 and n2 took longest: about 40 ms of 48 ms.", story.Summary);
        Assert.Equal("The quorum did not wait for it, and was complete 465 ms earlier.", story.Text.DetailOf(story.Steps[^1]));

        MemberTrace Shift(MemberTrace member) =>
            member with { Events = [.. member.Events.Select(item => item with { At = item.At + Ms(headStartMs) })] };
    }

    [Theory]
    [InlineData(15, 500, "The acknowledgement of n1 completed the quorum of n1 and n2.")]
    [InlineData(500, 20, "The acknowledgement of n1 completed the quorum of n1 and n3.")]
    [InlineData(35, 20, "Its own sync completed the quorum of n2 and n3.")]
    [InlineData(15, 34, "The acknowledgement of n3 completed the quorum of n2 and n3.")]
    public void The_quorum_is_the_first_majority_of_disks(int leaderSyncMs, int thirdSyncMs, string detail)
    {
        TraceStory story = StoryOf(Put(leaderSyncMs, thirdSyncMs));
        Assert.Equal(detail, story.Text.DetailOf(story.Steps.Single(step => step.Main.Kind == Committed)));
    }

    [Fact]
    public void A_resent_entry_is_named_and_its_wait_is_not_link_time()
    {
        TraceStory story = StoryOf(Change(Put(), Leader, member => member with
        {
            Events = [.. member.Events.Select(item => item is { Kind: EntrySent, Peer: 1 } ? item with { Resends = 2 } : item)],
        }));
        Assert.Equal("The entry was sent to n1 3 times.", story.Text.DetailOf(story.Steps[2]));
        Assert.Equal("The messages between n1 and n2 took longest: about 30 ms of 48 ms.", story.Summary);
    }

    [Fact]
    public void Acknowledgements_that_wait_behind_the_sync_of_the_leader_are_counted_after_it()
    {
        MemberTrace leader = Member(Leader, At(11, Appended), At(21, AckReceived, 3), At(36, AckReceived, 1), At(37, Synced), At(37, Committed));
        Assert.Equal("n2 and n3", StoryOf(Change(Put(thirdSyncMs: 20), Leader, _ => leader)).Quorum);
    }

    [Fact]
    public void A_learner_is_in_no_quorum() =>
        Assert.Equal("n1 and n2", StoryOf(Change(Put(thirdSyncMs: 13), 3, member => member with { IsVoter = false })).Quorum);

    [Fact]
    public void No_quorum_is_named_if_the_voters_have_changed() => Assert.Null(StoryOf(Put() with { HasOtherVoters = true }).Quorum);

    [Fact]
    public void A_leader_that_does_not_report_has_no_steps()
    {
        TraceStory story = StoryOf(Change(Put(), Leader, member => member with { Coverage = TraceCoverage.Silent, Events = [] }));
        Assert.DoesNotContain(story.Timeline, moment => moment.Member == Leader);
        Assert.Null(story.Quorum);
        Assert.Equal([Called, Proposed, PutSent], story.Timeline.Take(3).Select(moment => moment.Kind));
        Assert.Equal("The longest part was not recorded: 45 ms of 48 ms.", story.Summary);
        Assert.StartsWith("n2 did not report: ", Assert.Single(story.Gaps));
    }

    [Fact]
    public void A_clock_at_another_rate_puts_no_arrival_before_its_sending()
    {
        List<TraceMoment> timeline = TraceTimeline.Of(Change(
            Put(), 3, member => member with { Events = [.. member.Events.Select(item => item with { At = item.At * 2 })] }));
        Assert.All(
            timeline.Where(moment => moment.Kind.IsArrival()),
            arrival => Assert.InRange(timeline.IndexOf(arrival.Sending!), 0, timeline.IndexOf(arrival)));
    }

    [Theory]
    [InlineData(0, "It was not seen to reach Raft on n1.")]
    [InlineData(5, "n1 forwarded it, but no member reported its entry. It may still take effect.")]
    [InlineData(15, "It reached the WAL of n2 and n3, but no commit was seen. It may still take effect.")]
    [InlineData(40, "It is committed nevertheless.")]
    public void A_failed_put_says_how_far_it_came(int untilMs, string progress)
    {
        MemberTrace[] members = [.. Put().Members.Select(member => member with { Events = [.. member.Events.Where(item => item.At <= Ms(untilMs))] })];
        TraceStory story = StoryOf(Put() with { Members = members, Error = EtcdErrors.Timeout, NotifiedAt = null });
        Assert.Equal($"The put failed after 48 ms: request timed out. {progress}", story.Summary);
        Assert.Empty(story.FindUnawaited());
    }

    [Fact]
    public void The_headline_of_a_failure_has_its_reason()
    {
        Assert.Contains(": the database is full.", StoryOf(Put() with { Error = EtcdErrors.NoSpace }).Summary, StringComparison.Ordinal);
        Assert.Contains(": a learner serves", StoryOf(Put() with { Error = EtcdErrors.NotSupportedForLearner }).Summary, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(21)]
    public void The_time_after_the_end_of_a_recording_blames_nobody(int untilMs)
    {
        RequestTrace slow = Put() with { NotifiedAt = Ms(816), AnsweredAt = Ms(817) };
        TraceStory story = StoryOf(Change(slow, 1, member => member with
        {
            Coverage = TraceCoverage.Partial,
            Events = [.. member.Events.Where(item => item.At <= Ms(untilMs))],
        }));
        Assert.StartsWith("The longest part was not recorded: ", story.Summary, StringComparison.Ordinal);
        Assert.Empty(story.FindUnawaited());
    }

    [Fact]
    public void A_complete_trace_names_the_raft_thread()
    {
        MemberTrace only = Member(1, At(1, Proposed, 1), At(800, Appended, 1), At(801, Synced, 1), At(801, Committed, 1), At(802, Applied, 1));
        TraceStory story = StoryOf(new RequestTrace(TracedRequest.Put, 1, [only]) { AnsweredAt = Ms(803) });
        Assert.Equal("Waiting for the raft thread of n1 took longest: 799 ms of 803 ms.", story.Summary);
    }

    [Fact]
    public void The_waits_add_up_to_the_latency() => Assert.Equal(48, StoryOf(Put()).Waits.Sum(wait => wait.Duration.TotalMilliseconds), 3);

    [Theory]
    [InlineData(15, 500, "n3 appends, n3 has, n2 receives")]
    [InlineData(500, 20, "n2 has")]
    public void Only_steps_outside_the_quorum_were_not_awaited(int leaderSyncMs, int thirdSyncMs, string expected)
    {
        TraceStory story = StoryOf(Put(leaderSyncMs, thirdSyncMs));
        Assert.Equal(expected, string.Join(", ", story.FindUnawaited().Select(step => string.Join(' ', story.Text.SentenceOf(step).Split(' ')[..2]))));
    }

    [Fact]
    public void An_election_in_between_is_found()
    {
        Assert.Empty(StoryOf(Put()).Elected);
        TraceLeader elected = Assert.Single(StoryOf(PutAcrossElection()).Elected);
        Assert.Equal((3UL, 3UL, EntrySent), (elected.Member, elected.Term, elected.FirstStep.Main.Kind));
    }

    private static TraceStory StoryOf(RequestTrace trace) => new(trace, id => $"n{id}");
}
