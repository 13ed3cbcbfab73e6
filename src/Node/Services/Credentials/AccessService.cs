using Google.Protobuf;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine.Auth;

namespace WebEtcd.Node.Services.Credentials;

/// <summary>Users and roles, with linearizable reads. Root sees all users, other users only themselves.</summary>
internal sealed class AccessService(AuthStore auth, Authorizer authorizer, KeyReadBarrier barrier, ReadIndexCoordinator reads) : IAccessService
{
    public async ValueTask<AccessOverview> OverviewAsync(CallContext context)
    {
        await barrier.WaitForStateAsync(context);
        await reads.WaitAsync(context);
        (AuthState state, AuthIdentity caller, bool isRoot) = await IdentifyCallerAsync(context);
        return caller.IsLimited ? AccessReport.OfToken(state, caller.User!, caller.Token!) : AccessReport.Of(state, caller.User, all: isRoot);
    }

    public async ValueTask<AccessAnswer> ExplainAsync(AccessQuery query, CallContext context)
    {
        await barrier.WaitForStateAsync(context);
        await reads.WaitAsync(context);
        (AuthState state, AuthIdentity caller, bool isRoot) = await IdentifyCallerAsync(context);
        if (!isRoot && caller.User != query.User)
        {
            throw new EtcdException(EtcdErrors.PermissionDenied);
        }

        var key = ByteString.CopyFrom(query.Key.Span);
        var rangeEnd = ByteString.CopyFrom(query.RangeEnd.Span);
        if (caller.IsLimited)
        {
            return new AccessAnswer(state.CheckRead(caller, key, rangeEnd) is null, state.CheckWrite(caller, key, rangeEnd) is null, []);
        }

        return AccessReport.Explain(state, query.User, key, rangeEnd) ?? throw new EtcdException(EtcdErrors.UserNotFound);
    }

    /// <summary>Returns the caller and the state in which its permissions were checked. Answer from this state, so that result and permissions match.</summary>
    private async ValueTask<(AuthState State, AuthIdentity Caller, bool IsRoot)> IdentifyCallerAsync(CallContext context)
    {
        AuthState state = auth.State;
        if (!state.IsEnabled)
        {
            return (state, default, true);
        }

        AuthIdentity identity = await authorizer.IdentifyAsync(context);
        return state.CheckUser(identity) is { } refusal ? throw new EtcdException(refusal) : (state, identity, state.CheckRoot(identity) is null);
    }
}
