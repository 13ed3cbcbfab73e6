using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;

namespace WebEtcd.Node.Memory;

/// <summary>
/// The memory of decoded requests, which can be a hundred times that of their bytes. It is a part of the APIs' work. A request never waits
/// for it, because its bytes hold the share for requests. Thread-safe.
/// </summary>
internal sealed class RequestObjects(MemoryBudget budget)
{
    /// <summary>Each open request has this much in the charge of its connection.</summary>
    public const int FreeBytes = 16 * 1024;

    private readonly MemoryShare _share = new("objects of requests", 0, budget.ApiWork);

    public long UsedBytes => _share.UsedBytes;

    /// <returns>Null if the objects need no reservation.</returns>
    /// <exception cref="EtcdException">The objects do not fit.</exception>
    public HeldBytes? Reserve(long bytes)
    {
        if (bytes <= FreeBytes)
        {
            return null;
        }

        _share.Resize(budget.LimitOfApiWork(Ceilings.RequestObjects, _share.UsedBytes));
        if (bytes > budget.Largest(Ceilings.RequestObjects) || !_share.TryTake(bytes))
        {
            budget.Requests.CountRefused();
            throw new EtcdException(MemoryErrors.NoRoomForObjects(bytes));
        }

        return new HeldBytes(_share.Release, bytes, watch: null);
    }
}
