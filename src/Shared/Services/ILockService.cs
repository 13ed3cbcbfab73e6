using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Shared.Services;

/// <summary>Acquires and releases locks. One client at a time holds a lock. All methods throw <see cref="EtcdException"/> for expected failures.</summary>
public interface ILockService
{
    /// <summary>Waits until the lock is free and takes it. A failed or cancelled wait deletes its key, unless another call may hold it.</summary>
    ValueTask<LockResponse> LockAsync(LockRequest request, CallContext context);

    /// <summary>Releases a lock. It is not an error if the lock is not held.</summary>
    ValueTask<UnlockResponse> UnlockAsync(UnlockRequest request, CallContext context);
}
