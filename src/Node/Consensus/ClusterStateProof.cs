using WebEtcd.StateMachine.Membership;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// Whether this member has the cluster's state. A member without it is empty, or is replaying the start of the log. Its keys may never have
/// been current while it existed, and its users do not say who may call. Neither property turns false again. Thread-safe.
/// </summary>
internal sealed class ClusterStateProof
{
    private volatile bool _hasState;
    private volatile bool _hasCaughtUp;

    /// <summary>True if this member has caught up, or has started with data that was the cluster's state once. That state may be old.</summary>
    public bool HasState => _hasState;

    /// <summary>True from the first read round of this process on. The state is then newer than the process.</summary>
    public bool HasCaughtUp => _hasCaughtUp;

    /// <summary>Call it before the callers that wait for the round continue.</summary>
    public void OnReadRound()
    {
        // Every read of a sole voter passes here, and a write would make the processors contend for this object.
        if (!_hasCaughtUp)
        {
            _hasState = true;
            _hasCaughtUp = true;
        }
    }

    /// <summary>
    /// Call it only with the members of the stored checkpoint and log. Entries from a leader can replay an announcement long before the
    /// later entries arrive.
    /// </summary>
    /// <param name="isRestored">A restored member has real keys before it has announced anything.</param>
    public void OnStoredState(MembershipStore members, ulong memberId, bool isRestored)
    {
        // Only the member's own announcement sets its client URLs. The row itself and its name can be older than the member.
        // A removed member has no row, and its directory can be the only copy of the data.
        if (isRestored || members.Find(memberId) is { ClientUrls.Count: > 0 } || members.IsRemoved(memberId))
        {
            _hasState = true;
        }
    }
}
