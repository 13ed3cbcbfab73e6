using WebEtcd.Shared.Foundation;

namespace WebEtcd.Node.Consensus;

/// <summary>Whether this member's disk holds it up. The raft thread writes it. Any thread may read it, also while the raft thread waits.</summary>
internal sealed class DiskHold(MonotonicClock clock, long electionTimeoutMs)
{
    /// <summary>How long a wait at the limit is reported after its end. Findings judge a disk by the same period.</summary>
    private const long ReportMs = 3000;

    private long _silentFromMs = long.MaxValue;
    private long _heldUntilMs = long.MinValue;

    /// <summary>Whether the present wait has lasted an election timeout. The member's role and leader may then be out of date.</summary>
    public bool IsSilent => clock.NowMs >= Volatile.Read(ref _silentFromMs);

    /// <summary>Whether the member is silent, or has been at the limit of its lead in the last seconds.</summary>
    public bool IsHeld => IsSilent || clock.NowMs < Volatile.Read(ref _heldUntilMs);

    public void Begin(DiskWait wait)
    {
        // No other member can replace a sole voter.
        if (wait != DiskWait.SoleVoter)
        {
            Volatile.Write(ref _silentFromMs, clock.NowMs + electionTimeoutMs);
        }

        if (wait == DiskWait.Limit)
        {
            Volatile.Write(ref _heldUntilMs, long.MaxValue);
        }
    }

    public void End(DiskWait wait)
    {
        Volatile.Write(ref _silentFromMs, long.MaxValue);
        if (wait == DiskWait.Limit)
        {
            Volatile.Write(ref _heldUntilMs, clock.NowMs + ReportMs);
        }
    }
}
