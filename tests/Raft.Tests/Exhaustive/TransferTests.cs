namespace WebEtcd.Raft.Tests;

/// <summary>Member 1 leads. Voter 2 has its whole log, voter 3 lacks two entries, and member 4 is a learner.</summary>
public abstract class TransferTests(bool preVote) : RaftTest(preVote)
{
    public sealed class WithPreVote() : TransferTests(true);

    public sealed class WithoutPreVote() : TransferTests(false);

    /// <summary>A digit requests a transfer, and T is a tick. With A, member 3 acknowledges one entry, and D demotes it.</summary>
    [Fact, Trait("Rule", "30"), Trait("Rule", "28")]
    public void All_sequences_of_four_inputs_have_the_specified_target() => CheckHalf(Cases.Words("1234TAD", 4), inputs =>
    {
        TestNode leader = Leader();
        HashSet<ulong> voters = [1, 2, 3];
        ulong target = 0;
        ulong match = 1;
        int ticks = 0;
        foreach (char input in inputs)
        {
            bool isTold = false;
            switch (input)
            {
                case 'T':
                    leader.Step(leader.From(2, MessageType.HeartbeatResponse));
                    leader.Tick();
                    target = ++ticks % 2 == 0 ? 0 : target;
                    break;
                case 'A':
                    leader.Step(leader.From(3, MessageType.AppendResponse, Math.Min(++match, 3)));
                    isTold = target == 3 && match == 3;
                    break;
                case 'D':
                    leader.Node.ApplyConfChange(new ConfChange(ConfChangeType.AddLearnerNode, 3));
                    voters.Remove(3);
                    target = target == 3 ? 0 : target;
                    break;
                default:
                    ulong wanted = (ulong)(input - '0');
                    leader.Node.TransferLeader(wanted);
                    if (voters.Contains(wanted) && wanted != target)
                    {
                        target = wanted == 1 ? 0 : wanted;
                        ticks = 0;
                        isTold = target == 2 || (target == 3 && match >= 3);
                    }

                    break;
            }

            Expect.Sequence(
                isTold ? [target] : [],
                leader.Drain().Where(m => m.Type == MessageType.TimeoutNow).Select(m => m.To));
            Expect.Equal(
                (target != 0, target),
                (leader.Node.IsTransferringLeadership, leader.Node.Status().LeadTransferee));
        }

        RaftResult result = target == 0 ? RaftResult.Ok : RaftResult.ProposalDropped;
        Expect.Equal(result, leader.Propose("x"));
        Expect.Equal(result, leader.Step(leader.From(2, MessageType.Propose).With(m => m.Entries = Entries.Of(0, 0))));
    });

    [Fact, Trait("Rule", "30")]
    public void A_target_that_is_behind_gets_an_append_at_once() => Cases.Check(Cases.Both, wereEntriesLost =>
    {
        TestNode leader = Leader();
        leader.Node.ReportUnreachable(wereEntriesLost ? 3UL : 4);
        leader.Node.TransferLeader(3);
        Message append = Assert.Single(leader.Drain());
        Assert.Equal((MessageType.Append, 3UL, wereEntriesLost ? 2 : 0), (append.Type, append.To, append.Entries.Count));
    });

    private TestNode Leader()
    {
        TestNode leader = NewNode(1, new MemberSets("VVVL").State, options => options.ElectionTicks = 2).Established();
        leader.Propose("a", "b");
        leader.Receive(2, MessageType.AppendResponse, 3);
        return leader;
    }
}
