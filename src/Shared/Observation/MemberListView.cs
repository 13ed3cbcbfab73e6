namespace WebEtcd.Shared.Observation;

/// <summary>The list of members as one member has it, and the log indexes at which it is known to have had this list.</summary>
public sealed record MemberListView
{
    /// <summary>A hash of the ids of the members, and of which ones are learners.</summary>
    [FieldNumber(1)]
    public ulong Fingerprint { get; init; }

    [FieldNumber(2)]
    public int Count { get; init; }

    [FieldNumber(3)]
    public ulong FromIndex { get; init; }

    [FieldNumber(4)]
    public ulong ToIndex { get; init; }

    /// <summary>The member's --max-learners.</summary>
    [FieldNumber(5)]
    public int MaxLearners { get; init; }
}
