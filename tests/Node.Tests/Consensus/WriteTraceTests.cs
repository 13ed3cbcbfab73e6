using System.Diagnostics;
using WebEtcd.Node.Consensus;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Tests.Consensus;

public sealed class WriteTraceTests
{
    private const ulong Self = 1;

    private readonly LogTimes _times = new();
    private readonly WriteTrace _trace;
    private readonly Proposal _proposal = new(7, new InternalRaftRequest(), [1, 2, 3], 0, CancellationToken.None);

    public WriteTraceTests() => _trace = new WriteTrace(_times, Self);

    [Fact]
    public void The_time_of_a_write_is_split_into_its_steps()
    {
        // The raft thread synced earlier writes when this write arrived.
        _times.Waited(new DiskWaitTime(At(-20), At(100)));
        _proposal.ProposedAt = At(110);
        _times.Appended(new AppendedBatch(5, 8, At(110), IsLeader: true));
        _times.Synced(8, At(300));
        _times.Acknowledged(3, 8, At(340));
        _times.Committed(8, At(341));
        _times.Acknowledged(2, 8, At(500));
        _proposal.SetApplied(6, At(341), At(346));
        SlowRequest request = _trace.Describe(_proposal, At(348));
        Assert.Equal(
            [(RequestStepKind.Sync, 1UL, 100.0), (RequestStepKind.Queue, 1, 10), (RequestStepKind.Sync, 1, 190), (RequestStepKind.Quorum, 3, 41), (RequestStepKind.Apply, 1, 5), (RequestStepKind.Answer, 1, 2)],
            request.Steps.Select(step => (step.Kind, step.MemberId, Math.Round(step.Duration.TotalMilliseconds))));
        Assert.Equal(348, Math.Round(request.Duration.TotalMilliseconds));
        Assert.Equal([(3UL, 340.0), (2UL, 500.0)], request.Acks.Select(ack => (ack.MemberId, Math.Round(ack.After.TotalMilliseconds))));
        Assert.Equal((4, 3), (request.BatchSize, request.Bytes));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_own_disk_is_not_blamed_if_the_followers_were_the_quorum(bool hasSyncEnded)
    {
        _proposal.ProposedAt = At(1);
        _times.Appended(new AppendedBatch(5, 8, At(1), IsLeader: true));
        _times.Acknowledged(3, 8, At(5));
        _times.Acknowledged(2, 8, At(200));
        _times.Committed(8, At(201));
        _times.Synced(hasSyncEnded ? 8UL : 4UL, At(hasSyncEnded ? 900 : 100));
        _proposal.SetApplied(6, At(201), At(202));
        Assert.Equal(
            [(RequestStepKind.Queue, Self), (RequestStepKind.Quorum, 2), (RequestStepKind.Apply, Self)],
            _trace.Describe(_proposal, At(202)).Steps.Select(step => (step.Kind, step.MemberId)));
        Assert.Equal([RequestStepKind.Quorum], Kinds(_trace.DescribeAsLeader(6)!));
    }

    [Fact]
    public void The_first_of_many_writes_that_wait_for_a_quorum_keeps_its_cause()
    {
        _times.Committed(4, At(0));
        for (ulong index = 5; index < 5000; index++)
        {
            _times.Appended(new AppendedBatch(index, index, At(1), IsLeader: true));
        }

        _times.Synced(4999, At(3000));
        _times.Committed(4999, At(3000));
        Assert.All([5UL, 4999UL], index => Assert.Equal([RequestStepKind.Sync], Kinds(_trace.DescribeAsLeader(index)!)));
    }

    [Fact]
    public void A_write_without_a_leader_waits_for_one_and_then_for_a_quorum()
    {
        _proposal.WaitingSince = At(1);
        Assert.Equal([RequestStepKind.Queue, RequestStepKind.NoLeader], Kinds(_trace.Describe(_proposal, At(900))));
        _proposal.ProposedAt = At(400);
        _proposal.LeaderId = 2;
        Assert.Equal([RequestStepKind.Queue, RequestStepKind.NoLeader, RequestStepKind.Quorum], Kinds(_trace.Describe(_proposal, At(900))));
    }

    [Theory]
    [InlineData(300, 100, "FolderLimit 200, Turn 100")]
    [InlineData(300, 0, "FolderLimit 300")]
    [InlineData(0, 100, "Turn 100")]
    public void The_waits_before_the_log_are_steps_too(int delayedMs, int queuedMs, string steps)
    {
        _proposal.DelayedSince = delayedMs > 0 ? At(-delayedMs) : 0;
        _proposal.QueuedSince = queuedMs > 0 ? At(-queuedMs) : 0;
        SlowRequest request = _trace.Describe(_proposal, At(0));
        Assert.Equal(steps, string.Join(", ", request.Steps.Select(step => $"{step.Kind} {Math.Round(step.Duration.TotalMilliseconds)}")));
        Assert.Equal(Math.Max(delayedMs, queuedMs), Math.Round(request.Duration.TotalMilliseconds));
    }

    [Fact]
    public void The_leaders_part_explains_the_write_of_another_member()
    {
        _proposal.LeaderId = 3;
        _proposal.ProposedAt = At(1);
        _proposal.SetApplied(6, At(400), At(401));
        SlowRequest request = _trace.Describe(_proposal, At(402));
        Assert.Equal([RequestStepKind.Queue, RequestStepKind.Leader, RequestStepKind.Apply, RequestStepKind.Answer], Kinds(request));
        Assert.Equal(3UL, request.Steps[1].MemberId);

        LogTimes leaderTimes = new();
        WriteTrace leader = new(leaderTimes, 3);
        Assert.Null(leader.DescribeAsLeader(6));
        leaderTimes.Appended(new AppendedBatch(5, 8, At(2), IsLeader: true));
        leaderTimes.Synced(8, At(302));
        leaderTimes.Committed(8, At(302));
        SlowRequest joined = WriteTrace.Join(request, leader.DescribeAsLeader(6)!);
        Assert.Equal([RequestStepKind.Queue, RequestStepKind.Leader, RequestStepKind.Sync, RequestStepKind.Apply, RequestStepKind.Answer], Kinds(joined));
        Assert.Equal([1, 99, 300, 1, 1], joined.Steps.Select(step => Math.Round(step.Duration.TotalMilliseconds)));
        Assert.Equal([0, 1, 100, 400, 401], joined.Steps.Select(step => Math.Round(step.Start.TotalMilliseconds)));
    }

    [Fact]
    public void An_earlier_sync_of_the_leader_is_cut_to_the_time_of_the_write()
    {
        SlowRequest request = new() { Steps = [Step(RequestStepKind.Leader, 0, 100)] };
        SlowRequest leaderPart = new() { Duration = TimeSpan.FromMilliseconds(150), Steps = [Step(RequestStepKind.Sync, 0, 140), Step(RequestStepKind.Quorum, 140, 10)] };
        SlowRequest joined = WriteTrace.Join(request, leaderPart);
        Assert.Equal([RequestStepKind.Sync, RequestStepKind.Quorum], Kinds(joined));
        Assert.Equal([(0, 90), (90, 10)], joined.Steps.Select(step => (step.Start.TotalMilliseconds, step.Duration.TotalMilliseconds)));
    }

    private static IEnumerable<RequestStepKind> Kinds(SlowRequest request) => request.Steps.Select(step => step.Kind);

    private static RequestStep Step(RequestStepKind kind, int startMs, int durationMs) =>
        new() { KindName = kind.ToString(), Start = TimeSpan.FromMilliseconds(startMs), Duration = TimeSpan.FromMilliseconds(durationMs) };

    private static long Ms(int milliseconds) => milliseconds * Stopwatch.Frequency / 1000;

    private long At(int milliseconds) => _proposal.RegisteredAt + Ms(milliseconds);
}
