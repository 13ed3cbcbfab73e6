using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using WebEtcd.Http2;
using WebEtcd.Shared.Memory;

namespace WebEtcd.Node.Memory;

/// <summary>What one connection holds of the pool.</summary>
/// <param name="number">Larger for newer connections.</param>
internal sealed class ConnectionCharge(ConnectionGuard guard, ConnectionContext connection, bool isEncrypted, long number) : IConnectionMemory
{
    /// <summary>Enough for a watch stream, a stream of lease renewals and one request. These are part of the connection's bytes.</summary>
    public const int IncludedCalls = 3;

    public const int RequestBytes = 5 * 1024;

    /// <summary>The objects of a stream, and the piece of an event that it is sending.</summary>
    public const int StreamBytes = 12 * 1024;

    /// <summary>A stream in both servers, and its window between them.</summary>
    public const int ForwardedBytes = 32 * 1024;

    private long _unsentBytes;
    private long _lastingCallBytes;
    private int _openCalls;
    private int _stalledChecks;
    private volatile bool _hasProgressed;
    private volatile bool _isGuest = true;

    public bool IsEncrypted => isEncrypted;

    public long Number => number;

    /// <summary>Changed under the lock of the guard.</summary>
    public bool IsGuest { get => _isGuest; set => _isGuest = value; }

    /// <summary>Whether it has one of the places of <see cref="ConnectionGuard.MaxPages"/>. Changed under the lock of the guard.</summary>
    public bool IsPage { get; set; }

    /// <summary>How many checks the connection has been a guest for.</summary>
    public int GuestChecks { get; set; }

    public bool IsAborted { get; private set; }

    /// <summary>The bytes that the connection keeps for as long as its client wants, without the place of a page.</summary>
    public long LastingBytes =>
        ConnectionGuard.ConnectionBytes + Volatile.Read(ref _lastingCallBytes) - (IsPage ? ConnectionGuard.PageBytes : 0);

    public long FreeSendBytes => guard.FreeSendBytes;

    public bool IsBackedUp => Volatile.Read(ref _unsentBytes) > Math.Max(0, guard.FreeSendBytes);

    public bool IsCrowded => guard.Share.UsedBytes > guard.Share.LimitBytes / 16;

    public void ReportUnsent(long bytes) => guard.CountUnsent(bytes - Interlocked.Exchange(ref _unsentBytes, bytes));

    public void MarkProgress() => _hasProgressed = true;

    public bool TryBeginCall(CallKind kind, out int bytes)
    {
        MemoryShare share = guard.Share;

        // Otherwise a client that reads nothing could pile up responses, one call after the other.
        bool isIncluded = Interlocked.Increment(ref _openCalls) <= IncludedCalls && Volatile.Read(ref _unsentBytes) == 0;
        bytes = isIncluded ? 0 : BytesOf(kind);
        bool fits = isIncluded || share.UsedBytes + bytes <= share.LimitBytes + SpareBytesOf(kind);
        if (!fits || (kind == CallKind.Stream && IsGuest))
        {
            Interlocked.Decrement(ref _openCalls);
            share.CountRefused();
            return false;
        }

        Count(kind, bytes);
        return true;
    }

    public void EndCall(CallKind kind, int bytes)
    {
        Interlocked.Decrement(ref _openCalls);
        Count(kind, -bytes);
    }

    /// <summary>Returns in how many checks in a row the connection has held unsent bytes without sending any.</summary>
    public int CountStalledChecks()
    {
        _stalledChecks = _hasProgressed || Volatile.Read(ref _unsentBytes) == 0 ? 0 : _stalledChecks + 1;
        _hasProgressed = false;
        return _stalledChecks;
    }

    /// <summary>Counts a page until <see cref="ClosePage"/>. Returns false if there is no memory for it.</summary>
    public bool TryOpenPage()
    {
        bool fits = guard.TryAdmitPage(this);
        Count(CallKind.Stream, fits ? ConnectionGuard.PageBytes : 0);
        return fits;
    }

    public void ClosePage() => Count(CallKind.Stream, -ConnectionGuard.PageBytes);

    /// <summary>Closes the connection when its open calls have ended.</summary>
    public void RequestClose() => connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.RequestClose();

    /// <summary>Closes the connection at once. Its client reports open calls as unavailable, which leaves their outcome open.</summary>
    public void Abort(string reason)
    {
        IsAborted = true;
        connection.Abort(new ConnectionAbortedException(reason));
    }

    private static int BytesOf(CallKind kind) => kind switch
    {
        CallKind.Stream or CallKind.Waiting => StreamBytes,
        CallKind.Forwarded => ForwardedBytes,
        _ => RequestBytes,
    };

    /// <summary>Calls that may never end leave half of the spare bytes to those that do.</summary>
    private long SpareBytesOf(CallKind kind) => kind switch
    {
        CallKind.Stream => 0,
        CallKind.Request => guard.SpareBytes,
        _ => guard.SpareBytes / 2,
    };

    private void Count(CallKind kind, int change)
    {
        if (change == 0)
        {
            return;
        }

        guard.Share.Take(change);
        if (kind != CallKind.Request)
        {
            Interlocked.Add(ref _lastingCallBytes, change);
        }
    }
}
