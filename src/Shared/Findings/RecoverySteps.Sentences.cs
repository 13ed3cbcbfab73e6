namespace WebEtcd.Shared.Findings;

/// <summary>
/// The sentences with which other messages advise giving up data. Each says to compare or to save the data first, and then only moves it.
/// </summary>
public static partial class RecoverySteps
{
    /// <summary>The command that chooses between copies. No other text does, because only doctor reads all of them.</summary>
    public const string Doctor = "'webetcd doctor --compare'";

    /// <summary>For a member that has seen that copies of the data may differ.</summary>
    public const string AskDoctor =
        $"Do not delete any data or remove any member yet. Run {Doctor}, which compares all data sets and prints a recovery plan.";

    /// <summary>Precedes steps that change the members.</summary>
    public const string NeedsQuorum =
        $"These steps need a quorum. Without one, keep all data and run {Doctor}, which prints a recovery plan.";

    /// <summary>For a member that is not in one cluster with the others. doctor cannot find them from there.</summary>
    public const string CompareWithOthers = "The other members may have the data that you need. "
        + $"First run {Doctor} with the client URLs of all members in --endpoints, and follow the plan if it prints steps.";

    /// <summary>For a member of a cluster that doctor cannot compare, such as etcd.</summary>
    public const string CompareBackups = "Do not delete any data, because the member that differs may have the right data. "
        + "Save a backup from each member with 'etcdctl snapshot save', and compare their keys before you replace a member.";

    /// <summary>For a member with damaged data, as the end of a sentence.</summary>
    public const string MendDamage = "follow 'Data is damaged' in docs/troubleshooting.md";

    /// <summary>For a disk that fails, as the end of a sentence.</summary>
    public const string ReplaceDisk =
        "copy what can be read of the data directory to another disk before you replace this one, because it may have the only copy";

    /// <summary>For files that were taken from a running member, without the last full stop.</summary>
    public const string PutFilesBack = "If the files were moved, put them back. Files that were moved to another file system lack the "
        + $"later writes, so before the next start, run {Doctor} with --data-dir, the other members and the backups";

    /// <summary>How to empty a data directory and keep its data, as a part of a sentence.</summary>
    public static string MoveData(string dataDirectory = "its data directory") =>
        $"move the 'member' folder out of {dataDirectory} (and the files out of its --wal-dir, if it has one)";

    /// <summary>For a cluster that cannot become a standby with its present data.</summary>
    /// <param name="start">How its members must start afterwards, as the end of a sentence.</param>
    public static string StartStandbyAgain(bool hasKeys, string start)
    {
        string again = $"stop each member, {MoveData()}, and {start}.";
        return hasKeys
            ? "First check that --follow is set on the standby, and not on the cluster that has the data. "
                + "If this cluster has the data, remove --follow from its members, and restart them. "
                + $"If it is the standby, save a backup with 'etcdctl snapshot save'. Then {again}"
            : $"To make this cluster a standby, {again}";
    }
}
