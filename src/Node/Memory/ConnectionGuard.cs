using System.Collections.Concurrent;
using Microsoft.AspNetCore.Connections;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Memory;

namespace WebEtcd.Node.Memory;

/// <summary>
/// Keeps connections, their calls and their pages within the pool, and TLS within the memory outside the heap. A connection that does not
/// fit is a guest: it may make short calls, such as a health check, and is then closed. Thread-safe.
/// </summary>
internal sealed partial class ConnectionGuard(MemoryBudget budget, ILogger<ConnectionGuard> logger) : IFindingSource
{
    /// <summary>A connection with its first calls, and the unsent bytes that it does not report.</summary>
    public const int ConnectionBytes = 40 * 1024;

    /// <summary>What the TLS library holds outside the heap for a connection that has sent and received large messages.</summary>
    public const int TlsBytes = 80 * 1024;

    /// <summary>What it holds in addition on a port that asks for certificates: a context for each connection, and the client's chain.</summary>
    public const int CertificateBytes = 32 * 1024;

    /// <summary>A page of the dashboard, without large values.</summary>
    public const int PageBytes = 1 << 20;

    /// <summary>Further connections wait in the queue of the operating system.</summary>
    public const int MaxGuests = 64;

    /// <summary>Places beyond the pool for pages of the dashboard, so that an operator can see why the member is full.</summary>
    public const int MaxPages = 4;

    /// <summary>A guest is asked to close after this many checks.</summary>
    public const int GuestChecks = 3;

    /// <summary>After this many checks, a guest is disconnected, and a client that reads nothing is stalled.</summary>
    public const int StallChecks = 10;

    /// <summary>A refusal is a finding for this many checks, and the log warns at most once in that time.</summary>
    public const int WarningChecks = 60;

    private const int MinEncrypted = 100;

    public static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan WaitInterval = TimeSpan.FromMilliseconds(50);

    private readonly ConcurrentDictionary<ConnectionCharge, bool> _connections = new();
    private readonly Lock _gate = new();
    private long _unsentBytes;
    private long _lastNumber;
    private long _loggedRefusals;
    private int _checksSinceWarning = WarningChecks;
    private long _seenRefusals;
    private volatile int _checksSinceRefusal = WarningChecks;
    private int _guests;
    private int _encrypted;
    private int _pages;

    /// <summary>Whether the last check has counted a stall, which the next one must continue or reset.</summary>
    private bool _hasStalled;

    public MemoryShare Share => budget.Clients;

    /// <summary>Short calls may exceed the share by this much, so that admitted connections go on when it is full.</summary>
    public long SpareBytes => budget.Of(Ceilings.Spare);

    /// <inheritdoc cref="Http2.IConnectionMemory.FreeSendBytes"/>
    public long FreeSendBytes => (budget.Responses.LimitBytes / 2) - Volatile.Read(ref _unsentBytes);

    /// <summary>Whether the client port demands or invites certificates of clients.</summary>
    public bool AsksForCertificates { get; init; }

    /// <summary>The most TLS connections, without guests and pages.</summary>
    public long MaxEncrypted =>
        budget.LimitBytes is > 0 and long limitBytes ? Math.Max(MinEncrypted, Ceilings.TlsOf(limitBytes) / EachTlsBytes) : long.MaxValue;

    private int EachTlsBytes => TlsBytes + (AsksForCertificates ? CertificateBytes : 0);

    /// <summary>Waits until the next connection can be admitted, or be a guest.</summary>
    public async ValueTask WaitForRoomAsync(bool isEncrypted, CancellationToken cancellation)
    {
        while (Volatile.Read(ref _guests) >= MaxGuests && !Fits(ConnectionBytes, isEncrypted))
        {
            await Task.Delay(WaitInterval, cancellation);
        }
    }

