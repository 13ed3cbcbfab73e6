namespace WebEtcd.Shared.Observation;

/// <summary>
/// What the readers of an event need beyond its kind. They decide by these fields, never by the text. Contains no secrets or values.
/// </summary>
public sealed record EventDetail
{
    public MemberStep Step { get; init; }

    /// <summary>
    /// For <see cref="ClusterEventKind.JoinWaits"/>: the process that waits, which may have no ID yet.
    /// For <see cref="ClusterEventKind.BackupSaved"/>: the file, without its folder.
    /// </summary>
    public string Name { get; init; } = "";

    /// <summary>Why the leader takes a step, or lets a process wait. Pages show it, and count equal causes as repetitions.</summary>
    public string Cause { get; init; } = "";
}

/// <summary>The steps in a change of the members that have one kind of event, but that pages tell apart.</summary>
public enum MemberStep
{
    None,

    /// <summary>A <see cref="ClusterEventKind.MemberAdded"/> that adds a learner.</summary>
    Learner,

    /// <summary>A <see cref="ClusterEventKind.MemberAdded"/> that adds a voter, or promotes a learner.</summary>
    Voter,

    /// <summary>A <see cref="ClusterEventKind.JoinStep"/> in which a leader that is to leave hands leadership over.</summary>
    Handover,

    /// <summary>A <see cref="ClusterEventKind.JoinStep"/> that removes a member because its data is damaged.</summary>
    DamageRemoval,
}
