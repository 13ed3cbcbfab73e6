using WebEtcd.Node.Consensus;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Services;

/// <summary>Rejects requests that a learner must not serve: everything except serializable reads, its status and its backup.</summary>
internal sealed class LearnerGuard(EtcdStateMachine stateMachine, ulong memberId, StateBarrier state, StandbyGuard standby)
{
    public bool IsLearner => stateMachine.Membership.Find(memberId) is { IsLearner: true };

    /// <summary>For a call that cannot wait. A member without the cluster's state passes, because it may have been promoted long ago.</summary>
    /// <exception cref="EtcdException">This member is a learner, or this standby has no keys yet.</exception>
    public void RequireVoter()
    {
        if (state.HasState && IsLearner)
        {
            throw new EtcdException(EtcdErrors.NotSupportedForLearner);
        }

        standby.RequireKeys();
    }

    /// <summary>Like <see cref="RequireVoter"/>, after this member has got the cluster's state.</summary>
    /// <exception cref="EtcdException">As <see cref="RequireVoter"/> and <see cref="StateBarrier.WaitAsync"/>.</exception>
    public ValueTask RequireVoterAsync(CallContext context) => RequireVoterAsync(context, isWrite: false);

    /// <summary>Like <see cref="RequireVoterAsync(CallContext)"/>, for a request that goes through the log.</summary>
    public ValueTask RequireProposerAsync(CallContext context) => RequireVoterAsync(context, isWrite: true);

    private ValueTask RequireVoterAsync(CallContext context, bool isWrite)
    {
        bool hasState = state.HasState;
        RequireVoter();
        return hasState ? default : RequireAfterWaitAsync(context, isWrite);
    }

    private async ValueTask RequireAfterWaitAsync(CallContext context, bool isWrite)
    {
        await (isWrite ? state.WaitToWriteAsync(context) : state.WaitAsync(context));
        RequireVoter();
    }
}
