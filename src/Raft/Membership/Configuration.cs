namespace WebEtcd.Raft;

/// <summary>The members of the group. No member is both a voter and a learner.</summary>
internal sealed record Configuration(IdSet Voters, IdSet Learners)
{
    public static readonly Configuration Empty = new(IdSet.Empty, IdSet.Empty);

    /// <exception cref="RaftInvariantException">No sequence of changes leads to these members.</exception>
    public static Configuration From(ConfState state)
    {
        var stored = new Configuration(IdSet.Of([.. state.Voters]), IdSet.Of([.. state.Learners]));
        bool isValid = !state.Voters.Concat(state.Learners).Contains(RaftCore.None)
            && !state.Learners.Any(stored.Voters.Contains)
            && (state.Voters.Count > 0 || state.Learners.Count == 0);
        return isValid ? stored : throw new RaftInvariantException($"the stored configuration is invalid: {stored}");
    }

    /// <summary>The result may have no voter, which the caller must refuse.</summary>
    public Configuration After(ConfChange change) => change switch
    {
        { NodeId: RaftCore.None } => this,
        (ConfChangeType.AddNode, ulong id) => new(Voters.With(id), Learners.Without(id)),
        (ConfChangeType.AddLearnerNode, ulong id) => new(Voters.Without(id), Learners.With(id)),
        (ConfChangeType.RemoveNode, ulong id) => new(Voters.Without(id), Learners.Without(id)),
        _ => this,
    };

    public ConfState ToConfState() => new() { Voters = Voters.List, Learners = Learners.List };

    public override string ToString() => $"voters {Voters}, learners {Learners}";
}
