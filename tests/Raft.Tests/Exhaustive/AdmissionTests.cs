namespace WebEtcd.Raft.Tests;

/// <summary>Every situation of member 1 with every type of message, every sender, and a lower, equal, higher or no term.</summary>
public abstract class AdmissionTests(bool preVote) : RaftTest(preVote)
{
    public sealed class WithPreVote() : AdmissionTests(true);

    public sealed class WithoutPreVote() : AdmissionTests(false);

    private const ulong Learner = 6;
    private const ulong Stranger = 9;

    private static readonly MessageType[] Promises =
        [MessageType.AppendResponse, MessageType.VoteResponse, MessageType.PreVoteResponse];
    private static readonly MessageType[] Responses =
        [.. Promises, MessageType.HeartbeatResponse, MessageType.ReadIndexResponse];
    private static readonly MessageType[] FromLeader = [MessageType.Append, MessageType.Heartbeat, MessageType.Snapshot];
    private static readonly MessageType[] Ballots = [MessageType.Vote, MessageType.PreVote];
    private static readonly MessageType[] ToLeader = [MessageType.Propose, MessageType.ReadIndex];

    private enum Situation
    {
        Started,
        Voted,
        Following,
        AlmostSilent,
        Silent,
        Suspecting,
        Learning,
        Campaigning,
        Candidate,
        Leading,
    }

    [Fact, Trait("Rule", "1"), Trait("Rule", "2"), Trait("Rule", "3"), Trait("Rule", "4"), Trait("Rule", "5")]
    [Trait("Rule", "7"), Trait("Rule", "10"), Trait("Rule", "29"), Trait("Rule", "30"), Trait("Rule", "34")]
    public void Each_message_has_the_specified_effect() => Cases.Check(
        from situation in Enum.GetValues<Situation>()
        from type in (MessageType[])[.. Responses, .. FromLeader, .. Ballots,
            .. ToLeader, MessageType.TransferLeader, MessageType.TimeoutNow]
        from sender in ToLeader.Contains(type) ? (ulong[])[2, 3, Learner, Stranger] : [0, 2, 3, Learner, Stranger]
        from termsAhead in (int?[])[null, -1, 0, 1, 2]
        from isRefusal in Promises.Contains(type) ? Cases.Both : [false]
        from isTransfer in Ballots.Contains(type) ? Cases.Both : [false]
        select new { situation, type, sender, termsAhead, isRefusal, isTransfer },
        c =>
        {
            TestNode node = Prepare(c.situation);
            RaftStatus before = node.Node.Status();
            var message = new Message
            {
                Type = c.type,
                From = c.sender,
                To = 1,
                Term = (ulong)(((int)node.Term + c.termsAhead) ?? 0),
                Index = c.type == MessageType.ReadIndexResponse ? 9 : c.type == MessageType.Append ? 1 : before.LastIndex,
                LogTerm = c.type == MessageType.Append ? 1 : before.LastTerm,
                Reject = c.isRefusal,
                Context = c.isTransfer ? "CampaignTransfer"u8.ToArray() : "other"u8.ToArray(),
                Entries = ToLeader.Contains(c.type) || c.type == MessageType.ReadIndexResponse
                    ? [Entries.Text(0, 0, "x")] : [],
                Snapshot = c.type == MessageType.Snapshot
                    ? new Snapshot(new SnapshotMetadata(1, 1, before.ConfState), default) : null,
            };
            bool trustsLeader = before.SoftState.Leader != 0
                && c.situation != Situation.Silent
                && !(c.situation == Situation.Suspecting && PreVote);
            var model = new Model(before, message);

            Expect.Equal(model.Receive(ignoresCandidates: trustsLeader && !c.isTransfer), node.Step(message));

            Ready ready = node.Node.Ready();
            Expect.Equal(model.Soft == before.SoftState ? null : model.Soft, ready.SoftState);
            Expect.Equal(model.Hard == before.HardState ? null : model.Hard, ready.HardState);
            Expect.Equal(model.Hard != before.HardState || model.Appends, ready.MustSync);
            Expect.Messages(model.Sent, ready.AllMessages());
            Expect.Messages(model.Sent.Where(sent => Promises.Contains(sent.Type) || Ballots.Contains(sent.Type)), ready.MessagesAfterSync);
            Expect.Sequence(model.Reads, ready.ReadStates.Select(read => read.Index));
        });

