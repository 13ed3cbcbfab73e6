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
        "Another cluster has raised a CORRUPT alarm here to take over the writes. This alarm reports no damage.",
        "Move the clients to the new cluster, and stop this one. To go back, run webetcd take-over --unfence there. Do not disarm the alarm.");
}
