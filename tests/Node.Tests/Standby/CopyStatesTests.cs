using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Services;
using WebEtcd.Node.Standby;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Testing.State;

namespace WebEtcd.Node.Tests.Standby;

/// <summary>Decisions of a member that has just started, whose wall clock is set, or whose peers differ from it.</summary>
public sealed class CopyStatesTests
{
    private const long Lease = 9;

    private readonly EtcdStateMachine _machine = new(TestState.Options, new MemoryRevisionStore());
    private readonly SettableTime _time = new();
    private readonly CopyCluster _cluster;
    private ulong _index;

    public CopyStatesTests()
    {
        _machine.Restore(default, 0, 0);
        ConsensusState state = TestParts.State();
        _cluster = new CopyCluster(_machine, proposer: null!, reads: null!, state, new ResponseHeaders(5, 1, state), hash: null!, _time)
        {
            IsMemoryFull = static () => false,
            CanWrite = static _ => true,
        };
        Apply(new InternalRaftRequest { LeaseGrant = new LeaseGrantRequest { ID = Lease, TTL = 10 } });
        Apply(new InternalRaftRequest { Put = new PutRequest { Key = ByteString.CopyFromUtf8("lock"), Lease = Lease } });
        var takenOver = new FollowTables { Phase = FollowTables.Types.Phase.Independent };
        Apply(new InternalRaftRequest { Follow = new FollowRequest { Phase = new PhaseChange { New = takenOver } } });
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 0)]
    [InlineData(true, 24)]
    [InlineData(true, -24)]
    public void A_lease_of_a_silent_source_gets_one_more_minute(bool hasAnsweredSinceStart, int clockStepHours)
    {
        var progress = new FollowProgressHolder();
        progress.Update(now => now with { SourceSeenAt = hasAnsweredSinceStart ? _cluster.Uptime : null });
        var bridge = new LeaseBridge(source: null!, _cluster, progress, new MonotonicClock(_time));
        _time.Step = TimeSpan.FromHours(clockStepHours);

        _time.Elapsed = TimeSpan.FromSeconds(70);
        Assert.False(bridge.MayRevoke(Lease));
        _time.Elapsed = TimeSpan.FromSeconds(72);
        Assert.True(bridge.MayRevoke(Lease));
    }

    [Fact]
    public void Setting_the_clock_neither_causes_nor_delays_a_scan()
    {
        var schedule = new ComparisonSchedule(TimeSpan.FromMinutes(1), _time);
        var state = new SourceState(7, "3.5.30", 100, IsFenced: false);
        schedule.Record(state, TimeSpan.Zero, isOfCompaction: false);

        _time.Step = TimeSpan.FromDays(1);
        Assert.False(schedule.IsScanDue(state) || schedule.IsKeptHashDue(state));
        (_time.Step, _time.Elapsed) = (TimeSpan.FromDays(-1), TimeSpan.FromMinutes(1));
        Assert.True(schedule.IsScanDue(state) && schedule.IsKeptHashDue(state));
    }

    [Fact]
    public void The_age_of_the_last_answer_reaches_a_member_that_has_started_later()
    {
        FollowProgress leader = FollowProgress.None with { SourceSeenAt = TimeSpan.FromSeconds(100) };

        FollowProgressMessage message = leader.ToMessage(_time.GetUtcNow(), uptime: TimeSpan.FromSeconds(103));

        Assert.Equal(TimeSpan.FromSeconds(-2), FollowProgress.Of(message, _time.GetUtcNow(), uptime: TimeSpan.FromSeconds(1)).SourceSeenAt);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(StatusCode.Unimplemented, true)]
    [InlineData(StatusCode.Unavailable, false)]
    public async Task A_member_that_cannot_lead_a_takeover_stops_it_and_one_that_is_down_does_not(StatusCode answer, bool isProblem)
    {
        var other = new MemberRecord(2, "n2", ["http://localhost:2380"], [], IsLearner: false);
        _machine.ApplyMembership(++_index, 1, new MembershipChange(MembershipChangeKind.Add, other));
        var links = new FakeLinks { Answer = (_, _, _) => throw new EtcdException(answer, "no") };
        await using ScriptedMember member = await ScriptedMember.StartAsync((_, _) => throw new EtcdException(EtcdErrors.PermissionDenied));
        await using EtcdSource source = PatientOptions.For(member.Address).OpenSource();
        var readiness = new TakeOverReadiness(source, _cluster, links, static () => new MemberCapacity());

        IReadOnlyList<string> problems = await readiness.FindProblemsAsync(TestContext.Current.CancellationToken);

        Assert.Equal(isProblem ? 1 : 0, problems.Count);
        Assert.All(problems, static problem => Assert.Contains("n2 runs without --follow", problem, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_member_with_an_unreadable_answer_stops_a_takeover()
    {
        var other = new MemberRecord(2, "n2", ["http://localhost:2380"], [], IsLearner: false);
        _machine.ApplyMembership(++_index, 1, new MembershipChange(MembershipChangeKind.Add, other));
        var links = new FakeLinks { Answer = (_, _, _) => new byte[] { 0xFF } };
        await using ScriptedMember member = await ScriptedMember.StartAsync((_, _) => throw new EtcdException(EtcdErrors.PermissionDenied));
        await using EtcdSource source = PatientOptions.For(member.Address).OpenSource();
        var readiness = new TakeOverReadiness(source, _cluster, links, static () => new MemberCapacity());

        string problem = Assert.Single(await readiness.FindProblemsAsync(TestContext.Current.CancellationToken));

        Assert.Contains("n2 about its limits cannot be read", problem, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_backup_of_another_history_is_refused_although_the_log_has_not_kept_the_verdict()
    {
        await using ScriptedMember member = await ScriptedMember.StartAsync(
            (method, _) => method == "Range" ? new RangeResponse { Header = new ResponseHeader { Revision = 1000 } } : new StatusResponse());
        await using EtcdSource source = PatientOptions.For(member.Address).OpenSource();
        var guard = new HistoryGuard(source, _cluster, new HistoryCheck(source, _cluster), NullLogger.Instance);
        using var backup = new SourceBackup(new StateTables(), [], Stream.Null) { FindRaisedRevision = static () => 1000 };

        FollowSourceException error = await Assert.ThrowsAsync<FollowSourceException>(
            () => guard.AcceptAsync(backup, TestContext.Current.CancellationToken));

        Assert.Contains("a different history", error.Message, StringComparison.Ordinal);
    }

    private void Apply(InternalRaftRequest request) => Assert.Null(_machine.Apply(++_index, 1, request, 0).Error);

    /// <summary>A clock whose wall time can be set apart from the time that passes.</summary>
    private sealed class SettableTime : TimeProvider
    {
        public TimeSpan Elapsed { get; set; }

        public TimeSpan Step { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Elapsed.Ticks;

        public override DateTimeOffset GetUtcNow() => DateTimeOffset.UnixEpoch + Elapsed + Step;
    }
}
