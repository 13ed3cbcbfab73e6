using WebEtcd.Node.Consensus;
using WebEtcd.Node.Services;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Standby;

/// <summary>
/// The source sees only the user of this cluster, so the check of the caller here is the only one. It needs the source's users, which come
/// with the last entry of the first copy. A member that has just restarted may lack later ones.
/// </summary>
internal sealed class ForwardingGuard(StandbyGuard standby, StateBarrier state)
{
    /// <summary>Call it before the check of a call that will be forwarded.</summary>
    /// <exception cref="EtcdException">This cluster is still copying, or this member has not caught up in time.</exception>
    public ValueTask RequireUsersAsync(CallContext context)
    {
        standby.RequireKeys();
        return state.CatchUpAsync(context);
    }
}
