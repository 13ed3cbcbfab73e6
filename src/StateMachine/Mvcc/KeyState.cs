using WebEtcd.Shared.Values;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>
/// A key in the index: 48 bytes in the leaf's array, and 16 or more for each earlier change. The index has the creation
/// revision and the version only for the newest change. For older changes, they are in the records.
/// </summary>
internal struct KeyState
{
    public KeptRevision Newest;

    /// <summary>Creation revision; 0 if the key is deleted.</summary>
    public long Created;

    /// <summary>Number of changes since the creation; 0 if the key is deleted.</summary>
    public long Version;

    /// <summary>The changes before <see cref="Newest"/>.</summary>
    public RevisionHistory Past;

    public readonly bool IsLive => !Newest.IsTombstone;

    public readonly KeptRevision Oldest => Past.Count > 0 ? Past[0] : Newest;

    /// <summary>Adds a newer change.</summary>
    public void Push(in KeptRevision next, long created, long version, HistorySpace space)
    {
        Past.Add(Newest, space);
        Newest = next;
        Created = created;
        Version = version;
    }

    /// <summary>Adds a change in any order. Returns whether it is now the newest change.</summary>
    public bool Merge(in KeptRevision other, long created, long version, HistorySpace space)
    {
        if (other.IsAfter(Newest))
        {
            Push(other, created, version, space);
            return true;
        }

        Past.Add(other, space);
        return false;
    }

    /// <summary>The last change at or before a revision. Returns false if the key did not exist then.</summary>
    public readonly bool TryFind(long revision, out KeptRevision found)
    {
        if (Newest.Main <= revision)
        {
            found = Newest;
            return !Newest.IsTombstone;
        }

        int index = Past.IndexOfLastAtOrBefore(revision);
        found = index < 0 ? default : Past[index];
        return index >= 0 && !found.IsTombstone;
    }

    /// <summary>
    /// Compacts the history at a revision. Changes at or after this revision are kept. If the key was not changed exactly at it, the last change before is also
    /// kept, unless that is a deletion. Adds the kept changes up to the revision to <paramref name="kept"/>. Returns false if no change of the key is kept.
    /// </summary>
    public bool Compact(long revision, List<Revision> kept, ref long freedBytes, HistorySpace space)
    {
        if (Newest.Main < revision)
        {
            freedBytes += Past.RemoveFirst(Past.Count, space);
            if (Newest.IsTombstone)
            {
                freedBytes += Newest.Size;
                return false;
            }

            kept.Add(Newest.Revision);
            return true;
        }

        freedBytes += CompactPast(revision, kept, space);
        if (Newest.Main == revision)
        {
            kept.Add(Newest.Revision);
        }

        return true;
    }

    /// <summary>Returns the size of the removed records.</summary>
    private long CompactPast(long revision, List<Revision> kept, HistorySpace space)
    {
        int last = Past.IndexOfLastAtOrBefore(revision);
        int first = last + 1;
        while (first > 0 && Past[first - 1].Main == revision)
        {
            first--;
        }

        bool anyAtRevision = first <= last || Newest.Main == revision;
        if (!anyAtRevision && last >= 0 && !Past[last].IsTombstone)
        {
            first = last;
        }

        for (int i = first; i <= last; i++)
        {
            kept.Add(Past[i].Revision);
        }

        return Past.RemoveFirst(first, space);
    }
}

/// <summary>
/// A revision in the key index, packed into 16 bytes: the revision, a deletion flag, the size of its record and the length of its encoded counters. With them,
/// the length of the encoded key-value message can be computed without reading the record.
/// </summary>
internal readonly struct KeptRevision
{
    private const int CountsBits = 6;
    private const int SizeBits = 30;
    private const int SizeShift = CountsBits;
    private const int TombstoneShift = SizeShift + SizeBits;
    private const int SubShift = TombstoneShift + 1;
    private const int SubBits = 64 - SubShift;

    /// <summary>From the lowest bit: length of the encoded counters, size of the record, deletion flag, position in the transaction.</summary>
    private readonly ulong _packed;

    /// <param name="main">Revision of the transaction.</param>
    /// <param name="sub">Position of the change in the transaction.</param>
    /// <param name="size">Size of the record in bytes.</param>
    /// <param name="countsBytes">See <see cref="KeyValueWire.CountsBytes"/>.</param>
    public KeptRevision(long main, int sub, bool isTombstone, int size, int countsBytes = 0)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((uint)sub, 1u << SubBits, nameof(sub));
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((uint)size, 1u << SizeBits, nameof(size));
        Main = main;
        _packed = ((ulong)sub << SubShift) | (isTombstone ? 1UL << TombstoneShift : 0) | ((ulong)size << SizeShift) | (uint)countsBytes;
    }

    public long Main { get; }

    /// <summary>Size of the record in bytes, for the quota.</summary>
    public int Size => (int)(_packed >> SizeShift) & ((1 << SizeBits) - 1);

    /// <summary>Length of the value, if the key has <paramref name="keyLength"/> bytes.</summary>
    public int ValueBytes(int keyLength) => Size - WriteTransaction.RecordOverheadBytes - keyLength;

    public int Sub => (int)(_packed >> SubShift);

    public bool IsTombstone => (_packed & (1UL << TombstoneShift)) != 0;

    public Revision Revision => new(Main, Sub);

    public bool IsAfter(in KeptRevision other) => Main > other.Main || (Main == other.Main && Sub > other.Sub);

    /// <summary>Length of the encoded creation revision, version and lease.</summary>
    public int CountsBytes => (int)_packed & ((1 << CountsBits) - 1);

    /// <summary>Length of the encoded key-value message.</summary>
    public int WireBytes(int keyLength) => KeyValueWire.MessageBytes(keyLength, ValueBytes(keyLength), Main, CountsBytes);
}
