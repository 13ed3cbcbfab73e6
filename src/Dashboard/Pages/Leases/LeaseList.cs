using Google.Protobuf;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Pages.Leases;

/// <summary>One page of leases, with their time left and their keys.</summary>
internal sealed class LeaseList(ILeaseService leases, TimeProvider time)
{
    public const int PageSize = 50;

    /// <summary>Selecting a page visits all leases. With many of them it is repeated less often than the rows are read.</summary>
    private const int VisitsPerSecond = 10_000;

    /// <summary>Each lease of a page needs a request to the leader. Between two reads, the page counts down.</summary>
    private static readonly TimeSpan ReadInterval = TimeSpan.FromSeconds(2);

    private DateTimeOffset _readAt;
    private DateTimeOffset _selectedAt;
    private LeasePage? _page;

    /// <summary>The leases of the page; null before the first response.</summary>
    public IReadOnlyList<LeaseRow>? Rows { get; private set; }

    /// <summary>Number of all leases, or of those that the search has found.</summary>
    public int Total => Math.Max(_page?.Total ?? 0, Rows?.Count(row => !row.HasEnded) ?? 0);

    /// <summary>The order of the rows, which may differ from the one that was asked for.</summary>
    public LeaseSort Sort => _page?.Sort ?? LeaseSort.Id;

    /// <summary>The error of the last read; null when it succeeded.</summary>
    public EtcdError? Error { get; private set; }

    /// <summary>The user may neither list all leases nor read the searched prefix, so only a lease with a given ID is shown.</summary>
    public bool ListIsRefused { get; private set; }

    public bool IsDue => WallClock.HasPassed(ReadInterval, _readAt, time.GetUtcNow());

    /// <summary>The address of the next page; null on the last page, or if an order by time has reached its limit.</summary>
    public LeasesAddress? NextOf(LeasesAddress address) => _page switch
    {
        null or { Next: null } => null,
        { Sort: LeaseSort.Id } => address with { After = _page.Ids[^1], Skip = 0 },
        _ when address.Skip + PageSize > LeaseQuery.MaxSkip => null,
        _ => address with { After = null, Skip = address.Skip + PageSize },
    };

    /// <summary>Selects the leases of an address, and reads them.</summary>
    public async Task LoadAsync(LeasesAddress address, CallContext call)
    {
        _selectedAt = default;
        await ReadAsync(address, selects: true, static () => false, call);
        if (Error is not null)
        {
            // The rows of another address must not stand as the result of this one.
            (_page, Rows, _selectedAt) = (null, null, default);
        }
    }

    /// <summary>Reads the page again.</summary>
    /// <param name="visits">About how many leases and keys a selection visits.</param>
    /// <param name="isHeld">While it is true, rows get their new times, but neither come, go nor change their size.</param>
    public async Task RefreshAsync(LeasesAddress address, long visits, Func<bool> isHeld, CallContext call)
    {
        bool isOld = WallClock.HasPassed(TimeSpan.FromSeconds((double)visits / VisitsPerSecond), _selectedAt, time.GetUtcNow());
        await ReadAsync(address, selects: isOld && !isHeld(), isHeld, call);
        if (!isOld && Rows is { Count: 0 } && _page is { Ids.Count: > 0 })
        {
            // All leases of the page have ended.
            await LoadAsync(address, call);
        }
    }

    private static LeaseQuery QueryOf(LeasesAddress address)
    {
        string digits = address.Find.Trim();
        return new LeaseQuery(address.After, PageSize)
        {
            Sort = address.Sort,
            Skip = address.Skip,
            IdPrefix = LeasesAddress.ParseId(digits) is null || digits.StartsWith('-') ? null : digits.ToLowerInvariant(),
            KeyPrefix = address.Find.Length == 0 ? null : ByteString.CopyFrom(KeyText.Parse(address.Find)),
        };
    }

    private async Task ReadAsync(LeasesAddress address, bool selects, Func<bool> isHeld, CallContext call)
    {
        _readAt = time.GetUtcNow();
        try
        {
            if (selects)
            {
                _page = await SelectAsync(QueryOf(address), call);
                ListIsRefused = _page is null;
                _selectedAt = time.GetUtcNow();
            }

            // A lease that a link or the search names by its whole ID is shown also if the list lacks it.
            long[] named = address.Lease is { } linked ? [linked] : address == address.FirstPage ? [.. address.SearchedIds()] : [];
            long[] ids = isHeld() && Rows is not null ? [.. Rows.Select(row => row.Id)] : [.. _page?.Ids ?? []];
            ids = [.. named.Except(ids), .. ids];
            bool mayHideKeys = !ListIsRefused || address.Find.Length > 0;
            LeaseRow?[] read = await Task.WhenAll(ids.Select(each => ReadOrUnknownAsync(each, mayHideKeys, call)));
            Rows = isHeld() && Rows is not null ? [.. Rows.Select(row => row.HeldAt(ids, read))]
                : ListIsRefused && named is [] ? null
                : [.. Order(read.OfType<LeaseRow>())];
            Error = null;
        }
        catch (EtcdException e)
        {
            Error = e.Error;
            Rows = ListIsRefused ? null : Rows;
        }
        finally
        {
            _readAt = time.GetUtcNow();
        }
    }

    /// <summary>Leases are renewed between the selection and the reads of their times.</summary>
    private IEnumerable<LeaseRow> Order(IEnumerable<LeaseRow> rows) => Sort switch
    {
        LeaseSort.Soonest => rows.OrderBy(row => row.SecondsLeft),
        LeaseSort.Latest => rows.OrderByDescending(row => row.SecondsLeft),
        _ => rows,
    };

