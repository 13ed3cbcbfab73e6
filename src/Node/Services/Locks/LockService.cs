using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Services.Locks;

/// <summary>Locks: the candidate at the head of the queue holds the lock.</summary>
internal sealed class LockService(LeaseQueue queue, IKeyValueService kv) : ILockService
{
    public async ValueTask<LockResponse> LockAsync(LockRequest request, CallContext context)
    {
        try
        {
            long lease = await queue.GetOrGrantLeaseAsync(request.Lease, context);
            Candidate candidate = await queue.EnterAsync(LeaseQueue.PrefixOf(request.Name), lease, ByteString.Empty, context);
            return candidate.IsFirst
                ? new LockResponse { Header = candidate.Header, Key = candidate.Key }
                : await WaitForLockAsync(candidate, context);
        }
        catch (EtcdException error)
        {
            throw QueueErrors.ToClient(error);
        }
    }

    public async ValueTask<UnlockResponse> UnlockAsync(UnlockRequest request, CallContext context)
    {
        try
        {
            return new UnlockResponse { Header = await ReleaseAsync(request.Key, context) };
        }
        catch (EtcdException error)
        {
            throw QueueErrors.ToClient(error);
        }
    }

    private async ValueTask<ResponseHeader> ReleaseAsync(ByteString key, CallContext context)
    {
        try
        {
            return await DeleteCurrentHoldAsync(key, context);
        }
        catch (EtcdException refusal) when (refusal.Error == EtcdErrors.PermissionDenied)
        {
            // A comparison needs read permission, which etcd does not demand here.
            context.Cancellation.ThrowIfCancellationRequested();
            return (await kv.DeleteRangeAsync(new DeleteRangeRequest { Key = key }, context)).Header;
        }
    }

    /// <summary>
    /// Every hold with one lease has the same key, and a delete can be applied long after its caller has given up. So each delete names
    /// a create revision that was read while the caller still waited. The first one is read locally, and is outdated if this member lags.
    /// </summary>
    private async ValueTask<ResponseHeader> DeleteCurrentHoldAsync(ByteString key, CallContext context)
    {
        RangeResponse read = await kv.RangeAsync(new RangeRequest { Key = key, KeysOnly = true, Serializable = true }, context);
        for (long createRevision = read.Kvs.FirstOrDefault()?.CreateRevision ?? 0; ;)
        {
            context.Cancellation.ThrowIfCancellationRequested();
            TxnResponse response = await queue.DeleteAsync(key, createRevision, context);
            if (response.Responses[0].ResponseRange?.Kvs is not [{ } present])
            {
                return response.Header;
            }

            createRevision = present.CreateRevision;
        }
    }

    private async ValueTask<LockResponse> WaitForLockAsync(Candidate candidate, CallContext context)
    {
        try
        {
            if (await queue.WaitForTurnAsync(candidate, context))
            {
                // Read the header now, so that its revision includes all writes of the previous holder.
                return new LockResponse { Header = (await queue.ReadHeadAsync(candidate.Prefix, context)).Header, Key = candidate.Key };
            }
        }
        catch
        {
            await queue.LeaveAsync(candidate, context);
            throw;
        }

        throw new EtcdException(QueueErrors.LockSessionExpired);
    }
}
