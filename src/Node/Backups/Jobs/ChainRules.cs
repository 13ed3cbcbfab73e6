using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Owners;

namespace WebEtcd.Node.Backups.Jobs;

/// <summary>A listing of the place, for <see cref="ChainRules.OnListed"/>.</summary>
/// <param name="IsDamaged">Whether a file is known to be damaged.</param>
/// <param name="NewChainId">A random number, used if the member begins a chain.</param>
/// <param name="TookMs">How long the listing took.</param>
internal sealed record ListedPlace(Ownership Ownership, Predicate<ChainFile> IsDamaged, ulong NewChainId, long TookMs);

/// <summary>
/// The rules of the continuous backup (decision 23): which chain a member continues, whether it writes, and what is due. The leader always
/// writes. Another member writes only while its place falls behind, so a shared place gets each change once, and a place of its own is
/// complete too. Pure: <see cref="ContinuousBackup"/> carries them out.
/// </summary>
internal static class ChainRules
{
    /// <summary>A member that does not lead begins to write if its place lacks changes for this long.</summary>
    public const long TakeOverDelayMs = 6000;

    public const long ListIntervalMs = 60_000;

    /// <summary>With steps once a second, a piece is saved every two seconds.</summary>
    private const long PieceIntervalMs = 1500;

    /// <summary>After a larger piece, the next one follows with the next step, while its values are still in memory.</summary>
    private const long LargePieceBytes = 2 << 20;

    /// <summary>A listing delays the next piece. So the pause after it is at least this many times as long, up to a limit.</summary>
    private const long PausePerListing = 20;

    private const long MaxListIntervalMs = 3_600_000;
    private const long ListingGraceMs = 15_000;
    private const long MinRetryDelayMs = 1000;
    private const long MaxRetryDelayMs = 8000;
    private const long MinBackupDelayMs = 10_000;
    private const long MaxBackupDelayMs = 600_000;

    /// <summary>The state of an empty store.</summary>
    private static readonly BackupPosition Beginning = new(0, 1, 0);

    public static bool IsPausedByFailure(ChainState state, MemberMoment now) => state.Failure is { } failure && now.NowMs < failure.RetryAtMs;

    public static bool IsListingDue(ChainState state, MemberMoment now) =>
        now.NowMs >= state.Due.ListMs || (state.Role != ChainRole.Writing && (now.IsLeader || IsCompactionWaiting(state, now.Changes)));

    public static bool HasPieceToSave(ChainState state, MemberMoment now) =>
        state.Role == ChainRole.Writing && (state.NeedsPiece || HasChangesAfter(state.Position!, now.Changes));

    public static bool IsPieceDue(ChainState state, MemberMoment now) =>
        now.NowMs >= state.Due.PieceMs || IsCompactionWaiting(state, now.Changes) || now.Changes.IsFilling;

    /// <summary>A listing that is due comes first, because it may show a base.</summary>
    public static bool IsFullBackupDue(ChainState state, MemberMoment now) =>
        state is { Role: ChainRole.Writing, HasBase: false } && now.NowMs >= state.Due.BackupMs && now.NowMs < state.Due.ListMs;

    /// <summary>A restore takes one key, so a backup from before its replacement cannot be a base.</summary>
    public static bool CanBeBase(ChainState state, BackupPosition backup) => !state.BackupsOfOldKey.Contains(backup);

    /// <summary>
    /// No piece leads on from a backup that was captured before the chain began, so as a base it would be followed by a gap. A chain can
    /// begin without knowing of such a backup: the backup may be another member's, or may not have reported its position yet.
    /// </summary>
    public static bool JoinsChain(ChainState state, BackupPosition backup) => CanBeBase(state, backup) && backup.Index >= state.FirstIndex;

