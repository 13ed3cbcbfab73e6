using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Testing.Fakes;

/// <summary>The changes of a <see cref="FakeStore"/>: one a minute, by ann and bob in turn. Runs are all by bob.</summary>
public sealed class FakeChangeLogService(FakeStore store) : IChangeLogService
{
    /// <summary>The time of revision 0.</summary>
    public static readonly DateTimeOffset Begin = new(2020, 1, 31, 12, 0, 0, TimeSpan.Zero);

    /// <summary>When set, all calls throw it.</summary>
    public EtcdError? Failure { get; set; }

    public int FailedLists { get; private set; }

    /// <summary>Earlier revisions have no time and no author.</summary>
    public long FirstWithOrigin { get; set; }

    /// <summary>The keys that count as busy.</summary>
    public HashSet<string> BusyKeys { get; } = [];

    public long CompactRevision => store.CompactRevision;

    public ChangeOrigin? OriginOf(long revision) =>
        revision < FirstWithOrigin ? null : AuthorOf(revision) with { Note = store.Notes.GetValueOrDefault(revision, "") };

    private ChangeOrigin AuthorOf(long revision) => store.Clients.TryGetValue(revision, out string? client)
        ? new ChangeOrigin(Begin.AddMinutes(revision).ToUnixTimeMilliseconds(), ChangeSource.Dashboard, "bob", "10.0.0.7", client)
        : InTurn(revision);

    private static ChangeOrigin InTurn(long revision) => new(
        Begin.AddMinutes(revision).ToUnixTimeMilliseconds(), revision % 2 == 0 ? ChangeSource.Grpc : ChangeSource.Dashboard, revision % 2 == 0 ? "ann" : "bob", "10.0.0.7", revision % 2 == 0 ? "grpc-go/1.58" : "");

    public ValueTask<RevisionAtTime> RevisionAtAsync(DateTimeOffset time, CallContext context)
    {
        long revision = Math.Clamp((long)(time - Begin).TotalMinutes, 0, store.Revision);
        return ValueTask.FromResult(new RevisionAtTime(revision, Math.Max(1, revision), store.CompactRevision));
    }

    public ValueTask<ChangeListPage> ListAsync(ChangesQuery query, CallContext context)
    {
        if (Failure is not null)
        {
            FailedLists++;
            throw new EtcdException(Failure);
        }

        lock (store.Gate)
        {
            RecordedChange[] all = [.. store.Since(0)
                .GroupBy(item => item.Kv.ModRevision)
                .SelectMany(group => group.Select((item, place) => Of(item, place) with { IsAlone = query.DetectsTransactions && group.Count() == 1 }))
                .Where(change => change.Key.Span.StartsWith(query.Prefix.Span) && change.Key.Span.IndexOf(query.Contains.Span) >= 0 && Fits(change, query))
                .OrderByDescending(change => change.Place)
                .GroupBy(change => change.Place.Revision)
                .SelectMany(revision => query.MaxPerRevision > 0 ? revision.Take(query.MaxPerRevision) : revision)];
            RecordedChange[] page = [.. all.Take(query.Limit)];
            long firstOfPeriod = query.SinceMs is { } since ? (long)Math.Ceiling((since - Begin.ToUnixTimeMilliseconds()) / 60_000.0) : 0;
            ChangePlace? next = all.Length > page.Length ? page[^1].Place : null;
            return ValueTask.FromResult(new ChangeListPage(page, next, store.CompactRevision, store.Revision)
            {
                ReachesCompacted = Math.Max(Math.Max(2, firstOfPeriod), query.FromRevision) < store.CompactRevision,
            });
        }
    }

    private bool Fits(RecordedChange change, ChangesQuery query) =>
        query.Origin.Fits(change.Origin)
        && !(query.ExcludesBusyKeys && change.IsBusy)
        && !(query.OnlyNewestOfKeys && store.Since(change.Place.Revision + 1).Any(later => later.Kv.Key.Span.SequenceEqual(change.Key.Span)))
        && (query.Kind is null || query.Kind == change.Kind)
        && !(query.ExcludesDeletes && change.Kind == ChangeKind.Deleted)
        && (!query.IsSingleKey || change.Key.Length == query.Prefix.Length)
        && change.Key.Span.SequenceCompareTo(query.FirstKey.Span) >= 0
        && (query.EndKey.IsEmpty || change.Key.Span.SequenceCompareTo(query.EndKey.Span) < 0)
        && (query.Before is not { } before || change.Place < before)
        && change.Place.Revision >= query.FromRevision
        && (query.ToRevision == 0 || change.Place.Revision <= query.ToRevision)
        && (query.SinceMs is null || change.Origin!.TimeMs >= query.SinceMs)
        && (query.UntilMs is null || change.Origin!.TimeMs <= query.UntilMs);

    private RecordedChange Of(Event item, int place)
    {
        ChangeKind kind = item.Type == Event.Types.EventType.Delete ? ChangeKind.Deleted : item.Kv.Version == 1 ? ChangeKind.Created : ChangeKind.Updated;
        return new RecordedChange(item.Kv.Key.Memory, new ChangePlace(item.Kv.ModRevision, place), kind, OriginOf(item.Kv.ModRevision))
        {
            IsBusy = BusyKeys.Contains(item.Kv.Key.ToStringUtf8()),
        };
    }
}
