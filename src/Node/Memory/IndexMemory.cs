using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Memory;

/// <summary>
/// Compares the memory of keys, versions and leases with the part of the heap that they may take. All members have about the same
/// index, so findings and early compactions go by the smallest heap. Only its own heap makes a member raise the alarm.
/// </summary>
/// <param name="findOtherHeaps">The heap limits of the other voters; 0 for an unknown one.</param>
internal sealed partial class IndexMemory(
    EtcdStateMachine stateMachine, long heapBytes, Func<IEnumerable<long>> findOtherHeaps, ILogger<IndexMemory> logger) : IFindingSource
{
    private const int CompactionPercent = 75;
    private const int WarningPercent = 80;
    private const string Remedy = "Delete keys you do not need and compact, or restart the members with a larger memory limit.";

    private readonly long _limitBytes = MemoryBudget.IndexLimitOf(heapBytes);
    private long _recentSmallestLimit;
    private bool _isWarningLogged;
    private bool _isFullLogged;

    /// <summary>True if this member has no memory for further keys, versions or leases.</summary>
    public bool IsFull => IndexSize.BytesOf(stateMachine) >= _limitBytes && ChargedBytes >= _limitBytes;

    /// <summary>True if this member or another voter has no memory left. A voter that is short of memory purges its obsolete records.</summary>
    public bool IsAnyVoterFull => IndexSize.BytesOf(stateMachine) >= RecentSmallestLimit
        && (IsFull || ChargedBytes - IndexSize.ObsoleteBytesOf(stateMachine) >= RecentSmallestLimit);

    /// <summary>True if the index nears the limit of a member, and the history takes more of it than is free.</summary>
    public bool IsHistoryTooLarge
    {
        get
        {
            long limitBytes = FindSmallestLimit();
            long usedBytes = IndexSize.BytesOf(stateMachine);
            return usedBytes * 100 / limitBytes >= CompactionPercent
                && IndexSize.HistoryBytesOf(stateMachine) > Math.Max(limitBytes - usedBytes, limitBytes / 32);
        }
    }

    /// <summary>
    /// What counts against the limit. The keys of a deletion at the compacted revision do not: they stay until a compaction after the
    /// next write, which the alarm would refuse.
    /// </summary>
    private long ChargedBytes => IndexSize.BytesOf(stateMachine) - Math.Min(IndexSize.KeptDeletionBytesOf(stateMachine), _limitBytes / 4);

    /// <summary>For checks of each request, which must not look up the other members. <see cref="Observe"/> renews it.</summary>
    private long RecentSmallestLimit => Volatile.Read(ref _recentSmallestLimit) is > 0 and long bytes ? bytes : FindSmallestLimit();

    /// <summary>Logs a growing index, and returns whether the alarm is due. Called every second, by one thread.</summary>
    /// <param name="isLearner">The cluster does not need a learner, so a learner must not stop its writes.</param>
    public bool Observe(bool isLearner)
    {
        FindSmallestLimit();

        // ChargedBytes takes the lock of the store. It is never larger, so it matters only near the limit.
        long allBytes = IndexSize.BytesOf(stateMachine);
        bool isShort = allBytes * 100 / _limitBytes >= CompactionPercent;
        long usedBytes = isShort ? ChargedBytes : allBytes;
        long percent = usedBytes * 100 / _limitBytes;
        bool isFull = usedBytes >= _limitBytes && !isLearner;
        if (isFull && !_isFullLogged)
        {
            LogFull(_limitBytes >> 20, Remedy);
        }
        else if (percent >= WarningPercent && !_isWarningLogged)
        {
            LogNearlyFull(percent, _limitBytes >> 20, Remedy);
        }

        _isFullLogged = isFull;
        _isWarningLogged = percent >= (_isWarningLogged ? CompactionPercent : WarningPercent);
        stateMachine.Kv.IsShortOfMemory = isShort;
        return isFull;
    }

    /// <summary>Whether all voters have the memory to apply the deletion of a range. Without it, they would stop at this entry.</summary>
    public bool CanApply(DeleteRangeRequest range, out long maxKeys)
    {
        long limitBytes = RecentSmallestLimit;
        maxKeys = Math.Max((limitBytes / 4 * 5) - IndexSize.BytesOf(stateMachine), limitBytes / 8) / IndexSize.DeletionBytes;
        return stateMachine.Kv.KeyCount <= maxKeys || IndexSize.CountKeys(stateMachine, range) <= maxKeys;
    }

    public IEnumerable<Finding> FindProblems()
    {
        long limitBytes = FindSmallestLimit();
        long percent = ChargedBytes * 100 / limitBytes;
        if (percent is >= WarningPercent and < 100)
        {
            yield return new Finding(
                FindingLevel.Warning,
                FindingTopic.Storage,
                "The memory for keys is nearly full",
                $"Keys, versions and leases take {percent} % of the {limitBytes >> 20} MiB that a member has for them. "
                    + "At 100 %, writes are refused.",
                Remedy);
        }
    }

    public Finding Explain(Finding finding)
    {
        if (finding.Title != ClusterFindings.NoSpaceTitle)
        {
            return finding;
        }

        long limitBytes = FindSmallestLimit();
        return ChargedBytes < limitBytes ? finding : finding with
        {
            Cause = $"The memory is full: keys, versions and leases take all {limitBytes >> 20} MiB that a member has for them. "
                + "Reads and deletes still work.",
            NextStep = $"{Remedy} Wait until the compaction has ended, or the alarm returns. Then run etcdctl alarm disarm.",
        };
    }

    private long FindSmallestLimit()
    {
        long limitBytes = MemoryBudget.IndexLimitOf(findOtherHeaps().Where(bytes => bytes > 0).Append(heapBytes).Min());
        Volatile.Write(ref _recentSmallestLimit, limitBytes);
        return limitBytes;
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Keys, versions and leases take {Percent} % of their {LimitMiB} MiB of memory; at 100 %, writes are refused. {Remedy}")]
    private partial void LogNearlyFull(long percent, long limitMiB, string remedy);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "Keys, versions and leases fill their {LimitMiB} MiB of memory: writes are refused with a NOSPACE alarm. "
            + "{Remedy} When the compaction has ended, run etcdctl alarm disarm")]
    private partial void LogFull(long limitMiB, string remedy);
}
