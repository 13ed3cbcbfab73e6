using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using WebEtcd.Shared.Values;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>
/// The last compacted deletion of each key, collected from the records on disk. With it, a restore skips deleted keys instead of
/// indexing their names. A key takes 44 bytes, however long its name is.
/// </summary>
/// <param name="expectedKeys">Sizes the table, which would need three times its memory to grow.</param>
internal sealed class DeletedKeys(long compactedRevision, int expectedKeys) : IRevisionVisitor
{
    private readonly Dictionary<(ulong, ulong), Revision> _deletions = new(expectedKeys);

    public void Visit(in RevisionRecordView record)
    {
        if (record.IsTombstone && record.Revision.Main < compactedRevision)
        {
            ref Revision last = ref CollectionsMarshal.GetValueRefOrAddDefault(_deletions, HashOf(record.Key), out _);
            last = last < record.Revision ? record.Revision : last;
        }
    }

    /// <summary>Whether the record is a compacted deletion, or older than one of its key.</summary>
    public bool Contains(in RevisionRecordView record) =>
        record.Revision.Main < compactedRevision && _deletions.TryGetValue(HashOf(record.Key), out Revision last) && record.Revision <= last;

    /// <summary>Clients choose the names, and a collision would lose a key. So the hash must be a cryptographic one.</summary>
    public static (ulong, ulong) HashOf(ReadOnlySpan<byte> key)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(key, hash);
        return (BinaryPrimitives.ReadUInt64LittleEndian(hash), BinaryPrimitives.ReadUInt64LittleEndian(hash[sizeof(ulong)..]));
    }
}
