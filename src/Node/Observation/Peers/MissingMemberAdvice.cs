using WebEtcd.Node.Memory;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Memory;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Membership;

namespace WebEtcd.Node.Observation.Peers;

/// <summary>Adds the memory limit that the store needs to a finding that asks to start a voter or a learner.</summary>
internal sealed class MissingMemberAdvice(EtcdStateMachine stateMachine, PeerViews views, MemoryBudget budget) : IFindingSource
{
    private const long LimitStepBytes = 64 << 20;

    public IEnumerable<Finding> FindProblems() => [];

    public Finding Explain(Finding finding)
    {
        if (finding.MembersToStart.Count == 0)
        {
            return finding;
        }

        IEnumerable<MemberHeap> heaps = finding.MembersToStart
            .Select(stateMachine.Membership.Find)
            .OfType<MemberRecord>()
            .Select(member => MemberHeap.Of(member, views.Find(member.Id)));
        return Explain(finding, heaps, IndexSize.BytesOf(stateMachine), budget.HeapBytes);
    }

    /// <param name="heaps">The last known heaps of the members to start.</param>
    /// <param name="ownHeapBytes">This member holds the store, so a heap of this size can load it even when the quota is full.</param>
    internal static Finding Explain(Finding finding, IEnumerable<MemberHeap> heaps, long indexBytes, long ownHeapBytes)
    {
        long neededBytes = LimitFor(indexBytes);
        MemberHeap[] tooSmall = [.. heaps.Where(heap => heap.Bytes > 0 && heap.Bytes < ownHeapBytes && heap.IndexLimitBytes < indexBytes)];
        if (tooSmall.Length > 0)
        {
            string names = string.Join(" and ", tooSmall.Select(heap => heap.Name));
            string quotas = string.Join(" and ", tooSmall.Select(heap => $"{heap.Name} has {heap.IndexLimitBytes >> 20} MiB"));
            return finding with
            {
                Cause = $"{finding.Cause} The memory limit of {names} is too small for the store: "
                    + $"keys, versions and leases take {indexBytes >> 20} MiB, and {quotas} for them.",
                FirstStep = $"Raise the memory limit of {names} to {neededBytes >> 20} MiB or more.",
                NextStep = $"First raise the memory limit of {names} to {neededBytes >> 20} MiB or more. {finding.NextStep}",
            };
        }

        // A member that runs out of memory while it loads its store has not published its limit, so the known one may be outdated.
        string hint = $"If a member has exited with \"out of memory\", raise its memory limit to {neededBytes >> 20} MiB or more.";
        return neededBytes > Ceilings.MinLimitBytes ? finding with { NextStep = $"{finding.NextStep} {hint}" } : finding;
    }

    /// <summary>The smallest round limit with which an index of this size causes no warning.</summary>
    private static long LimitFor(long indexBytes)
    {
        long limitBytes = Ceilings.MinLimitBytes;
        while (indexBytes * 100 / Ceilings.KeysOf(Ceilings.HeapOf(limitBytes)) >= IndexMemory.WarningPercent)
        {
            limitBytes += LimitStepBytes;
        }

        return limitBytes;
    }
}
