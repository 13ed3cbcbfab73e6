using WebEtcd.Shared.Protos.Limits;
using WebEtcd.Shared.Protos.Runs;

namespace WebEtcd.Shared.Services;

/// <summary>What a member knows about runs: those that have begun and not ended, and how much one transaction of a run may write.</summary>
public interface IRunLog
{
    /// <summary>The limits at this moment.</summary>
    RunLimits Limits { get; }

    /// <summary>
    /// Asks whether the rates of folders have room for a step that puts these keys.
    /// Returns zero if the step is to be sent now, and otherwise the time after which to ask again.
    /// </summary>
    /// <param name="isOverdue">The step has waited so long that it no longer gives way to the programs of the folders.</param>
    TimeSpan AdmitStep(IEnumerable<byte[]> puts, bool isOverdue);

    /// <summary>Lists the runs of the caller, oldest first; for root, those of all users.</summary>
    /// <exception cref="Errors.EtcdException">The caller is not a valid user.</exception>
    ValueTask<RunList> ListAsync(CallContext context);
}

/// <param name="RequestBytes">The largest transaction.</param>
/// <param name="RequestKeys">The most keys of one transaction.</param>
public sealed record RunLimits(long RequestBytes, int RequestKeys)
{
    /// <summary>Another cluster has limits of its own. A key takes one of the 128 operations that etcd allows, and up to four more inside it.</summary>
    public static readonly RunLimits OtherCluster = new(512 * 1024, 32) { IsOtherCluster = true };

    /// <summary>The largest name and value of one key together. It is not known for another cluster.</summary>
    public long WrittenBytes { get; init; } = long.MaxValue;

    /// <summary>The writes go to another cluster, which records neither marks nor unfinished runs.</summary>
    public bool IsOtherCluster { get; private init; }

    /// <summary>Returns the folders around a key whose writes a second are limited, and not only reported.</summary>
    public Func<byte[], IReadOnlyList<LimitRow>> RatesOf { get; init; } = static _ => [];

    /// <summary>Returns the folders around a key whose size is limited, and not only reported, with the bytes that they have.</summary>
    public Func<byte[], IReadOnlyList<(LimitRow Limit, long LiveBytes)>> SizesOf { get; init; } = static _ => [];

    /// <summary>What a key adds to the size of a folder beyond its name and its value.</summary>
    public int KeyOverheadBytes { get; init; }

    /// <summary>Returns the size of a key's current value, which watchers get as the previous one.</summary>
    public Func<byte[], int> ValueBytesOf { get; init; } = static _ => 0;
}

/// <param name="User">The caller; empty while authentication is off.</param>
/// <param name="MemberId">The member that answers.</param>
public sealed record RunList(string User, ulong MemberId, IReadOnlyList<RunRecord> Runs)
{
    /// <summary>The runs that the caller may not see. They are never shown, but an undo must not write beside them either.</summary>
    public IReadOnlyList<RunRecord> Hidden { get; init; } = [];
}
