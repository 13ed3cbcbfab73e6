using System.Collections.Immutable;

namespace WebEtcd.Raft;

/// <summary>A configuration: the voters and the learners, each sorted by ID. Immutable (rule 32).</summary>
internal sealed class Roster
{
    private Roster(IEnumerable<ulong> voters, IEnumerable<ulong> learners)
    {
        Voters = [.. voters.Distinct().Order()];
        Learners = [.. learners.Distinct().Order()];
        State = new ConfState { Voters = [.. Voters], Learners = [.. Learners] };
    }

    public ImmutableArray<ulong> Voters { get; }

    public ImmutableArray<ulong> Learners { get; }

    public IEnumerable<ulong> Members => Voters.Concat(Learners).Order();

    public ConfState State { get; }

    /// <summary>The smallest number of voters that is a majority.</summary>
    public int Majority => (Voters.Length / 2) + 1;

    /// <exception cref="RaftInvariantException">No sequence of changes leads to these members.</exception>
    public static Roster From(ConfState state)
    {
        var stored = new Roster(state.Voters, state.Learners);
        bool isValid = !stored.Contains(0)
            && !stored.Learners.Any(stored.IsVoter)
            && (stored.Voters.Length > 0 || stored.Learners.IsEmpty);
        return isValid ? stored : throw new RaftInvariantException($"the stored configuration is invalid: {stored}");
    }

    public bool Contains(ulong id) => IsVoter(id) || Learners.AsSpan().Contains(id);

    public bool IsVoter(ulong id) => Voters.AsSpan().Contains(id);

    public bool IsSoleVoter(ulong id) => Voters.Length == 1 && Voters[0] == id;

    /// <summary>The highest value that a majority of the voters has reached. There must be a voter.</summary>
    /// <param name="source">Passed to <paramref name="valueOfVoter"/>, so that it needs no closure.</param>
    public ulong ReachedByMajority<T>(T source, Func<T, ulong, ulong> valueOfVoter)
    {
        Span<ulong> values = stackalloc ulong[Voters.Length];
        for (int i = 0; i < values.Length; i++)
        {
            values[i] = valueOfVoter(source, Voters[i]);
        }

        values.Sort();
        return values[^Majority];
    }

    /// <summary>The configuration after a change; null if it would have no voter.</summary>
    public Roster? After(ConfChange change)
    {
        Roster next = change switch
        {
            { NodeId: 0 } => this,
            (ConfChangeType.AddNode, ulong id) => new(Voters.Add(id), Learners.Remove(id)),
            (ConfChangeType.AddLearnerNode, ulong id) => new(Voters.Remove(id), Learners.Add(id)),
            (ConfChangeType.RemoveNode, ulong id) => new(Voters.Remove(id), Learners.Remove(id)),
            _ => this,
        };
        return next.Voters.IsEmpty ? null : next;
    }

    public override string ToString() =>
        $"voters [{string.Join(' ', Voters)}], learners [{string.Join(' ', Learners)}]";
}
