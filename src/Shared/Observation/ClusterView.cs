using System.Collections.ObjectModel;

namespace WebEtcd.Shared.Observation;

/// <summary>The state of the cluster as one node sees it. Immutable.</summary>
/// <param name="ServingMemberId">The node that created this view.</param>
/// <param name="Members">All members, ordered by name.</param>
/// <param name="RecentEvents">The latest events, oldest first; at most a few hundred.</param>
/// <param name="Alarms">The active alarms.</param>
public sealed record ClusterView(
    ulong ClusterId,
    ulong ServingMemberId,
    IReadOnlyList<MemberView> Members,
    IReadOnlyList<ClusterEvent> RecentEvents,
    IReadOnlyList<AlarmView> Alarms)
{
    /// <summary>The recorded tenures, also of the last removed members. Empty until the members first change.</summary>
    public IReadOnlyList<MemberTenure> Tenures { get; init; } = [];

    /// <summary>How far the clocks of members were ahead of the serving node's. Covers removed members, and those that only others reach.</summary>
    public IReadOnlyDictionary<ulong, TimeSpan> ClocksAhead { get; init; } = ReadOnlyDictionary<ulong, TimeSpan>.Empty;

    /// <summary>The members that lack entries which were committed a second ago or earlier, or at an unknown time. Empty while no leader reports.</summary>
    public IReadOnlyDictionary<ulong, MemberLag> Lags { get; init; } = ReadOnlyDictionary<ulong, MemberLag>.Empty;

    /// <summary>Returns the tenures of all members, and of the last removed ones.</summary>
    public IReadOnlyList<MemberTenure> AllTenures() =>
        MemberTenure.Complete(Tenures, Members.Select(member => (member.MemberId, member.NameOrId(), member.IsLearner)));

    public MemberTenure? FindTenure(ulong memberId) =>
        Tenures.FirstOrDefault(tenure => tenure.MemberId == memberId) ?? AllTenures().FirstOrDefault(tenure => tenure.MemberId == memberId);

    /// <summary>Finds the lag of a member that stays behind the leader; null for any other member.</summary>
    public MemberLag? FindLastingLag(ulong memberId) => Lags.GetValueOrDefault(memberId) is { Stays: true } lag ? lag : null;

    /// <summary>Finds the node that created this view; null while that node is joining its cluster.</summary>
    public MemberView? FindServing() => Members.FirstOrDefault(member => member.MemberId == ServingMemberId);

    /// <summary>Finds the member that reports to be leader in the highest term. If no member reports this, returns the leader that the serving node knows.</summary>
    public MemberView? FindLeader()
    {
        ulong knownLeaderId = FindServing()?.Raft.LeaderId ?? 0;
        return Members.Where(member => member.Reachable && member.Raft.Role == "leader").MaxBy(member => member.Raft.Term)
            ?? Members.FirstOrDefault(member => member.MemberId == knownLeaderId && knownLeaderId != 0);
    }
}

/// <summary>An active alarm.</summary>
public sealed record AlarmView(ulong MemberId, string Type);
