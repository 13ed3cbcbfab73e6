using WebEtcd.Logic.Work;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Calls;

/// <summary>Excludes masked values and notes from searches, previews and lists of versions. The other methods return neither.</summary>
internal sealed class MaskedKeyBrowserService(IKeyBrowserService inner, Ledger ledger, Masks masks) : IKeyBrowserService
{
    public ValueTask<FolderPage> ListFolderAsync(FolderQuery query, CallContext context) => inner.ListFolderAsync(query, context);

    public async ValueTask<KeyRevisionsPage> ListRevisionsAsync(KeyRevisionsQuery query, CallContext context)
    {
        KeyRevisionsPage page = await inner.ListRevisionsAsync(query, context);
        return page with { Changes = [.. page.Changes.Select(change => change with { Origin = masks.Of(query.Key.Span, change.Origin) })] };
    }

    public ValueTask<RevisionDiffPage> CompareAsync(RevisionDiffQuery query, CallContext context) => inner.CompareAsync(query, context);

    public ValueTask<SpacePage> MeasureSpaceAsync(SpaceQuery query, CallContext context) => inner.MeasureSpaceAsync(query, context);

    public async ValueTask<IReadOnlyList<KeyPreview>> PreviewAsync(PreviewQuery query, CallContext context)
    {
        // The name that marks a secret can follow it.
        IReadOnlyList<KeyPreview> previews = await inner.PreviewAsync(query with { MaxBytes = PreviewQuery.MaxValueBytes }, context);
        return await ledger.InterpretAsync<IReadOnlyList<KeyPreview>>(
            () => [.. previews.Select(preview => masks.Of(preview, query.MaxBytes))], context);
    }

    public IAsyncEnumerable<FindProgress> FindAsync(FindQuery query, CallContext context) => inner.FindAsync(masks.Of(query), context);
}

/// <summary>Hides the notes of masked keys, and those with secrets.</summary>
internal sealed class MaskedChangeLogService(IChangeLogService inner, Masks masks) : IChangeLogService
{
    public long CompactRevision => inner.CompactRevision;

    private const int ChangesPerRequest = 5000;

    public async ValueTask<ChangeListPage> ListAsync(ChangesQuery query, CallContext context)
    {
        // One more hit shows whether a next page exists, without a second pass.
        int limit = query is { Origin.Note: not null, Limit: > 0 and < ChangesQuery.MaxLimit } ? query.Limit + 1 : query.Limit;
        ChangeListPage page = await inner.ListAsync(query with { Limit = limit }, context);
        if (query.Origin.Note is null)
        {
            return page with { Changes = [.. page.Changes.Select(Mask)] };
        }

        // A hit in a hidden note would reveal its text. So would a short page, or the link to the next one.
        List<RecordedChange> hits = [.. page.Changes.Where(IsShownWhole)];
        ChangePlace? next = page.Next;
        while (next is not null && hits.Count <= query.Limit)
        {
            context.Cancellation.ThrowIfCancellationRequested();
            ChangeListPage older = await inner.ListAsync(query with { Before = next, Limit = ChangesPerRequest }, context);
            hits.AddRange(older.Changes.Where(IsShownWhole).Take(query.Limit + 1));
            next = older.Next;
        }

        return page with { Changes = [.. hits.Take(query.Limit)], Next = hits.Count > query.Limit ? hits[query.Limit - 1].Place : null };
    }

    public ValueTask<RevisionAtTime> RevisionAtAsync(DateTimeOffset time, CallContext context) => inner.RevisionAtAsync(time, context);

    /// <summary>Without a key, neither rights nor masks are known. See <see cref="PageServices.NoteOfOpenKey"/>.</summary>
    public ChangeOrigin? OriginOf(long revision) => inner.OriginOf(revision) is { } origin ? origin with { Note = "" } : null;

    private bool IsShownWhole(RecordedChange change) => ReferenceEquals(masks.Of(change.Key.Span, change.Origin), change.Origin);

    private RecordedChange Mask(RecordedChange change) => IsShownWhole(change) ? change : change with { Origin = masks.Of(change.Key.Span, change.Origin) };
}

/// <summary>Hides masked values that candidates of elections proclaim.</summary>
internal sealed class MaskedQueueBrowserService(IQueueBrowserService inner, Ledger ledger, Masks masks) : IQueueBrowserService
{
    public async ValueTask<QueuePage> ListAsync(QueueQuery query, CallContext context)
    {
        QueuePage page = await inner.ListAsync(query, context);
        return await ledger.InterpretAsync(() => masks.Of(page), context);
    }
}

/// <summary>Refuses writes on a read-only dashboard, and hides masked values.</summary>
internal sealed class GuardedKeyValueService(IKeyValueService service, PageServices pages, Masks masks)
    : RestrictedService<IKeyValueService>(service, pages), IKeyValueService
{
    public async ValueTask<RangeResponse> RangeAsync(RangeRequest request, CallContext context) => await Pages.Ledger.ReadAsync(
        async () =>
        {
            RangeResponse answer = await Reading.RangeAsync(request, context);
            return await Pages.Ledger.InterpretAsync(() => masks.Of(answer), context);
        },
        context);

    public async ValueTask<PutResponse> PutAsync(PutRequest request, CallContext context)
    {
        IKeyValueService keys = Changing;
        masks.Check(request);
        PutResponse answer = await keys.PutAsync(request, context);
        return await MaskResultAsync(() => masks.Of(answer));
    }

    public async ValueTask<DeleteRangeResponse> DeleteRangeAsync(DeleteRangeRequest request, CallContext context)
    {
        DeleteRangeResponse answer = await Changing.DeleteRangeAsync(request, context);
        return await MaskResultAsync(() => masks.Of(answer));
    }

    public async ValueTask<TxnResponse> TxnAsync(TxnRequest request, CallContext context)
    {
        IKeyValueService keys = HasWrites(request) ? Changing : Reading;
        masks.Check(request);
        TxnResponse answer = await keys.TxnAsync(request, context);
        return await MaskResultAsync(() => masks.Of(answer));
    }

    public ValueTask<CompactionResponse> CompactAsync(CompactionRequest request, CallContext context) => Changing.CompactAsync(request, context);

    /// <summary>The result of a write is never refused, so it needs no grant.</summary>
    private ValueTask<T> MaskResultAsync<T>(Func<T> mask) => Pages.Ledger.Threads.RunAsync(mask, CancellationToken.None);

    private static bool HasWrites(TxnRequest txn) => txn.Success.Concat(txn.Failure).Any(op =>
        op.RequestCase is RequestOp.RequestOneofCase.RequestPut or RequestOp.RequestOneofCase.RequestDeleteRange || (op.RequestTxn is { } nested && HasWrites(nested)));
}
