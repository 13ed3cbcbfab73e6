using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;

namespace WebEtcd.Node.Memory;

/// <summary>
/// The memory of decoded requests, which can be a hundred times that of their bytes. It is a part of the share for connections. A request
/// never waits for it, because its bytes hold the share for requests. Thread-safe.
/// </summary>
internal sealed class RequestObjects(MemoryBudget budget)
{
    /// <summary>Each open request has this much in the charge of its connection.</summary>
    public const int FreeBytes = 16 * 1024;

    private long _usedBytes;

    public long UsedBytes => Volatile.Read(ref _usedBytes);

    /// <returns>Null if the objects need no reservation.</returns>
    /// <exception cref="EtcdException">The objects do not fit.</exception>
    public HeldBytes? Reserve(long bytes)
    {
        if (bytes <= FreeBytes)
        {
            return null;
        }

        long limitBytes = budget.Largest(Ceilings.RequestObjects);
        if (Interlocked.Add(ref _usedBytes, bytes) > limitBytes)
        {
            Interlocked.Add(ref _usedBytes, -bytes);
            budget.Requests.CountRefused();
            throw new EtcdException(MemoryErrors.NoRoomForObjects(bytes));
        }

        budget.Clients.Take(bytes);
        return new HeldBytes(Release, bytes, watch: null);
    }

    private void Release(long bytes)
    {
        budget.Clients.Release(bytes);
        Interlocked.Add(ref _usedBytes, -bytes);
    }
}
