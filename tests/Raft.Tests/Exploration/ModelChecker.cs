using WebEtcd.Raft.Tests.Worlds;
using WebEtcd.Testing.Consensus;

namespace WebEtcd.Raft.Tests.Exploration;

/// <param name="IsFinished">Whether the search has visited all states within its bounds.</param>
/// <param name="Violation">The violated invariant and a shortest run that leads there; null if none was found.</param>
/// <param name="NewCommits">The most entries that any run has committed.</param>
internal sealed record SearchResult(
    bool IsFinished, string? Violation, int States, int MemberStates, int Depth, int Healed, int NewLeaders, int NewCommits, bool HasRead);

/// <summary>Searches breadth-first through all runs of real cores within <see cref="Bounds"/>.</summary>
internal sealed class ModelChecker(StateSpace space, Bounds bounds)
{
    /// <summary>Safety is checked in each state, and progress in a sample.</summary>
    private const int StatesPerHealing = 1000;

    private readonly List<(State State, int Parent)> _queue = [];
    private readonly HashSet<State> _seen = [];
    private int _healed;
    private bool _hasRead;

    public SearchResult Run(Preparation start, int maxStates)
    {
        Enqueue(new State(start.Group, Reachable(start.Network), 0, 0, 0), parent: -1);
        string? violation = null;
        int visited = 0;
        while (violation is null && visited < _queue.Count && _queue.Count < maxStates)
        {
            violation = Visit(visited++);
        }

        return new SearchResult(
            IsFinished: violation is null && visited == _queue.Count,
            violation,
            _queue.Count,
            space.Locals.Count,
            Depth: StepsTo(visited - 1).Count,
            _healed,
            NewLeaders: Growth(history => history.Leaders.Items.Length),
            NewCommits: Growth(history => history.Committed.Items.Length),
            _hasRead);

        int Growth(Func<History, int> count) => _queue.Max(item => count(item.State.Group.History)) - count(start.Group.History);
    }

    private string? Visit(int position)
    {
        State state = _queue[position].State;
        Step? last = null;
        try
        {
            if (position % StatesPerHealing == 0)
            {
                new Healing([.. state.Group.Members.Select(space.Locals.Rebuild)]).Run();
                _healed++;
            }

            foreach (Move move in MovesOf(state))
            {
                last = move.Step;
                if (After(move) is { } next)
                {
                    Enqueue(next, position);
                }
            }

            return null;
        }
        catch (Exception error) when (error is InvariantViolationException or RaftInvariantException)
        {
            return $"{error.Message}\n{string.Join('\n', StepsTo(position))}\n{last}";
        }
    }

    private void Enqueue(State state, int parent)
    {
        foreach (Network network in state.Network.LimitedTo(bounds.InFlight))
        {
            State limited = state with { Network = network };
            if (_seen.Add(limited))
            {
                _queue.Add((limited, parent));
            }
        }
    }

    /// <summary>Null for a move without effect. It would only use up a message or an allowance, which enables nothing.</summary>
    private State? After(Move move)
    {
        State state = move.Remaining;
        (GroupState next, Transition transition) = space.After(state.Group, move.Step);
        _hasRead |= transition.Reads.Length > 0;
        return next == state.Group && transition.Sent == Network.Empty
            ? null
            : state with { Group = next, Network = state.Network.With(Reachable(transition.Sent)) };
    }

    private Network Reachable(Network sent) => bounds.CutOff is []
        ? sent
        : new Network(string.Concat(sent.Codes.Where(code => !bounds.CutOff.Contains(space.Messages[code].To))));

    private List<Move> MovesOf(State state)
    {
        List<Move> moves = [];
        AddSyncs(state, moves);
        AddAllowed(state, moves);
        AddDeliveries(state, moves);
        moves.RemoveAll(move =>
            move.Remaining.Group[move.Step.Member].WaitsForDisk && move.Step.Input.Kind is not (InputKind.Sync or InputKind.Crash));
        return moves;
    }

    private void AddSyncs(State state, List<Move> moves)
    {
        foreach (ulong id in bounds.SlowDisks)
        {
            // A commit index alone is synced with the next batch, or survives a crash.
            if (state.Group[id].NeedsSync || state.Group[id].WaitsForDisk)
            {
                moves.Add(MoveOf(id, new Input(InputKind.Sync, 1), state));
            }
        }
    }

    private void AddAllowed(State state, List<Move> moves)
    {
        for (int i = 0; i < bounds.Allowed.Length; i++)
        {
            Allowance allowance = bounds.Allowed[i];
            if (state.HasUsed(i))
            {
                continue;
            }

            State remaining = state with { UsedAllowances = state.UsedAllowances | (1 << i) };
            foreach (ulong id in allowance.At)
            {
                int lastNumber = allowance.Kind == InputKind.Crash ? state.Group[id].UnsyncedRecords : allowance.Number;
                for (int number = allowance.Number; number <= lastNumber; number++)
                {
                    moves.Add(MoveOf(id, new Input(allowance.Kind, number), remaining));
                }
            }
        }
    }

    private void AddDeliveries(State state, List<Move> moves)
    {
        for (int i = 0; i < state.Network.Codes.Length; i++)
        {
            Message message = space.Messages[state.Network.Codes[i]];
            var input = Input.Receive(message);
            State remaining = state with { Network = state.Network.Without(i) };
            moves.Add(MoveOf(message.To, input, remaining));

            // Before its timeout, a follower's silence matters only for these requests (rule 3).
            if (message.Type is MessageType.Vote or MessageType.PreVote)
            {
                moves.Add(MoveOf(message.To, input with { Kind = InputKind.ReceiveLate }, remaining));
            }

            if (state.Duplicates < bounds.Duplicates)
            {
                moves.Add(MoveOf(message.To, input, state with { Duplicates = state.Duplicates + 1 }));
            }

            if (state.Batched < bounds.Batched)
            {
                moves.Add(MoveOf(message.To, input with { IsBatched = true }, remaining with { Batched = state.Batched + 1 }));
            }
        }
    }

    private Move MoveOf(ulong member, Input input, State remaining) =>
        new(new Step(member, input, SyncsAtOnce: !bounds.SlowDisks.Contains(member)), remaining);

    /// <summary>Finds the steps again, because storing them would triple the memory of a state.</summary>
    private List<Step> StepsTo(int position)
    {
        (State state, int parent) = _queue[position];
        return parent < 0 ? [] : [.. StepsTo(parent), MovesOf(_queue[parent].State).First(LeadsHere).Step];

        bool LeadsHere(Move move) => After(move) is { } next
            && next.Network.LimitedTo(bounds.InFlight).Any(network => next with { Network = network } == state);
    }

    private readonly record struct State(GroupState Group, Network Network, int UsedAllowances, int Duplicates, int Batched)
    {
        public bool HasUsed(int allowance) => (UsedAllowances & (1 << allowance)) != 0;
    }

    /// <param name="Remaining">The state without the message or the allowance that the step uses.</param>
    private readonly record struct Move(Step Step, State Remaining);
}
