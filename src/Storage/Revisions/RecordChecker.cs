using WebEtcd.Shared.Values;

namespace WebEtcd.Storage.Revisions;

/// <summary>
/// Checks records that come from a log file. The rule of the store: no byte from the disk is used before its checksum was checked.
/// <list type="bullet">
/// <item>A read checks each record that it takes from the disk, and each record with several parts (<see cref="ReadTarget"/>,
/// <see cref="AddressedReader"/>).</item>
/// <item>
/// A read trusts the other records in FasterKV's memory. So these are checked on both ways from the disk into that memory: when a store is opened
/// (<see cref="FasterRecovery"/>), and when a compaction moves them (<see cref="CompactionRule"/>).
/// </item>
/// <item>The revision of a record is such a byte too. So a record is checked before a start or a compaction leaves it out.</item>
/// <item>An <see cref="Outline"/> is made of checked records, and has a checksum of its own.</item>
/// <item>A snapshot carries the records with their checksums, and its receiver checks all of them before it installs any.</item>
/// </list>
/// </summary>
/// <param name="outline">Collects the outline of the records; null for none.</param>
/// <param name="onlyForOutline">Do not read on if the file is not worth an outline.</param>
internal sealed class RecordChecker(OutlineBuilder? outline = null, Action? throwIfStopped = null, bool onlyForOutline = false) : ILogRecordVisitor
{
    internal const string OnlyZeros = "a record is lost: only zeros are stored at its position";

    private readonly List<UncheckedRecord> _parted = [];

    /// <summary>
    /// The records with several parts, which have one checksum together, and those marked as invalid, which must have another copy. Check them with
    /// <see cref="RevisionStore.Verify"/>.
    /// </summary>
    internal IReadOnlyList<UncheckedRecord> Parted => _parted;

    public bool IsFinished => onlyForOutline && outline is { HasGivenUp: true };

    /// <summary>No checksum covers the header of FasterKV, in which a flag makes a record look deleted.</summary>
    internal static void ThrowIfHidden(in LogRecord record)
    {
        if (record.Info.Tombstone)
        {
            throw Hidden(record.Key.Revision);
        }
    }

    internal static StorageException Hidden(Revision revision) =>
        StorageException.Damage($"the record of revision {revision} cannot be found by its revision");

    /// <summary>
    /// Throws if a part shows damage by itself. Returns false if only <see cref="RevisionReader.ReadChecked"/> can tell. Later parts are checked with
    /// their first part.
    /// </summary>
    internal static bool TryCheckAlone(RevisionKey key, ReadOnlySpan<byte> part)
    {
        if (key.Part > 0)
        {
            // No checksum covers the number of a part. If damage has changed it, the record cannot be read.
            return !RevisionCodec.LooksLikeFirstPart(key.Revision, part);
        }

        if (RevisionCodec.PartCount(part) > 1)
        {
            return false;
        }

        RevisionCodec.ThrowIfDamaged(key.Revision, part);
        return true;
    }

    /// <summary>Null for a later part. In old stores, a value can make a sound one look like a first part.</summary>
    internal static uint? ChecksumIn(RevisionKey key, ReadOnlySpan<byte> part) => key.Part == 0 ? RevisionCodec.StoredChecksum(part) : null;

    public void Visit(long address, in LogRecord record)
    {
        throwIfStopped?.Invoke();
        outline?.Visit(address, record);
        ThrowIfHidden(record);
        RevisionKey key = record.Key;
        if (!TryCheckAlone(key, record.Value) || (key.Part == 0 && record.Info.Invalid))
        {
            _parted.Add(new UncheckedRecord(key.Revision, address, ChecksumIn(key, record.Value)));
        }
    }
}

/// <summary>A record that must be read by its revision to be checked, with the address and the checksum of its first part.</summary>
internal readonly record struct UncheckedRecord(Revision Revision, long Address, uint? Checksum);
