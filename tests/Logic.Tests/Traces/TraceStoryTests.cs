using WebEtcd.Logic.Traces;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Observation;
using static WebEtcd.Shared.Observation.TraceEventKind;

namespace WebEtcd.Logic.Tests.Traces;

public sealed class TraceStoryTests
{
    private const ulong Leader = 2;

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
        TraceStory story = StoryOf(Change(Put(), Leader, member => member with { Coverage = TraceCoverage.EarlierRelease, Events = [] }));
        Assert.DoesNotContain(story.Timeline, moment => moment.Member == Leader);
        Assert.Null(story.Quorum);
        Assert.Equal([Called, Proposed, PutSent], story.Timeline.Take(3).Select(moment => moment.Kind));
        Assert.Equal("Waiting for n2, which did not report, took longest: 45 ms of 48 ms.", story.Summary);
        Assert.Equal("n2 did not report, because earlier releases cannot trace.", Assert.Single(story.Gaps));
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
        Assert.Equal($"The put failed after 48 ms. {progress}", story.Summary);
    }

    /// <summary>n1 serves, and is 10 ms from the leader. n3 is 1 ms from it.</summary>
    private static RequestTrace Put(int leaderSyncMs = 15, int thirdSyncMs = 500)
    {
        MemberTrace[] members =
        [
            Member(
                1, At(1, Proposed), At(1, PutSent), At(21, EntryReceived), At(21, Appended), At(26, Synced), At(26, AckSent),
                At(46, CommitReceived), At(46, CommitLearned), At(46, Applied)),
            Member(
                2, At(11, PutReceived, 1), At(11, Appended), At(11, EntrySent, 1), At(11, EntrySent, 3), At(leaderSyncMs, Synced),
                At(36, AckReceived, 1), At(36, Committed), At(36, CommitSent, 1), At(thirdSyncMs + 1, AckReceived, 3)),
            Member(3, At(12, EntryReceived), At(12, Appended), At(thirdSyncMs, Synced), At(thirdSyncMs, AckSent)),
        ];
        return new RequestTrace(TracedRequest.Put, 1, members) { NotifiedAt = Ms(47), AnsweredAt = Ms(48), Revision = 5 };
    }

    private static MemberTrace Member(ulong id, params TraceEvent[] events) =>
        new(id, IsVoter: true, TraceCoverage.Full, [.. events.OrderBy(item => item.At)])
        {
            StartedAfter = Ms(id == 1 ? 0 : -1000),
            StartedBefore = Ms(id == 1 ? 0 : 100),
        };

    private static TraceEvent At(int ms, TraceEventKind kind, ulong peer = Leader) => new(kind, Ms(ms), peer, Term: 2, Index: 7, Number: 5);

    private static TimeSpan Ms(int ms) => TimeSpan.FromMilliseconds(ms);

    private static RequestTrace Change(RequestTrace trace, ulong id, Func<MemberTrace, MemberTrace> change) =>
        trace with { Members = [.. trace.Members.Select(member => member.Id == id ? change(member) : member)] };

    private static TraceStory StoryOf(RequestTrace trace) => new(trace, id => $"n{id}");
}
