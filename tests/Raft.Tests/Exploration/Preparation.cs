using WebEtcd.Raft.Tests.Worlds;

namespace WebEtcd.Raft.Tests.Exploration;

/// <summary>Leads a new group to the state in which a search begins. It takes real steps, so that state can occur.</summary>
internal sealed class Preparation(StateSpace space)
{
    private readonly List<Message> _inFlight = [];

    public GroupState Group { get; private set; } = space.First;

    public Network Network => space.Messages.NetworkOf(_inFlight);

    public Preparation Give(ulong member, InputKind kind, int number = 0) => Give(member, new Input(kind, number));

    /// <summary>Afterwards only the first appends of the new leader are in flight.</summary>
    public Preparation Elect(ulong candidate, params ulong[] voters)
    {
        LoseAll();

        // The first campaign fails if the voters have already voted in its term.
        for (int attempt = 0; attempt < 2; attempt++)
        {
            Give(candidate, InputKind.Timeout);
            Deliver(message => message.Type != MessageType.Append && IsAmong([candidate, .. voters], message));
        }

        Assert.Equal(RaftRole.Leader, Group[candidate].State.Role);
        return Lose(message => message.Type != MessageType.Append);
    }

    public Preparation DeliverAmong(params ulong[] members) => Deliver(message => IsAmong(members, message));

    /// <summary>Delivers the chosen messages, and the chosen ones of those that follow from them.</summary>
    public Preparation Deliver(Predicate<Message> isChosen)
    {
        while (_inFlight.Find(isChosen) is { } message)
        {
            _inFlight.Remove(message);
            bool asksForVote = message.Type is MessageType.Vote or MessageType.PreVote;
            Give(message.To, new Input(asksForVote ? InputKind.ReceiveLate : InputKind.Receive, Message: message));
        }

        return this;
    }

    public Preparation LoseAll() => Lose(_ => true);

    public Preparation Lose(Predicate<Message> isLost)
    {
        _inFlight.RemoveAll(isLost);
        return this;
    }

    /// <summary>Asserts the terms of each member's entries, as in "2 4|2||3".</summary>
    public Preparation ExpectLogs(string terms)
    {
        IEnumerable<string> logs = Group.Members.Select(member => string.Join(' ', member.Log.Entries.Select(entry => entry.Term)));
        Assert.Equal(terms, string.Join('|', logs));
        return this;
    }

    private Preparation Give(ulong member, Input input)
    {
        (Group, Transition transition) = space.After(Group, new Step(member, input, SyncsAtOnce: true));
        _inFlight.AddRange(transition.Sent.Codes.Select(code => space.Messages[code]));
        return this;
    }

    private static bool IsAmong(ulong[] members, Message message) => members.Contains(message.From) && members.Contains(message.To);
}
