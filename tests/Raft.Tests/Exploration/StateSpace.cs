using WebEtcd.Raft.Tests.Worlds;

namespace WebEtcd.Raft.Tests.Exploration;

/// <summary>A state of all members, with its history. Equal states are the same object.</summary>
internal sealed class GroupState(LocalState[] members, History history)
{
    public LocalState[] Members => members;

    public History History => history;

    public LocalState this[ulong id] => members[id - 1];
}

/// <summary>Computes the steps between the states of one group, and checks each new state.</summary>
internal sealed class StateSpace
{
    private readonly Dictionary<(ValueList<LocalState>, History), GroupState> _groups = [];

    public StateSpace(GroupSettings settings)
    {
        Locals = new LocalStates(settings, Messages);
        First = StateOf([.. GroupSettings.Ids(1, settings.Size).Select(Locals.First)], History.Empty);
    }

    public MessageTable Messages { get; } = new();

    public LocalStates Locals { get; }

    public GroupState First { get; }

    public (GroupState Next, Transition Transition) After(GroupState group, Step step)
    {
        History history = group.History;
        if (step.Input.Kind == InputKind.Read)
        {
            step = step with { Input = step.Input with { Number = history.CommitAtRead.Items.Length } };
            history = history.WithRead();
        }

        Transition transition = Locals.After(group[step.Member], step);
        Safety.CheckReads(transition, history);
        if (transition.Next == group[step.Member] && transition.Sent == Network.Empty)
        {
            return (group, transition);
        }

        LocalState[] members = [.. group.Members];
        members[step.Member - 1] = transition.Next;
        return (StateOf(members, history.With(transition.Next)), transition);
    }

    private GroupState StateOf(LocalState[] members, History history)
    {
        (ValueList<LocalState>, History) key = (new(members), history);
        if (!_groups.TryGetValue(key, out GroupState? group))
        {
            Safety.Check(members, history);
            _groups[key] = group = new GroupState(members, history);
        }

        return group;
    }
}
