using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;

namespace WebEtcd.Node.Memory;

/// <summary>
/// Admits large requests before their bodies are read. A request that waits is stopped by flow control, so it holds at most one window.
/// Thread-safe.
/// </summary>
internal sealed class RequestBuffers(MemoryBudget budget, TimeProvider time)
{
    /// <summary>
    /// Less than half of the 8 MiB of an HTTP/2 connection's window, which is restored in halves. If waiting requests held more, admitted
    /// requests of the connection could not arrive.
    /// </summary>
    private const long MaxWaitingBytesPerConnection = 7 * 512 * 1024;

    /// <summary>The smallest window. A request of this size arrives completely, so its wait would save no memory.</summary>
    private const long MaxPassingRequestBytes = 64 << 10;

    /// <summary>See <see cref="BlocksAdmitted"/>.</summary>
    public static readonly TimeSpan BlockedTime = TimeSpan.FromSeconds(1);

    private readonly ClientBuffers _buffers = new(budget.Requests, time);
    private readonly int _windowBytes = WindowBytesOf(budget.Requests);
    private readonly Dictionary<string, long> _waitingBytesByConnection = new(StringComparer.Ordinal);
    private long _waitingBytes;

    /// <summary>When a waiting request last got its turn.</summary>
    private long _lastTurnAt = time.GetTimestamp();

    /// <summary>Bytes of the requests that have passed the waiting ones since a wait last ended.</summary>
    private long _passedBytes;

    /// <summary>How many bytes of a request a client may send before the request is admitted.</summary>
    public static int WindowBytesOf(MemoryShare share) => share.LimitBytes switch
    {
        >= 192 << 20 => 1024 << 10,
        >= 96 << 20 => 256 << 10,
        _ => 64 << 10,
    };

    /// <summary>Waits until the request fits. Call <see cref="Release"/> when it is answered.</summary>
    /// <param name="connection">Address and port of the client.</param>
    /// <exception cref="EtcdException">Too many requests wait, the wait was too long, or it blocks admitted requests.</exception>
    public ValueTask TakeAsync(long bytes, string connection, CancellationToken cancellation) =>
        _buffers.TryTake(bytes) ? ValueTask.CompletedTask : WaitAsync(bytes, connection, cancellation);

    /// <summary>Adds bytes to a request that is admitted already.</summary>
    public void TakeMore(long bytes) => budget.Requests.Take(bytes);

    public void Release(long bytes) => budget.Requests.Release(bytes);

    /// <summary>Watches an admitted request while it waits for its client; see <see cref="ClientBuffers.Watch"/>.</summary>
    public StallWatch Watch(Action end, string connection, Func<long>? findPosition = null) =>
        _buffers.Watch(end, AddressOf(connection), findPosition, connection);

    private static string AddressOf(string connection) => connection.LastIndexOf(':') is >= 0 and int port ? connection[..port] : connection;

    /// <summary>
    /// Whether a waiting request probably keeps admitted ones from arriving. A proxy that cannot pass on one body stops reading all requests
    /// of that client, also those that it passes on over other connections. Only a refusal of the waiting request makes it go on.
    /// </summary>
    private bool BlocksAdmitted(long bytes, string connection, TimeSpan waited) =>
        bytes > MaxPassingRequestBytes
        && waited >= BlockedTime
        && time.GetElapsedTime(Volatile.Read(ref _lastTurnAt)) >= BlockedTime
        && _buffers.HasIdleCall(AddressOf(connection), BlockedTime);

    /// <summary>
    /// Lets a modest request pass those of a flood, which would otherwise all be written before it. Such requests may exceed the share by
    /// an eighth. No more than that passes between two turns, so the waiting ones do not starve.
    /// </summary>
    private bool TryPass(long bytes, string connection)
    {
        MemoryShare share = budget.Requests;
        long spareBytes = share.LimitBytes / 8;
        bool hasRoom = _passedBytes + bytes <= spareBytes && share.UsedBytes + bytes <= share.LimitBytes + spareBytes;
        if (!hasRoom || bytes > MaxPassingRequestBytes || _waitingBytesByConnection.ContainsKey(connection))
        {
            return false;
        }

        _passedBytes += bytes;
        share.Take(bytes);
        return true;
    }

    private async ValueTask WaitAsync(long bytes, string connection, CancellationToken cancellation)
    {
        long heldBytes = Math.Min(bytes, _windowBytes);
        lock (_waitingBytesByConnection)
        {
            if (TryPass(bytes, connection))
            {
                return;
            }

            long ofConnection = _waitingBytesByConnection.GetValueOrDefault(connection) + heldBytes;
            if (ofConnection > MaxWaitingBytesPerConnection || _waitingBytes + heldBytes > budget.Largest(Ceilings.WaitingRequests))
            {
                throw _buffers.Refuse();
            }

            _waitingBytesByConnection[connection] = ofConnection;
            _waitingBytes += heldBytes;
        }

        try
        {
            await _buffers.TakeAsync(bytes, waited => waited >= ClientBuffers.MaxWait || BlocksAdmitted(bytes, connection, waited), cancellation);
            Volatile.Write(ref _lastTurnAt, time.GetTimestamp());
        }
        finally
        {
            lock (_waitingBytesByConnection)
            {
                _waitingBytes -= heldBytes;
                _passedBytes = 0;
                if ((_waitingBytesByConnection[connection] -= heldBytes) == 0)
                {
                    _waitingBytesByConnection.Remove(connection);
                }
            }
        }
    }
}
