using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Pages.Leases;

/// <summary>One page of leases, with their time left and their keys.</summary>
internal sealed class LeaseList(ILeaseService leases, TimeProvider time)
{
    public const int PageSize = 50;

    /// <summary>Each lease of a page needs a request to the leader. Between two reads, the page counts down.</summary>
    private static readonly TimeSpan ReadInterval = TimeSpan.FromSeconds(2);

    private DateTimeOffset _readAt;

    /// <summary>The leases of the page, in the order of their IDs; null before the first response.</summary>
    public IReadOnlyList<LeaseRow>? Rows { get; private set; }

    /// <summary>Number of all leases.</summary>
    public int Total { get; private set; }

    /// <summary>The next page starts after this lease; null on the last page.</summary>
    public long? NextAfter { get; private set; }

    /// <summary>The error of the last read; null when it succeeded.</summary>
    public EtcdError? Error { get; private set; }

    /// <summary>The user cannot read all keys that are attached to leases, so at most one lease is shown.</summary>
    public bool ListIsRefused { get; private set; }

    public bool IsDue => WallClock.HasPassed(ReadInterval, _readAt, time.GetUtcNow());

    /// <summary>
    /// Loads the leases after a given one. etcd refuses the whole list when the user cannot read all keys that are attached to leases. Then only the lease
    /// <paramref name="only"/> is loaded.
    /// </summary>
    public async Task LoadAsync(long? after, CallContext call, long? only = null)
    {
        _readAt = time.GetUtcNow();
        try
        {
            LeasePage page = await leases.ListAsync(new LeaseQuery(after, PageSize), call);
            LeaseRow?[] rows = await Task.WhenAll(page.Ids.Select(id => ReadOrUnknownAsync(id, call)));

            // Leases that ended between the two requests are missing.
            Rows = [.. rows.OfType<LeaseRow>()];
            Total = page.Total;
            NextAfter = page.Next is null ? null : page.Ids[^1];
            Error = null;
            ListIsRefused = false;
        }
        catch (EtcdException e) when (e.Error == EtcdErrors.PermissionDenied)
        {
            await LoadOnlyAsync(only, call);
        }
        catch (EtcdException e)
        {
            Error = e.Error;
        }
        finally
        {
            _readAt = time.GetUtcNow();
        }
    }

    private async Task LoadOnlyAsync(long? id, CallContext call)
    {
        (ListIsRefused, Rows, Total, NextAfter, Error) = (true, null, 0, null, null);
        try
        {
            Rows = id is { } leaseId ? [.. new[] { await ReadLeaseAsync(leaseId, call) }.OfType<LeaseRow>()] : null;
        }
        catch (EtcdException e)
        {
            Error = e.Error;
        }
    }

    // Every member has the list of leases, but only the leader knows the time left.
    private async Task<LeaseRow?> ReadOrUnknownAsync(long id, CallContext call)
    {
        try
        {
            return await ReadLeaseAsync(id, call);
        }
        catch (EtcdException e) when (e.Error.Code == StatusCode.Unavailable)
        {
            return new LeaseRow(id, 0, 0, [], time.GetUtcNow());
        }
    }

    /// <summary>Reads a lease with its keys; null if it does not exist.</summary>
    public async Task<LeaseRow?> ReadLeaseAsync(long id, CallContext call)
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
            : new LeaseRow(id, answer.TTL, answer.GrantedTTL, keys, time.GetUtcNow()) { KeyCount = withKeys ? answer.Keys.Count : null };
    }
}

/// <summary>A lease as the leader reported it. Without a leader, only the ID is known.</summary>
/// <param name="SecondsLeft">Time left at <paramref name="ReadAt"/>.</param>
/// <param name="GrantedSeconds">Time to live after a renewal.</param>
/// <param name="Keys">Its first keys, at most <see cref="MaxKeys"/>.</param>
public sealed record LeaseRow(long Id, long SecondsLeft, long GrantedSeconds, IReadOnlyList<byte[]> Keys, DateTimeOffset ReadAt)
{
    public const int MaxKeys = 500;

    /// <summary>Number of all its keys; null if they are too many for the leader's memory.</summary>
    public int? KeyCount { get; init; } = Keys.Count;

    /// <summary>Whether the leader reported the lease. Without a leader, only its ID is known.</summary>
    public bool IsKnown => GrantedSeconds > 0;

    /// <summary>The time left now, assuming that the lease was not renewed since it was read.</summary>
    public TimeSpan Left(DateTimeOffset now)
    {
        TimeSpan left = TimeSpan.FromSeconds(SecondsLeft) - (now - ReadAt);
        return left > TimeSpan.Zero ? left : TimeSpan.Zero;
    }

    /// <summary>The time left as a share of the time to live, 0 to 1.</summary>
    public double Share(DateTimeOffset now) => GrantedSeconds <= 0 ? 0 : Math.Clamp(Left(now).TotalSeconds / GrantedSeconds, 0, 1);
}
