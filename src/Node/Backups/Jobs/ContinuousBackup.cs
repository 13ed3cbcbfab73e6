using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Backups.Jobs;

/// <summary>
/// Saves all changes between the full backups, by carrying out <see cref="ChainRules"/>. Nothing is queued: a piece is read from the
/// history when it is sent. One task takes the steps; any thread may read the properties.
/// </summary>
internal sealed partial class ContinuousBackup(
    BackupSettings settings,
    PlaceSurveyor surveyor,
    PieceWriter writer,
    ScheduledBackups fullBackups,
    EtcdStateMachine machine,
    IBackupMember member,
    IEventSink events,
    MonotonicClock clock,
    Random random,
    ILogger logger)
{
    public static readonly TimeSpan StepInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(2);

    private readonly RecentChanges _changes = new(machine);
    private readonly RevisionAges _ages = new();
    private volatile ChainState _state = new(clock.NowMs);
    private SavedBackup? _handledBackup;
    private long _placeSeenMs;
    private long _listedPrunings;

    public ContinuousBackupState State
    {
        get
        {
            ChainState state = _state;
            MemberMoment now = Now;
            ChainListing? standby = ChainRules.FindStandbyListing(state, now);
            (long revisions, long timeMs) = standby is null ? ChainLoss.After(state.Restorable, state, now) : (standby.UnsavedRevisions, standby.UnsavedMs);
            return new ContinuousBackupState(writer.Address, IsStandby: standby is not null)
            {
                CoveredFrom = state.PeriodStart?.Time,
                Writer = standby is null ? null : machine.Membership.Find(standby.Writer)?.Name,
                UnsavedRevisions = revisions,
                UnsavedTime = TimeSpan.FromMilliseconds(timeMs),
                UncheckedFiles = standby is null ? CountUnchecked(state) : 0,
                DamagedFiles = [.. state.Listing?.DamagedFiles.Select(file => file.Name) ?? []],
                Shortage = writer.Space?.FindShortage(now.NowMs),
                AwaitsFullBackup = !state.HasBase,
                Problem = state.Failure?.Reason,
                ProblemTime = TimeSpan.FromMilliseconds(state.Failure is { } failure ? now.NowMs - failure.SinceMs : 0),
                CheckProblem = state.Role == ChainRole.Writing ? writer.CheckProblem : null,
                DeletionProblem = state.Role == ChainRole.Writing ? writer.DeletionProblem : null,
                HasLostWrites = surveyor.Last?.IsAnyWriteLost == true,
                IsWithoutLeader = now.LeaderId == 0,
                IsMemberStalled = member.IsStalled,
                IsMemberBehind = state.Failure is { IsMemberBehind: true },
                UnseenTime = TimeSpan.FromMilliseconds(now.NowMs - Volatile.Read(ref _placeSeenMs)),
                Gaps = state.GapCount,
                LastGap = state.Gap is { } gap ? (gap.From.Time, gap.To.Time) : null,
            };
        }
    }

    public TimeSpan RunTime => TimeSpan.FromMilliseconds(clock.NowMs - _state.StartedAtMs);

    /// <inheritdoc cref="ChainRules.DelaysCompaction"/>
    public bool DelaysCompaction => ChainRules.DelaysCompaction(_state, _changes);

    /// <summary>A check begins with a listing, and one follows it if it has found damage.</summary>
    private bool IsCheckDue => writer.Checks.HasNewDamage
        || (_state.Role == ChainRole.Writing && writer.CheckProblem is null && writer.Cleanup.IsCompleted && CountUnchecked(_state) > 0);

    private MemberMoment Now
    {
        get
        {
            // Readers of the state record too, because the steps stop while the backup location hangs.
            long nowMs = clock.NowMs;
            _ages.Record(_changes.Position.Revision, nowMs);
            long wallMs = clock.Time.GetUtcNow().ToUnixTimeMilliseconds();
            return new(member.Identity.MemberId, member.Term, member.LeaderId, nowMs, wallMs, _changes, fullBackups.LastCaptured)
            {
                LastSaved = fullBackups.LastSaved?.Position,
                Ages = _ages,
            };
        }
    }

    /// <summary>Takes steps until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        using var timer = new PeriodicTimer(StepInterval, clock.Time);
        do
        {
            await StepAsync(isForced: false, cancellation);
        }
        while (await timer.WaitForNextTickAsync(cancellation));
    }

    /// <summary>Does what is due. A failure is reported, and never stops the node.</summary>
    /// <param name="isForced">Lists the place and saves the changes, whether that is due or not.</param>
    public async Task StepAsync(bool isForced, CancellationToken cancellation)
    {
        if (!member.HasKeys)
        {
            // The chain begins after the first copy of a standby, and no change is unsaved before that.
            _state = new ChainState(clock.NowMs);
            return;
        }

        if (!isForced && ChainRules.IsPausedByFailure(_state, Now))
        {
            return;
        }

        try
        {
            _state = ChainRules.OnStep(_state, Now);

            // A listing would count the file of a failed attempt as saved.
            bool hasFoundPiece = await RetryReadBackAsync(cancellation);
            bool isOutdated = fullBackups.LatePrunings != _listedPrunings && writer.Cleanup.IsCompleted;
            if (isForced || isOutdated || IsCheckDue || ChainRules.IsListingDue(_state, Now) || HasBaseVanished())
            {
                await ListAsync(cancellation);
            }

            // If each piece is readable late, the next one would always end the step before the base.
            if (isForced || !hasFoundPiece)
            {
                await SaveIfDueAsync(isForced, cancellation);
            }

            await AddBaseAsync(cancellation);
            if (_state.Failure is not null)
            {
                _state = _state with { Failure = null };
                Recovered(logger);
            }
        }
        catch (UnreadFileException error) when (error.IsLate)
        {
            // The next step reads the file again. Until then, its changes count as unsaved.
        }
        catch (Exception error) when (error is not OperationCanceledException || !cancellation.IsCancellationRequested)
        {
            string reason = BackupPlanner.ReasonOf(error);
            if (_state.Failure is null)
            {
                Failed(logger, reason);
                events.Add(ClusterEventKind.BackupFailed, $"The continuous backup failed: {reason}");
            }

            _state = ChainRules.OnFailed(_state, Now, reason, isMemberBehind: error is MemberBehindException);
        }
    }

    /// <summary>
    /// Saves what the location lacks, whichever member writes: that one may have stopped before. Call it after the last step, when the
    /// member stops. It needs no quorum, begins no chain and prunes nothing.
    /// </summary>
    public async Task SaveLastChangesAsync()
    {
        using var timeout = new CancellationTokenSource(StopTimeout, clock.Time);
        try
        {
            if (ChainRules.NeedsListingAtStop(_state, Now) || ChainRules.HasPieceToSave(_state, Now))
            {
                RefreshKey();
            }

            Ownership? place = ChainRules.NeedsListingAtStop(_state, Now) ? await surveyor.SurveyAloneAsync(timeout.Token) : null;
            switch (ChainRules.ChooseLastPiece(_state, Now, place))
            {
                case LastPiece.Due due:
                    await SavePieceAsync(due.Chain, due.From, timeout.Token);
                    break;
                case LastPiece.WithoutChain:
                    NotSavedAtStop(logger, $"{writer.Address} has no chain that this member can continue.");
                    break;
            }

            await writer.Cleanup.WaitAsync(timeout.Token);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            NotSavedAtStop(logger, BackupPlanner.ReasonOf(error));
        }
    }

    /// <summary>Goes on from the file of a failed attempt, if it is intact after all. Returns whether that was a piece.</summary>
    private async Task<bool> RetryReadBackAsync(CancellationToken cancellation)
    {
        if (await writer.RetryReadBackAsync(cancellation) is not { } file)
        {
            return false;
        }

        _state = ChainRules.OnFileFound(_state, file);
        if (fullBackups.LastSaved is { } backup && backup.Name == file.Backup)
        {
            _handledBackup = backup;
            fullBackups.OnBaseSaved();
        }

        return file.Backup is null;
    }

    private int CountUnchecked(ChainState state) => state.Listing?.NeededFiles.Count(file => !writer.Checks.IsIntact(file)) ?? 0;

    /// <summary>An empty directory takes new pieces without an error, so a saved piece does not prove that it can be restored.</summary>
    private bool HasBaseVanished()
    {
        bool? exists = _state.Listing?.NeededFiles is [{ } lastBase, ..] ? surveyor.HasBase(lastBase) : null;

        // A member that does not write knows only what its last listing has shown.
        if (exists == true && _state.Role == ChainRole.Writing)
        {
            Volatile.Write(ref _placeSeenMs, clock.NowMs);
        }

        return exists == false;
    }

    private async Task ListAsync(CancellationToken cancellation)
    {
        RefreshKey();
        _listedPrunings = fullBackups.LatePrunings;
        bool wasCleaning = !writer.Cleanup.IsCompleted;
        long startedAtMs = clock.NowMs;
        Ownership place = await surveyor.SurveyAsync(hasTimeout: true, cancellation);
        Predicate<ChainFile> isDamaged = writer.Checks.Compare(place.Content);
        _state = ChainRules.OnListed(_state, Now, new ListedPlace(place, isDamaged, (ulong)random.NextInt64(), clock.NowMs - startedAtMs));
        Volatile.Write(ref _placeSeenMs, clock.NowMs);
        if (_state.Position is { } saved)
        {
            machine.Journal!.Trim(saved.Index);
        }

        // During a merge, the listing may show a merged piece that is deleted again because its content is wrong.
        if (_state is { Role: ChainRole.Writing, Chain: { } chain, Listing: { } listing } && !wasCleaning)
        {
            string[] names = [.. machine.Membership.Members.Select(row => row.Name)];
            ChainFile[] obsolete = [.. PruningRules.FindObsoleteFiles(place, chain, isDamaged, names, settings.KeepCount, clock.Time.GetUtcNow())];
            IEnumerable<ChainFile> merged = PruningRules.FindMergedPieces(place.Content, chain, obsolete).Where(file => !isDamaged(file));
            writer.CheckAndPrune(place.Content, [.. listing.NeededFiles.Union(merged)], obsolete, cancellation);
        }
    }

    private void RefreshKey()
    {
        if (writer.RefreshKey())
        {
            _state = ChainRules.OnKeyChanged(_state, Now);
        }
    }

    private async Task SaveIfDueAsync(bool isForced, CancellationToken cancellation)
    {
        MemberMoment now = Now;
        if (!ChainRules.HasPieceToSave(_state, now))
        {
            _state = _state.Role == ChainRole.Writing ? _state with { CompleteAtMs = now.NowMs } : _state;
            return;
        }

        if (isForced || ChainRules.IsPieceDue(_state, now))
        {
            RefreshKey();
            if (_state is { Chain: { } chain, Position: { } from })
            {
                await SavePieceOrSkipGapAsync(chain, from, cancellation);
            }
        }
    }

    private async Task SavePieceAsync(ulong chain, BackupPosition from, CancellationToken cancellation)
    {
        long startedAtMs = clock.NowMs;
        BackupPosition to = await writer.SavePieceAsync(chain, from, cancellation);
        _state = ChainRules.OnPieceSaved(_state, to, writer.LastBytes, startedAtMs);
        machine.Journal!.Trim(to.Index);
    }

    private async Task SavePieceOrSkipGapAsync(ulong chain, BackupPosition from, CancellationToken cancellation)
    {
        try
        {
            await SavePieceAsync(chain, from, cancellation);
        }
        catch (HistoryLostException)
        {
            // Another member may have saved the lost changes since the last listing.
            await ListAsync(cancellation);
            if (_state.Role == ChainRole.Writing && _state.Position == from)
            {
                SkipGap(from);
            }
        }
    }

    private void SkipGap(BackupPosition from)
    {
        long gapCount = _state.GapCount;
        _state = ChainRules.OnHistoryLost(_state, Now);
        if (_state.GapCount > gapCount)
        {
            long toRevision = _state.Position!.Revision;
            GapFound(logger, from.Revision, toRevision);
            events.Add(ClusterEventKind.BackupFailed, $"The continuous backup has a gap between revisions {from.Revision} and {toRevision}");
        }
    }

    /// <summary>Makes the full backups of this member bases of the chain, and asks for one while the chain lacks it.</summary>
    private async Task AddBaseAsync(CancellationToken cancellation)
    {
        bool isBusy = fullBackups.IsBusy;
        if (_state.Chain is not null && fullBackups.LastSaved is { } backup && !ReferenceEquals(backup, _handledBackup))
        {
            RefreshKey();
            if (_state.Chain is { } chain && ChainRules.JoinsChain(_state, backup.Position))
            {
                await writer.SaveBaseAsync(chain, backup, cancellation);
                fullBackups.OnBaseSaved();
            }

            _handledBackup = backup;
            await ListAsync(cancellation);
        }

        if (!isBusy && ChainRules.IsFullBackupDue(_state, Now))
        {
            _state = ChainRules.OnBackupRequested(_state, Now);
            fullBackups.RequestBackup();
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "The continuous backup failed; retrying: {Reason}")]
    private static partial void Failed(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "The continuous backup works again")]
    private static partial void Recovered(ILogger logger);

    [LoggerMessage(Level = LogLevel.Warning, Message =
        "The last changes were not saved before shutdown; the continuous backup resumes with them later: {Reason}")]
    private static partial void NotSavedAtStop(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Revisions after {From} were compacted before they were saved; "
        + "the continuous backup resumes with a full backup, from revision {To} on")]
    private static partial void GapFound(ILogger logger, long from, long to);
}