    /// <summary>Counts a new connection, and sets the result as its feature. Call <see cref="Remove"/> when it is closed.</summary>
    public ConnectionCharge Add(ConnectionContext connection, bool isEncrypted)
    {
        ConnectionCharge charge;
        lock (_gate)
        {
            charge = new ConnectionCharge(this, connection, isEncrypted, ++_lastNumber);
            _guests++;
            _connections[charge] = true;
            Share.Take(ConnectionBytes);
        }

        if (!TryAdmit(charge))
        {
            Share.CountDelayed();
        }

        connection.Features.Set<Http2.IConnectionMemory>(charge);
        return charge;
    }

    public void Remove(ConnectionCharge charge)
    {
        lock (_gate)
        {
            if (_connections.TryRemove(charge, out _))
            {
                _guests -= charge.IsGuest ? 1 : 0;
                _encrypted -= HasTlsPlace(charge) ? 1 : 0;
                _pages -= charge.IsPage ? 1 : 0;
                Share.Release(ConnectionBytes);
            }
        }
    }

    /// <summary>Whether a further page fits into the pool. If not, its connection gets one of the places beyond the pool.</summary>
    public bool TryAdmitPage(ConnectionCharge charge)
    {
        lock (_gate)
        {
            if (charge.IsPage || (!charge.IsGuest && Fits(PageBytes, isEncrypted: false)))
            {
                return true;
            }

            if (_pages >= MaxPages || !_connections.ContainsKey(charge))
            {
                Share.CountRefused();
                return false;
            }

            _guests -= charge.IsGuest ? 1 : 0;
            _encrypted -= HasTlsPlace(charge) ? 1 : 0;
            _pages++;
            (charge.IsPage, charge.IsGuest) = (true, false);
            return true;
        }
    }

    /// <summary>Closes the connections that must go. Called every <see cref="CheckInterval"/>, by one thread.</summary>
    /// <param name="watchStreams">Read only if the pool is overdrawn.</param>
    public void Check(IEnumerable<PoolHolder> watchStreams)
    {
        bool isFull = Share.UsedBytes > Share.LimitBytes;
        if (_hasStalled || Volatile.Read(ref _guests) > 0 || Volatile.Read(ref _unsentBytes) != 0)
        {
            CheckEachConnection(isFull);
        }

        if (isFull)
        {
            EndExcess(watchStreams);
        }

        if (Volatile.Read(ref _encrypted) > MaxEncrypted)
        {
            EndExcessEncrypted();
        }

        WarnOfRefusals();
    }

    public IEnumerable<Finding> FindProblems()
    {
        if (_checksSinceRefusal < WarningChecks)
        {
            yield return new Finding(
                FindingLevel.Warning,
                FindingCodes.ConnectionMemoryFull,
                "The memory for clients is full",
                "During the last minute, this member has refused or ended connections, calls, watchers or pages for lack of memory.",
                "Give the member a larger memory limit, or let clients share connections and streams.");
        }
    }

    internal void CountUnsent(long change)
    {
        Interlocked.Add(ref _unsentBytes, change);
        Share.Take(change);
    }

    private static bool HasTlsPlace(ConnectionCharge charge) => charge is { IsGuest: false, IsPage: false, IsEncrypted: true };

    private bool Fits(long bytes, bool isEncrypted) =>
        Share.UsedBytes + bytes <= Share.LimitBytes && (!isEncrypted || Volatile.Read(ref _encrypted) < MaxEncrypted);

    private bool TryAdmit(ConnectionCharge guest)
    {
        lock (_gate)
        {
            if (!guest.IsGuest)
            {
                // It has become a page meanwhile.
                return true;
            }

            // The share counts all guests. Those that will leave must not keep this one out.
            long otherGuestBytes = (long)(_guests - 1) * ConnectionBytes;
            if (guest.GuestChecks >= GuestChecks || !_connections.ContainsKey(guest) || !Fits(-otherGuestBytes, guest.IsEncrypted))
            {
                return false;
            }

            guest.IsGuest = false;
            _guests--;
            _encrypted += guest.IsEncrypted ? 1 : 0;
            return true;
        }
    }

