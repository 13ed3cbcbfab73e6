using System.Buffers.Binary;
using System.Globalization;
using WebEtcd.Shared.Values;
using WebEtcd.Storage.Disk;
using WebEtcd.Storage.Revisions;

namespace WebEtcd.Storage.DataDirectory;

/// <summary>
/// The file of a checkpoint, <c>tables-NNN</c> (NNN is the applied index): the tables of the state machine, and the addresses of the part of the revision store
/// that belongs to them.
/// <code>
/// 0 u32 crc32c over [4, end)   4 u32 magic "WET1"   8 u64 applied index   16 u64 applied term   24 i64 revision
/// 32 i64 begin, 40 i64 end, 48 i64 records, 56 i64 index bytes of the revision store
/// 64 i64 length of the tables   72 the tables
/// </code>
/// </summary>
internal static class CheckpointFile
{
    private const string Prefix = "tables-";
    private const string UnfinishedSuffix = ".tmp";
    private const int HeaderBytes = 72;
    private const int VerifiedPieceBytes = 64 << 10;
    private const uint Magic = 0x31544557;

    /// <summary>Writes the file and makes it durable.</summary>
    /// <exception cref="DiskFullException">The disk has no space for it.</exception>
    internal static void Write(IDisk disk, string directory, RecoveredCheckpoint checkpoint, CheckpointRange range)
    {
        byte[] bytes = new byte[HeaderBytes + checkpoint.Tables.Length];
        Span<byte> to = bytes;
        BinaryPrimitives.WriteUInt32LittleEndian(to[4..], Magic);
        BinaryPrimitives.WriteUInt64LittleEndian(to[8..], checkpoint.AppliedIndex);
        BinaryPrimitives.WriteUInt64LittleEndian(to[16..], checkpoint.AppliedTerm);
        BinaryPrimitives.WriteInt64LittleEndian(to[24..], checkpoint.Revision);
        BinaryPrimitives.WriteInt64LittleEndian(to[32..], range.Begin);
        BinaryPrimitives.WriteInt64LittleEndian(to[40..], range.End);
        BinaryPrimitives.WriteInt64LittleEndian(to[48..], range.Records);
        BinaryPrimitives.WriteInt64LittleEndian(to[56..], range.IndexBytes);
        BinaryPrimitives.WriteInt64LittleEndian(to[64..], checkpoint.Tables.Length);
        checkpoint.Tables.Span.CopyTo(to[HeaderBytes..]);
        BinaryPrimitives.WriteUInt32LittleEndian(to, Crc32C.Compute(to[4..]));

        string path = PathOf(directory, checkpoint.AppliedIndex);
        using (IDiskFile file = disk.TryOpenWithReserve(path + UnfinishedSuffix, DiskOpenMode.OpenOrCreate)
            ?? throw new DiskFullException(path, isCreation: true))
        {
            file.SetLength(0);
            if (!file.TryWriteWithReserve(0, bytes))
            {
                disk.Delete(file.Path);
                throw new DiskFullException(path);
            }

            file.Sync();
        }

        disk.Rename(path + UnfinishedSuffix, path);
        disk.SyncDirectory(directory);
    }

    /// <summary>Reads the file that META names. Throws if it is missing or damaged.</summary>
    internal static (RecoveredCheckpoint Checkpoint, CheckpointRange Range) Read(IDisk disk, string directory, ulong appliedIndex)
    {
        string path = PathOf(directory, appliedIndex);
        if (DeniedAccess.IsMissing(disk, path))
        {
            throw new StorageException("the checkpoint's tables are missing, or META, which names them, is from another time or directory", path);
        }

        byte[] bytes;
        using (IDiskFile file = disk.Open(path, DiskOpenMode.Existing))
        {
            bytes = new byte[file.Length];
            file.Read(0, bytes);
        }

        ReadOnlySpan<byte> from = bytes;
        if (from.Length < HeaderBytes
            || BinaryPrimitives.ReadUInt32LittleEndian(from) != Crc32C.Compute(from[4..])
            || BinaryPrimitives.ReadUInt32LittleEndian(from[4..]) != Magic
            || BinaryPrimitives.ReadUInt64LittleEndian(from[8..]) != appliedIndex
            || BinaryPrimitives.ReadInt64LittleEndian(from[64..]) != from.Length - HeaderBytes)
        {
            throw WrongChecksum(path);
        }

        return (
            new RecoveredCheckpoint(appliedIndex, BinaryPrimitives.ReadUInt64LittleEndian(from[16..]), BinaryPrimitives.ReadInt64LittleEndian(from[24..]), bytes.AsMemory(HeaderBytes)),
            new CheckpointRange(
                BinaryPrimitives.ReadInt64LittleEndian(from[32..]),
                BinaryPrimitives.ReadInt64LittleEndian(from[40..]),
                BinaryPrimitives.ReadInt64LittleEndian(from[48..]),
                BinaryPrimitives.ReadInt64LittleEndian(from[56..])));
    }

    /// <summary>Reads the file past the page cache, in pieces. Throws if it is damaged.</summary>
    /// <param name="pause">Called after each piece.</param>
    internal static void Verify(IDisk disk, string directory, ulong appliedIndex, Action pause)
    {
        using var file = new UncachedFile(disk, PathOf(directory, appliedIndex));
        byte[] piece = new byte[VerifiedPieceBytes];
        int read = file.Read(0, piece);
        uint expected = BinaryPrimitives.ReadUInt32LittleEndian(piece);
        uint checksum = Crc32C.Compute(piece.AsSpan(4, Math.Max(read - 4, 0)));
        for (long offset = read; (read = file.Read(offset, piece)) > 0; offset += read)
        {
            checksum = Crc32C.Compute(piece.AsSpan(0, read), checksum);
            pause();
        }

        if (checksum != expected || file.Length < HeaderBytes)
        {
            throw WrongChecksum(file.Path);
        }
    }

    /// <summary>Deletes unfinished files, and the files of all checkpoints except <paramref name="keptIndex"/>.</summary>
    internal static void DeleteOthers(IDisk disk, string directory, ulong? keptIndex)
    {
        foreach (string name in disk.List(directory))
        {
            string path = Path.Combine(directory, name);
            if (name.StartsWith(Prefix, StringComparison.Ordinal) && (keptIndex is null || path != PathOf(directory, keptIndex.Value)))
            {
                disk.Delete(path);
            }
        }
    }

    /// <summary>The highest applied index among the complete files of a directory; null if it has none.</summary>
    internal static ulong? FindNewest(IEnumerable<string> names) => names
        .Where(name => name.StartsWith(Prefix, StringComparison.Ordinal))
        .Max(name => ulong.TryParse(name.AsSpan(Prefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out ulong index) ? index : (ulong?)null);

    private static StorageException WrongChecksum(string path) =>
        StorageException.Damage("the checkpoint's tables are damaged: their checksum does not match", path, 0);

    internal static string PathOf(string directory, ulong appliedIndex) =>
        Path.Combine(directory, Prefix + appliedIndex.ToString("D20", CultureInfo.InvariantCulture));
}

/// <summary>The state of a checkpoint. The values are in the revision store.</summary>
/// <param name="AppliedIndex">Index of the last log entry that the checkpoint contains.</param>
/// <param name="AppliedTerm">Term of the entry at <paramref name="AppliedIndex"/>.</param>
/// <param name="Revision">Revision of the store at <paramref name="AppliedIndex"/>.</param>
/// <param name="Tables">The tables of the state machine.</param>
public sealed record RecoveredCheckpoint(ulong AppliedIndex, ulong AppliedTerm, long Revision, ReadOnlyMemory<byte> Tables);
