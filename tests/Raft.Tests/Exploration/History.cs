using WebEtcd.Raft.Tests.Worlds;

namespace WebEtcd.Raft.Tests.Exploration;

/// <summary>What the invariants must remember of the way to a state. It is part of that state.</summary>
/// <param name="Committed">Each entry, and the term of the member that first committed it.</param>
/// <param name="CommitAtRead">For each read, the highest committed index when it began.</param>
internal sealed record History(
    ValueList<(ulong Term, ulong Leader)> Leaders,
    ValueList<(EntryValue Entry, ulong Term)> Committed,
    ValueList<ulong> CommitAtRead)
{
    public static readonly History Empty = new(new([]), new([]), new([]));

    public ulong Commit => GroupSettings.Bootstrap + (ulong)Committed.Items.Length;

    public History WithRead() => this with { CommitAtRead = CommitAtRead.Add(Commit) };

    public History With(LocalState member)
    {
        History next = this;
        (ulong id, HardState hard, RaftRole role, _, _) = member.State;
        if (role == RaftRole.Leader && !Leaders.Items.Contains((hard.Term, id)))
        {
            next = next with { Leaders = Leaders.Add((hard.Term, id)) };
        }

        while (next.Commit < hard.Commit && member.Log.At(next.Commit + 1) is { } entry)
        {
            next = next with { Committed = next.Committed.Add((entry, hard.Term)) };
        }

        return next;
    }
}

/// <summary>An immutable list that compares by its items.</summary>
internal sealed record ValueList<T>(T[] Items)
{
    private readonly int _hash = Items.Aggregate(0, HashCode.Combine);

    public ValueList<T> Add(T item) => new([.. Items, item]);

    public bool Equals(ValueList<T>? other) => other is not null && Items.AsSpan().SequenceEqual(other.Items);

    public override int GetHashCode() => _hash;
}
