using WebEtcd.Shared.Observation;

namespace WebEtcd.Node.Leadership;

/// <summary>
/// The round trip in which each voter reaches a quorum, by the views that the leader has. A link counts with the faster of its two directions,
/// because pings wait behind the appends of one direction. It is proven when both its ends have lately reported a whole window of pings.
/// </summary>
internal sealed class VoterDistances
{
    /// <summary>Views are requested once a second.</summary>
    private static readonly TimeSpan MaxViewAge = TimeSpan.FromSeconds(3);

    private readonly ulong _leader;
    private readonly ulong[] _voters;
    private readonly Func<LinkView, TimeSpan?> _measure;
    private readonly MemberView[] _views;

    /// <param name="voters">Including the leader.</param>
    /// <param name="measure">Selects the figure of a link that counts.</param>
    public VoterDistances(HandoverFacts facts, IEnumerable<ulong> voters, Func<LinkView, TimeSpan?> measure)
    {
        bool IsFresh(MemberView view) => view.Reachable && (facts.Own.ObservedAt - view.ObservedAt).Duration() <= MaxViewAge;
        _leader = facts.Raft.Id;
        _voters = [.. voters];
        _measure = measure;
        _views = [facts.Own, .. facts.Others.Where(IsFresh)];
        Followers = [.. _voters.Where(voter => voter != _leader)];
    }

    /// <summary>The voters other than the leader.</summary>
    public IReadOnlyList<ulong> Followers { get; }

    /// <summary>The least that the leader needs; null without a quorum. A voter that is connected, but not measured, may be next door.</summary>
    public TimeSpan? OfLeader() => ToQuorum(_leader, other => FindLink(_leader, other) is null ? null : ProvenBetween(_leader, other) ?? TimeSpan.Zero);

    /// <summary>By the leader's latest pings alone; null if too few voters have answered one.</summary>
    public TimeSpan? LatestOfLeader() => ToQuorum(_leader, other => FindLink(_leader, other)?.RoundTrip);

    /// <summary>Over proven links; null if these reach no quorum.</summary>
    public TimeSpan? Proven(ulong voter) => ToQuorum(voter, other => ProvenBetween(voter, other));

    /// <summary>Counts each link that is not proven as instant, also that of a member that is down.</summary>
    public TimeSpan AtLeast(ulong voter) => ToQuorum(voter, other => ProvenBetween(voter, other) ?? TimeSpan.Zero) ?? TimeSpan.Zero;

    /// <summary>By any pings of either direction; null if these reach no quorum.</summary>
    public TimeSpan? AtMost(ulong voter) => ToQuorum(voter, other => Between(voter, other));

    /// <summary>The time until a quorum has synced and confirmed an entry of this voter; null if too few figures are known.</summary>
    public TimeSpan? CommitTime(ulong voter, Func<ulong, TimeSpan?> syncOf) =>
        UntilQuorum(other => (other == voter ? TimeSpan.Zero : Between(voter, other)) + syncOf(other));

    /// <param name="roundTripTo">Returns null for a voter that does not count.</param>
    private TimeSpan? ToQuorum(ulong voter, Func<ulong, TimeSpan?> roundTripTo) =>
        UntilQuorum(other => other == voter ? TimeSpan.Zero : roundTripTo(other));

    private TimeSpan? UntilQuorum(Func<ulong, TimeSpan?> timeOf)
    {
        TimeSpan[] sorted = [.. _voters.Select(timeOf).OfType<TimeSpan>().Order()];
        int quorum = (_voters.Length / 2) + 1;
        return sorted.Length >= quorum ? sorted[quorum - 1] : null;
    }

    private TimeSpan? Between(ulong one, ulong other) => Faster(FindLink(one, other), FindLink(other, one));

    private TimeSpan? ProvenBetween(ulong one, ulong other) =>
        FindLink(one, other) is { Pings: >= LinkView.PingWindow } there && FindLink(other, one) is { Pings: >= LinkView.PingWindow } back
            ? Faster(there, back)
            : null;

    private TimeSpan? Faster(params LinkView?[] directions) => directions.OfType<LinkView>().Min(_measure);

    private LinkView? FindLink(ulong from, ulong to) =>
        Array.Find(_views, view => view.MemberId == from)?.Links.FirstOrDefault(link => link.MemberId == to && link.IsConnected);
}
