using WebEtcd.Shared.Errors;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Services;

/// <summary>Rejects requests that a learner must not serve: everything except serializable reads, its status and its backup.</summary>
internal sealed class LearnerGuard(EtcdStateMachine stateMachine, ulong memberId, StandbyGuard standby)
{
    public bool IsLearner => stateMachine.Membership.Find(memberId) is { IsLearner: true };

    /// <exception cref="EtcdException">This member is a learner, or has no keys yet.</exception>
    public void RequireVoter()
    {
        if (IsLearner)
        {
            throw new EtcdException(EtcdErrors.NotSupportedForLearner);
        }

        standby.RequireKeys();
    }
}