    [Fact, Trait("Rule", "28"), Trait("Rule", "29"), Trait("Rule", "30"), Trait("Rule", "34")]
    public void Only_a_member_that_knows_its_leader_forwards_the_requests_of_its_owner() =>
        Cases.Check(Enum.GetValues<Situation>().Except([Situation.Leading]), situation =>
        {
            TestNode node = Prepare(situation);
            var change = new ConfChange(ConfChangeType.AddNode, 7);
            RaftResult result = node.Leader == 0 ? RaftResult.ProposalDropped : RaftResult.Ok;
            Assert.Equal(result, node.Propose("a", "b"));
            Assert.Equal(result, node.Node.ProposeConfChange(change));
            node.Node.ReadIndex("r"u8.ToArray());
            node.Node.TransferLeader(4);
            node.Node.ReportConnected(2);
            node.Node.ReportUnreachable(2);
            node.Node.ReportSnapshot(2, delivered: true);
            Message[] forwarded =
            [
                node.To(2, MessageType.Propose).With(m => m.Entries = [Entries.Text(0, 0, "a"), Entries.Text(0, 0, "b")]),
                node.To(2, MessageType.Propose)
                    .With(m => m.Entries = [new Entry(0, 0, EntryType.ConfChangeV2, change.Encode())]),
                node.To(2, MessageType.ReadIndex).With(m => m.Entries = [Entries.Text(0, 0, "r")]),
                node.To(2, MessageType.TransferLeader).With(m => m.From = 4),
            ];
            Expect.Messages(node.Leader == 0 ? [] : forwarded, node.Drain());
        });

    [Fact, Trait("Rule", "20")]
    public void A_detached_member_has_no_leader_and_sends_nothing() => Cases.Check(Enum.GetValues<Situation>(), situation =>
    {
        TestNode node = Prepare(situation);
        node.Node.Detach();
        Assert.Equal(default, node.Node.SoftState);
        node.Tick(40);
        Assert.Equal(RaftResult.Ok, node.Step(node.From(Stranger, MessageType.VoteResponse)));
        Assert.Empty(node.Receive(2, MessageType.Heartbeat));
    });

    /// <summary>There are five voters, so that no single response decides anything.</summary>
    private TestNode Prepare(Situation situation)
    {
        TestNode node = NewNode(1, new MemberSets(situation == Situation.Learning ? "LVVVVL" : "VVVVVL").State, options =>
        {
            options.HardState = new HardState(5, situation == Situation.Voted ? 2UL : 0, 1);
            options.Storage.Write(Entries.Of(1, 1, 2));
            options.Random = new ScriptedTimeouts();
        });
        if (situation is not (Situation.Started or Situation.Voted))
        {
            node.Receive(2, MessageType.Heartbeat);
        }

        Action? enter = situation switch
        {
            Situation.AlmostSilent => () => node.Tick(9),
            Situation.Silent => () => node.Tick(10),
            Situation.Suspecting => () => node.Node.ReportEnded(2),
            Situation.Campaigning => () => node.Node.Campaign(),
            Situation.Candidate => node.BecomeCandidate,
            Situation.Leading => () => node.Established(),
            _ => null,
        };
        enter?.Invoke();
        node.Drain();
        return node;
    }

    /// <summary>The effect of one message whose sender has the same log as the member.</summary>
    private sealed class Model(RaftStatus before, Message message)
    {
        public SoftState Soft { get; private set; } = before.SoftState;

        public HardState Hard { get; private set; } = before.HardState;

        public bool Appends { get; private set; }

        public List<Message> Sent { get; } = [];

        public List<ulong> Reads { get; } = [];