    private void CheckEachConnection(bool isFull)
    {
        _hasStalled = false;
        foreach ((ConnectionCharge charge, _) in _connections)
        {
            int stalledChecks = charge.CountStalledChecks();
            _hasStalled |= stalledChecks > 0;
            if (stalledChecks >= StallChecks && isFull)
            {
                End(charge, "the client reads nothing, and other connections need its memory");
            }

            if (charge.IsGuest && !TryAdmit(charge))
            {
                CheckGuest(charge);
            }
        }
    }

    private void CheckGuest(ConnectionCharge guest)
    {
        int checks = ++guest.GuestChecks;
        if (checks == GuestChecks)
        {
            Share.CountRefused();
        }

        if (checks >= StallChecks)
        {
            guest.Abort("the member has no memory for further connections");
        }
        else if (checks >= GuestChecks)
        {
            guest.RequestClose();
        }
    }

    /// <summary>
    /// The store can grow, or the limit shrink, after clients were admitted. If they then hold far more than their share, the heap would
    /// run out. So the largest are ended, and of equal ones the newest. Short calls and unsent bytes do not count, since they pass.
    /// </summary>
    private void EndExcess(IEnumerable<PoolHolder> watchStreams)
    {
        List<PoolHolder> holders =
        [
            .. _connections.Keys
                .Where(static charge => !charge.IsGuest && !charge.IsAborted)
                .Select(static charge => new PoolHolder(charge.LastingBytes, charge.Number, () => charge.Abort("the store needs this memory"))),
            .. watchStreams,
        ];
        long excessBytes = holders.Sum(static holder => holder.Bytes) - Share.LimitBytes - (SpareBytes / 2);
        foreach (PoolHolder holder in holders.OrderByDescending(static holder => (holder.Bytes, holder.Number)).TakeWhile(_ => excessBytes > 0))
        {
            Share.CountRefused();
            holder.End();
            excessBytes -= holder.Bytes;
        }
    }

    /// <summary>After a lower limit, the kernel would kill the process for the memory of TLS. So the newest are closed.</summary>
    private void EndExcessEncrypted()
    {
        IEnumerable<ConnectionCharge> oldestFirst =
            _connections.Keys.Where(static charge => HasTlsPlace(charge) && !charge.IsAborted).OrderBy(static charge => charge.Number);
        foreach (ConnectionCharge charge in oldestFirst.Skip((int)Math.Min(MaxEncrypted, int.MaxValue)))
        {
            End(charge, "the memory limit allows fewer connections with TLS");
        }
    }

    private void End(ConnectionCharge charge, string reason)
    {
        if (!charge.IsAborted)
        {
            Share.CountRefused();
            charge.Abort(reason);
        }
    }

    private void WarnOfRefusals()
    {
        long allRefusals = Share.Refused;
        _checksSinceRefusal = allRefusals > _seenRefusals ? 0 : Math.Min(_checksSinceRefusal + 1, WarningChecks);
        _seenRefusals = allRefusals;

        long refusals = allRefusals - _loggedRefusals;
        _checksSinceWarning = Math.Min(_checksSinceWarning + 1, WarningChecks);
        if (refusals > 0 && _checksSinceWarning == WarningChecks)
        {
            LogRefusals(refusals, _connections.Count, Volatile.Read(ref _encrypted), Share.LimitBytes >> 20);
            _loggedRefusals += refusals;
            _checksSinceWarning = 0;
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Count} connections, calls, watchers or pages were refused or ended for lack of memory. {Connections} connections are open, "
            + "{Encrypted} of them with TLS, and the keys leave {LimitMiB} MiB for clients. "
            + "Give the member a larger memory limit, or let clients share connections and streams")]
    private partial void LogRefusals(long count, int connections, int encrypted, long limitMiB);
}

/// <summary>A connection or a watch stream, with the bytes of the pool that it keeps for as long as its client wants.</summary>
/// <param name="Number">Larger for newer ones.</param>
internal readonly record struct PoolHolder(long Bytes, long Number, Action End);