    /// <summary>
    /// Whether a compaction should wait for the backup. It does not while the place fails, since the space of the store is more urgent,
    /// nor once an earlier compaction has deleted unsaved revisions: a place that hangs delays only one compaction. Until the first
    /// listing after a start, any revision may be unsaved.
    /// </summary>
    public static bool DelaysCompaction(ChainState state, IRecentChanges changes) => state switch
    {
        { Failure.IsMemberBehind: false } => false,
        { Listing: null } => changes.IsFirstCompactionWaiting,
        _ => IsCompactionWaiting(state, changes) && changes.Reaches(state.Position!),
    };

    public static bool HasChangesAfter(BackupPosition position, IRecentChanges changes) =>
        changes.Position.Revision > position.Revision || changes.HasTableChanges(position.Index);

    /// <summary>
    /// The last listing of a member that does not write, while that listing is valid. With null, all later changes count as unsaved.
    /// A new leader begins to write with its next step, unless the place hangs.
    /// </summary>
    public static ChainListing? FindStandbyListing(ChainState state, MemberMoment now) =>
        state is { Role: not ChainRole.Writing, Restorable: not null, Failure: null, Listing: { } listing }
        && now.NowMs < listing.ValidUntilMs
        && (!now.IsLeader || now.NowMs < state.StepAtMs + TakeOverDelayMs)
            ? listing
            : null;

    /// <summary>After a change of leader, the place is listed. A writer first gives the new leader time to write.</summary>
    public static ChainState OnStep(ChainState state, MemberMoment now)
    {
        state = state with { StepAtMs = now.NowMs };
        if (state.Term == now.Term && state.LeaderId == now.LeaderId)
        {
            return state;
        }

        long listMs = state.Role == ChainRole.Writing ? now.NowMs + TakeOverDelayMs : now.NowMs;
        return ListAt(state, Math.Min(state.Due.ListMs, listMs)) with
        {
            Term = now.Term,
            LeaderId = now.LeaderId,
            ListedIndex = now.Changes.Position.Index,
        };
    }

    /// <summary>Chooses the chain and the role, and finds what can be restored.</summary>
    public static ChainState OnListed(ChainState state, MemberMoment now, ListedPlace listed)
    {
        Ownership place = listed.Ownership;
        if (place.Content.Chains.Any(known => known.Id == state.Chain && place.OwnerOf(known) == Owner.Other))
        {
            state = Leave(state);
        }

        BackupChain? chain = ChooseChain(state, now, place);
        long intervalMs = Math.Clamp(PausePerListing * listed.TookMs, ListIntervalMs, MaxListIntervalMs);
        state = ListAt(state, now.NowMs + intervalMs);
        bool keepsWriting = state.Role == ChainRole.Writing && (chain is null || (chain.Id == state.Chain && !IsWrittenByLeader(state, now, chain)));
        state = keepsWriting ? SkipSavedByOthers(state, now, chain) : ChooseRole(state, now, chain, listed.NewChainId);

        CoveredPeriod? period = chain?.PeriodsWithout(listed.IsDamaged) is [.., { } last] ? last : null;
        if (period is null && state.Role != ChainRole.Writing)
        {
            // The writer is about to save a base, as after a restore. Until a listing shows it, all changes count as unsaved.
            state = ListAt(state, Math.Min(state.Due.ListMs, now.NowMs + Math.Max(TakeOverDelayMs, PausePerListing * listed.TookMs)));
        }

        bool hasLaterBase = period is not null && state.Position is not null && period.End.Index > state.Position.Index;
        var listing = new ChainListing(
            now.NowMs + intervalMs + ListingGraceMs,
            chain is null || chain.Last.Writer == now.MemberId ? 0 : chain.Last.Writer,
            ChainLoss.After(period?.End, state, now).Revisions,
            ChainLoss.AgeMsAfter(period?.End, now),
            period is null ? [] : [period.Bases[^1], .. period.Pieces.Where(piece => piece.To.Index > period.Bases[^1].To.Index)],
            [.. chain?.Files.Where(file => listed.IsDamaged(file)) ?? []]);
        return state with
        {
            FirstIndex = (chain?.FirstPieceStart ?? state.Position)?.Index ?? 0,

            // A new base looks like a period of its own until the writer has saved the piece that leads to it.
            PeriodStart = (hasLaterBase && keepsWriting ? state.PeriodStart : null) ?? period?.Start,
            Restorable = period?.End,
            NeedsPiece = chain is null || hasLaterBase,
            Gap = LaterGap(state.Gap, chain?.FindLastGap(), now),
            ListedIndex = now.Changes.Position.Index,
            Listing = listing,
        };
    }

