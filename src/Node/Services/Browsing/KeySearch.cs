using System.Runtime.CompilerServices;
using Google.Protobuf;
using WebEtcd.Logic.Work;
using WebEtcd.Node.Security;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Pacing;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Auth;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Node.Services.Browsing;

/// <summary>
/// Searches keys and values of one revision. A search reads in slices of a few milliseconds and locks the index for some hundred keys at a
/// time. It runs at full speed for the first 150 ms, so that early matches appear at once. After that it pauses between slices while there are writes.
/// </summary>
internal sealed class KeySearch(
    StateReader reader, KeyReadBarrier reads, Authorizer authorizer, LargeReadLimiter limiter, Ledger ledger, TimeProvider time)
{
    private static readonly TimeSpan TimeSlice = TimeSpan.FromMilliseconds(4);
    private static readonly TimeSpan ReportInterval = TimeSpan.FromMilliseconds(250);
    private static readonly ByteString FirstKey = ByteString.CopyFrom(0);
    private static readonly ByteString SecondKey = ByteString.CopyFrom(0, 0);

    /// <exception cref="EtcdException">
    /// The query is invalid, the caller is not a valid user, or it has waited too long, or a compaction or a change of its permissions interrupted the search.
    /// </exception>
    public async IAsyncEnumerable<FindProgress> RunAsync(FindQuery query, CallContext context, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        if (query.Limit is < 1 or > FindQuery.MaxLimit)
        {
            throw new EtcdException(StatusCode.InvalidArgument, $"limit is {query.Limit}: a search finds 1 to {FindQuery.MaxLimit} keys");
        }

        using var either = CancellationTokenSource.CreateLinkedTokenSource(context.Cancellation, cancellation);
        (long revision, int reportedHits) = (query.Revision, 0);

        // A search that is repeated with a larger grant reads the same revision, and so finds the same keys in the same order.
        IAsyncEnumerable<FindProgress> Resume() => ScanAsync(query with { Revision = revision }, reportedHits, context, either.Token);
        await foreach (FindProgress progress in ledger.StreamAsync(KindOf(query), Resume, context.WithCancellation(either.Token)))
        {
            (revision, reportedHits) = (progress.Revision, reportedHits + progress.Hits.Count);
            yield return progress;
        }
    }

    public static WorkKind KindOf(FindQuery query) => query.IsPattern ? WorkKind.Pattern : WorkKind.Search;

    private async IAsyncEnumerable<FindProgress> ScanAsync(
        FindQuery query, int skippedHits, CallContext context, [EnumeratorCancellation] CancellationToken cancellation)
    {
        TextMatcher CreateMatcher() => new(query.Text, query.IsPattern, query.MatchesCase, query.MatchesWholeWords);
        using TextMatcher matcher = query.IsPattern ? await ledger.Threads.RunLongAsync(CreateMatcher, cancellation) : CreateMatcher();
        using NameMatcher names = new(query, matcher);
        await reads.WaitAsync(context);
        ByteString start = query.Prefix.IsEmpty ? FirstKey : ByteString.CopyFrom(query.Prefix.Span);
        var end = ByteString.CopyFrom(KeyRange.EndOfPrefix(query.Prefix.Span));
        (AuthState permissions, IReadOnlyList<(ByteString Key, ByteString RangeEnd)> readableRanges) =
            await authorizer.FindReadableAsync(context, start, end);
        if (readableRanges.Count == 0 && query.NeedsPermission)
        {
            throw new EtcdException(EtcdErrors.PermissionDenied);
        }

        bool isPartial = readableRanges is not [var only] || only != (start, end);

        // Open a range that contains no keys. While it is open, no compaction deletes records of this revision.
        using RangeAnswer anchor = reader.OpenRange(new RangeRequest { Key = FirstKey, RangeEnd = SecondKey, Revision = query.Revision, KeysOnly = true });
        long revision = query.Revision > 0 ? query.Revision : anchor.Revision;
        HitCollector collector = new(query, names, matcher, skippedHits);
        ReportTimer reports = new(time);
        Pacer pacer = new(limiter.Pressure, limiter.Pressure.Options.Search);
        foreach ((bool searchesValues, (ByteString key, ByteString rangeEnd)) in PassesOf(query).SelectMany(pass => readableRanges.Select(range => (pass, range))))
        {
            collector.LooksAtValues = searchesValues;
            RangeRequest request = new() { Key = key, RangeEnd = rangeEnd, Revision = revision, KeysOnly = !searchesValues, MayOmitLeases = true };
            using RangeAnswer answer = reader.OpenRange(request);
            collector.Source = answer;
            for (bool hasMore = true; hasMore && !collector.IsFull;)
            {
                cancellation.ThrowIfCancellationRequested();
                hasMore = await ReadAsync(answer, collector, query.IsPattern, cancellation);
                if (!authorizer.IsCurrent(permissions))
                {
                    permissions = await RequireSameAsync(readableRanges, start, end, context);
                }

                if (reports.ShouldReport(collector.HasHits))
                {
                    yield return new FindProgress(collector.Take(), collector.Searched, revision) { IsPartial = isPartial };
                }

                await pacer.PauseAsync(cancellation);
            }
        }

        yield return new FindProgress(collector.Take(), collector.Searched, revision) { IsPartial = isPartial };
    }

    private static IEnumerable<bool> PassesOf(FindQuery query) => (query.InNames, query.InValues) switch
    {
        (true, true) => [false, true],
        (true, false) => [false],
        (false, true) => [true],
        _ => [],
    };

    /// <summary>Reads for one time slice. False if the range has no more keys.</summary>
    private async Task<bool> ReadAsync(RangeAnswer answer, HitCollector collector, bool isPattern, CancellationToken cancellation)
    {
        bool ReadSlice() => reader.ReadOrStopNode(Read, (answer, collector));
        if (isPattern)
        {
            // An expression can take seconds for one value.
            return await ledger.Threads.RunLongAsync(
                () =>
                {
                    bool isUnfinished = ReadSlice();
                    collector.MakeExcerpts(cancellation);
                    return isUnfinished;
                },
                cancellation);
        }

        // The caller may be the circuit of a page, which must stay responsive.
        bool hasMore = await ledger.Threads.RunSliceAsync(ReadSlice, cancellation).ConfigureAwait(false);
        await collector.MakeExcerptsAsync(ledger.Threads, cancellation);
        return hasMore;
    }

    /// <summary>Users and roles also change when the use of any token is recorded. Returns their new state.</summary>
    /// <exception cref="EtcdException">The caller may now read other parts of the range.</exception>
    private async ValueTask<AuthState> RequireSameAsync(
        IReadOnlyList<(ByteString Key, ByteString RangeEnd)> readable, ByteString start, ByteString end, CallContext context)
    {
        (AuthState state, IReadOnlyList<(ByteString Key, ByteString RangeEnd)> now) = await authorizer.FindReadableAsync(context, start, end);
        return now.SequenceEqual(readable) ? state : throw new EtcdException(EtcdErrors.AuthOldRevision);
    }

    private bool Read((RangeAnswer Answer, HitCollector Collector) work)
    {
        long startedAt = time.GetTimestamp();
        while (work.Answer.MoveNext())
        {
            work.Answer.Read(work.Collector);
            if (work.Collector.IsFull || work.Collector.HoldsEnough || time.GetElapsedTime(startedAt) >= TimeSlice)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Decides when to report progress.</summary>
    private sealed class ReportTimer(TimeProvider time)
    {
        private long _reportedAt = time.GetTimestamp();
        private bool _hasReportedHits;

        /// <summary>Whether to report now: the first matches at once, and after that every 250 ms.</summary>
        public bool ShouldReport(bool hasHits)
        {
            if (time.GetElapsedTime(_reportedAt) < ReportInterval && (_hasReportedHits || !hasHits))
            {
                return false;
            }

            _reportedAt = time.GetTimestamp();
            _hasReportedHits |= hasHits;
            return true;
        }
    }
}
