using WebEtcd.Raft;
using WebEtcd.Shared.Foundation;
using WebEtcd.StateMachine.Lease;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// Starts and stops the countdown of leases. A leader starts it when the first entry of its own term is applied. Until then it can serve
/// no renewal, and earlier entries may still clear the checkpoints from which it counts.
/// </summary>
internal sealed class LessorLeadership(Lessor lessor, MonotonicClock clock, long electionTimeoutMs)
{
    private readonly Lock _gate = new();

    /// <summary>0 while this member is not the leader. Only the raft thread writes it.</summary>
    private ulong _leadingTerm;

    /// <summary>Raft thread only.</summary>
    public bool IsPrimaryIn(ulong term) => term == _leadingTerm && lessor.IsPrimary;

    /// <summary>Call when the role or the term may have changed. Raft thread only.</summary>
    public void Observe(RaftRole role, ulong term)
    {
        ulong leadingTerm = role == RaftRole.Leader ? term : 0;
        if (leadingTerm == _leadingTerm)
        {
            return;
        }

        lock (_gate)
        {
            _leadingTerm = leadingTerm;
            if (lessor.IsPrimary)
            {
                lessor.Demote();
            }
        }
    }

    /// <summary>Called by the thread that applies the first entry of a term. By then, this member may have lost that term.</summary>
    public void OnTermBegan(ulong term)
    {
        lock (_gate)
        {
            if (term == _leadingTerm && !lessor.IsPrimary)
            {
                // The previous leader may acknowledge renewals for half an election timeout longer.
                lessor.Promote(electionTimeoutMs, clock.NowMs);
            }
        }
    }
}
