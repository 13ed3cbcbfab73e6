namespace WebEtcd.Shared.Findings;

/// <summary>The steps that end a NOSPACE alarm. Errors, findings and log messages all take them from here.</summary>
public static class SpaceAdvice
{
    public const string NoSpaceTitle = "No space: writes are refused";

    public const string FreeSpace = "Delete keys you do not need, compact and defragment";

    public const string Disarm = "Then run etcdctl alarm disarm.";

    /// <summary>The whole advice, if it is not known whether the quota, the disk or the memory is full.</summary>
    public const string NoSpace =
        $"{FreeSpace}. Or restart the members with a larger --quota-backend-bytes, or with more disk or memory if their log says that it was full. {Disarm}";
}
