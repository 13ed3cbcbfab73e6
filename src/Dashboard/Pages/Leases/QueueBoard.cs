using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Pages.Leases;

/// <summary>One page of locks and elections, with the time left of their leases.</summary>
internal sealed class QueueBoard(IQueueBrowserService queues, ILeaseService leases, TimeProvider time)
{
    public const int PageSize = 20;
    public const int PlacesPerQueue = 5;
    public const int PlacesOfOpenQueue = 100;

    /// <summary>The time left is read from the leader, one request for each lease. Between two reads, the page counts down.</summary>
    private static readonly TimeSpan ReadInterval = TimeSpan.FromSeconds(2);

    private readonly LeaseList _leases = new(leases, time);
    private Dictionary<long, LeaseRow?> _leaseRows = [];
    private DateTimeOffset _readAt;
    private long _revision;

    /// <summary>The locks and elections of the page, in the order of their names; null before the first response.</summary>
    public IReadOnlyList<KeyQueue>? Queues { get; private set; }

    /// <summary>First name of the next page; null on the last page.</summary>
    public byte[]? Next { get; private set; }

    /// <summary>Whether the user sees all locks and elections; false if the user's roles hide some of them.</summary>
    public bool SeesAll { get; private set; } = true;

    /// <summary>The error of the last read; null when it succeeded.</summary>
    public EtcdError? Error { get; private set; }

    /// <summary>Whether to load again: the store has another revision, or the times left are old.</summary>
    public bool IsDue(long revision) => revision != _revision || WallClock.HasPassed(ReadInterval, _readAt, time.GetUtcNow());

    /// <summary>Returns a lease with its time left; null if the lease does not exist or could not be read.</summary>
    public LeaseRow? TimeOf(long lease) => _leaseRows.GetValueOrDefault(lease);

    /// <param name="revision">The store revision that the page knows, for <see cref="IsDue"/>.</param>
    public async Task LoadAsync(QueuesAddress address, long revision, CallContext call)
    {
        _revision = revision;
        try
        {
            QueueQuery query = address.Name is { } name ? new(name, null, 1, PlacesOfOpenQueue) : new(address.Prefix, address.From, PageSize, PlacesPerQueue);
            QueuePage page = await queues.ListAsync(query, call);
            Queues = address.Name is null ? page.Queues : [.. page.Queues.Where(queue => queue.Name.AsSpan().SequenceEqual(address.Name))];
            Next = address.Name is null ? page.Next : null;
            SeesAll = page.SeesAll;
            Error = null;
            await ReadTimesAsync(call);
        }
        catch (EtcdException e)
        {
            Error = e.Error;
        }
    }

    /// <summary>Reads one lock or election again, without changing the page; null if it has no keys.</summary>
    public async Task<KeyQueue?> FindAsync(byte[] name, CallContext call) =>
        (await queues.ListAsync(new QueueQuery(name, null, 1, PlacesPerQueue), call)).Queues.FirstOrDefault(queue => queue.Name.AsSpan().SequenceEqual(name));

    /// <inheritdoc cref="LeaseList.ReadVisibleAsync"/>
    public Task<LeaseRow?> ReadLeaseAsync(long lease, CallContext call) => _leases.ReadVisibleAsync(lease, call);

    /// <summary>Revokes a lease, which removes its key from the queue.</summary>
    public async Task RevokeAsync(long lease, CallContext call) => await leases.RevokeAsync(new LeaseRevokeRequest { ID = lease }, call);

    private async Task ReadTimesAsync(CallContext call)
    {
        long[] shownLeases = [.. Queues!.SelectMany(queue => queue.Places).Select(place => place.Lease).Where(lease => lease != 0).Distinct()];
        bool readsAll = WallClock.HasPassed(ReadInterval, _readAt, time.GetUtcNow());
        long[] leasesToRead = readsAll ? shownLeases : [.. shownLeases.Where(lease => !_leaseRows.ContainsKey(lease))];
        LeaseRow?[] rows = await Task.WhenAll(leasesToRead.Select(lease => ReadTimeAsync(lease, call)));
        Dictionary<long, LeaseRow?> leaseRows = shownLeases.ToDictionary(lease => lease, lease => _leaseRows.GetValueOrDefault(lease));
        for (int i = 0; i < leasesToRead.Length; i++)
        {
            leaseRows[leasesToRead[i]] = rows[i];
        }

        _leaseRows = leaseRows;
        _readAt = readsAll ? time.GetUtcNow() : _readAt;
    }

    private async Task<LeaseRow?> ReadTimeAsync(long lease, CallContext call)
    {
        try
        {
            LeaseTimeToLiveResponse answer = await leases.TimeToLiveAsync(new LeaseTimeToLiveRequest { ID = lease }, call);
            return answer.TTL < 0 ? null : new LeaseRow(lease, answer.TTL, answer.GrantedTTL, [], time.GetUtcNow());
        }
        catch (EtcdException)
        {
            // The holders are shown even when their time left is unknown, for example without a leader.
            return null;
        }
    }
}
