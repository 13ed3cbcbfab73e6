using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.Simulation.Tests.Checks;
using WebEtcd.Simulation.Tests.Clients;
using WebEtcd.Simulation.Tests.Plants;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Scenarios;

/// <summary>
/// The leader pauses, the others elect a new one, and then the old leader resumes. The first thing it does is to answer the requests that arrived meanwhile,
/// before it can have received a message of the new leader.
/// </summary>
public sealed class PausedLeaderTests
{
    private static readonly RangeRequest s_key = new() { Key = ByteString.CopyFromUtf8("k") };

    [Fact]
    public void A_resumed_leader_returns_no_outdated_read() => Assert.Null(ReadAfterPause(new Tampering()));

    [Fact]
    public void Without_confirmed_leadership_a_resumed_leader_returns_an_outdated_read() => Assert.Contains("shows less than what had been seen", ReadAfterPause(new StaleReads()), StringComparison.Ordinal);

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_resumed_leader_renews_no_lease_that_the_new_leader_lets_expire() => Assert.All(Enumerable.Range(1, 10), seed => Assert.Null(RenewAfterPause(new Tampering(), seed)));

    [Fact]
    public void Without_confirmed_leadership_a_resumed_leader_renews_an_expired_lease() =>
        // The result depends on what the old leader processes first: the renewal, or the messages of the new leader.
        Assert.Contains(Enumerable.Range(1, 10), seed => RenewAfterPause(new UnconfirmedRenewals(), seed)?.Contains("is over, which member", StringComparison.Ordinal) == true);

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void A_leader_that_waits_for_its_disk_renews_no_lease_that_the_new_leader_lets_expire() =>
        Assert.All(Enumerable.Range(1, 10), seed => Assert.Null(RenewDuringStall(new Tampering(), seed)));

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Without_confirmed_leadership_a_waiting_leader_renews_an_expired_lease() =>
        Assert.All(Enumerable.Range(1, 10), seed => Assert.Contains("is over, which member", RenewDuringStall(new UnconfirmedRenewals(), seed) ?? "", StringComparison.Ordinal));

    private static string? RenewDuringStall(Tampering tampering, int seed)
    {
        (SimulatedWorld world, MemberLife old) = Elect(tampering, seed);
        Write(world, old.Member, new LeaseGrantRequest { ID = 7, TTL = 10 });

        // A write after which the disk does not respond for minutes.
        old.Member.StallUs = 300 * WorldSettings.Second;
        Writer.Ask(world, 1, old.Member, new PutRequest { Key = s_key.Key, Value = ByteString.CopyFromUtf8("stalls") }, static _ => { });
        world.RunUntil(() => world.Leader is { } leader && leader != old);
        MemberLife next = world.Leader!;
        for (int second = 0; next.State.Leases.Exists(7) && second < 30; second++)
        {
            var renewal = new KeepAlive(world, 7, world.Scheduler.NowUs, static () => { });
            old.Member.Arrive(life => life.Enter(() => renewal.Arrive(life)));
            world.RunFor(WorldSettings.Second);
        }

        Assert.False(next.State.Leases.Exists(7));
        Assert.True(old.BusyUntilUs > world.Scheduler.NowUs);
        return LeaseChecker.Check(world.History, CommittedRequest.Of(world.Overseer.Committed.Entries));
    }

    private static string? ReadAfterPause(Tampering tampering)
    {
        (SimulatedWorld world, MemberLife old) = Elect(tampering);
        Write(world, old.Member, new PutRequest { Key = s_key.Key, Value = ByteString.CopyFromUtf8("before") });
        MemberLife next = PauseAndElect(world, old);
        Write(world, next.Member, new PutRequest { Key = s_key.Key, Value = ByteString.CopyFromUtf8("after") });

        bool isOver = false;
        Writer.Ask(world, 1, old.Member, s_key, _ => isOver = true);
        world.RunFor(WorldSettings.Second);
        old.Member.Resume();
        world.RunUntil(() => isOver);
        return HistoryChecker.Check(world.History, CommittedRequest.Of(world.Overseer.Committed.Entries), minTtlSeconds: 2).Violation;
    }

    private static string? RenewAfterPause(Tampering tampering, int seed = 1)
    {
        (SimulatedWorld world, MemberLife old) = Elect(tampering, seed);
        Write(world, old.Member, new LeaseGrantRequest { ID = 7, TTL = 10 });
        MemberLife next = PauseAndElect(world, old);

        // Longer than the extra time that a new leader gives to every lease.
        world.RunFor(3 * WorldSettings.Second);
        var renewal = new KeepAlive(world, 7, world.Scheduler.NowUs, static () => { });
        old.Member.Arrive(life => life.Enter(() => renewal.Arrive(life)));
        world.RunFor(WorldSettings.Second);
        old.Member.Resume();
        world.RunUntil(() => !next.State.Leases.Exists(7));
        return LeaseChecker.Check(world.History, CommittedRequest.Of(world.Overseer.Committed.Entries));
    }

    private static (SimulatedWorld World, MemberLife Leader) Elect(Tampering tampering, int seed = 1)
    {
        var world = new SimulatedWorld(seed, WorldSettings.Quiet(founders: 3), tampering);
        world.Found();
        world.RunUntil(() => world.Leader is not null);
        world.RunFor(WorldSettings.Second);
        world.CatchUp(world.Leader!);
        return (world, world.Leader!);
    }

    private static MemberLife PauseAndElect(SimulatedWorld world, MemberLife leader)
    {
        leader.Member.Pause();
        world.RunUntil(() => world.Leader is not null);
        return world.Leader!;
    }

    private static void Write(SimulatedWorld world, SimulatedMember member, IMessage request)
    {
        bool isOver = false;
        Call call = Writer.Ask(world, 1, member, request, _ => isOver = true);
        world.RunUntil(() => isOver);
        Assert.Equal(Outcome.Answered, call.Outcome);
        if (call.Response is LeaseGrantResponse granted)
        {
            world.History.Renewals.Add(new Renewal(granted.ID, member.Id, call.AskedUs, granted.TTL));
        }
    }
}
