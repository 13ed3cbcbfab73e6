using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Membership;

namespace WebEtcd.Node.Memory;

/// <summary>
/// Compares the memory of keys, versions and leases with the part of the heap that they may take. Any voter must be able to load this
/// member's store, so the smallest heap counts, also while its member is down.
/// </summary>
/// <param name="findHeaps">The heaps of this member and of the other voters.</param>
internal sealed partial class IndexMemory(
    EtcdStateMachine stateMachine, Func<IEnumerable<MemberHeap>> findHeaps, ILogger<IndexMemory> logger) : IFindingSource
{
    public const int WarningPercent = 80;
    private const int CompactionPercent = 75;

    /// <summary>A write is in memory several times: as it arrived, parsed, in the log, in the store, and for watchers.</summary>
    private const int CopiesOfWrite = 5;

    private volatile MemberHeap? _recentSmallest;
    private bool _isWarningLogged;
    private bool _isFullLogged;

    /// <summary>Returns a sentence that names the client with most leases, or null.</summary>
    public Func<string?> NameLeaseHolder { get; init; } = static () => null;

    /// <summary>True if a voter has no memory for further keys, versions or leases.</summary>
    public bool IsFull
    {
        get
        {
            long limitBytes = RecentSmallest.IndexLimitBytes;
            return IndexSize.BytesOf(stateMachine) >= limitBytes && IndexSize.ChargedBytesOf(stateMachine, limitBytes) >= limitBytes;
        }
    }

    /// <summary>The refusal of a write while <see cref="IsFull"/>.</summary>
    public EtcdError NoSpace
    {
        get
        {
            IndexAdvice advice = AlarmAdvice;
            return EtcdErrors.NoSpace with { Detail = $"{CauseOf(RecentSmallest, advice)} {advice.AlarmRemedy}" };
        }
    }

    /// <summary>True if the index nears the limit of a member, and the history takes more of it than is free.</summary>
    public bool IsHistoryTooLarge
    {
        get
        {
            long limitBytes = FindSmallest().IndexLimitBytes;
            long usedBytes = IndexSize.IndexedBytesOf(stateMachine);
            return usedBytes * 100 / limitBytes >= CompactionPercent
                && IndexSize.HistoryBytesOf(stateMachine) > Math.Max(limitBytes - usedBytes, limitBytes / 32);
        }
    }

    /// <summary>The memory that all voters have for the events of one revision.</summary>
    public long MaxRevisionBytes => Ceilings.RevisionOf(RecentSmallest.Bytes, IndexSize.BytesOf(stateMachine));

    /// <summary>Whether all voters have the memory for a write of this size. Only a raised --max-request-bytes allows one that fails.</summary>
    public bool CanWrite(long bytes) => bytes <= Ceilings.Step.LeastBytes || bytes <= MaxWriteBytes;

    /// <summary>The refusal of a write that fails <see cref="CanWrite"/>.</summary>
    public EtcdError WriteTooLarge => new(
        StatusCode.ResourceExhausted,
        $"etcdserver: the write has more than {MaxWriteBytes >> 20} MiB, "
        + $"the most that the free memory of {RecentSmallest.Name} allows; nothing was written: write less at once, or raise its memory limit");

    private long MaxWriteBytes => Math.Max(Ceilings.Step.LeastBytes, MaxRevisionBytes / CopiesOfWrite);

    private IndexAdvice AlarmAdvice => PercentOf(RecentSmallest.IndexLimitBytes) < 100 ? IndexAdvice.Obsolete : IndexAdvice.For(stateMachine);

    /// <summary>For checks of each request, which must not look up the other members. <see cref="Observe"/> renews it.</summary>
    private MemberHeap RecentSmallest => _recentSmallest ?? FindSmallest();

    /// <summary>
    /// The most changes of one revision that a member reads for its watchers. That is half more than <see cref="CanApply"/> allows,
    /// because a deletion has taken a part of the free memory by then.
    /// </summary>
    public static long MaxWatchedChanges(EtcdStateMachine machine, long heapBytes) =>
        Ceilings.RevisionOf(heapBytes, IndexSize.BytesOf(machine)) / 2 * 3 / IndexSize.DeletionBytes;

    /// <summary>Logs a growing index, and returns whether the alarm is due. Called every second, by one thread.</summary>
    /// <param name="isLearner">The cluster does not need a learner, so a learner must not stop its writes.</param>
    public bool Observe(bool isLearner)
    {
        MemberHeap smallest = FindSmallest();
        long limitBytes = smallest.IndexLimitBytes;
        stateMachine.IndexLimitBytes = limitBytes;
        long percent = PercentOf(limitBytes);
        bool isFull = IsFull && !isLearner;
        if (isFull && !_isFullLogged)
        {
            IndexAdvice advice = AlarmAdvice;
            LogFull(limitBytes >> 20, smallest.Name, $"{advice.Cause} {advice.AlarmRemedy}");
        }
        else if (percent >= WarningPercent && !_isWarningLogged)
        {
            var advice = IndexAdvice.For(stateMachine);
            LogNearlyFull(percent, limitBytes >> 20, smallest.Name, $"{advice.Cause} {advice.Remedy}");
        }

        _isFullLogged = isFull;
        _isWarningLogged = percent >= (_isWarningLogged ? CompactionPercent : WarningPercent);
        return isFull;
    }

    /// <summary>Whether all voters have the memory to apply deletions in one entry. Without it, they would stop at this entry.</summary>
    public bool CanApply(IEnumerable<DeleteRangeRequest> ranges, out long maxKeys)
    {
        maxKeys = MaxRevisionBytes / IndexSize.DeletionBytes;
        return stateMachine.Kv.KeyCount <= maxKeys || ranges.Sum(range => IndexSize.CountKeys(stateMachine, range)) <= maxKeys;
    }

    public IEnumerable<Finding> FindProblems()
    {
        long limitBytes = FindSmallest().IndexLimitBytes;
        long percent = PercentOf(limitBytes);
        if (percent is >= WarningPercent and < 100)
        {
            var advice = IndexAdvice.For(stateMachine);
            yield return new Finding(
                FindingLevel.Warning,
                FindingCodes.KeyMemoryNearlyFull,
                "The memory for keys is nearly full",
                $"{ShareOf(percent, limitBytes)} {advice.Cause} At 100 %, writes are refused.",
                advice.Remedy)
            {
                Names = advice == IndexAdvice.Leases ? NameLeaseHolder() : null,
            };
        }
    }

    public Finding Explain(Finding finding)
    {
        if (finding.Code != FindingCodes.NoSpace || finding.Shortage == SpaceShortage.Addresses)
        {
            return finding;
        }

        MemberHeap smallest = FindSmallest();
        long percent = PercentOf(smallest.IndexLimitBytes);
        bool isFull = IsFull;
        if (!isFull && (percent < WarningPercent || finding.Shortage != SpaceShortage.NoneSeen))
        {
            return finding;
        }

        IndexAdvice advice = isFull ? AlarmAdvice : IndexAdvice.For(stateMachine);
        Finding explained = finding with
        {
            Title = SpaceAdvice.NoSpaceTitle,
            Cause = isFull ? CauseOf(smallest, advice) : $"The memory is nearly full. {ShareOf(percent, smallest.IndexLimitBytes)} {advice.Cause}",
            NextStep = advice.AlarmRemedy,
        };

        // The busiest clients and folders are measured by their writes of keys, which say nothing about leases.
        return advice == IndexAdvice.Leases ? explained with { Blames = Blame.None, Names = NameLeaseHolder() } : explained;
    }

    private static string ShareOf(long percent, long limitBytes) =>
        $"Keys, versions and leases take {percent} % of the {limitBytes >> 20} MiB that a member has for them.";

    private static string CauseOf(MemberHeap smallest, IndexAdvice advice) =>
        $"The memory is full: keys, versions and leases take all {smallest.IndexLimitBytes >> 20} MiB that {smallest.Name} has for them. "
        + $"{advice.Cause} Reads and deletes still work.";

    /// <summary>How full the memory is without obsolete records. They cause no warning, because the member purges them itself.</summary>
    private long PercentOf(long limitBytes)
    {
        // The charged size takes the lock of the store, which a snapshot may hold while it reads the disk. It is never larger, so it
        // matters only near the limit.
        long percent = IndexSize.IndexedBytesOf(stateMachine) * 100 / limitBytes;
        return percent < CompactionPercent ? percent : IndexSize.ChargedIndexBytesOf(stateMachine, limitBytes) * 100 / limitBytes;
    }

    private MemberHeap FindSmallest() => _recentSmallest = findHeaps().Where(heap => heap.Bytes > 0).MinBy(heap => heap.Bytes)!;

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Keys, versions and leases take {Percent} % of their {LimitMiB} MiB of memory on {Member}; at 100 %, writes are refused. {Remedy}")]
    private partial void LogNearlyFull(long percent, long limitMiB, string member, string remedy);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "Keys, versions and leases fill their {LimitMiB} MiB of memory on {Member}: writes are refused with a NOSPACE alarm. {Remedy}")]
    private partial void LogFull(long limitMiB, string member, string remedy);
}

/// <summary>The heap limit of a member.</summary>
/// <param name="Name">The member, as a sentence names it.</param>
/// <param name="Bytes">0 if unknown.</param>
internal sealed record MemberHeap(string Name, long Bytes)
{
    public long IndexLimitBytes { get; } = Ceilings.KeysOf(Bytes);

    /// <summary>
    /// The member table outlives restarts. The view of a member that answers goes first, because the table has no limit, or an
    /// outdated one, until that member has announced itself.
    /// </summary>
    public static MemberHeap Of(MemberRecord member, MemberView? view)
    {
        bool isViewBetter = view is { HeapLimitBytes: > 0 } && (view.Reachable || member.HeapLimitBytes == 0);
        string name = member.NameOrId();
        return new MemberHeap($"member {name}", isViewBetter ? view!.HeapLimitBytes : member.HeapLimitBytes);
    }
}
