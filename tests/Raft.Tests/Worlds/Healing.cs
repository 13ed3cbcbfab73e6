using WebEtcd.Testing.Consensus;

namespace WebEtcd.Raft.Tests.Worlds;

/// <summary>Ends all faults of a group, which must then elect a leader and apply a new entry on all its members.</summary>
internal sealed class Healing(IReadOnlyList<WorldMember> members, WorldChecks? checks = null)
{
    private const int MaxRounds = 2000;
    private const int MaxMessagesPerRound = 100_000;

    private readonly Random _random = new(1);
    private readonly Queue<Message> _network = [];

    private ConfState Latest => members.MaxBy(member => member.State.Applied)!.State.Conf!;

    public void Run()
    {
        foreach (WorldMember member in members)
        {
            Give(member, Input.SyncAll);
        }

        ulong oldEnd = members.Max(member => member.Log.LastIndex);
        for (int round = 0; round < MaxRounds; round++)
        {
            foreach (WorldMember member in members)
            {
                Give(member, new Input(InputKind.Tick, 1));
                Lead(member, oldEnd);
                DeliverAll();
            }

            if (Latest.Voters.Concat(Latest.Learners).All(id => MemberOf(id).State.Applied > oldEnd))
            {
                return;
            }
        }

        if (!IsLastVoterBehind())
        {
            throw new InvariantViolationException("Progress", string.Join("; ", members));
        }
    }

    /// <summary>The one known deadlock; see "A limit" in docs/raft.md.</summary>
    private bool IsLastVoterBehind()
    {
        if (Latest.Voters is not [ulong last] || MemberOf(last).State.Conf!.Voters.Except([last]).ToArray() is not [ulong former])
        {
            return false;
        }

        return MemberOf(former).Log.LastIndex > MemberOf(last).Log.LastIndex;
    }

    /// <summary>Does what a leader's node does: it makes snapshots, reports on them, and proposes.</summary>
    private void Lead(WorldMember member, ulong oldEnd)
    {
        if (member.State.Role != RaftRole.Leader)
        {
            return;
        }

        Give(member, new Input(InputKind.Compact, int.MaxValue));
        foreach (MemberProgress follower in member.Status().Progress.Where(follower => follower.PendingSnapshot > 0))
        {
            Give(member, new Input(InputKind.ReportSnapshotLost, (int)follower.Id));
        }

        if (member.Log.LastIndex <= oldEnd)
        {
            Give(member, new Input(InputKind.Propose) { PayloadBytes = 0 });
        }
    }

    private void DeliverAll()
    {
        for (int count = 0; _network.TryDequeue(out Message? message); count++)
        {
            if (count == MaxMessagesPerRound)
            {
                throw new InvariantViolationException("Progress", $"messages never end: {Transcript.Describe(message)}");
            }

            Give(MemberOf(message.To), Input.Receive(message));
        }
    }

    private void Give(WorldMember member, Input input)
    {
        var output = new Output();
        member.TakeAndSync(input with { Draw = _random.Next() }, output);
        checks?.Observe(member, input, output);
        output.Messages.ForEach(_network.Enqueue);
    }

    private WorldMember MemberOf(ulong id) => members[(int)id - 1];
}
