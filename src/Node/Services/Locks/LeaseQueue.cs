using System.Text;
using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Services.Locks;

/// <summary>
/// The queue behind locks and elections, the same as in etcd's client library. A client enters by putting a key below the queue's prefix, bound to a lease. The
/// client whose key has the lowest create revision is at the head. Every other client watches the key ahead of its own, so a release wakes only one client.
/// When a lease expires, its key is deleted and thus leaves the queue.
/// </summary>
internal sealed class LeaseQueue(IKeyValueService kv, IWatchService watches, ILeaseService leases)
{
    private const long NewLeaseTtlSeconds = 60;

    public static ByteString PrefixOf(ByteString name) => Concat(name, "/");

    public static ByteString EndOf(ByteString prefix) => ByteString.CopyFrom(KeyRange.EndOfPrefix(prefix.Span));

    /// <summary>Returns the client's lease. If the client has none, grants a lease, which expires after a minute because nothing renews it.</summary>
    public async ValueTask<long> GetOrGrantLeaseAsync(long lease, CallContext context)
    {
        if (lease != 0)
        {
            return lease;
        }

        LeaseGrantResponse granted = await leases.GrantAsync(new LeaseGrantRequest { TTL = NewLeaseTtlSeconds }, context);
        return granted.ID;
    }

    /// <summary>
    /// Creates the caller's key. If it exists, writes it again unchanged, so that the cleanup of an earlier call keeps it (<see cref="CleanupRules"/>).
    /// Ignores the caller's cancellation until the result is known, because otherwise the key could stay in the queue unnoticed. The proposal has a
    /// timeout. A call that reaches it deletes nothing, since it cannot tell its own write from that of another call.
    /// </summary>
    public async ValueTask<Candidate> EnterAsync(ByteString prefix, long lease, ByteString value, CallContext context)
    {
        ByteString key = Concat(prefix, QueueKey.Hex(lease));
        var headRequest = new RequestOp { RequestRange = HeadRequest(prefix) };
        var rewrite = new PutRequest { Key = key, IgnoreValue = true, IgnoreLease = true, PrevKv = true };
        var txn = new TxnRequest
        {
            Compare = { CreatedAt(key, 0) },
            Success = { new RequestOp { RequestPut = new PutRequest { Key = key, Value = value, Lease = lease } }, headRequest },
            Failure = { new RequestOp { RequestPut = rewrite }, headRequest },
        };
        TxnResponse response = await kv.TxnAsync(txn, WithoutCancellation(context));
        bool isFirst = response.Responses[1].ResponseRange.Kvs[0].Key == key;
        long written = response.Header.Revision;
        if (response.Succeeded)
        {
            var candidate = new Candidate(prefix, key, KeySource.Created, written, written, value, isFirst, response.Header);
            if (context.Cancellation.IsCancellationRequested)
            {
                await LeaveAsync(candidate, context);
                context.Cancellation.ThrowIfCancellationRequested();
            }

            return candidate;
        }

        KeyValue existing = response.Responses[0].ResponsePut.PrevKv;
        return new Candidate(prefix, key, KeySource.Found, existing.CreateRevision, written, existing.Value, isFirst, response.Header);
    }

    /// <summary>
    /// Waits until the candidate is at the head. False if the candidate's key no longer exists, because its lease expired or a client deleted the key.
    /// </summary>
    public async ValueTask<bool> WaitForTurnAsync(Candidate candidate, CallContext context)
    {
        while (true)
        {
            var requestAhead = new RangeRequest
            {
                Key = candidate.Prefix,
                RangeEnd = EndOf(candidate.Prefix),
                MaxCreateRevision = candidate.Revision - 1,
                SortTarget = RangeRequest.Types.SortTarget.Create,
                SortOrder = RangeRequest.Types.SortOrder.Descend,
                Limit = 1,
            };
            RangeResponse ahead = await kv.RangeAsync(requestAhead, context);
            if (ahead.Kvs.Count == 0)
            {
                return await ExistsAsync(candidate, context);
            }

            if (!await WaitForDeletionAsync(ahead.Kvs[0].Key, candidate, ahead.Header.Revision, context))
            {
                return false;
            }
        }
    }

    /// <summary>Deletes the candidate's key, unless another call may hold it. Ignores the caller's cancellation.</summary>
    public async ValueTask LeaveAsync(Candidate candidate, CallContext context)
    {
        try
        {
            await kv.TxnAsync(CleanupRules.CleanupOf(candidate), WithoutCancellation(context));
        }
        catch (EtcdException refusal) when (refusal.Error.Code == StatusCode.ResourceExhausted)
        {
            // The refusal itself would mean that the whole call had no effect.
            throw new EtcdException(QueueErrors.KeyStays);
        }
    }

