using WebEtcd.Shared.Findings;

namespace WebEtcd.Shared.Copies;

/// <summary>Why the copy of a member was not read.</summary>
public enum Absence
{
    /// <summary>No process of the member was seen.</summary>
    Silent,

    /// <summary>Its process waits, and says that it has no data.</summary>
    Empty,

    /// <summary>Its process waits, and may have data. Only its directory can show that.</summary>
    Waiting,

    /// <summary>It runs, but refuses the question, or answers only the other members.</summary>
    Unread,
}

/// <param name="Reason">What was seen, without a full stop.</param>
public sealed record AbsentMember(KnownMember Member, Absence Absence, string Reason)
{
    /// <summary>It is <see cref="Absence.Unread"/> because of its release.</summary>
    public bool IsTooOld { get; init; }
}

/// <summary>A folder to which an earlier plan has set data aside.</summary>
/// <param name="Member">The running member that has listed it; null for a folder on this machine.</param>
public sealed record KeptFolder(string Path, string? Member);

/// <summary>All that is known of a cluster's data.</summary>
/// <param name="Copies">Of members, directories and backups. Those of running members have their alarms.</param>
/// <param name="Absent">The members without a copy.</param>
public sealed record RecoveryFacts(IReadOnlyList<DataCopy> Copies, IReadOnlyList<AbsentMember> Absent)
{
    /// <summary>What else could not be read, and why.</summary>
    public IReadOnlyList<string> Problems { get; init; } = [];

    public IReadOnlyList<BackupFault> Faults { get; init; } = [];

    /// <summary>All that were seen, compared or not.</summary>
    public IReadOnlyList<KeptFolder> KeptFolders { get; init; } = [];

    public IEnumerable<KeptFolder> UncomparedFolders =>
        KeptFolders.Where(folder => Copies.All(copy => copy.KeptFolder != folder.Path)).DistinctBy(folder => folder.Path);

    /// <summary>For the text of a plan only. They may belong to another installation, so no step or decision may depend on them.</summary>
    public IReadOnlyList<UnreadMember> UnreadMembers => MemberSearch.FindUnread(this);

    /// <summary>The flags for the user and for TLS that the printed commands of etcdctl need.</summary>
    public IReadOnlyList<string> EtcdctlFlags { get; init; } = [];
}

/// <summary>The ways to go on with a copy, from the smallest to the largest.</summary>
public enum Remedy
{
    /// <summary>Its cluster serves.</summary>
    None,

    /// <summary>Only an old alarm stops the writes of its cluster.</summary>
    Disarm,

    /// <summary>Enough members have its history to form a quorum, once they run and reach each other.</summary>
    Resume,

    /// <summary>Its cluster has a leader, and replaces the members with other data.</summary>
    Replace,

    /// <summary>Its member goes on alone, and the others join it empty.</summary>
    Force,

    Restore,

    /// <summary>Its member was removed, and can only give a backup, which is then restored.</summary>
    Rescue,

    /// <summary>It is a restore whose cluster has never had a leader. The members that the restore has left out get the same state.</summary>
    FinishRestore,
}

/// <summary>The steps after which the cluster has the history of one copy.</summary>
public sealed record RecoveryOption(DataCopy Kept, Remedy Remedy, IReadOnlyList<RecoveryStep> Steps)
{
    /// <summary>Members of the kept history that may have newer data, and that no step concerns.</summary>
    public IReadOnlyList<KnownMember> Unasked { get; init; } = [];

    /// <summary>
    /// The forced start that follows the steps only if the recorded peer URLs cannot return, and the advertised ones work.
    /// Null if a quorum advertises its recorded URLs.
    /// </summary>
    public RecoveryOption? IfMoved { get; init; }

    /// <summary>For <see cref="Remedy.FinishRestore"/>, the forced start that replaces the steps if the backup is gone.</summary>
    public RecoveryOption? LastResort { get; init; }
}

/// <summary>A member that a data set records, and that was neither read nor asked.</summary>
public sealed record UnreadMember(ulong ClusterId, KnownMember Member);

public enum PlanKind
{
    /// <summary>
    /// No copy is chosen, because none with the cluster's state was read, one that can be read was not, or a disk or a quorum has yet to answer.
    /// </summary>
    FindOut,

    /// <summary>There is one option.</summary>
    Step,

    /// <summary>Each option may have writes that the others lack. Only a person can choose.</summary>
    Choice,
}

/// <param name="Comparison">The comparison of the copies; null if no copy was read.</param>
public sealed record RecoveryPlan(PlanKind Kind, RecoveryFacts Facts, CopyChoice? Comparison, IReadOnlyList<RecoveryOption> Options)
{
    /// <summary>The options hold only if these silent members are lost for good, since their data may be newer.</summary>
    public IReadOnlyList<AbsentMember> IfLost { get; init; } = [];

    /// <summary>The options hold only if these backups and places cannot be made usable, since they may have newer data.</summary>
    public IReadOnlyList<BackupFault> IfUnusable { get; init; } = [];

    /// <summary>The voters that name a leader which no quorum has confirmed.</summary>
    public IReadOnlyList<DataCopy> Unconfirmed { get; init; } = [];

    /// <summary>The members that a serving cluster has refused for the data of another cluster, and that were not read.</summary>
    public IReadOnlyList<AbsentMember> Refused { get; init; } = [];

    /// <summary>The members that the plan would keep, but whose disks lack a part of what was compared.</summary>
    public IReadOnlyList<DataCopy> AheadOfDisk { get; init; } = [];

    /// <summary>True if the plan stops no member, and chooses no data.</summary>
    public bool IsHarmless => Options is [{ Remedy: Remedy.None or Remedy.Disarm }];
}
