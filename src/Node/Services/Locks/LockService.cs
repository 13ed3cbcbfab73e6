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
            DeleteRangeResponse response = await kv.DeleteRangeAsync(new DeleteRangeRequest { Key = request.Key }, context);
            return new UnlockResponse { Header = response.Header };
        }
        catch (EtcdException error)
        {
            throw QueueErrors.ToClient(error);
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