    /// <summary>Deletes the key if it has this create revision. Otherwise reads it, without its value.</summary>
    public ValueTask<TxnResponse> DeleteAsync(ByteString key, long createRevision, CallContext context) => kv.TxnAsync(
        new TxnRequest
        {
            Compare = { CreatedAt(key, createRevision) },
            Success = { new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = key } } },
            Failure = { new RequestOp { RequestRange = new RangeRequest { Key = key, KeysOnly = true } } },
        },
        context);

    /// <summary>Reads the key at the head of the queue. The response has no key if the queue is empty.</summary>
    public ValueTask<RangeResponse> ReadHeadAsync(ByteString prefix, CallContext context) => kv.RangeAsync(HeadRequest(prefix), context);

    public static Compare CreatedAt(ByteString key, long revision) => new()
    {
        Key = key,
        Target = Compare.Types.CompareTarget.Create,
        Result = Compare.Types.CompareResult.Equal,
        CreateRevision = revision,
    };

    public static Compare ModifiedAt(ByteString key, long revision) => new()
    {
        Key = key,
        Target = Compare.Types.CompareTarget.Mod,
        Result = Compare.Types.CompareResult.Equal,
        ModRevision = revision,
    };

    public static CallContext WithoutCancellation(CallContext context) => new()
    {
        Token = context.Token,
        CertificateUser = context.CertificateUser,
        RequireLeader = context.RequireLeader,
        Peer = context.Peer,
        Origin = context.Origin,
    };

    private static RangeRequest HeadRequest(ByteString prefix) => new()
    {
        Key = prefix,
        RangeEnd = EndOf(prefix),
        SortTarget = RangeRequest.Types.SortTarget.Create,
        SortOrder = RangeRequest.Types.SortOrder.Ascend,
        Limit = 1,
    };

    /// <summary>
    /// Waits until the key ahead or the candidate's key is deleted. False if the candidate's key is deleted. True if the key ahead may be deleted: then read
    /// the queue again.
    /// </summary>
    private async ValueTask<bool> WaitForDeletionAsync(ByteString ahead, Candidate candidate, long readRevision, CallContext context)
    {
        await using var events = new KeyEvents(watches, context);
        await events.AddAsync(ahead, ByteString.Empty, readRevision + 1);

        // Watch the candidate's key from its create revision on, because it may be deleted already.
        await events.AddAsync(candidate.Key, ByteString.Empty, Math.Max(candidate.Revision, readRevision + 1));
        if (!await ExistsAsync(candidate, context))
        {
            return false;
        }

        while (await events.NextAsync() is { } response)
        {
            foreach (Event change in response.Events)
            {
                if (change.Type == Event.Types.EventType.Delete)
                {
                    return change.Kv.Key != candidate.Key;
                }
            }
        }

        return true;
    }

    private async ValueTask<bool> ExistsAsync(Candidate candidate, CallContext context)
    {
        RangeResponse existing = await kv.RangeAsync(new RangeRequest { Key = candidate.Key }, context);
        return existing.Kvs.Count > 0 && existing.Kvs[0].CreateRevision == candidate.Revision;
    }

    private static ByteString Concat(ByteString bytes, string text) => ByteString.CopyFrom([.. bytes.Span, .. Encoding.UTF8.GetBytes(text)]);
}

/// <summary>A key in the queue of a lock or an election.</summary>
/// <param name="Key">Name of the queue, a slash, and the lease in hexadecimal.</param>
/// <param name="Revision">Create revision of the key. It gives the place in the queue, and differs if the key is deleted and created again.</param>
/// <param name="WrittenRevision">Revision of this call's last write to the key.</param>
/// <param name="IsFirst">
/// Whether the key was at the head when it was created or found. It can be found, because a client may request a lock that it already holds.
/// </param>
/// <param name="Header">Header of the response that created or found the key.</param>
internal sealed record Candidate(
    ByteString Prefix, ByteString Key, KeySource Source, long Revision, long WrittenRevision, ByteString Value, bool IsFirst, ResponseHeader Header);

/// <summary>Watches keys or ranges. Dispose to end the watches.</summary>
internal sealed class KeyEvents(IWatchService watches, CallContext context) : IAsyncDisposable
{
    private readonly IWatchSession _session = watches.Open(context.AsInternal());

    public ValueTask AddAsync(ByteString key, ByteString rangeEnd, long fromRevision) => _session.SendAsync(
        new WatchRequest { CreateRequest = new WatchCreateRequest { Key = key, RangeEnd = rangeEnd, StartRevision = fromRevision } }, context.Cancellation);

    /// <summary>Waits for the next response with events. Null if a compaction removed events that were not read yet: then read the keys again.</summary>
    /// <exception cref="EtcdException">The server ended the stream or rejected the watch.</exception>
    public async ValueTask<WatchResponse?> NextAsync()
    {
        while (true)
        {
            if (!await _session.Responses.WaitToReadAsync(context.Cancellation))
            {
                throw new EtcdException(EtcdErrors.Stopped);
            }

            while (_session.Responses.TryRead(out WatchResponse? response))
            {
                if (response.Canceled && response.CompactRevision == 0)
                {
                    throw new EtcdException(StatusCode.Unknown, response.CancelReason);
                }

                if (response.Canceled)
                {
                    return null;
                }

                if (response.Events.Count > 0)
                {
                    return response;
                }
            }
        }
    }

    public ValueTask DisposeAsync() => _session.DisposeAsync();
}

/// <summary>
/// Errors of locks and elections. In etcd these services are clients of their own server and pass on only the texts of its errors, so every code is
/// "unknown".
/// </summary>
internal static class QueueErrors
{
    public static readonly EtcdError LockSessionExpired = new(StatusCode.Unknown, "mutex: session is expired");
    public static readonly EtcdError ElectionSessionExpired = new(StatusCode.Unknown, "election: session is expired");
    public static readonly EtcdError NotLeader = new(StatusCode.Unknown, "election: not leader");
    public static readonly EtcdError NoLeader = new(StatusCode.Unknown, "election: no leader");
    public static readonly EtcdError MissingLeaderKey = new(StatusCode.Unknown, "\"leader\" field must be provided");

    public static readonly EtcdError KeyStays = new(
        StatusCode.Unknown, "etcdserver: the wait has ended, but the member is too busy to remove its key; repeat the call, or revoke the lease");

    /// <summary>
    /// Converts an error of the key, lease or watch service. "Not supported for learner" keeps its code, because clients then try another member.
    /// </summary>
    public static EtcdException ToClient(EtcdException inner) => inner.Error.Code == StatusCode.Unknown || inner.Error == EtcdErrors.NotSupportedForLearner
        ? inner
        : new EtcdException(StatusCode.Unknown, inner.Error.Message);
}
