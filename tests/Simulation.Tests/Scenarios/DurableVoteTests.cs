using WebEtcd.Raft;
using WebEtcd.Simulation.Tests.Plants;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.Scenarios;

/// <summary>A member that forgot its vote could elect a second leader in the same term.</summary>
public sealed class DurableVoteTests
{
    private const ulong Term = 9;

    /// <param name="isTermKnown">A refused candidate has raised the term before, so the vote is the only change that asks for a sync.</param>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_vote_that_was_sent_survives_a_power_cut(bool isTermKnown)
    {
        var responses = new VoteResponses();
        var world = new SimulatedWorld(1, WorldSettings.Quiet(founders: 3), responses);
        world.Found();
        world.Stop(world.Members[2]);
        world.Stop(world.Members[3]);
        world.RunFor(5 * WorldSettings.Second);
        SimulatedMember voter = world.Members[1];
        voter.SyncDelayUs = 50 * WorldSettings.Millisecond;
        if (isTermKnown)
        {
            Assert.False(IsGranted(candidate: 2, logTerm: 0));
        }

        Assert.True(IsGranted(candidate: 3, logTerm: Term - 1));
        world.Crash(voter, CrashStyle.LoseAll);
        world.RunUntil(() => voter.Life is null);
        world.Start(voter);

        Assert.Equal((Term, 3UL), (voter.Life!.Raft.HardState.Term, voter.Life.Raft.HardState.Vote));

        bool IsGranted(ulong candidate, ulong logTerm)
        {
            var request = new Message { Type = MessageType.Vote, From = candidate, To = voter.Id, Term = Term, LogTerm = logTerm, Index = logTerm };
            voter.Life!.Enter(() => voter.Life.Raft.Step(request));
            voter.Life.Wake();
            world.RunUntil(() => responses.Sent.Count > 0);
            return !responses.Sent.Dequeue().Reject;
        }
    }

    private sealed class VoteResponses : Tampering
    {
        public Queue<Message> Sent { get; } = new();

        public override Message OnSend(SimulatedWorld world, Message message)
        {
            if (message.Type == MessageType.VoteResponse)
            {
                Sent.Enqueue(message);
            }

            return message;
        }
    }
}