        public RaftResult Receive(bool ignoresCandidates)
        {
            switch (message.Type, Age: message.Term == 0 ? 0 : message.Term.CompareTo(Hard.Term))
            {
                case var _ when message is { Term: 0 } or { From: 0 } && !ToLeader.Contains(message.Type):
                    return RaftResult.InvalidMessage;
                case var _ when message.From == Stranger && Responses.Contains(message.Type):
                    return RaftResult.StepPeerNotFound;
                case (MessageType.Append or MessageType.Heartbeat, Age: < 0):
                    Send(MessageType.AppendResponse, message.From);
                    return RaftResult.Ok;
                case (MessageType.PreVote, Age: < 0):
                    Send(MessageType.PreVoteResponse, message.From).Reject = true;
                    return RaftResult.Ok;
                case (_, Age: < 0):
                case (MessageType.Vote or MessageType.PreVote, Age: > 0) when ignoresCandidates:
                    return RaftResult.Ok;
                case (not MessageType.PreVote, Age: > 0) when message is not { Type: MessageType.PreVoteResponse,
                    Reject: false }:
                    Soft = default;
                    Hard = Hard with { Term = message.Term, Vote = 0 };
                    break;
            }

            React();
            return message.Type == MessageType.Propose && Sent.Count == 0 ? RaftResult.ProposalDropped : RaftResult.Ok;
        }

        private void React()
        {
            switch (Soft.Role, message.Type)
            {
                case (_, MessageType.Vote or MessageType.PreVote):
                    bool isReal = message.Type == MessageType.Vote;
                    Message answer = Send(isReal ? MessageType.VoteResponse : MessageType.PreVoteResponse, message.From);
                    answer.Reject =
                        message.Term == Hard.Term && (Hard.Vote == 0 ? Soft.Leader != 0 : Hard.Vote != message.From);
                    answer.Term = message.Term;
                    Hard = isReal && !answer.Reject ? Hard with { Vote = message.From } : Hard;
                    break;
                case (not RaftRole.Leader, MessageType.Heartbeat):
                    Soft = new SoftState(message.From, RaftRole.Follower);
                    Send(MessageType.HeartbeatResponse, message.From).Context = message.Context;
                    break;
                case (not RaftRole.Leader, MessageType.Append or MessageType.Snapshot):
                    Soft = new SoftState(message.From, RaftRole.Follower);
                    Send(MessageType.AppendResponse, message.From).Index = Hard.Commit;
                    break;
                case (RaftRole.Follower, MessageType.Propose) when Soft.Leader != 0 && message.Term == 0:
                case (RaftRole.Follower, MessageType.ReadIndex) when Soft.Leader != 0:
                    Sent.Add(new Message { Type = message.Type, From = message.From,
                        To = Soft.Leader, Entries = message.Entries });
                    break;
                case (RaftRole.Follower, MessageType.TransferLeader) when Soft.Leader != 0:
                    Send(message.Type, Soft.Leader).From = message.From;
                    break;
                case (RaftRole.Follower, MessageType.ReadIndexResponse):
                    Reads.Add(message.Index);
                    break;
                case (RaftRole.Follower, MessageType.TimeoutNow) when before.ConfState.Voters.Contains(1UL):
                    Soft = new SoftState(0, RaftRole.Candidate);
                    Hard = Hard with { Term = Hard.Term + 1, Vote = 1 };
                    SendUpTo(5, MessageType.Vote, m => AtLogEnd(m).Context = "CampaignTransfer"u8.ToArray());
                    break;
                case (RaftRole.Leader, MessageType.TransferLeader) when before.ConfState.Voters.Contains(message.From):
                    Send(MessageType.TimeoutNow, message.From);
                    break;
                case (RaftRole.Leader, MessageType.ReadIndex):
                    SendUpTo(Learner, MessageType.Heartbeat, m => m.Context = new byte[] { 1, 0, 0, 0, 0, 0, 0, 0 });
                    Sent.ForEach(m => m.Commit = Hard.Commit);
                    break;
                case (RaftRole.Leader, MessageType.Propose):
                    Appends = true;
                    SendUpTo(Learner, MessageType.Append, m =>
                        AtLogEnd(m).Entries = [Entries.Text(Hard.Term, before.LastIndex + 1, "x")]);
                    Sent.ForEach(m => m.Commit = Hard.Commit);
                    break;
            }
        }

        private Message AtLogEnd(Message sent) =>
            sent.With(m => (m.LogTerm, m.Index) = (before.LastTerm, before.LastIndex));

        private void SendUpTo(ulong last, MessageType type, Action<Message> fill) =>
            Array.ForEach(Numbers(2, last), id => fill(Send(type, id)));

        private Message Send(MessageType type, ulong to) =>
            new Message { Type = type, From = 1, To = to, Term = Hard.Term }.With(Sent.Add);
    }
}