    /// <param name="startedAtMs">When the saving began, by the monotonic clock.</param>
    public static ChainState OnPieceSaved(ChainState state, BackupPosition to, long bytes, long startedAtMs) => state with
    {
        Restorable = state.HasBase ? to : state.Restorable,
        Position = to,
        NeedsPiece = false,
        CompleteAtMs = startedAtMs,
        Due = state.Due with { PieceMs = startedAtMs + (bytes > LargePieceBytes ? 0 : PieceIntervalMs) },
    };

    /// <summary>The file of a failed attempt has proved intact. The next piece follows it, and the next listing shows a base.</summary>
    public static ChainState OnFileFound(ChainState state, ChainFile file) =>
        file.Backup is not null ? ListSoon(state)
        : file.Chain == state.Chain && file.From == state.Position ? OnPieceSaved(state, file.To, bytes: 0, state.CompleteAtMs)
        : state;

    /// <summary>A writer knows what the place has. Another member knows only what it had at the last listing.</summary>
    public static bool NeedsListingAtStop(ChainState state, MemberMoment now) =>
        state.Role != ChainRole.Writing && HasChangesAfter(state.Position ?? Beginning, now.Changes);

    /// <summary>What a stopping member saves. A member has applied all writes that it has acknowledged, so the members together save all.</summary>
    /// <param name="place">Null unless <see cref="NeedsListingAtStop"/>.</param>
    public static LastPiece ChooseLastPiece(ChainState state, MemberMoment now, Ownership? place)
    {
        if (place is null)
        {
            return HasPieceToSave(state, now) ? new LastPiece.Due(state.Chain!.Value, state.Position!) : new LastPiece.NotNeeded();
        }

        // A chain that is ahead counts as foreign without a quorum, but it lacks nothing that this member has.
        return ChooseChain(state, now, place) switch
        {
            { } chain when chain.Last.To.Index >= now.Changes.Position.Index => new LastPiece.NotNeeded(),
            { } chain when place.OwnerOf(chain) == Owner.Own =>
                HasChangesAfter(chain.Last.To, now.Changes) ? new LastPiece.Due(chain.Id, chain.Last.To) : new LastPiece.NotNeeded(),
            _ => new LastPiece.WithoutChain(),
        };
    }

    /// <summary>The changes after the position were compacted. The chain goes on later, and needs a new base.</summary>
    public static ChainState OnHistoryLost(ChainState state, MemberMoment now)
    {
        var gap = new BackupGap(state.Position!, FindNewStart(state, now));
        state = ListSoon(state) with { Position = gap.To };
        return IsFirstCopy(gap, now) ? state : state with { Gap = gap, GapCount = state.GapCount + 1 };
    }

    /// <summary>A restore takes one key, so each key has its own chain.</summary>
    public static ChainState OnKeyChanged(ChainState state, MemberMoment now) =>
        Leave(state) with { BackupsOfOldKey = [now.LastCaptured, now.LastSaved] };

    /// <summary>Each full backup displaces an old one, so repeated requests must wait longer and longer.</summary>
    public static ChainState OnBackupRequested(ChainState state, MemberMoment now)
    {
        bool wasQuiet = now.NowMs - MaxBackupDelayMs > state.Due.BackupMs;
        long delayMs = wasQuiet ? MinBackupDelayMs : Math.Min(2 * state.Due.BackupDelayMs, MaxBackupDelayMs);
        return state with { Due = state.Due with { BackupMs = now.NowMs + delayMs, BackupDelayMs = delayMs } };
    }