    /// <summary>Returns null if the user may not list leases. etcd refuses that unless the user may read the keys of all leases.</summary>
    private async Task<LeasePage?> SelectAsync(LeaseQuery query, CallContext call)
    {
        try
        {
            return await leases.ListAsync(query, call);
        }
        catch (EtcdException e) when (e.Error == EtcdErrors.PermissionDenied)
        {
            return query.IdPrefix is null ? null : await SelectAsync(query with { IdPrefix = null }, call);
        }
    }

    // Every member has the list of leases, but only the leader knows the time left.
    private async Task<LeaseRow?> ReadOrUnknownAsync(long id, bool mayHideKeys, CallContext call)
    {
        try
        {
            return await (mayHideKeys ? ReadVisibleAsync(id, call) : ReadLeaseAsync(id, call));
        }
        catch (EtcdException e) when (e.Error.Code == StatusCode.Unavailable)
        {
            return new LeaseRow(id, 0, 0, [], time.GetUtcNow());
        }
    }

    /// <summary>Reads a lease with its keys, or without them if the user may not read them all; null if it does not exist.</summary>
    public async Task<LeaseRow?> ReadVisibleAsync(long id, CallContext call)
    {
        try
        {
            return await ReadLeaseAsync(id, call);
        }
        catch (EtcdException e) when (e.Error == EtcdErrors.PermissionDenied)
        {
            return await ReadLeaseAsync(id, withKeys: false, call) is { } row ? row with { HasHiddenKeys = true } : null;
        }
    }

    /// <summary>Reads a lease with its keys; null if it does not exist.</summary>
    private async Task<LeaseRow?> ReadLeaseAsync(long id, CallContext call)
    {
        try
        {
            return await ReadLeaseAsync(id, withKeys: true, call);
        }
        catch (EtcdException e) when (e.Error.Code == StatusCode.ResourceExhausted)
        {
            return await ReadLeaseAsync(id, withKeys: false, call);
        }
    }

    private async Task<LeaseRow?> ReadLeaseAsync(long id, bool withKeys, CallContext call)
    {
        LeaseTimeToLiveResponse answer = await leases.TimeToLiveAsync(new LeaseTimeToLiveRequest { ID = id, Keys = withKeys }, call);
        byte[][] keys = [.. answer.Keys.Take(LeaseRow.MaxKeys).Select(key => key.ToByteArray())];
        return answer.TTL < 0
            ? null
            : new LeaseRow(id, answer.TTL, answer.GrantedTTL, keys, time.GetUtcNow())
            {
                KeyCount = withKeys ? answer.Keys.Count : null,
                KeysHash = answer.Keys.Sum(HashOf),
            };
    }

    private static long HashOf(ByteString key)
    {
        HashCode hash = default;
        hash.AddBytes(key.Span);
        return hash.ToHashCode();
    }
}

/// <summary>A lease as the leader reported it. Without a leader, only the ID is known.</summary>
/// <param name="SecondsLeft">Time left at <paramref name="ReadAt"/>.</param>
/// <param name="GrantedSeconds">Time to live after a renewal.</param>
/// <param name="Keys">Its first keys, at most <see cref="MaxKeys"/>.</param>
public sealed record LeaseRow(long Id, long SecondsLeft, long GrantedSeconds, IReadOnlyList<byte[]> Keys, DateTimeOffset ReadAt)
{
    public const int MaxKeys = 500;

    /// <summary>Number of all its keys; null if they are hidden, or too many for the leader's memory.</summary>
    public int? KeyCount { get; init; } = Keys.Count;

    /// <summary>A hash of all its keys, also of those beyond <see cref="MaxKeys"/>. Their order does not count.</summary>
    public long KeysHash { get; init; }

    /// <summary>The user may not read all its keys, so the row has none of them.</summary>
    public bool HasHiddenKeys { get; init; }

    /// <summary>The lease is gone, and its row only keeps the others in place.</summary>
    public bool HasEnded { get; init; }

    /// <summary>For a row that is held in place, the lease with its present keys; else null.</summary>
    public LeaseRow? Present { get; init; }

    /// <summary>Whether the leader reported the lease. Without a leader, only its ID is known.</summary>
    public bool IsKnown => GrantedSeconds > 0;

    /// <summary>Whether an earlier read has found the same set of keys. Two reads that could not list them count as equal.</summary>
    public bool HasKeysOf(LeaseRow? earlier) => KeyCount == earlier?.KeyCount && KeysHash == (earlier?.KeysHash ?? 0);

    /// <summary>The time left now, assuming that the lease was not renewed since it was read.</summary>
    public TimeSpan Left(DateTimeOffset now)
    {
        TimeSpan left = TimeSpan.FromSeconds(SecondsLeft) - (now - ReadAt);
        return left > TimeSpan.Zero ? left : TimeSpan.Zero;
    }

    /// <summary>Takes over the time of a new read, but keeps the keys, on which the height of the row depends.</summary>
    /// <param name="read">For each of the IDs, the lease or null.</param>
    internal LeaseRow HeldAt(long[] ids, LeaseRow?[] read) => Array.IndexOf(ids, Id) switch
    {
        < 0 => this,
        var index when read[index] is { } lease => IsKnown && lease.IsKnown
            ? this with { SecondsLeft = lease.SecondsLeft, ReadAt = lease.ReadAt, HasEnded = false, Present = lease }
            : this,
        _ => this with { HasEnded = true },
    };

    /// <summary>The time left as a share of the time to live, 0 to 1.</summary>
    public double Share(DateTimeOffset now) => GrantedSeconds <= 0 ? 0 : Math.Clamp(Left(now).TotalSeconds / GrantedSeconds, 0, 1);
}
