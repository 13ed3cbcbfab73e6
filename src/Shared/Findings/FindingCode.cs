namespace WebEtcd.Shared.Findings;

/// <summary>A kind of finding. <see cref="FindingCodes"/> lists all of them.</summary>
/// <param name="Name">Programs and alert routes match it, so a released name never changes.</param>
/// <param name="Meaning">One sentence for the list in docs/reference/findings.md.</param>
public sealed record FindingCode(string Name, FindingTopic Topic, FindingScope Scope, string Meaning)
{
    /// <summary>The checks, of <see cref="CheckNames"/>, that are bad while this finding is a warning or an error.</summary>
    public IReadOnlyList<string> Checks { get; init; } = [];

    /// <summary>The names of the codes that replace this one. While one of them is found, this finding is not over.</summary>
    public IReadOnlyList<string> HiddenBy { get; init; } = [];

    /// <summary>True if the finding can end while its cause lasts: after a time, or when a client or a source leaves. That is not called solved.</summary>
    public bool EndsWithoutProof { get; init; }

    /// <summary>True if only the leader can find it. A member that no longer leads cannot tell whether it is solved.</summary>
    public bool IsLeadersOnly { get; init; }

    public override string ToString() => Name;
}

/// <summary>What a finding is about. That decides its subject, and what a member must see before it may call the finding over.</summary>
public enum FindingScope
{
    /// <summary>The member that makes the finding. <see cref="ClusterFindings.Of"/> enters its name as the subject.</summary>
    ThisMember,

    /// <summary>The member that <see cref="Finding.Subject"/> names. It must report again, or have been removed.</summary>
    Member,

    /// <summary>The cluster, without a subject. It must have a leader and a quorum.</summary>
    Cluster,

    /// <summary>A difference between the members, without a subject. All of them must report.</summary>
    AllMembers,
}

/// <summary>The identity of a finding. Its title, cause and level may change while it lasts.</summary>
public readonly record struct FindingKey(FindingCode Code, string Subject)
{
    public override string ToString() => Subject.Length == 0 ? Code.Name : $"{Code.Name} {Subject}";
}
