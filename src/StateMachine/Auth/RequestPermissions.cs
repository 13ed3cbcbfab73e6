using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine.Lease;

namespace WebEtcd.StateMachine.Auth;

/// <summary>
/// Checks the permissions that a request needs. Compared, read and previous values need read permission. Changed keys need write permission, and so do all keys
/// of a lease that is attached or revoked, because the end of a lease deletes its keys. A transaction needs the permissions for all compares and both branches,
/// including nested transactions.
/// </summary>
internal readonly record struct RequestPermissions(AuthState State, Lessor Lessor, AuthIdentity Caller)
{
    /// <summary>Checks a request that changes keys or leases; allows all other requests.</summary>
    public EtcdError? CheckChange(InternalRaftRequest request) => request switch
    {
        { Put: { } put } => Check(put),
        { DeleteRange: { } deletion } => Check(deletion),
        { Txn: { } txn } => Check(txn),
        { LeaseGrant: not null } => State.CheckWriter(Caller),
        { LeaseRevoke: { } revocation } => CheckRevocation(revocation.ID),
        _ => null,
    };

    public EtcdError? Check(RangeRequest request) => State.CheckRead(Caller, request.Key, request.RangeEnd);

    public EtcdError? Check(PutRequest request) =>
        State.CheckWrite(Caller, request.Key, ByteString.Empty)
        ?? CheckLease(request.Lease)
        ?? (request.PrevKv ? State.CheckRead(Caller, request.Key, ByteString.Empty) : null);

    public EtcdError? Check(DeleteRangeRequest request) =>
        State.CheckWrite(Caller, request.Key, request.RangeEnd)
        ?? (request.PrevKv ? State.CheckRead(Caller, request.Key, request.RangeEnd) : null);

    public EtcdError? Check(TxnRequest request)
    {
        foreach (Compare compare in request.Compare)
        {
            if (State.CheckRead(Caller, compare.Key, compare.RangeEnd) is { } error)
            {
                return error;
            }
        }

        return CheckOps(request.Success) ?? CheckOps(request.Failure);
    }

    /// <summary>Checks that the caller is an existing user who may delete all keys of the lease.</summary>
    public EtcdError? CheckRevocation(long id) => State.CheckWriter(Caller) ?? CheckLease(id);

    /// <summary>Checks that the caller may delete all keys of a lease. A missing lease has no keys.</summary>
    public EtcdError? CheckLease(long id)
    {
        foreach (ByteString key in Lessor.Lookup(id, nowMs: 0, withKeys: true)?.Keys ?? [])
        {
            if (State.CheckWrite(Caller, key, ByteString.Empty) is { } error)
            {
                return error;
            }
        }

        return null;
    }

    /// <summary>Checks that the caller may read the keys of all leases, because the list of leases reveals these keys.</summary>
    public EtcdError? CheckLeaseList()
    {
        if (State.CheckRoot(Caller) is null)
        {
            return null;
        }

        foreach (long id in Lessor.Leases())
        {
            foreach (ByteString key in Lessor.Lookup(id, nowMs: 0, withKeys: true)?.Keys ?? [])
            {
                if (State.CheckRead(Caller, key, ByteString.Empty) is { } error)
                {
                    return error;
                }
            }
        }

        return State.CheckUser(Caller);
    }

    private EtcdError? CheckOps(IEnumerable<RequestOp> ops)
    {
        foreach (RequestOp op in ops)
        {
            EtcdError? error = op.RequestCase switch
            {
                RequestOp.RequestOneofCase.RequestRange => Check(op.RequestRange),
                RequestOp.RequestOneofCase.RequestPut => Check(op.RequestPut),
                RequestOp.RequestOneofCase.RequestDeleteRange => Check(op.RequestDeleteRange),
                RequestOp.RequestOneofCase.RequestTxn => Check(op.RequestTxn),
                _ => null,
            };
            if (error is not null)
            {
                return error;
            }
        }

        return null;
    }
}
