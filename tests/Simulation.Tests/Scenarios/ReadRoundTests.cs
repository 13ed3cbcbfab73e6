using Google.Protobuf;
using WebEtcd.Node.Consensus;
using WebEtcd.Raft;
using WebEtcd.Shared.Protos;
using WebEtcd.Simulation.Tests.Clients;
using WebEtcd.Simulation.Tests.Plants;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Scenarios;

/// <summary>When a follower sends its requests for reads. The requests are lost, so all rounds stay open.</summary>
public sealed class ReadRoundTests
{
    private readonly LostRequests _network = new() { IsJudgedFromOutside = true };
    private readonly SimulatedWorld _world;
    private readonly MemberLife _follower;

    public ReadRoundTests()
    {
        _world = new SimulatedWorld(1, WorldSettings.Quiet(founders: 3), _network);
        _world.Found();
        _world.RunUntil(() => _world.Leader is not null);
        _world.RunFor(WorldSettings.Second);
        _follower = _world.Members.Values.First(member => !member.Life!.IsLeader).Life!;
    }

    [Fact]
    public void A_read_that_comes_too_soon_waits_for_no_tick_and_no_message()
    {
        for (int rounds = 2; rounds <= 10; rounds += 2)
        {
            Read();
            Read();
            Assert.Equal(rounds - 1, _network.Terms.Count);
            _world.RunFor(ReadRules.SpacingMs * WorldSettings.Millisecond);
            Assert.Equal(rounds, _network.Terms.Count);
            _world.RunFor(2 * ReadRules.SpacingMs * WorldSettings.Millisecond);
        }
    }

    [Fact]
    public void A_request_is_repeated_when_the_same_leader_has_a_new_term()
    {
        ulong term = _follower.Raft.HardState.Term;
        Read();

        var heartbeat = new Message { Type = MessageType.Heartbeat, From = _world.Leader!.MemberId, To = _follower.MemberId, Term = term + 1 };
        _follower.Enter(() => _follower.Port.Handler.Receive(heartbeat));
        _world.RunFor(WorldSettings.Millisecond);

        Assert.Equal([term, term + 1], _network.Terms);
    }

    private void Read()
    {
        Writer.Ask(_world, 1, _follower.Member, new RangeRequest { Key = ByteString.CopyFromUtf8("k") }, static _ => { });
        _world.RunFor(WorldSettings.Millisecond);
    }

    private sealed class LostRequests : Tampering
    {
        public List<ulong> Terms { get; } = [];

        public override Message? OnSend(SimulatedWorld world, Message message)
        {
            if (message.Type != MessageType.ReadIndex)
            {
                return message;
            }

            Terms.Add(message.Term);
            return null;
        }
    }
}
