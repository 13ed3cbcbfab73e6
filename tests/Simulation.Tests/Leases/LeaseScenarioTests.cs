using WebEtcd.Node.Services.Leases;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Simulation.Tests.Clients;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Leases;

/// <summary>Fixed runs for the cases that random worlds seldom reach, and for the opposite of each guarantee.</summary>
public sealed class LeaseScenarioTests
{
    private const long Second = WorldSettings.Second;
    private const long Millisecond = WorldSettings.Millisecond;

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(100)]
    [InlineData(1000)]
    [InlineData(5000)]
    public void Without_a_stall_an_abandoned_lease_ends_within_half_a_second(int electionMs)
    {
        using LeaseWorld world = Start(electionMs: electionMs);

        // Time without leases is no stall.
        world.RunFor(30 * Second);
        long id = world.Grant(1, 8)[0];
        world.RunFor((8 * Second) - (20 * Millisecond));
        Assert.True(Exists(world, id));
        world.RunFor(550 * Millisecond);
        Assert.False(Exists(world, id));
    }

    [Fact]
    public void Repeated_stalls_in_one_term_give_an_abandoned_lease_one_grace()
    {
        using LeaseWorld world = Start(founders: 1);
        ulong term = world.Leader!.Raft.HardState.Term;
        long id = world.Grant(1, 3)[0];

        world.PauseFor(world.Running, 5 * Second);
        world.RunFor(Second);
        Assert.True(Exists(world, id));

        world.PauseFor(world.Running, 5 * Second);
        world.RunFor(600 * Millisecond);
        Assert.False(Exists(world, id));
        Assert.Equal(term, world.Leader!.Raft.HardState.Term);
    }

    [Theory]
    [InlineData(9, 0)]
    [InlineData(12, 15)]
    public void The_election_timeout_decides_on_a_stall_and_its_grace(int pauseSeconds, int graceSeconds)
    {
        using LeaseWorld world = Start(founders: 1, electionMs: 5000);
        long id = world.Grant(1, 8)[0];

        world.PauseFor(world.Running, pauseSeconds * Second);
        if (graceSeconds > 0)
        {
            world.RunFor((graceSeconds - 1) * Second);
            Assert.True(Exists(world, id));
        }

        world.RunFor(2 * Second);
        Assert.False(Exists(world, id));
    }

    [Fact]
    public void A_renewal_clears_a_checkpoint_that_is_appended_but_not_committed()
    {
        using LeaseWorld world = Start();
        long id = world.Grant(1, 60)[0];
        MemberLife leader = world.Leader!;
        world.Faults.DropsAppends = true;
        world.RunUntil(() => leader.Runtime.Consensus.Log.LastIndex > leader.State.AppliedIndex);

        SimulatedStream stream = Renew(world, leader, [id]);
        world.RunFor(100 * Millisecond);
        world.Faults.DropsAppends = false;
        world.RunUntil(() => stream.Responses.Count == 1 && leader.Runtime.Consensus.Log.LastIndex == leader.State.AppliedIndex);

        Assert.Equal(60, stream.Responses[0].TTL);
        Assert.Contains(world.Committed, entry => entry.Request.LeaseCheckpoint?.Checkpoints[0].RemainingTTL > 0);
        Assert.Equal(0, leader.State.Leases.Records().Single().RemainingTtlSeconds);
    }

    [Fact]
    public void Canceled_renewals_give_their_forwarding_slots_back()
    {
        using LeaseWorld world = Start();
        long id = world.Grant(1, 60)[0];
        MemberLife follower = world.Followers[0].Life!;
        using var cancellation = new CancellationTokenSource();
        List<Task> renewals = [];
        follower.Enter(() => follower.Threads.Run(() => renewals.AddRange(Enumerable.Range(0, 600).Select(_ =>
            follower.Services.Leases.KeepAliveAsync(new() { ID = id }, new CallContext { Cancellation = cancellation.Token }).AsTask()))));
        world.RunUntil(() => follower.Services.UsedForwardingSlots == ForwardingLimiter.MaxCallsToLeader);
        Assert.Throws<InvalidOperationException>(world.RequireFreeForwardingSlots);

        follower.Enter(() => follower.Threads.Run(cancellation.Cancel));
        world.RunUntil(() => renewals.TrueForAll(renewal => renewal.IsCompleted));

        Assert.All(renewals, renewal => Assert.True(renewal.IsCanceled));
        world.RequireFreeForwardingSlots();
        SimulatedStream stream = Renew(world, follower, [id]);
        world.RunUntil(() => stream.Responses.Count == 1);
    }

    [Fact]
    public void A_cut_off_follower_frees_its_forwarding_slot_when_its_retries_end()
    {
        using LeaseWorld world = Start();
        long id = world.Grant(1, 60)[0];
        MemberLife follower = world.Followers[0].Life!;
        world.CatchUp(follower);
        world.CutOff(follower.Member);
        SimulatedStream stream = Renew(world, follower, [id]);
        world.RunFor(4 * Second);
        Assert.Throws<InvalidOperationException>(world.RequireFreeForwardingSlots);

        world.AwaitFreeForwardingSlots();
        world.RunUntil(() => stream.IsOver);
    }

    [Fact]
    public void A_late_revocation_holds_back_no_other_response() =>
        Assert.Equal([0, 60], RenewBehindExpiredLease(new LeaseTampering()));

    [Fact]
    public void An_endless_wait_for_the_revocation_holds_back_the_stream() =>
        Assert.Empty(RenewBehindExpiredLease(new EndlessWaitForRevocation()));

    [Fact]
    public void A_lease_that_has_just_expired_is_revoked_before_the_response_says_so()
    {
        using LeaseWorld world = Start();
        long id = world.Grant(1, 2)[0];
        world.RunFor((2 * Second) + Millisecond);
        Assert.True(Exists(world, id));

        SimulatedStream stream = Renew(world, world.Leader!, [id]);
        world.RunUntil(() => stream.Responses.Count > 0);
        Assert.Equal(0, stream.Responses[0].TTL);
        Assert.False(Exists(world, id));
    }

    [Fact]
    public void A_committed_revocation_that_is_not_applied_yet_fails_the_renewal()
    {
        using LeaseWorld world = Start();
        long id = world.Grant(1, 60)[0];
        SimulatedStream stream = Renew(world, world.Leader!, [id]);
        world.RunUntil(() => stream.Responses.Count == 1);

        Writer.Ask(world, 0, world.Followers[0], new LeaseRevokeRequest { ID = id }, _ => stream.Send([id]));
        world.LagFor(Second, 2 * Second);
        world.RunUntil(() => stream.Responses.Count == 2);
        Assert.Equal([60, 0], stream.Responses.Select(response => response.TTL));
    }

    [Fact]
    public void Grants_that_keep_failing_do_not_keep_a_lease_alive()
    {
        using LeaseWorld world = Start();
        long id = world.Grant(1, 2)[0];
        world.Scheduler.Every(20 * Millisecond, () =>
        {
            world.AskGrant(world.Leader!.Member, id, 2, static _ => { });
            return true;
        });

        world.LagFor(300 * Millisecond, 3500 * Millisecond);
        Assert.Contains(world.Committed, entry => entry.Request.LeaseRevoke?.ID == id);
    }

    [Fact]
    public void A_leader_that_is_cut_off_acknowledges_no_renewal_and_denies_no_lease()
    {
        using LeaseWorld world = Start();
        long id = world.Grant(1, 60)[0];
        MemberLife leader = world.Leader!;
        SimulatedStream known = Renew(world, leader, [id]);
        world.RunUntil(() => known.Responses.Count == 1);

        // A successor could grant this ID, so the recent confirmation does not prove that it is unknown.
        world.CutOff(leader.Member);
        SimulatedStream unknown = Renew(world, leader, [id + 1]);
        world.RunFor((world.ElectionUs / 2) + Millisecond);
        Assert.True(leader.IsLeader);
        known.Send([id]);

        world.RunUntil(() => known.IsOver && unknown.IsOver);
        Assert.Single(known.Responses);
        Assert.Empty(unknown.Responses);
    }

    [Fact]
    public void A_member_that_applies_its_first_entry_after_losing_the_term_counts_nothing_down()
    {
        using LeaseWorld world = Start();
        (SimulatedMember first, SimulatedMember second) = (world.Followers[0], world.Followers[1]);
        MemberLife late = first.Life!;
        late.Runtime.Consensus.Apply.IsDelayed = true;
        world.HandOver(first);
        world.RunFor(100 * Millisecond);
        Assert.True(late.IsLeader);
        Assert.False(late.State.Leases.IsPrimary);

        world.HandOver(second);
        world.RunFor(100 * Millisecond);
        late.Enter(() => late.Runtime.Consensus.Apply.ApplyQueued());
        Assert.False(late.State.Leases.IsPrimary);
        Assert.True(second.Life!.State.Leases.IsPrimary);
    }

    [Fact]
    public void Checkpoints_end_a_long_abandoned_lease_despite_elections()
    {
        using LeaseWorld world = Start();
        long id = world.Grant(1, 20)[0];
        for (int election = 0; election < 8; election++)
        {
            world.RunFor(7 * Second);
            world.HandOver(world.Followers[0]);
        }

        world.AwaitService();
        Assert.False(Exists(world, id));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_follower_forwards_a_burst_within_the_call_limit_and_its_renewals_share_their_clearings()
    {
        using LeaseWorld world = Start();
        long[] ids = world.Grant(1500, 60);
        MemberLife leader = world.Leader!;
        world.RunUntil(() => leader.State.Leases.Records().All(lease => lease.RemainingTtlSeconds > 0));
        ulong indexBefore = leader.State.AppliedIndex;

        SimulatedStream stream = Renew(world, world.Followers[0].Life!, ids);
        int mostCalls = 0;
        world.RunUntil(() =>
        {
            mostCalls = Math.Max(mostCalls, world.Network.Calls.OpenCalls);
            return stream.Responses.Count == ids.Length;
        });

        Assert.All(stream.Responses, response => Assert.Equal(60, response.TTL));
        Assert.InRange(mostCalls, ForwardingLimiter.MaxCallsToLeader / 2, ForwardingLimiter.MaxCallsToLeader);
        Assert.InRange(leader.State.AppliedIndex - indexBefore, 1UL, 50UL);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_queued_stream_that_requires_a_leader_leaves_a_cut_off_follower_in_time()
    {
        using LeaseWorld world = Start();
        long id = world.Grant(1, 60)[0];
        MemberLife follower = world.Followers[0].Life!;
        world.CatchUp(follower);
        world.CutOff(follower.Member);
        SimulatedStream[] patient = [.. Enumerable.Range(0, 6).Select(_ => Renew(world, follower, [.. Enumerable.Repeat(id, 450)]))];
        world.RunFor(10 * Millisecond);
        var hurried = new SimulatedStream(world, follower, requiresLeader: true);
        hurried.Send([id]);

        world.RunFor(1200 * Millisecond);
        Assert.True(hurried.IsOver);
        Assert.DoesNotContain(patient, stream => stream.IsOver);
        world.RunFor(5 * Second);
        Assert.All(patient, stream => Assert.True(stream.IsOver));
    }

    [Fact]
    public void Renewals_without_a_checkpoint_write_nothing()
    {
        using LeaseWorld world = Start();
        long[] ids = world.Grant(5, 2);
        world.RunFor(Second);
        ulong indexBefore = world.Leader!.Runtime.Consensus.Log.LastIndex;
        SimulatedStream stream = Renew(world, world.Followers[0].Life!, ids);
        for (int round = 0; round < 20; round++)
        {
            world.RunFor(300 * Millisecond);
            stream.Send(ids);
        }

        Assert.Equal(100, stream.Responses.Count(response => response.TTL == 2));
        Assert.Equal(indexBefore, world.Leader!.Runtime.Consensus.Log.LastIndex);
    }

    /// <summary>Under the CORRUPT alarm, every revocation fails.</summary>
    private static long[] RenewBehindExpiredLease(LeaseTampering tampering)
    {
        using LeaseWorld world = Start(tampering);
        long expired = world.Grant(1, 2)[0];
        long alive = world.Grant(1, 60)[0];
        MemberLife leader = world.Leader!;
        var alarm = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Corrupt, MemberID = leader.MemberId };
        leader.Enter(() => leader.Runtime.Consensus.Inbox.Post(
            leader.Runtime.Consensus.Tracker.Register(new InternalRaftRequest { Alarm = alarm }, CancellationToken.None)));
        world.RunFor((2 * Second) + Millisecond);

        SimulatedStream stream = Renew(world, world.Followers[0].Life!, [expired, alive]);
        world.RunFor(1100 * Millisecond);
        Assert.True(Exists(world, expired));
        return [.. stream.Responses.Select(response => response.TTL)];
    }

    private static LeaseWorld Start(LeaseTampering? tampering = null, int founders = 3, int electionMs = 1000)
    {
        var world = new LeaseWorld(1, founders, electionMs, tampering ?? new LeaseTampering());

        // The members announce their names first.
        world.RunFor(2 * Second);
        return world;
    }

    private static SimulatedStream Renew(LeaseWorld world, MemberLife life, long[] ids)
    {
        var stream = new SimulatedStream(world, life);
        stream.Send(ids);
        return stream;
    }

    private static bool Exists(LeaseWorld world, long id) => world.Leader!.State.Leases.Exists(id);
}
