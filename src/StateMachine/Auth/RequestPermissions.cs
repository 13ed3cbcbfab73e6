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
    /// <summary>As the start and the end of a range, it means all keys.</summary>
    private static readonly ByteString Zero = ByteString.CopyFrom(0);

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

    /// <summary>Users may read their own record and roles, and manage their own tokens. The rest needs the role root.</summary>
    public EtcdError? CheckAdministration(InternalRaftRequest request)
    {
        if (request.NamedToken?.Create is not null && !Caller.IsAnonymous && Caller.Revision < State.Revision)
        {
            // The session may have ended with a new password meanwhile, and must not leave a lasting credential behind.
            return EtcdErrors.AuthOldRevision;
        }

        if (State.CheckRoot(Caller) is not { } denial)
        {
            return null;
        }

        bool isOwn = request switch
        {
            { AuthUserGet: { } user } => user.Name == Caller.User,
            { AuthRoleGet: { } role } => State.HasRole(Caller.User, role.Role),
            { NamedToken.Create: { } token } => token.User == Caller.User,
            { NamedToken: { HasRevoke: true } change } => (State.NamedTokens.Find(change.Revoke)?.User ?? Caller.User) == Caller.User,
            _ => false,
        };
        return isOwn && !Caller.IsAnonymous && !Caller.IsLimited ? null : denial;
    }

    public EtcdError? Check(RangeRequest request) => State.CheckRead(Caller, request.Key, request.RangeEnd);

    public EtcdError? Check(PutRequest request) => Check(request, checkedLease: 0);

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
    public EtcdError? CheckLease(long id) => State.CheckWrite(Caller, Zero, Zero) is null
        ? null
        : Lessor.CheckKeys(id, this, static (self, bounds) => self.MayWriteAll(bounds), static (self, key) => self.CheckWrite(key));

    /// <summary>Checks that the caller may read the keys of all leases, because the list of leases reveals these keys.</summary>
    public EtcdError? CheckLeaseList()
    {
        if (State.CheckRoot(Caller) is null)
        {
            return null;
        }

        bool readsAll = State.CheckRead(Caller, Zero, Zero) is null;
        foreach (ByteString key in readsAll ? [] : Lessor.AttachedKeys())
        {
            if (State.CheckRead(Caller, key, ByteString.Empty) is { } error)
            {
                return error;
            }
        }

        return State.CheckUser(Caller);
    }

    private EtcdError? CheckWrite(ByteString key) => State.CheckWrite(Caller, key, ByteString.Empty);

    /// <summary>A range excludes its end, so the last key needs its own check.</summary>
    private bool MayWriteAll(KeyBounds bounds) => State.CheckWrite(Caller, bounds.First, bounds.Last) is null && CheckWrite(bounds.Last) is null;

    /// <param name="checkedLease">A lease that has passed the check already, or 0.</param>
    private EtcdError? Check(PutRequest request, long checkedLease) =>
        State.CheckWrite(Caller, request.Key, ByteString.Empty)
        ?? (request.Lease == 0 || request.Lease == checkedLease ? null : CheckLease(request.Lease))
        ?? (request.PrevKv ? State.CheckRead(Caller, request.Key, ByteString.Empty) : null);

    private EtcdError? CheckOps(IEnumerable<RequestOp> ops)
    {
        // The puts of a transaction often share a lease, which may have many keys.
        long checkedLease = 0;
        foreach (RequestOp op in ops)
        {
            EtcdError? error = op.RequestCase switch
            {
                RequestOp.RequestOneofCase.RequestRange => Check(op.RequestRange),
                RequestOp.RequestOneofCase.RequestPut => Check(op.RequestPut, checkedLease),
                RequestOp.RequestOneofCase.RequestDeleteRange => Check(op.RequestDeleteRange),
                RequestOp.RequestOneofCase.RequestTxn => Check(op.RequestTxn),
                _ => null,
            };
            if (error is not null)
            {
                return error;
            }

            checkedLease = op.RequestPut is { Lease: not 0 } put ? put.Lease : checkedLease;
        }

        return null;
    }
}
