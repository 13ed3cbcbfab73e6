using System.Security.Cryptography;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Options;
using WebEtcd.Node.Services;
using WebEtcd.Node.StateWorkers;
using WebEtcd.Raft;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Node.Background;

/// <summary>
/// Saves all changes between the full backups (decision 23). The leader always writes. Another member writes only while its place falls
/// behind, so a shared place gets each change once, and a place of its own is complete too. Nothing is queued: a piece is read from the
/// history when it is sent. One task owns the fields; any thread may read <see cref="State"/>.
/// </summary>
internal sealed partial class ContinuousBackup(
    BackupOptions options,
    ChainStore store,
    PieceWriter writer,
    ScheduledBackups fullBackups,
    EtcdStateMachine machine,
    ConsensusState consensus,
    ReadIndexCoordinator reads,
    CompactionWorker compaction,
    ResponseHeaders self,
    IEventSink events,
    MonotonicClock clock,
    ILogger<ContinuousBackup> logger) : BackgroundService
{
    /// <summary>With steps once a second, a piece is saved every two seconds.</summary>
    private const long PieceIntervalMs = 1500;

    /// <summary>After a larger piece, the next one follows with the next step, while its values are still in memory.</summary>
    private const long LargePieceBytes = 2 << 20;

    /// <summary>A member that does not lead begins to write if its place lacks changes for this long.</summary>
    private const long TakeOverDelayMs = 6000;

    private const long ListIntervalMs = 60_000;

    /// <summary>After this time without a listing, a member no longer knows that another one saves the changes.</summary>
    private const long MaxListingAgeMs = ListIntervalMs + 15_000;

    private const long MaxRetryDelayMs = 8000;
    private const long MinBackupDelayMs = 10_000;
    private const long MaxBackupDelayMs = 600_000;
    private static readonly TimeSpan StepInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(2);

    private readonly ChangeJournal _journal = machine.Journal!;
    private readonly HistoryTail _history = new(machine.Kv);
    private readonly HashSet<ulong> _foreignChains = [];
    private ulong? _chain;
    private ulong _term;
    private ulong _leader;
    private ulong _listedIndex;
    private bool _needsPiece;
    private SavedBackup? _handledBackup;
    private long _keyChangedAtMs = long.MinValue;

    /// <summary>A state that the place lacked, and when that was seen.</summary>
    private (ulong Index, long Revision, long AtMs)? _awaited;

    // By the monotonic clock.
    private long _nextListMs = long.MinValue;
    private long _nextPieceMs = long.MinValue;
    private long _nextBackupMs = long.MinValue;
    private long _backupDelayMs = MinBackupDelayMs;
    private long _retryAtMs = long.MinValue;
    private long _retryDelayMs;

    private volatile bool _isWriter;
    private volatile Listing? _listing;
    private volatile BackupPosition? _position;
    private volatile BackupPosition? _periodStart;

    /// <summary>The last state that can be restored. It stays behind the position until a full backup follows a gap.</summary>
    private volatile BackupPosition? _restorable;

    private volatile BackupGap? _gap;
    private volatile Failure? _failure;
    private long _gapCount;
    private long _completeAtMs = clock.Time.GetUtcNow().ToUnixTimeMilliseconds();

    public ContinuousBackupState State
    {
        get
        {
            BackupPosition? saved = _restorable;
            Failure? failure = _failure;
            Listing? listing = _listing;
            bool isStandby = !_isWriter && saved is not null && failure is null && consensus.Role != RaftRole.Leader
                && clock.NowMs - listing?.AtMs < MaxListingAgeMs;
            (long revisions, long timeMs) = isStandby ? (listing!.UnsavedRevisions, listing.UnsavedMs) : UnsavedAfter(saved);
            return new ContinuousBackupState(store.Place.Address, isStandby)
            {
                CoveredFrom = _periodStart?.Time,
                Writer = isStandby ? listing!.Writer : null,
                UnsavedRevisions = revisions,
                UnsavedTime = TimeSpan.FromMilliseconds(timeMs),
                Shortage = writer.Space?.FindShortage(clock.NowMs),
                AwaitsFullBackup = !HasBase,
                Problem = failure?.Reason,
                ProblemTime = TimeSpan.FromMilliseconds(failure is null ? 0 : clock.NowMs - failure.SinceMs),
                Gaps = Volatile.Read(ref _gapCount),
                LastGap = _gap is { } gap ? (gap.From.Time, gap.To.Time) : null,
            };
        }
    }

    /// <summary>
    /// Whether a compaction should wait for the backup. It does not while the place fails, since the space of the store is more urgent,
    /// nor once an earlier compaction has deleted unsaved revisions: a place that hangs delays only one compaction.
    /// </summary>
    internal bool DelaysCompaction =>
        _failure is null && IsCompactionWaiting && _position is { } saved && _history.Reaches(saved.Revision);

    private long WallMs => clock.Time.GetUtcNow().ToUnixTimeMilliseconds();

    private bool HasBase => _restorable is { } restorable && restorable.Index >= _position?.Index;

    private bool IsCompactionWaiting => _position?.Revision < machine.Kv.CompactedRevision;

    /// <summary>Does what is due. A failure is reported, and never stops the node.</summary>
    /// <param name="hurries">Lists the place and saves the changes, whether that is due or not.</param>
    internal async Task StepAsync(bool hurries, CancellationToken cancellation)
    {
        if (clock.NowMs < _retryAtMs && !hurries)
        {
            return;
        }

        try
        {
            await ListIfDueAsync(hurries, cancellation);
            await SaveIfDueAsync(hurries, cancellation);
            await AddBaseAsync(cancellation);
            _retryDelayMs = 0;
            if (_failure is not null)
            {
                _failure = null;
                Recovered();
            }
        }
        catch (Exception error) when (error is not OperationCanceledException || !cancellation.IsCancellationRequested)
        {
            Fail(BackupPlanner.ReasonOf(error));
        }
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        compaction.IsAwaitingBackup = () => DelaysCompaction;
        using var timer = new PeriodicTimer(StepInterval, clock.Time);
        try
        {
            do
            {
                await StepAsync(hurries: false, stoppingToken);
            }
            while (await timer.WaitForNextTickAsync(stoppingToken));
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            await SaveLastChangesAsync();
        }
        finally
        {
            compaction.IsAwaitingBackup = null;
        }
    }

    private async Task SaveLastChangesAsync()
    {
        using var timeout = new CancellationTokenSource(StopTimeout);
        try
        {
            await SaveIfDueAsync(hurries: true, timeout.Token);
            await writer.Cleanup.WaitAsync(timeout.Token);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            NotSavedAtStop(BackupPlanner.ReasonOf(error));
        }
    }

    private void Fail(string reason)
    {
        if (_failure is null)
        {
            Failed(reason);
            events.Add(ClusterEventKind.BackupFailed, $"The continuous backup failed: {reason}");
        }

        _failure = new Failure(reason, _failure?.SinceMs ?? clock.NowMs);
        _retryAtMs = clock.NowMs + _retryDelayMs;
        _retryDelayMs = Math.Clamp(2 * _retryDelayMs, 1000, MaxRetryDelayMs);

        // The place may come back with other content, such as an empty disk.
        _nextListMs = long.MinValue;
    }

    private bool HasChangesAfter(BackupPosition position) => _journal.Position.Revision > position.Revision || _journal.HasChanges(position.Index);

    private bool CanContinueAt(BackupPosition position) => _journal.Reaches(position.Index) && _history.Reaches(position.Revision);

    /// <summary>Whether another member leads, and has added a piece since the last listing.</summary>
    private bool IsWrittenByLeader(BackupChain chain) => _leader != self.MemberId && chain.HasPieceOf(_leader, _listedIndex);

    private (long Revisions, long TimeMs) UnsavedAfter(BackupPosition? saved) => saved is not null && !HasChangesAfter(saved)
        ? (0, 0)
        : (Math.Max(0, _journal.Position.Revision - (saved?.Revision ?? 1)), Math.Max(1, WallMs - FirstUnsavedMs(saved)));

    /// <summary>The age of the first revision after a position; 0 if it has no later revision.</summary>
    private long AgeMsAfter(BackupPosition? saved) =>
        saved is not null && _history.TimeMsOf(saved.Revision + 1) is > 0 and long timeMs ? Math.Max(1, WallMs - timeMs) : 0;

    private long FirstUnsavedMs(BackupPosition? saved)
    {
        long completeAtMs = Volatile.Read(ref _completeAtMs);
        long revisionMs = _history.TimeMsOf((saved?.Revision ?? 1) + 1);
        if (revisionMs > 0)
        {
            return revisionMs;
        }

        // Either only tables have changed, or the time of the revision was compacted.
        return saved is null || _journal.Position.Revision == saved.Revision ? completeAtMs : saved.TimeMs;
    }

    private async Task ListIfDueAsync(bool hurries, CancellationToken cancellation)
    {
        if (_term != consensus.Term || _leader != consensus.LeaderId)
        {
            _term = consensus.Term;
            _leader = consensus.LeaderId;
            _listedIndex = _journal.Position.Index;
            _nextListMs = Math.Min(_nextListMs, _isWriter ? clock.NowMs + TakeOverDelayMs : clock.NowMs);
        }

        if (hurries || clock.NowMs >= _nextListMs || (!_isWriter && (_leader == self.MemberId || IsCompactionWaiting)))
        {
            await ListAsync(cancellation);
        }
    }

    /// <summary>Finds this cluster's chain in the place, decides whether this member writes, and begins to prune.</summary>
    private async Task ListAsync(CancellationToken cancellation)
    {
        RefreshKey();
        bool wasMerging = writer.IsMerging;
        IReadOnlyList<BackupChain> chains = await store.ListAsync(cancellation);
        BackupChain? chain = await FindOwnChainAsync(chains, cancellation);
        _nextListMs = clock.NowMs + ListIntervalMs;
        if (chain is not null && (IsWrittenByLeader(chain) || chain.Id != _chain))
        {
            _isWriter = false;
        }

        if (!_isWriter)
        {
            StandBy(chain);
        }
        else if (_position is { } own && !CanContinueAt(own) && chain?.Last.To.Index > own.Index)
        {
            _position = chain.Last.To;
        }

        CoveredPeriod? period = chain?.Periods is [.., { } last] ? last : null;
        _periodStart = period?.Start;
        _restorable = period?.End;

        // A piece without changes shows a new chain to the other members, or joins a later base to the period.
        _needsPiece = chain is null || period?.End.Index > _position?.Index;
        _gap = chain?.FindLastGap() is { } gap && !IsFirstCopy(gap) && !(_gap?.To.Index > gap.To.Index) ? gap : _gap;
        _listedIndex = _journal.Position.Index;
        string? lastWriter = machine.Membership.Members.FirstOrDefault(member => member.Id == chain?.Last.Writer)?.Name;
        _listing = new Listing(clock.NowMs, lastWriter, UnsavedAfter(period?.End).Revisions, AgeMsAfter(period?.End));

        // A merged piece replaces the small ones only after it has been read back.
        if (_isWriter && !wasMerging)
        {
            writer.Prune(chains, chain, options.KeepCount, cancellation);
        }
    }

    private void RefreshKey()
    {
        if (writer.RefreshKey(options.KeyFile))
        {
            // A restore takes one key, so each key has its own chain.
            _keyChangedAtMs = WallMs;
            LeaveChain();
        }
    }

    private void LeaveChain()
    {
        if (_chain is { } chain)
        {
            _foreignChains.Add(chain);
        }

        _chain = null;
        _isWriter = false;
        _position = null;
        _restorable = null;
        _nextListMs = long.MinValue;
    }

    private async Task<BackupChain?> FindOwnChainAsync(IReadOnlyList<BackupChain> chains, CancellationToken cancellation)
    {
        // If two members have begun a chain at the same time, all continue that of the leader, unless that would leave a gap.
        IEnumerable<BackupChain> candidates = BackupChain.NewestFirst(chains, clock.Time.GetUtcNow())
            .OrderByDescending(chain => IsWrittenByLeader(chain) || CanContinueAt(chain.Last.To))
            .ThenByDescending(chain => _leader == self.MemberId ? chain.Id == _chain : chain.Last.Writer == _leader);
        foreach (BackupChain chain in candidates.Where(chain => !_foreignChains.Contains(chain.Id)))
        {
            if (chain.End.Index > _journal.Position.Index)
            {
                // Afterwards this member has all that the cluster had at the listing. A chain that is still ahead has another history.
                await reads.WaitAsync(cancellation);
            }

            (ulong index, long revision) = _journal.Position;
            if (chain.End.Index <= index && chain.End.Revision <= revision && (chain.Id == _chain || await writer.IsOwnAsync(chain.Last, cancellation)))
            {
                return chain;
            }

            if (chain.Id == _chain)
            {
                LeaveChain();
            }
            else if (machine.Membership.Members.All(member => member.DirectoryId != 0))
            {
                // Before that, the chain may be from a member that has not announced its data directory yet.
                _foreignChains.Add(chain.Id);
            }
        }

        return null;
    }

    /// <summary>Follows the end of the chain, and becomes its writer if this member leads or no other member writes.</summary>
    private void StandBy(BackupChain? chain)
    {
        _chain = chain?.Id;
        _position = chain?.Last.To;
        if (_position is { } end)
        {
            _journal.Trim(end.Index);
        }

        bool wasWriter = _listing is null && chain?.Last.Writer == self.MemberId;
        bool isLacking = _awaited is { } awaited && Lacks(awaited.Index, awaited.Revision);
        if (_leader == self.MemberId || wasWriter || (isLacking && clock.NowMs - _awaited!.Value.AtMs >= TakeOverDelayMs))
        {
            _awaited = null;
            _chain ??= BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));
            _position ??= FindNewStart();
            _isWriter = true;
            _nextListMs = _leader == self.MemberId ? _nextListMs : clock.NowMs + TakeOverDelayMs;
            return;
        }

        // Once another member has kept up, the usual interval is enough.
        bool hasKeptUp = _awaited is not null && !isLacking && _leader != 0 && AgeMsAfter(_position) < TakeOverDelayMs;
        (ulong index, long revision) = _journal.Position;
        _awaited = isLacking ? _awaited : Lacks(index, revision) ? (index, revision, clock.NowMs) : null;
        if (_awaited is { } next && !hasKeptUp)
        {
            _nextListMs = next.AtMs + TakeOverDelayMs;
        }

        bool Lacks(ulong index, long revision) =>
            _position is not { } saved || saved.Revision < revision || _journal.HasChanges(saved.Index, index);
    }

    /// <summary>Begins at this member's latest full backup if all changes after it are known, which spares another one.</summary>
    private BackupPosition FindNewStart()
    {
        if (fullBackups.LastCaptured is { } backup && backup.TimeMs > _keyChangedAtMs && !(backup.Index < _position?.Index)
            && CanContinueAt(backup))
        {
            return backup;
        }

        (ulong index, long revision) = _journal.Position;
        return new BackupPosition(index, revision, WallMs);
    }

    private async Task SaveIfDueAsync(bool hurries, CancellationToken cancellation)
    {
        if (!_isWriter || _position is not { } from)
        {
            return;
        }

        if (!HasChangesAfter(from) && !_needsPiece)
        {
            Volatile.Write(ref _completeAtMs, WallMs);
            return;
        }

        if (hurries || clock.NowMs >= _nextPieceMs || IsCompactionWaiting || _journal.IsFilling)
        {
            RefreshKey();
            if (_chain is { } chain)
            {
                await SaveAsync(chain, from, cancellation);
            }
        }
    }

    private async Task SaveAsync(ulong chain, BackupPosition from, CancellationToken cancellation)
    {
        long startedAtMs = clock.NowMs;
        try
        {
            BackupPosition to = await writer.SavePieceAsync(chain, from, cancellation);
            _restorable = HasBase ? to : _restorable;
            _position = to;
            _needsPiece = false;
            _journal.Trim(to.Index);
            _nextPieceMs = startedAtMs + (writer.LastBytes > LargePieceBytes ? 0 : PieceIntervalMs);
            Volatile.Write(ref _completeAtMs, to.TimeMs);
        }
        catch (HistoryLostException)
        {
            // Another member may have saved the lost changes since the last listing.
            await ListAsync(cancellation);
            if (_isWriter && _position == from)
            {
                SkipGap(from);
            }
        }
    }

    private void SkipGap(BackupPosition from)
    {
        BackupPosition start = FindNewStart();
        _position = start;
        _nextListMs = long.MinValue;
        var gap = new BackupGap(from, start);
        if (IsFirstCopy(gap))
        {
            return;
        }

        _gap = gap;
        Interlocked.Increment(ref _gapCount);
        GapFound(from.Revision, start.Revision);
        events.Add(ClusterEventKind.BackupFailed, $"The continuous backup has a gap between revisions {from.Revision} and {start.Revision}");
    }

    /// <summary>A cluster that follows another one goes from empty to the compacted state of its source. No state is lost there.</summary>
    private bool IsFirstCopy(BackupGap gap) => gap.From.Revision == 1 && machine.Follow.State is not null;

    /// <summary>Makes each full backup of this member a base of the chain, and asks for one while the chain lacks it.</summary>
    private async Task AddBaseAsync(CancellationToken cancellation)
    {
        bool isBusy = fullBackups.IsBusy;
        if (_chain is not null && fullBackups.LastSaved is { } backup && !ReferenceEquals(backup, _handledBackup))
        {
            RefreshKey();
            if (_chain is { } chain && backup.Position.TimeMs > _keyChangedAtMs)
            {
                await writer.SaveBaseAsync(chain, backup, cancellation);
            }

            _handledBackup = backup;
            await ListAsync(cancellation);
        }

        long nowMs = clock.NowMs;
        if (_isWriter && !HasBase && !isBusy && nowMs >= _nextBackupMs && nowMs < _nextListMs)
        {
            // Each full backup displaces an old one, so repeated gaps must wait longer and longer.
            _backupDelayMs = nowMs - MaxBackupDelayMs > _nextBackupMs ? MinBackupDelayMs : Math.Min(2 * _backupDelayMs, MaxBackupDelayMs);
            _nextBackupMs = nowMs + _backupDelayMs;
            fullBackups.RequestBackup();
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "The continuous backup failed; retrying: {Reason}")]
    private partial void Failed(string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "The continuous backup works again")]
    private partial void Recovered();

    [LoggerMessage(Level = LogLevel.Warning, Message = "The last changes were not saved before the stop; the backup continues with them later: {Reason}")]
    private partial void NotSavedAtStop(string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Revisions after {From} were compacted before they were saved; a full backup follows, from {To} on")]
    private partial void GapFound(long from, long to);

    private sealed record Failure(string Reason, long SinceMs);

    /// <summary>Which member had written last, and what the place lacked, when this member listed it.</summary>
    private sealed record Listing(long AtMs, string? Writer, long UnsavedRevisions, long UnsavedMs);
}
