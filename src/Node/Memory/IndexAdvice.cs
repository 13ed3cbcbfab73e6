using WebEtcd.StateMachine;

namespace WebEtcd.Node.Memory;

/// <summary>Names the largest part of the index, and says how to free its memory.</summary>
/// <param name="LastSteps">The steps after the remedy that end the NOSPACE alarm.</param>
internal sealed record IndexAdvice(string Cause, string Remedy, string LastSteps)
{
    private const string LargerLimit = "restart the members with a larger memory limit";
    private const string Disarm = "Then run etcdctl alarm disarm.";
    private const string DisarmAfterCompaction = $"Wait until the compaction has ended, or the alarm returns. {Disarm}";

    public static IndexAdvice Keys { get; } = new(
        "Current keys take the largest part.",
        $"Delete keys you do not need and compact, or {LargerLimit}.",
        DisarmAfterCompaction);

    public static IndexAdvice History { get; } = new(
        "Old versions and deleted keys take the largest part.",
        $"Compact the history, or {LargerLimit}.",
        DisarmAfterCompaction);

    public static IndexAdvice Leases { get; } = new(
        "Leases take the largest part.",
        $"Fix the client that grants so many leases, and revoke them or let them expire. If you need them all, {LargerLimit}.",
        Disarm);

    public string AlarmRemedy => $"{Remedy} {LastSteps}";

    /// <summary>Takes no lock, so any thread may ask for each refused write.</summary>
    public static IndexAdvice For(EtcdStateMachine stateMachine)
    {
        (long keyBytes, long leaseBytes) = IndexSize.CurrentBytesOf(stateMachine);
        long historyBytes = IndexSize.BytesOf(stateMachine) - keyBytes - leaseBytes;
        if (historyBytes > Math.Max(keyBytes, leaseBytes))
        {
            return History;
        }

        return leaseBytes > keyBytes ? Leases : Keys;
    }
}
