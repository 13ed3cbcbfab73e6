using System.Runtime.InteropServices;
using WebEtcd.Shared.Values;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>
/// CRC32C of records in etcd's encoding, starting with the name of etcd's bucket. Records whose checksums the store has passed beforehand are not read: the checksum
/// of a sequence follows from those of its pieces.
/// </summary>
/// <param name="upTo">The last revision that is hashed.</param>
/// <param name="compacted">The last compaction. Deletions at exactly this revision are not hashed.</param>
internal sealed class RecordHash(IRevisionStore store, long upTo, long compacted) : IKeyValueVisitor, IChecksumVisitor
{
    /// <summary>A record without its key and value has at most this length.</summary>
    private const int MaxFieldBytes = 128;

    private readonly List<KnownRecord> _known = [];
    private byte[] _buffer = new byte[1024];
    private Revision[] _revisions = [];
    private int _next;
    private int _nextKnown;

    public uint Value { get; private set; } = Crc32C.Compute("key"u8);

    /// <summary>Collects the checksums that the store knows. Call it before <see cref="Add"/>.</summary>
    /// <param name="pause">See <see cref="IRevisionStore.CreatePace"/>.</param>
    public void CollectChecksums(Func<bool> shouldStop, Action? pause)
    {
        store.ScanChecksums(this, () =>
        {
            pause?.Invoke();
            return shouldStop();
        });
        PacedSort.Sort(CollectionsMarshal.AsSpan(_known), pause);
    }

    /// <summary>Adds records, which must ascend over all calls. Returns their number, which is smaller if a record is missing.</summary>
    public int Add(ReadOnlySpan<Revision> revisions)
    {
        int added = 0;
        for (int i = 0; i < revisions.Length; i++)
        {
            if (!TryFindKnown(revisions[i], out KnownRecord known))
            {
                continue;
            }

            added += Read(revisions[added..i]);
            if (added < i)
            {
                return added;
            }

            Value = Crc32C.Join(Value, known.Checksum, known.Bytes);
            added++;
        }

        return added + Read(revisions[added..]);
    }

    /// <summary>Adds the record without key and value with which etcdutl raises the revision.</summary>
    public void AddEmpty(Revision revision) => Value = Crc32C.Compute(_buffer.AsSpan(0, RevisionWire.Write(_buffer, revision, isDeletion: false)), Value);

    void IKeyValueVisitor.Visit(in KeyValueView keyValue)
    {
        Revision revision = _revisions[_next++];
        if (IsHashed(revision, keyValue))
        {
            KeyValueView hashed = HashedFields(keyValue);
            uint checksum = Crc32C.Compute(hashed.Value, Crc32C.Compute(EncodeBeforeValue(revision, hashed, hashed.Value.Length), Value));
            Value = Crc32C.Compute(EncodeAfterValue(hashed), checksum);
        }
    }

    void IChecksumVisitor.Visit(Revision revision, in KeyValueView keyValue, int valueBytes, uint valueChecksum)
    {
        if (revision.Main > upTo || OriginRecords.IsOriginBlock(revision) || !IsHashed(revision, keyValue))
        {
            return;
        }

        KeyValueView hashed = HashedFields(keyValue);
        (valueBytes, valueChecksum) = keyValue.IsDeletion ? (0, 0) : (valueBytes, valueChecksum);
        ReadOnlySpan<byte> before = EncodeBeforeValue(revision, hashed, valueBytes);
        uint checksum = Crc32C.Join(Crc32C.Compute(before), valueChecksum, valueBytes);
        ReadOnlySpan<byte> after = EncodeAfterValue(hashed);
        _known.Add(new KnownRecord(revision.Main, checked((int)revision.Sub), Crc32C.Compute(after, checksum), before.Length + valueBytes + after.Length));
    }

    /// <summary>In etcd the record of a deletion contains only the key.</summary>
    private static KeyValueView HashedFields(scoped in KeyValueView keyValue) => keyValue.IsDeletion ? new KeyValueView { Key = keyValue.Key } : keyValue;

    private bool IsHashed(Revision revision, in KeyValueView keyValue) => !keyValue.IsDeletion || revision.Main != compacted;

    private int Read(ReadOnlySpan<Revision> revisions)
    {
        if (revisions.IsEmpty)
        {
            return 0;
        }

        if (_revisions.Length < revisions.Length)
        {
            _revisions = new Revision[revisions.Length];
        }

        revisions.CopyTo(_revisions);
        _next = 0;
        return store.Visit(revisions, this);
    }

    private bool TryFindKnown(Revision revision, out KnownRecord known)
    {
        while (_nextKnown < _known.Count && _known[_nextKnown].Revision < revision)
        {
            _nextKnown++;
        }

        known = _nextKnown < _known.Count ? _known[_nextKnown] : default;
        return known.Revision == revision;
    }

    private ReadOnlySpan<byte> EncodeBeforeValue(Revision revision, scoped in KeyValueView keyValue, int valueBytes)
    {
        if (_buffer.Length < keyValue.Key.Length + MaxFieldBytes)
        {
            _buffer = new byte[2 * (keyValue.Key.Length + MaxFieldBytes)];
        }

        int length = RevisionWire.Write(_buffer, revision, keyValue.IsDeletion);
        length += KeyValueWire.WriteBeforeValue(_buffer.AsSpan(length), keyValue, valueBytes);
        return _buffer.AsSpan(0, length);
    }

    private ReadOnlySpan<byte> EncodeAfterValue(scoped in KeyValueView keyValue) => _buffer.AsSpan(0, KeyValueWire.WriteAfterValue(_buffer, 0, keyValue));

    /// <summary>The checksum and the length of an encoded record with its revision. Packed, because there may be millions.</summary>
    [StructLayout(LayoutKind.Sequential, Pack = 4)]
    private readonly record struct KnownRecord(long Main, int Sub, uint Checksum, int Bytes) : IComparable<KnownRecord>
    {
        public Revision Revision => new(Main, Sub);

        public int CompareTo(KnownRecord other) => Revision.CompareTo(other.Revision);
    }
}
