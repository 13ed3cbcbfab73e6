using System.Runtime.CompilerServices;
using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Services.Locks;

/// <summary>Elections: the candidate at the head of the queue leads.</summary>
internal sealed class ElectionService(LeaseQueue queue, LeaderObserver observer, IKeyValueService kv) : IElectionService
{
    public async ValueTask<CampaignResponse> CampaignAsync(CampaignRequest request, CallContext context)
    {
        try
        {
            long lease = await queue.GetOrGrantLeaseAsync(request.Lease, context);
            Candidate candidate = await queue.EnterAsync(LeaseQueue.PrefixOf(request.Name), lease, request.Value, context);
            ResponseHeader header = await WaitForLeadershipAsync(candidate, lease, request.Value, context);
            return new CampaignResponse
            {
                Header = header,
                Leader = new LeaderKey { Name = request.Name, Key = candidate.Key, Rev = candidate.Revision, Lease = lease },
            };
        }
        catch (EtcdException error)
        {
            throw QueueErrors.ToClient(error);
        }
    }

    public async ValueTask<ProclaimResponse> ProclaimAsync(ProclaimRequest request, CallContext context)
    {
        LeaderKey leader = RequireLeaderKey(request.Leader);
        try
        {
            long lease = await queue.GetOrGrantLeaseAsync(leader.Lease, context);
            return new ProclaimResponse { Header = await ProclaimAsync(leader.Key, leader.Rev, lease, request.Value, context) };
        }
        catch (EtcdException error)
        {
            throw QueueErrors.ToClient(error);
        }
    }

    public async ValueTask<LeaderResponse> LeaderAsync(LeaderRequest request, CallContext context)
    {
        try
        {
            RangeResponse head = await queue.ReadHeadAsync(LeaseQueue.PrefixOf(request.Name), context);
            return head.Kvs.Count > 0
                ? new LeaderResponse { Header = head.Header, Kv = head.Kvs[0] }
                : throw new EtcdException(QueueErrors.NoLeader);
        }
        catch (EtcdException error)
        {
            throw QueueErrors.ToClient(error);
        }
    }

    public IAsyncEnumerable<LeaderResponse> ObserveAsync(LeaderRequest request, CallContext context) =>
        observer.ObserveAsync(LeaseQueue.PrefixOf(request.Name), context);

    public async ValueTask<ResignResponse> ResignAsync(ResignRequest request, CallContext context)
    {
        LeaderKey leader = RequireLeaderKey(request.Leader);
        try
        {
            // Resigning needs no lease, but etcd creates one, and clients may see it.
            await queue.GetOrGrantLeaseAsync(leader.Lease, context);
            return new ResignResponse { Header = (await queue.DeleteAsync(leader.Key, leader.Rev, context)).Header };
        }
        catch (EtcdException error)
        {
            throw QueueErrors.ToClient(error);
        }
    }

    private static LeaderKey RequireLeaderKey(LeaderKey? leader) => leader ?? throw new EtcdException(QueueErrors.MissingLeaderKey);

    private async ValueTask<ResponseHeader> WaitForLeadershipAsync(Candidate candidate, long lease, ByteString value, CallContext context)
    {
        try
        {
            if (candidate.Value != value)
            {
                candidate = candidate with { WrittenRevision = await ChangeValueAsync(candidate, lease, value, context) };
            }

            // A client that already leads must not lose its leadership by campaigning again.
            if (candidate.IsFirst || await queue.WaitForTurnAsync(candidate, context))
            {
                return candidate.Header;
            }
        }
        catch when (!candidate.IsFirst)
        {
            await queue.LeaveAsync(candidate, context);
            throw;
        }

        throw new EtcdException(QueueErrors.ElectionSessionExpired);
    }

