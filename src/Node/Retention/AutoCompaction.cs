using WebEtcd.Node.Options;
using WebEtcd.Node.Services;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Retention;

/// <summary>Automatic compaction. Every member keeps the schedule, so that a new leader continues it; only the leader compacts.</summary>
/// <param name="retention">Keeps history longer than the schedule; null if a retention is set.</param>
internal sealed partial class AutoCompaction(
    EtcdStateMachine stateMachine,
    Proposer proposer,
    LeaderCalls leader,
    MonotonicClock clock,
    CompactionSchedule schedule,
    ILogger<AutoCompaction> logger,
    HistoryRetention? retention = null) : BackgroundService
{
    /// <summary>A burst of writes can fill a quota below this size within a second.</summary>
    private const long SmallQuotaBytes = 512L << 20;

    /// <summary>A refused compaction costs a log entry and a warning, and its cause may last, as an alarm does.</summary>
    private const long RetryPauseMs = 60_000;

    private const long ManyNotesBytes = 4 << 20;

    private static readonly TimeSpan SizeCheckInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan FastSizeCheckInterval = TimeSpan.FromMilliseconds(100);

    private long _nextSampleMs;
    private long _retryAtMs;
    private long _seenRevision;
    private long _idleAtMs;

    /// <summary>Compacts if that is due.</summary>
    /// <param name="nowMs">The time of the monotonic clock.</param>
    public async Task CheckAsync(long nowMs, CancellationToken cancellation)
    {
        if (stateMachine.Follow.WriteError is not null)
        {
            // The cluster that this one copies decides what is compacted.
            return;
        }

        await (retention is null ? CompactOnScheduleAsync(nowMs, cancellation) : CompactByDefaultAsync(retention, nowMs, cancellation));
    }

    /// <summary>The time until the next check of the size. It is short only while keys are written, so an idle node stays asleep.</summary>
    public TimeSpan FindInterval(long nowMs)
    {
        long revision = stateMachine.Kv.CurrentRevision;
        if (revision != _seenRevision)
        {
            (_seenRevision, _idleAtMs) = (revision, nowMs + (long)SizeCheckInterval.TotalMilliseconds);
        }

        bool mayFillQuota = stateMachine.QuotaBytes is > 0 and < SmallQuotaBytes && retention is { HasLongHistory: true };

        // With a long note, a version takes six times the memory. A second of such writes could fill what is free when a compaction is due.
        bool mayFillMemory = IndexSize.NoteBytesOf(stateMachine) > ManyNotesBytes;
        return nowMs < _idleAtMs && (mayFillQuota || mayFillMemory) && leader.IsLeader ? FastSizeCheckInterval : SizeCheckInterval;
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (!schedule.IsEnabled)
        {
            return;
        }

        using var timer = new PeriodicTimer(retention is null ? schedule.Interval : SizeCheckInterval, clock.Time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            await CheckAsync(clock.NowMs, stoppingToken);
            if (retention is not null && FindInterval(clock.NowMs) is var interval && interval != timer.Period)
            {
                timer.Period = interval;
            }
        }
    }

    private async Task CompactOnScheduleAsync(long nowMs, CancellationToken cancellation)
    {
        if (schedule.FindDueRevision(stateMachine.Kv.CurrentRevision, nowMs) is not { } revision)
        {
            return;
        }

        // A client or another member may have compacted the store at this revision already.
        if (revision <= stateMachine.Kv.CompactedRevision
            || (leader.IsLeader && await TryCompactAsync(new DueCompaction(revision, "as set by --auto-compaction-retention"), cancellation)))
        {
            schedule.RecordCompaction(revision, Math.Max(nowMs, clock.NowMs));
        }
    }

    /// <summary>The schedule runs as if it compacted, so a large store is compacted at the same revisions and times as with a set hour.</summary>
    private async Task CompactByDefaultAsync(HistoryRetention longHistory, long nowMs, CancellationToken cancellation)
    {
        if (nowMs >= _nextSampleMs)
        {
            _nextSampleMs = nowMs + (long)schedule.Interval.TotalMilliseconds;
            if (schedule.FindDueRevision(stateMachine.Kv.CurrentRevision, nowMs) is { } revision)
            {
                schedule.RecordCompaction(revision, nowMs);
                longHistory.Release(revision);
            }
        }

        if (leader.IsLeader && nowMs >= _retryAtMs && longHistory.FindDue() is { } due && !await TryCompactAsync(due, cancellation))
        {
            _retryAtMs = nowMs + RetryPauseMs;
        }
    }

    private async Task<bool> TryCompactAsync(DueCompaction due, CancellationToken cancellation)
    {
        try
        {
            await proposer.ProposeAsNodeAsync<CompactionResponse>(
                new InternalRaftRequest { Compaction = new CompactionRequest { Revision = due.Revision } }, cancellation);
            Compacted(due.Revision, due.Reason);
            return true;
        }
        catch (EtcdException error)
        {
            NotCompacted(due.Revision, error.Message);
            return false;
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Compacted at revision {Revision}, {Reason}")]
    private partial void Compacted(long revision, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Could not compact at revision {Revision}; retrying: {Reason}")]
    private partial void NotCompacted(long revision, string reason);
}

/// <summary>
/// Decides at which revision to compact, by etcd's rules: periodic mode samples the revision ten times in the retention period and compacts once in it, revision mode
/// keeps a number of revisions. Not thread-safe.
/// </summary>
internal sealed class CompactionSchedule(CompactionOptions options)
{
    private const int SamplesInPeriod = 10;
    private const long RevisionOfNewStore = 1;
    private static readonly TimeSpan PauseLimit = TimeSpan.FromHours(1);
    private static readonly TimeSpan ShortestInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan RevisionInterval = TimeSpan.FromMinutes(5);

    private readonly Queue<(long AtMs, long Revision)> _samples = new();
    private long _targetRevision;
    private long _compactedRevision = RevisionOfNewStore;
    private long _nextCompactionMs;

    public bool IsEnabled => IsPeriodic ? options.RetentionPeriod > TimeSpan.Zero : options.RetentionRevisions > 0;

    /// <summary>How often to call <see cref="FindDueRevision"/>.</summary>
    public TimeSpan Interval => IsPeriodic ? TimeSpan.FromTicks(Math.Max(MinPause.Ticks / SamplesInPeriod, ShortestInterval.Ticks)) : RevisionInterval;

    private bool IsPeriodic => options.Mode == CompactionMode.Periodic;

    /// <summary>Minimum time between two compactions.</summary>
    private TimeSpan MinPause => options.RetentionPeriod < PauseLimit ? options.RetentionPeriod : PauseLimit;

    /// <summary>Returns the revision to compact at now; null if no compaction is due. Returns the same revision until <see cref="RecordCompaction"/> is called.</summary>
    public long? FindDueRevision(long currentRevision, long nowMs)
    {
        if (IsPeriodic)
        {
            AddSample(currentRevision, nowMs);
        }
        else
        {
            _targetRevision = currentRevision - options.RetentionRevisions;
        }

        return _targetRevision > _compactedRevision && nowMs >= _nextCompactionMs ? _targetRevision : null;
    }

    /// <summary>Records that the store is compacted at this revision.</summary>
    public void RecordCompaction(long revision, long nowMs)
    {
        _compactedRevision = Math.Max(_compactedRevision, revision);
        _nextCompactionMs = IsPeriodic ? nowMs + (long)MinPause.TotalMilliseconds : 0;
    }

    private void AddSample(long currentRevision, long nowMs)
    {
        _samples.Enqueue((nowMs, currentRevision));
        while (_samples.TryPeek(out (long AtMs, long Revision) oldest) && nowMs - oldest.AtMs >= (long)options.RetentionPeriod.TotalMilliseconds)
        {
            _targetRevision = oldest.Revision;
            _samples.Dequeue();
        }
    }
}
