using WebEtcd.Node.Consensus;
using WebEtcd.Node.Memory;
using WebEtcd.Raft;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Simulation.Tests.Plants;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.StateMachine.Lease;

namespace WebEtcd.Simulation.Tests.Leases;

/// <summary>The product with frequent checkpoints, and a network that can hold back entries. Each subclass injects one bug.</summary>
internal class LeaseTampering : Tampering
{
    public const long CheckpointIntervalMs = 2000;

    // The checks of Raft expect a member to apply entries in the step that commits them.
    public LeaseTampering() => IsJudgedFromOutside = true;

    /// <summary>Heartbeats and votes still pass, so a leader is elected and confirmed, but commits nothing.</summary>
    public bool DropsAppends { get; set; }

    public virtual RenewalMemory MemoryOf(MemberLife life) => new(life.Runtime.Memory);

    /// <summary>Serves a renewal of a stream.</summary>
    public virtual ValueTask<LeaseKeepAliveResponse> KeepAliveAsync(MemberLife life, LeaseKeepAliveRequest request, CallContext context) =>
        life.Services.Leases.KeepAliveAsync(request, context);

    public override LeaseTimes Adjust(LeaseTimes times) => times with { CheckpointIntervalMs = CheckpointIntervalMs };

    public override Message? OnSend(SimulatedWorld world, Message message) => DropsAppends && message.Type == MessageType.Append ? null : message;
}

/// <summary>A stream reads its next renewal only after the response to the last one.</summary>
internal sealed class SerialRenewals : LeaseTampering
{
    public override RenewalMemory MemoryOf(MemberLife life) => new(new MemoryBudget(heapBytes: 1024));
}

/// <summary>A renewal is acknowledged although a checkpoint with the old time is on its way.</summary>
internal sealed class OverlookedCheckpoints : LeaseTampering
{
    public override async ValueTask<long> RenewAsync(MemberLife life, long lease)
    {
        await life.Runtime.Consensus.Reads.WaitAsLeaderAsync(acceptsRecentProof: true, CancellationToken.None);
        LeaseRenewal renewal = life.State.Leases.Renew(lease, life.Runtime.Clock.NowMs, appliedIndex: ulong.MaxValue);
        return renewal.Outcome == LeaseRenewalOutcome.Renewed ? renewal.TtlSeconds : await base.RenewAsync(life, lease);
    }
}

/// <summary>A member that believes it leads acknowledges a renewal without a confirmation.</summary>
internal sealed class RenewalsWithoutQuorum : LeaseTampering
{
    public override ValueTask<long> RenewAsync(MemberLife life, long lease) =>
        life.State.Leases.Renew(lease, life.Runtime.Clock.NowMs, life.State.AppliedIndex) is { TtlSeconds: > 0 } renewal
            ? ValueTask.FromResult(renewal.TtlSeconds)
            : base.RenewAsync(life, lease);
}

/// <summary>Leases get no time after a stall.</summary>
internal sealed class NoGrace : LeaseTampering
{
    public override LeaseTimes Adjust(LeaseTimes times) => base.Adjust(times) with { StallMs = long.MaxValue };
}

/// <summary>Every round of the revoker counts as a stall.</summary>
internal sealed class GraceWithoutStall : LeaseTampering
{
    public override LeaseTimes Adjust(LeaseTimes times) => base.Adjust(times) with { StallMs = 0 };
}

/// <summary>The renewal of an expired lease waits for its revocation without a limit.</summary>
internal sealed class EndlessWaitForRevocation : LeaseTampering
{
    public override LeaseTimes Adjust(LeaseTimes times) => base.Adjust(times) with { RevocationWaitMs = long.MaxValue };
}

/// <summary>A leader counts leases down from its election, before it has applied the log.</summary>
internal class EarlyPromotion : LeaseTampering
{
    public override void BeforeStep(MemberLife life, List<Proposal> proposals)
    {
        if (life.IsLeader && !life.State.Leases.IsPrimary)
        {
            life.State.Leases.Promote(life.Runtime.Consensus.Reads.ElectionTimeoutMs, life.Runtime.Clock.NowMs);
        }
    }
}

/// <summary>That leader also counts a renewal only once it can acknowledge it, and gives no grace. Either would hide its long wait.</summary>
internal sealed class HeldBackRenewals : EarlyPromotion
{
    public override LeaseTimes Adjust(LeaseTimes times) => base.Adjust(times) with { StallMs = long.MaxValue };

    public override async ValueTask<LeaseKeepAliveResponse> KeepAliveAsync(MemberLife life, LeaseKeepAliveRequest request, CallContext context)
    {
        await life.Runtime.Consensus.Reads.WaitAsLeaderAsync(acceptsRecentProof: true, context.Cancellation);
        return await base.KeepAliveAsync(life, request, context);
    }
}

/// <summary>An expiry is appended without a look at the entries before it.</summary>
internal sealed class UncheckedExpiries : LeaseTampering
{
    public override void BeforeStep(MemberLife life, List<Proposal> proposals) => proposals.RemoveAll(proposal =>
        proposal is { IsForLeaderOnly: true, Request.LeaseRevoke: not null } && life.IsLeader && life.Raft.Propose([proposal.Payload]) == RaftResult.Ok);
}
