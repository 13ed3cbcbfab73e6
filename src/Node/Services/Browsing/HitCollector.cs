using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Work;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Node.Services.Browsing;

/// <summary>Collects matching keys: in the first pass by their names, in the second pass by their values.</summary>
/// <param name="skippedHits">The number of first matches that the caller has already got.</param>
internal sealed class HitCollector(FindQuery query, NameMatcher names, TextMatcher matcher, int skippedHits = 0) : IKeyValueVisitor
{
    /// <summary>A read ends after the piece that exceeds this. Only the last value of a piece can be large.</summary>
    private const int MaxHeldBytes = 64 * 1024;

    // The values that wait for their excerpts, with the positions of their hits.
    private readonly Queue<(int Hit, byte[] Value)> _held = [];
    private long _heldBytes;
    private List<FindHit> _hits = [];
    private bool _looksAtValues;

    /// <summary>Whether this is the second pass. That pass skips keys whose names match, because the first pass has found them.</summary>
    public bool LooksAtValues
    {
        get => _looksAtValues;
        set => (_looksAtValues, Searched) = (value, value == _looksAtValues ? Searched : 0);
    }

    /// <summary>The range that is being read.</summary>
    public RangeAnswer? Source { get; set; }

    /// <summary>Number of keys read in this pass.</summary>
    public long Searched { get; private set; }

    /// <summary>Number of matches of both passes.</summary>
    public int Found { get; private set; }

    public bool HasHits => _hits.Count > 0;

    public bool IsFull => Found >= query.Limit;

    /// <summary>Whether <see cref="MakeExcerptsAsync"/> must run before further values are read.</summary>
    public bool HoldsEnough => _heldBytes > MaxHeldBytes;

    public void Visit(in KeyValueView keyValue)
    {
        if (IsFull)
        {
            return;
        }

        Searched++;
        if (LooksAtValues ? FindInValue(keyValue) : FindInName(keyValue))
        {
            Found++;
        }
    }

    /// <summary>Takes the excerpts from the query's source. That can take long, so call it outside a slice of the search.</summary>
    public async ValueTask MakeExcerptsAsync(WorkThreads threads, CancellationToken cancellation)
    {
        while (_held.TryDequeue(out (int Hit, byte[] Value) next))
        {
            cancellation.ThrowIfCancellationRequested();
            (int hit, byte[] value) = next;
            _hits[hit] = await threads.RunAsync(() => WithExcerpt(_hits[hit], value), cancellation);
        }

        _heldBytes = 0;
    }

    /// <summary>The same on a thread that may block.</summary>
    public void MakeExcerpts(CancellationToken cancellation)
    {
        while (_held.TryDequeue(out (int Hit, byte[] Value) next))
        {
            cancellation.ThrowIfCancellationRequested();
            _hits[next.Hit] = WithExcerpt(_hits[next.Hit], next.Value);
        }

        _heldBytes = 0;
    }

    /// <summary>Returns the matches since the last call.</summary>
    public IReadOnlyList<FindHit> Take()
    {
        List<FindHit> hits = _hits;
        _hits = [];
        return hits;
    }

    // Each search would otherwise copy all long keys of the store.
    private byte[] Keep(ReadOnlySpan<byte> key) => key.Length > LongKeys.MaxWholeBytes ? Source!.SharedKey(key) : key.ToArray();

    private FindHit WithExcerpt(FindHit hit, byte[] value) =>
        query.ExcerptSource!(hit.Key, value) is { } source ? hit with { Excerpt = ExcerptOf(source) } : hit;

    private FindExcerpt ExcerptOf(byte[] source) =>
        matcher.TryFind(source, out TextMatch shown) ? shown.Excerpt(query.ShowsEdgeSpaces) : FindExcerpt.Hidden;

    private bool FindInName(in KeyValueView keyValue)
    {
        if (names.Find(keyValue.Key) is not { } matches)
        {
            return false;
        }

        if (Found >= skippedHits)
        {
            _hits.Add(new FindHit(Keep(keyValue.Key), keyValue.ModRevision, matches, null));
        }

        return true;
    }

    private bool FindInValue(in KeyValueView keyValue)
    {
        if (IsHidden(keyValue.Key) || !matcher.TryFind(keyValue.Value, out TextMatch match))
        {
            return false;
        }

        FindExcerpt excerpt = match.Excerpt(query.ShowsEdgeSpaces);
        if (query.InNames && names.Find(keyValue.Key) is not null)
        {
            return false;
        }

        if (Found < skippedHits)
        {
            return true;
        }

        if (query.ExcerptSource is not null)
        {
            _held.Enqueue((_hits.Count, keyValue.Value.ToArray()));
            _heldBytes += keyValue.Value.Length;
        }

        _hits.Add(new FindHit(Keep(keyValue.Key), keyValue.ModRevision, [], excerpt));
        return true;
    }

    private bool IsHidden(ReadOnlySpan<byte> key)
    {
        foreach (byte[] prefix in query.HiddenValues)
        {
            if (key.StartsWith(prefix))
            {
                return true;
            }
        }

        return false;
    }
}