    /// <summary>The first retry is immediate. It begins with a listing: the place may come back with other content, such as an empty disk.</summary>
    public static ChainState OnFailed(ChainState state, MemberMoment now, string reason, bool isMemberBehind)
    {
        long delayMs = state.Failure?.NextDelayMs ?? 0;
        long nextDelayMs = Math.Clamp(2 * delayMs, MinRetryDelayMs, MaxRetryDelayMs);
        long sinceMs = state.Failure?.SinceMs ?? now.NowMs;
        return ListSoon(state) with { Failure = new ChainFailure(reason, sinceMs, now.NowMs + delayMs, nextDelayMs, isMemberBehind) };
    }

    public static ChainState ListSoon(ChainState state) => ListAt(state, long.MinValue);

    private static ChainState ListAt(ChainState state, long listMs) => state with { Due = state.Due with { ListMs = listMs } };

    private static bool IsCompactionWaiting(ChainState state, IRecentChanges changes) =>
        state.Position is { } saved && saved.Revision < changes.CompactedRevision;

    /// <summary>Whether another member leads, and has added a piece since the last listing.</summary>
    private static bool IsWrittenByLeader(ChainState state, MemberMoment now, BackupChain chain) =>
        !now.IsLeader && chain.HasPieceOf(now.LeaderId, state.ListedIndex);

    /// <summary>A cluster that follows another one goes from empty to the compacted state of its source. No state is lost there.</summary>
    private static bool IsFirstCopy(BackupGap gap, MemberMoment now) => gap.From.Revision == 1 && now.Changes.IsCopy;

    private static ChainState Leave(ChainState state) => ListSoon(state) with
    {
        Role = ChainRole.Searching,
        LeftChains = state.Chain is { } chain ? state.LeftChains.Add(chain) : state.LeftChains,
        Chain = null,
        Position = null,
        Restorable = null,
        Awaited = null,
    };

    /// <summary>
    /// If several members have begun a chain, each keeps its own until it sees the leader write another one, unless that would leave a gap.
    /// A member without a chain takes the one that has come furthest: the leader's pieces may be in one that it has abandoned long ago.
    /// </summary>
    private static BackupChain? ChooseChain(ChainState state, MemberMoment now, Ownership place)
    {
        return BackupChain.NewestFirst(place.Content.Chains.Where(CanContinue), DateTimeOffset.FromUnixTimeMilliseconds(now.WallMs))
            .OrderByDescending(chain => IsWrittenByLeader(state, now, chain) || now.Changes.Reaches(chain.Last.To))
            .ThenByDescending(chain => state.Chain is not null && IsWrittenByLeader(state, now, chain))
            .ThenByDescending(chain => chain.Id == state.Chain)
            .ThenByDescending(chain => (chain.End.Revision, chain.Periods.Count > 0, chain.End.Index))
            .FirstOrDefault();

        // A chain whose last header cannot be read may have another key.
        bool CanContinue(BackupChain chain) => chain.Id == state.Chain
            || (place.OwnerOf(chain) == Owner.Own && place.Content.ChainMarks.ContainsKey(chain.Id) && !state.LeftChains.Contains(chain.Id));
    }

    /// <summary>Changes that this member has compacted are no gap if another member has saved them.</summary>
    private static ChainState SkipSavedByOthers(ChainState state, MemberMoment now, BackupChain? chain) =>
        chain is not null && !now.Changes.Reaches(state.Position!) && chain.Last.To.Index > state.Position!.Index
            ? state with { Position = chain.Last.To }
            : state;

