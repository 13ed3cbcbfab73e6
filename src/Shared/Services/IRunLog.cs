using WebEtcd.Shared.Protos.Runs;

namespace WebEtcd.Shared.Services;

/// <summary>What a member knows about runs: those that have begun and not ended, and how much one transaction of a run may write.</summary>
public interface IRunLog
{
    RunLimits Limits { get; }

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

    /// <summary>The writes go to another cluster, which records neither marks nor unfinished runs.</summary>
    public bool IsOtherCluster { get; private init; }
}

/// <param name="User">The caller; empty while authentication is off.</param>
/// <param name="MemberId">The member that answers.</param>
public sealed record RunList(string User, ulong MemberId, IReadOnlyList<RunRecord> Runs);
