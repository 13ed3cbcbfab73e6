namespace WebEtcd.Raft;

/// <summary>Type of the payload of an <see cref="Entry"/>.</summary>
public enum EntryType : byte
{
    /// <summary>A request for the state machine. The payload is empty in the first entry of a new leader.</summary>
    Normal = 0,

    /// <summary>A <see cref="ConfChange"/>. The number 1 is reserved.</summary>
    ConfChangeV2 = 2,
}

/// <summary>One entry of the replicated log. Immutable. An entry of a higher term can replace it, but not change it.</summary>
public sealed class Entry
{
    public Entry(ulong term, ulong index, EntryType type, ReadOnlyMemory<byte> data)
    {
        Term = term;
        Index = index;
        Type = type;
        Data = data;
    }

    /// <summary>Term of the leader that created the entry.</summary>
    public ulong Term { get; }

    /// <summary>Position in the log; the first entry has index 1.</summary>
    public ulong Index { get; }

    public EntryType Type { get; }

    /// <summary>The payload. The creator must not change these bytes afterwards.</summary>
    public ReadOnlyMemory<byte> Data { get; }
}
