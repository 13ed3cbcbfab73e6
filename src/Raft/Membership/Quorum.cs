// Parts of this file were translated from majority.go of etcd-io/raft, and changed.
// Copyright The etcd Authors, Apache License 2.0. See NOTICE.

using System.Globalization;

namespace WebEtcd.Raft;

/// <summary>
/// Decisions by a majority of a set of voters. Only a voter leads or campaigns, so the set is never empty.
/// </summary>
internal static class MajorityQuorum
{
    private const int MaxStackVoters = 16;

    /// <summary>The highest index that a majority has confirmed.</summary>
    public static ulong CommittedIndex<TAcked>(this IdSet voters, TAcked acked)
        where TAcked : IAckedIndexes
    {
        int count = voters.Count;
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

    /// <summary>Whether these two members alone are a majority. Learners and unknown members do not count.</summary>
    public static bool IsQuorum(this IdSet voters, ulong one, ulong other)
    {
        int count = (voters.Contains(one) ? 1 : 0) + (other != one && voters.Contains(other) ? 1 : 0);
        return count > voters.Count / 2;
    }

    public static VoteResult Tally(this IdSet voters, IReadOnlyDictionary<ulong, bool> votes)
    {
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

    /// <summary>The ids in hexadecimal, as in "(1 2 3)".</summary>
    public override string ToString() =>
        "(" + string.Join(' ', Array.ConvertAll(_ids, id => id.ToString("x", CultureInfo.InvariantCulture))) + ")";
}
