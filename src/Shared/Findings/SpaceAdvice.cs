namespace WebEtcd.Shared.Findings;

/// <summary>The steps that end a NOSPACE alarm. Errors, findings and log messages all take them from here.</summary>
public static class SpaceAdvice
{
    public const string NoSpaceTitle = "No space: writes are refused";

    /// <summary>Old versions take most of a typical store, and a deletion cannot be undone after the compaction.</summary>
    public const string FreeSpace = "Compact and defragment, which frees old versions. If that is not enough, delete keys you do not need and repeat";

    public const string DeleteKeys = "Delete keys you do not need, compact and defragment";

    public const string EndAlarm = "end the alarm on the Storage page, or with etcdctl alarm disarm";

    public const string Disarm = "Then run etcdctl alarm disarm.";

    /// <summary>The whole advice, if it is not known whether the quota, the disk or the memory is full.</summary>
    public const string NoSpace =
        $"{FreeSpace}. Or restart the members with a larger --quota-backend-bytes, or with more disk or memory if their log says that it was full. {Disarm}";

    /// <summary>Returns an advice as the Storage page words it, which has a button for the alarm.</summary>
    public static string BesideButton(string advice) =>
        advice.Replace(EndAlarm, "end the alarm", StringComparison.Ordinal).Replace(Disarm, "Then end the alarm.", StringComparison.Ordinal);
}
