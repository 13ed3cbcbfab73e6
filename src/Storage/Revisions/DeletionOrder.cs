using System.Runtime.InteropServices;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Storage.Revisions;

/// <summary>
/// Finds the obsolete deletions that must stay. A checkpoint may cut the log at any step of a compaction. If a deletion were gone then
/// and an older value of its key were not, the key would exist again after a restart. A compaction frees the log from its start, so
/// that can only happen if an earlier compaction has moved the value behind the deletion.
/// <para>Keys are compared by a hash. A collision only keeps a deletion for another pass.</para>
/// </summary>
internal sealed class DeletionOrder(RevisionLayout layout)
{
    private readonly HashSet<ulong> _keysWithLaterValue = [];
    private Dictionary<ulong, long> _lastDeletions = [];
    private long _lastDeletion;

    internal bool KeepsAny => _keysWithLaterValue.Count > 0;

    /// <summary>Call it for the first part of each obsolete record, in the order of the log.</summary>
    internal void Add(long revision, ReadOnlySpan<byte> firstPart)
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
                _keysWithLaterValue.Add(key);
            }
        }
    }

    /// <summary>Releases the memory that only <see cref="Add"/> needs.</summary>
    internal void Finish() => _lastDeletions = [];

    internal bool Keeps(ReadOnlySpan<byte> firstPart) =>
        KeepsAny && RevisionCodec.IsDeletion(firstPart) && _keysWithLaterValue.Contains(HashOf(firstPart));

    /// <summary>The length stands for a name that may not fit into the first part, because outlines have none of its bytes.</summary>
    private ulong HashOf(ReadOnlySpan<byte> firstPart)
    {
        int length = RevisionCodec.KeyBytes(firstPart);
        return length > layout.MaxPartBytes - RevisionCodec.HeaderBytes
            ? (ulong)length
            : Fnv1a.Compute(firstPart.Slice(RevisionCodec.HeaderBytes, length));
    }
}
