using System.Runtime.InteropServices;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Storage.Revisions;

/// <summary>
/// Finds the obsolete deletions that must be copied to the end of the log. A checkpoint may cut the log at any step of a compaction.
/// If a deletion were gone then and an older value of its key were not, the key would exist again after a restart. A compaction frees
/// the log from its start, so that can only happen if an earlier compaction has moved the value behind the deletion.
/// <para>Keys are compared by a hash. A collision only keeps a deletion for another pass.</para>
/// </summary>
internal sealed class DeletionOrder(RevisionLayout layout)
{
    /// <summary>By key, the address of the last value that lies behind a newer deletion.</summary>
    private readonly Dictionary<ulong, long> _lateValues = [];

    /// <summary>By key, the highest revision of the deletions so far.</summary>
    private readonly Dictionary<ulong, long> _lastDeletions = [];
    private long _lastDeletion;

    internal bool HasLateValues => _lateValues.Count > 0;

    /// <summary>Call it for the first part of each obsolete record, in the order of the log.</summary>
    internal void Add(long address, long revision, ReadOnlySpan<byte> firstPart)
    {
        if (RevisionCodec.IsDeletion(firstPart))
        {
            ref long last = ref CollectionsMarshal.GetValueRefOrAddDefault(_lastDeletions, HashOf(firstPart), out _);
            last = Math.Max(last, revision);
            _lastDeletion = Math.Max(_lastDeletion, revision);
        }
        else if (revision <= _lastDeletion)
        {
            ulong key = HashOf(firstPart);
            if (revision <= _lastDeletions.GetValueOrDefault(key))
            {
                _lateValues[key] = address;
            }
        }
    }

    /// <summary>Whether an obsolete record is a deletion with an older value behind it. Call it after all records were added.</summary>
    internal bool MustCopy(long address, ReadOnlySpan<byte> firstPart) =>
        RevisionCodec.IsDeletion(firstPart) && address < _lateValues.GetValueOrDefault(HashOf(firstPart));

    /// <summary>The length stands for a name that may not fit into the first part, because outlines have none of its bytes.</summary>
    private ulong HashOf(ReadOnlySpan<byte> firstPart)
    {
        int length = RevisionCodec.KeyBytes(firstPart);
        return length > layout.MaxPartBytes - RevisionCodec.HeaderBytes
            ? (ulong)length
            : Fnv1a.Compute(firstPart.Slice(RevisionCodec.HeaderBytes, length));
    }
}