    /// <summary>Follows the end of the chain, and becomes its writer if this member leads or no other member writes.</summary>
    private static ChainState ChooseRole(ChainState state, MemberMoment now, BackupChain? chain, ulong newChainId)
    {
        state = state with { Chain = chain?.Id, Position = chain?.Last.To };
        bool wroteBeforeRestart = state.Listing is null && chain?.Last.Writer == now.MemberId;
        AwaitedState? lacking = state.Awaited is { } awaited && Lacks(awaited.Index, awaited.Revision) ? awaited : null;
        bool hasWaitedEnough = lacking is not null && now.NowMs - lacking.AtMs >= TakeOverDelayMs;
        if (now.IsLeader || wroteBeforeRestart || hasWaitedEnough)
        {
            return (now.IsLeader ? state : ListAt(state, now.NowMs + TakeOverDelayMs)) with
            {
                Role = ChainRole.Writing,
                Awaited = null,
                Chain = state.Chain ?? newChainId,
                Position = state.Position ?? FindNewStart(state, now),
            };
        }

        (ulong index, long revision) = now.Changes.Position;
        if (lacking is null && !Lacks(index, revision))
        {
            return state with { Role = ChainRole.Standby, Awaited = null };
        }

        // Once another member has kept up, the usual interval is enough.
        bool hasKeptUp = state.Awaited is not null && lacking is null && now.LeaderId != 0 && ChainLoss.AgeMsAfter(state.Position, now) < TakeOverDelayMs;
        lacking ??= new AwaitedState(index, revision, now.NowMs);
        return (hasKeptUp ? state : ListAt(state, lacking.AtMs + TakeOverDelayMs)) with { Role = ChainRole.Waiting, Awaited = lacking };

        bool Lacks(ulong lastIndex, long lastRevision) =>
            state.Position is not { } saved || saved.Revision < lastRevision || now.Changes.HasTableChanges(saved.Index, lastIndex);
    }

    /// <summary>Begins at this member's latest full backup if all changes after it are known, which spares another one.</summary>
    private static BackupPosition FindNewStart(ChainState state, MemberMoment now)
    {
        if (now.LastCaptured is { } backup && CanBeBase(state, backup) && backup.Index >= (state.Position?.Index ?? 0) && now.Changes.Reaches(backup))
        {
            return backup;
        }

        (ulong index, long revision) = now.Changes.Position;
        return new BackupPosition(index, revision, now.WallMs);
    }

    private static BackupGap? LaterGap(BackupGap? known, BackupGap? listed, MemberMoment now)
    {
        if (listed is null || IsFirstCopy(listed, now))
        {
            return known;
        }

        return known is not null && known.To.Index > listed.To.Index ? known : listed;
    }
}

/// <summary>What a restore would lack.</summary>
internal static class ChainLoss
{
    /// <summary>The number of revisions after a saved position, and the age of the oldest change after it.</summary>
    public static (long Revisions, long TimeMs) After(BackupPosition? saved, ChainState state, MemberMoment now)
    {
        if (saved is not null && !ChainRules.HasChangesAfter(saved, now.Changes))
        {
            return (0, 0);
        }

        long revisions = Math.Max(0, now.Changes.Position.Revision - (saved?.Revision ?? 1));
        long first = (saved?.Revision ?? 1) + 1;
        long ageMs = now.Changes.TimeMsOf(first) switch
        {
            > 0 and long timeMs => now.AgeMsOf(first, timeMs),

            // Either the time of the revision was compacted, or only tables have changed.
            _ when saved is not null && revisions > 0 => now.AgeMsOf(first, saved.TimeMs),
            _ => now.NowMs - state.CompleteAtMs,
        };
        return (revisions, Math.Max(1, ageMs));
    }

    /// <summary>The age of the first revision after a position; 0 if it has no later revision.</summary>
    public static long AgeMsAfter(BackupPosition? saved, MemberMoment now) =>
        saved is not null && now.Changes.TimeMsOf(saved.Revision + 1) is > 0 and long timeMs
            ? Math.Max(1, now.AgeMsOf(saved.Revision + 1, timeMs))
            : 0;
}
