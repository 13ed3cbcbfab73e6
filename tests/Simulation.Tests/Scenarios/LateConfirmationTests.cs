using WebEtcd.Raft;
using WebEtcd.Shared.Protos;
using WebEtcd.Simulation.Tests.Checks;
using WebEtcd.Simulation.Tests.Clients;
using WebEtcd.Simulation.Tests.Plants;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Scenarios;

/// <summary>
/// The leader begins a round to look for expired leases, and pauses while the responses are on their way. It resumes behind a cut when another member
/// has led for seconds, and begins a second round. Only then do the responses to the first one arrive.
/// </summary>
public sealed class LateConfirmationTests
{
    private const long Lease = 7;

    [Fact]
    public void A_late_confirmation_renews_no_later_lease() => Assert.Null(RenewAfterLateResponses(new HeldResponses()));

    [Fact]
    public void With_the_time_of_the_newest_request_a_lease_ends_early() => Assert.Contains(
        "is over, which member", RenewAfterLateResponses(new HeldResponses { ReadRules = new ProofOfNewestRequest() }), StringComparison.Ordinal);

    private static string? RenewAfterLateResponses(HeldResponses responses)
    {
        var world = new SimulatedWorld(1, WorldSettings.Quiet(founders: 3), responses);
        world.Found();
        world.RunUntil(() => world.Leader is not null);
        MemberLife old = world.Leader!;
        Call grant = Writer.Ask(world, 1, old.Member, new LeaseGrantRequest { ID = Lease, TTL = 10 }, static _ => { });
        world.RunFor(WorldSettings.Second);
        Assert.Equal(Outcome.Answered, grant.Outcome);

        responses.IsHolding = true;
        world.RunUntil(() => responses.Held.Count == 2);
        responses.IsHolding = false;
        foreach (ulong other in world.Members.Keys.Where(id => id != old.Member.Id))
        {
            world.Network.Cut(old.Member.Id, other);
            world.Network.Cut(other, old.Member.Id);
        }

        old.Member.Pause();
        world.RunFor(6 * WorldSettings.Second);
        MemberLife next = world.Leader!;
        old.Member.Resume();

        Renew(world, old);
        old.Enter(() => responses.Held.ForEach(old.Port.Handler.Receive));
        world.RunFor(20 * WorldSettings.Millisecond);
        Assert.True(old.IsLeader);
        Renew(world, old);

        world.RunUntil(() => !next.State.Leases.Exists(Lease));
        return LeaseChecker.Check(world.History, CommittedRequest.Of(world.Overseer.Committed.Entries));
    }

    private static void Renew(SimulatedWorld world, MemberLife life)
    {
        var renewal = new KeepAlive(world, Lease, world.Scheduler.NowUs, static () => { });
        life.Enter(() => renewal.Arrive(life));
        world.RunFor(20 * WorldSettings.Millisecond);
    }

    private sealed class HeldResponses : Tampering
    {
        public bool IsHolding { get; set; }

        public List<Message> Held { get; } = [];

        public override Message? OnSend(SimulatedWorld world, Message message)
        {
            if (!IsHolding || message is not { Type: MessageType.HeartbeatResponse, Context.IsEmpty: false })
            {
                return message;
            }

            Held.Add(message);
            return null;
        }
    }
}
