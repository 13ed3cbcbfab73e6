using WebEtcd.Shared.Findings;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Memory;

/// <summary>Names the largest part of the index, and says how to free its memory.</summary>
internal sealed record IndexAdvice(string Cause, string Remedy)
{
    private const string LargerLimit = "restart the members with a larger memory limit";

    public static IndexAdvice Keys { get; } = new("Current keys take the largest part.", $"{SpaceAdvice.DeleteKeys}, or {LargerLimit}.");

    public static IndexAdvice History { get; } = new(
        "Old versions and deleted keys take the largest part.",
        $"Compact the history and defragment, or {LargerLimit}.");

    public static IndexAdvice Leases { get; } = new(
        "Leases take the largest part.",
        $"Fix the client that grants so many leases, and revoke them or let them expire. If you need them all, {LargerLimit}.");

    public static IndexAdvice Obsolete { get; } = new(
        "Compacted records that are still on disk take a part of it.",
        $"Defragment the members, which needs free disk space, or {LargerLimit}.");

    public string AlarmRemedy => $"{Remedy} {SpaceAdvice.Disarm}";

    /// <summary>Takes no lock, so any thread may ask for each refused write.</summary>
    public static IndexAdvice For(EtcdStateMachine stateMachine)
    {
        (long keyBytes, long leaseBytes) = IndexSize.CurrentBytesOf(stateMachine);
        long historyBytes = IndexSize.IndexedBytesOf(stateMachine) - keyBytes - leaseBytes;
        if (historyBytes > Math.Max(keyBytes, leaseBytes))
        {
            return History;
        }

        return leaseBytes > keyBytes ? Leases : Keys;
    }
}
