using WebEtcd.Raft;
using WebEtcd.Simulation.Tests.Checks;
using WebEtcd.Testing.Consensus;

namespace WebEtcd.Simulation.Tests.World;

/// <summary>Checks the invariants after every step of every member, and records the committed entries.</summary>
/// <remarks>A member that restarted on an empty disk is ignored: the others must work without it.</remarks>
/// <param name="isBlind">Records the committed entries only and checks nothing.</param>
internal sealed class Overseer(bool isBlind)
{
    /// <summary>Records nothing either, for worlds in which several clusters have the same members.</summary>
    public bool IsOff { get; init; }

    public ConsensusInvariants Invariants { get; } = new();

    public CommittedLog Committed { get; } = new();

    public StateComparer States { get; } = new();

    /// <summary>Adds a founding member before its first step.</summary>
    public void Introduce(MemberLife life) => Invariants.Introduce(StateOf(life), life.Runtime.Consensus.Log);

    /// <summary>Adds a founding member that may not have started yet. It will begin with the same log as this life.</summary>
    public void Introduce(ulong founderId, MemberLife life) => Invariants.Introduce(StateOf(life) with { Id = founderId }, life.Runtime.Consensus.Log);

    public void OnStarted(MemberLife life)
    {
        if (IsOff || life.Member.IsWiped)
        {
            return;
        }

        MemberState state = StateOf(life);
        Committed.Take(life.Runtime.Consensus.Log, state.Hard.Commit);
        if (!isBlind)
        {
            Invariants.ObserveRestart(state, life.Runtime.Consensus.Log, life.DiskChecker.Durable.Entries);
            States.Compare(life);
        }
    }

    public void OnStepped(MemberLife life)
    {
        if (IsOff || life.Member.IsWiped)
        {
            return;
        }

        MemberState state = StateOf(life);
        Committed.Take(life.Runtime.Consensus.Log, state.Hard.Commit);
        if (!isBlind)
        {
            life.DiskChecker.OnStepped();
            Invariants.Observe(state, life.Runtime.Consensus.Log, life.DiskChecker.Durable.Entries);
            States.Compare(life);
            if (life.Runtime.Consensus.Divergence.Reason is { } reason)
            {
                throw new InvalidOperationException($"member {life.Member.Id} has diverged, although no disk was set back: {reason}");
            }
        }
    }

    /// <summary>Called within a step after entries were applied, because the same step may compact them.</summary>
    public void OnApplied(MemberLife life)
    {
        if (IsOff || life.Member.IsWiped)
        {
            return;
        }

        HardState hard = life.Raft.HardState with { Commit = life.Runtime.Consensus.State.AppliedIndex };
        Committed.Take(life.Runtime.Consensus.Log, hard.Commit);
        if (!isBlind)
        {
            life.DiskChecker.OnApplied(hard.Commit);
            var state = new MemberState(life.MemberId, hard, life.Raft.SoftState.Role, hard.Commit, Conf: null);
            Invariants.Observe(state, life.Runtime.Consensus.Log, life.DiskChecker.Durable.Entries);
        }
    }

    public void OnSending(MemberLife life, Message message)
    {
        if (!isBlind)
        {
            life.DiskChecker.OnSending(message);
        }
    }

    public void OnEnded(MemberLife life)
    {
        if (IsOff || life.Member.IsWiped)
        {
            return;
        }

        States.Forget(life);
        if (!isBlind)
        {
            DurableLog left = life.DiskChecker.Durable;
            Invariants.ObserveCrash(life.MemberId, left.Entries, left.HardState.Commit);
        }
    }

    private static MemberState StateOf(MemberLife life) =>
        new(life.MemberId, life.Raft.HardState, life.Raft.SoftState.Role, life.State.AppliedIndex, life.Conf);
}
