namespace WebEtcd.Shared.Findings;

/// <summary>The CORRUPT alarm with which a takeover stops the writes of the old cluster.</summary>
public static class Fence
{
    /// <summary>The member ID of that alarm. No member has it, so an alarm that reports real damage stays separate.</summary>
    public const ulong MemberId = 0x666F6C6C6F77; // "follow"

    /// <summary>Replaces the finding for damage, whose advice to disarm would let both clusters accept writes.</summary>
    public static Finding Finding { get; } = new(
        FindingLevel.Error,
        FindingCodes.Fenced,
        "Fenced by a takeover: writes are refused",
        "Another cluster has raised a CORRUPT alarm on this one in order to take over its writes. "
            + "The alarm does not mean that data is damaged.",
        "Point the clients to the new cluster, and stop this one. To roll back, run webetcd take-over --unfence against the new cluster. "
            + "Do not disarm the alarm.");
}
