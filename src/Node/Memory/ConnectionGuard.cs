using System.Collections.Concurrent;
using Microsoft.AspNetCore.Connections;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Memory;

namespace WebEtcd.Node.Memory;

/// <summary>
/// Keeps client connections, their calls and their send buffers within the share for connections, and TLS within the memory outside the
/// heap. A connection that does not fit is a guest: it may make short calls, such as a health check, and is then closed. Thread-safe.
/// </summary>
internal sealed partial class ConnectionGuard(MemoryBudget budget, ILogger<ConnectionGuard> logger) : IFindingSource
{
    /// <summary>A connection with its first calls, and the unsent bytes that it does not report.</summary>
    public const int ConnectionBytes = 40 * 1024;

    /// <summary>What the TLS library holds outside the heap for a connection that has sent and received large messages.</summary>
    public const int TlsBytes = 80 * 1024;

    /// <summary>What it holds in addition on a port that asks for certificates: a context for each connection, and the client's chain.</summary>
    public const int CertificateBytes = 32 * 1024;

    /// <summary>Further connections wait in the queue of the operating system.</summary>
    public const int MaxGuests = 64;

    /// <summary>Places beyond the share for pages of the dashboard, so that an operator can see why the member is full.</summary>
    public const int MaxPages = 16;

    /// <summary>A guest is asked to close after this many checks.</summary>
    public const int GuestChecks = 3;

    /// <summary>After this many checks, a guest is disconnected, and a client that reads nothing is stalled.</summary>
    public const int StallChecks = 10;

    /// <summary>A refusal is a finding for this many checks, and the log warns at most once in that time.</summary>
    public const int WarningChecks = 60;

    /// <summary>Stacks, and the data of the runtime.</summary>
    private const long OutsideHeapBytes = 32 << 20;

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

    public MemoryShare Share => budget.Connections;

    /// <summary>Short calls may exceed the share by this much, so that admitted connections go on when it is full.</summary>
    public long SpareBytes => budget.DividedBytes / 16;

    /// <inheritdoc cref="Http2.IConnectionMemory.FreeSendBytes"/>
    public long FreeSendBytes => (budget.Responses.LimitBytes / 2) - Volatile.Read(ref _unsentBytes);

    /// <summary>Whether the client port demands or invites certificates of clients.</summary>
    public bool AsksForCertificates { get; init; }

    /// <summary>The most TLS connections, without guests and pages.</summary>
    public long MaxEncrypted => budget.LimitBytes == 0 ? long.MaxValue : Math.Max(MinEncrypted, TlsSpaceBytes / EachTlsBytes);

    private int EachTlsBytes => TlsBytes + (AsksForCertificates ? CertificateBytes : 0);

    /// <summary>The memory outside the heap that is left for TLS.</summary>
    private long TlsSpaceBytes
    {
        get
        {
            // While the budget is resized, a new limit may be read with the old heap.
            long limitBytes = budget.LimitBytes;
            long heapBytes = Math.Min(budget.HeapBytes, MemoryBudget.HeapBytesOf(limitBytes));
            return Math.Max(0, limitBytes - heapBytes - OutsideHeapBytes);
        }
    }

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

    /// <summary>Lets a guest stay as the live connection of a page, if one of those places is free.</summary>
    public void AdmitPage(ConnectionCharge charge)
    {
        lock (_gate)
        {
            if (charge.IsGuest && _pages < MaxPages && _connections.ContainsKey(charge))
            {
                charge.IsPage = true;
                charge.IsGuest = false;
                _guests--;
                _pages++;
            }
        }
    }

    /// <summary>Sizes the share, and closes the connections that must go. Called every <see cref="CheckInterval"/>, by one thread.</summary>
    /// <param name="storeBytes">The memory of keys, versions, leases and watchers.</param>
    public void Check(long storeBytes)
    {
        budget.ResizeConnections(storeBytes);
        bool isFull = Share.UsedBytes > Share.LimitBytes;
        foreach ((ConnectionCharge charge, _) in _connections)
        {
            if (charge.CountStalledChecks() >= StallChecks && isFull)
            {
                End(charge, "the client reads nothing, and other connections need its memory");
            }

            if (charge.IsGuest && !TryAdmit(charge))
            {
                CheckGuest(charge);
            }
        }

        if (isFull)
        {
            EndExcess();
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
                "The memory for connections is full",
                "During the last minute, this member has refused or closed connections or calls of clients for lack of memory.",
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
    /// The store can grow, or the limit shrink, after connections were admitted. If they then hold far more than their share, the heap would
    /// run out. So the largest are closed, and of equal ones the newest. Short calls and unsent bytes do not count, since they pass.
    /// </summary>
    private void EndExcess()
    {
        List<(ConnectionCharge Charge, long Bytes)> admitted =
            [.. _connections.Keys.Where(static charge => !charge.IsGuest && !charge.IsAborted).Select(static charge => (charge, charge.LastingBytes))];
        long excessBytes = admitted.Sum(static item => item.Bytes) - Share.LimitBytes - SpareBytes;
        if (excessBytes <= 0)
        {
            return;
        }

        foreach ((ConnectionCharge charge, long bytes) in admitted.OrderByDescending(static item => (item.Bytes, item.Charge.Number)))
        {
            End(charge, "the store needs the memory of this connection");
            excessBytes -= bytes;
            if (excessBytes <= 0)
            {
                return;
            }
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
        Message = "{Count} connections or calls were refused or closed for lack of memory. {Connections} connections are open, {Encrypted} of them "
            + "with TLS, and their share has {LimitMiB} MiB. Give the member a larger memory limit, or let clients share connections and streams")]
    private partial void LogRefusals(long count, int connections, int encrypted, long limitMiB);
}
