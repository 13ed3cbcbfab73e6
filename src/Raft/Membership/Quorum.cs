// Parts of this file were translated from majority.go and joint.go of etcd-io/raft, and changed.
// Copyright The etcd Authors, Apache License 2.0. See NOTICE.

using System.Globalization;

namespace WebEtcd.Raft;

/// <summary>
/// A quorum is a majority of the incoming voters together with a majority of the outgoing voters. Only a joint configuration has outgoing voters.
/// </summary>
internal readonly record struct JointQuorum(IdSet Incoming, IdSet Outgoing)
{
    public bool IsJoint => Outgoing.Count > 0;

    /// <summary>True when there is only one voter.</summary>
    public bool IsSingleton => Incoming.Count == 1 && Outgoing.Count == 0;

    public bool Contains(ulong id) => Incoming.Contains(id) || Outgoing.Contains(id);

    public IdSet Ids => IsJoint ? Incoming.Union(Outgoing) : Incoming;

    public ulong CommittedIndex<TAcked>(TAcked acked)
        where TAcked : IAckedIndexes =>
        Math.Min(MajorityQuorum.CommittedIndex(Incoming, acked), MajorityQuorum.CommittedIndex(Outgoing, acked));

    public VoteResult Tally(IReadOnlyDictionary<ulong, bool> votes)
    {
        VoteResult incoming = MajorityQuorum.Tally(Incoming, votes);
        VoteResult outgoing = MajorityQuorum.Tally(Outgoing, votes);
        if (incoming == outgoing)
        {
            return incoming;
        }

        // One lost half decides the vote. Otherwise one half has won and the other is pending.
        return incoming == VoteResult.Lost || outgoing == VoteResult.Lost ? VoteResult.Lost : VoteResult.Pending;
    }

    /// <summary>Whether these two members alone are a quorum. Learners and unknown members do not count.</summary>
    public bool IsQuorum(ulong one, ulong other) => CommittedIndex(new Pair(one, other)) > 0;

    public override string ToString() => IsJoint ? $"{Incoming}&&{Outgoing}" : Incoming.ToString();

    private readonly struct Pair(ulong one, ulong other) : IAckedIndexes
    {
        public bool TryGetAcked(ulong voter, out ulong index)
        {
            index = voter == one || voter == other ? 1UL : 0;
            return index > 0;
        }
    }
}

/// <summary>
/// Decisions by a majority of a set of voters. An empty set counts as a majority, because the outgoing half of a joint quorum may be empty.
/// </summary>
internal static class MajorityQuorum
{
    /// <summary>The commit index of an empty set: higher than any index.</summary>
    public const ulong Infinite = ulong.MaxValue;

    private const int MaxStackVoters = 16;

    /// <summary>The highest index that a majority has confirmed.</summary>
    public static ulong CommittedIndex<TAcked>(IdSet voters, TAcked acked)
        where TAcked : IAckedIndexes
    {
        int count = voters.Count;
        if (count == 0)
        {
            return Infinite;
        }

        if (count == 1)
        {
            return acked.TryGetAcked(voters.Span[0], out ulong ackedIndex) ? ackedIndex : 0;
        }

        Span<ulong> indexes = count <= MaxStackVoters ? stackalloc ulong[count] : new ulong[count];
        for (int i = 0; i < count; i++)
        {
            // A voter without a report counts as 0.
            indexes[i] = acked.TryGetAcked(voters.Span[i], out ulong index) ? index : 0;
        }

        indexes.Sort();
        return indexes[count - ((count / 2) + 1)];
    }

    public static VoteResult Tally(IdSet voters, IReadOnlyDictionary<ulong, bool> votes)
    {
        if (voters.Count == 0)
        {
            return VoteResult.Won;
        }

        int granted = 0;
        int missing = 0;
        foreach (ulong voter in voters.Span)
        {
            if (!votes.TryGetValue(voter, out bool vote))
            {
                missing++;
            }
            else if (vote)
            {
                granted++;
            }
        }

        int quorum = (voters.Count / 2) + 1;
        if (granted >= quorum)
        {
            return VoteResult.Won;
        }

        return granted + missing >= quorum ? VoteResult.Pending : VoteResult.Lost;
    }
}

/// <summary>Result of a vote.</summary>
internal enum VoteResult
{
    /// <summary>Undecided: the result depends on votes that have not arrived yet.</summary>
    Pending = 1,

    /// <summary>No quorum can grant the vote any more.</summary>
    Lost = 2,

    /// <summary>A quorum has granted the vote.</summary>
    Won = 3,
}

/// <summary>The highest index that each voter has confirmed.</summary>
internal interface IAckedIndexes
{
    /// <summary>Returns false if the voter has confirmed nothing yet.</summary>
    bool TryGetAcked(ulong voter, out ulong index);
}

/// <summary>An immutable set of member ids in ascending order.</summary>
internal sealed class IdSet
{
    public static readonly IdSet Empty = new([]);

    private readonly ulong[] _ids;

    private IdSet(ulong[] ids) => _ids = ids;

    public int Count => _ids.Length;

    public ReadOnlySpan<ulong> Span => _ids;

    public IReadOnlyList<ulong> List => _ids;

    public static IdSet Of(params ReadOnlySpan<ulong> ids)
    {
        IdSet set = Empty;
        foreach (ulong id in ids)
        {
            set = set.With(id);
        }

        return set;
    }

    public bool Contains(ulong id) => Array.BinarySearch(_ids, id) >= 0;

    public IdSet With(ulong id)
    {
        int position = Array.BinarySearch(_ids, id);
        if (position >= 0)
        {
            return this;
        }

        position = ~position;
        ulong[] ids = new ulong[_ids.Length + 1];
        _ids.AsSpan(0, position).CopyTo(ids);
        ids[position] = id;
        _ids.AsSpan(position).CopyTo(ids.AsSpan(position + 1));
        return new IdSet(ids);
    }

    public IdSet Without(ulong id)
    {
        int position = Array.BinarySearch(_ids, id);
        if (position < 0)
        {
            return this;
        }

        ulong[] ids = new ulong[_ids.Length - 1];
        _ids.AsSpan(0, position).CopyTo(ids);
        _ids.AsSpan(position + 1).CopyTo(ids.AsSpan(position));
        return ids.Length == 0 ? Empty : new IdSet(ids);
    }

    public IdSet Union(IdSet other)
    {
        IdSet set = this;
        foreach (ulong id in other._ids)
        {
            set = set.With(id);
        }

        return set;
    }

    /// <summary>Number of ids that are in exactly one of the two sets.</summary>
    public int DifferenceCount(IdSet other)
    {
        int shared = 0;
        foreach (ulong id in _ids)
        {
            shared += other.Contains(id) ? 1 : 0;
        }

        return Count + other.Count - (2 * shared);
    }

    public bool SetEquals(IdSet other) => Span.SequenceEqual(other.Span);

    /// <summary>The ids in hexadecimal, as in "(1 2 3)".</summary>
    public override string ToString() =>
        "(" + string.Join(' ', Array.ConvertAll(_ids, id => id.ToString("x", CultureInfo.InvariantCulture))) + ")";
}