    /// <summary>
    /// Writes the value of a repeated campaign, and returns that revision. The write ignores the cancellation, because the cleanup needs
    /// its revision. It may be applied after the client has gone, so it must not replace the value of a later call.
    /// </summary>
    private async ValueTask<long> ChangeValueAsync(Candidate candidate, long lease, ByteString value, CallContext context)
    {
        for (long seenRevision = candidate.WrittenRevision; ;)
        {
            context.Cancellation.ThrowIfCancellationRequested();
            var txn = new TxnRequest
            {
                Compare = { LeaseQueue.ModifiedAt(candidate.Key, seenRevision) },
                Success = { new RequestOp { RequestPut = new PutRequest { Key = candidate.Key, Value = value, Lease = lease } } },
                Failure = { new RequestOp { RequestRange = new RangeRequest { Key = candidate.Key, KeysOnly = true } } },
            };
            TxnResponse response = await kv.TxnAsync(txn, LeaseQueue.WithoutCancellation(context));
            if (response.Succeeded)
            {
                return response.Header.Revision;
            }

            seenRevision = response.Responses[0].ResponseRange.Kvs is [var current] && current.CreateRevision == candidate.Revision
                ? current.ModRevision
                : throw new EtcdException(QueueErrors.NotLeader);
        }
    }

    private async ValueTask<ResponseHeader> ProclaimAsync(ByteString key, long revision, long lease, ByteString value, CallContext context)
    {
        var txn = new TxnRequest
        {
            Compare = { LeaseQueue.CreatedAt(key, revision) },
            Success = { new RequestOp { RequestPut = new PutRequest { Key = key, Value = value, Lease = lease } } },
        };
        TxnResponse response = await kv.TxnAsync(txn, context);
        return response.Succeeded ? response.Header : throw new EtcdException(QueueErrors.NotLeader);
    }
}

/// <summary>Streams the leader of an election and the values it proclaims.</summary>
internal sealed class LeaderObserver(LeaseQueue queue, IWatchService watches)
{
    /// <summary>
    /// Waits until there is a leader, and returns it. Then returns each new value of that leader, then the next leader, and so on.
    /// </summary>
    public async IAsyncEnumerable<LeaderResponse> ObserveAsync(ByteString prefix, CallContext context, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        while (true)
        {
            // The reads of a sole voter never wait, so they do not notice a cancellation.
            cancellation.ThrowIfCancellationRequested();
            RangeResponse head = await MapErrorsAsync(queue.ReadHeadAsync(prefix, context));
            if (head.Kvs.Count == 0)
            {
                await WaitForCandidateAsync(prefix, head.Header.Revision, context);
                continue;
            }

            KeyValue leader = head.Kvs[0];
            yield return new LeaderResponse { Header = head.Header, Kv = leader };
            await foreach (LeaderResponse value in ReadValuesAsync(leader.Key, head.Header.Revision, context, cancellation))
            {
                yield return value;
            }
        }
    }

    /// <summary>Returns each new value of a leader until its key is deleted.</summary>
    private async IAsyncEnumerable<LeaderResponse> ReadValuesAsync(ByteString key, long afterRevision, CallContext context, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        await using var events = new KeyEvents(watches, context);
        await events.AddAsync(key, ByteString.Empty, afterRevision + 1);
        while (!cancellation.IsCancellationRequested && await MapErrorsAsync(events.NextAsync()) is { } response)
        {
            foreach (Event change in response.Events)
            {
                if (change.Type == Event.Types.EventType.Delete)
                {
                    yield break;
                }

                ResponseHeader header = response.Header.Clone();
                header.Revision = change.Kv.ModRevision;
                yield return new LeaderResponse { Header = header, Kv = change.Kv };
            }
        }
    }

    private async ValueTask WaitForCandidateAsync(ByteString prefix, long afterRevision, CallContext context)
    {
        await using var events = new KeyEvents(watches, context);
        await events.AddAsync(prefix, LeaseQueue.EndOf(prefix), afterRevision + 1);
        await MapErrorsAsync(events.NextAsync());
    }

    private static async ValueTask<T> MapErrorsAsync<T>(ValueTask<T> call)
    {
        try
        {
            return await call;
        }
        catch (EtcdException error)
        {
            throw QueueErrors.ToClient(error);
        }
    }
}
