using System.Buffers.Binary;

namespace WebEtcd.Logic.Files;

/// <summary>Finds damaged names in a zip, which the runtime's reader does not check.</summary>
internal static class ZipChecks
{
    // Sizes of the fixed parts of the records, and positions in them.
    private const int EndBytes = 22;
    private const int DirectoryOffsetAt = 16;
    private const int EntryBytes = 46;
    private const int EntryLengthsAt = 28;
    private const int HeaderOffsetAt = 42;
    private const int HeaderBytes = 30;
    private const int HeaderNameLengthAt = 26;

    /// <summary>Stands for an offset that is written in a field of Zip64.</summary>
    private const uint Elsewhere = uint.MaxValue;

    /// <summary>No checksum covers a name, but a zip has each name twice: in its directory, and before the file's content.</summary>
    public static bool HasIntactNames(ReadOnlySpan<byte> zip)
    {
        int end = zip[..Math.Max(0, zip.Length - EndBytes + 4)].LastIndexOf("PK\u0005\u0006"u8);
        ReadOnlySpan<byte> entry = end < 0 ? [] : From(zip, BinaryPrimitives.ReadUInt32LittleEndian(zip[(end + DirectoryOffsetAt)..]));
        while (entry.Length >= EntryBytes && entry.StartsWith("PK\u0001\u0002"u8))
        {
            ReadOnlySpan<byte> name = NameOf(entry, EntryBytes, EntryLengthsAt);
            uint offset = BinaryPrimitives.ReadUInt32LittleEndian(entry[HeaderOffsetAt..]);
            if (offset != Elsewhere && !name.SequenceEqual(NameOf(From(zip, offset), HeaderBytes, HeaderNameLengthAt)))
            {
                return false;
            }

            // The name is followed by extra fields and a comment.
            entry = From(entry, EntryBytes + name.Length + LengthAt(entry, EntryLengthsAt + 2) + LengthAt(entry, EntryLengthsAt + 4));
        }

        return true;
    }

    private static ReadOnlySpan<byte> NameOf(ReadOnlySpan<byte> record, int fixedBytes, int lengthAt) =>
        record.Length >= fixedBytes && record.Length >= fixedBytes + LengthAt(record, lengthAt) ? record.Slice(fixedBytes, LengthAt(record, lengthAt)) : [];

    private static ReadOnlySpan<byte> From(ReadOnlySpan<byte> bytes, long offset) => offset < bytes.Length ? bytes[(int)offset..] : [];

    private static int LengthAt(ReadOnlySpan<byte> record, int at) => BinaryPrimitives.ReadUInt16LittleEndian(record[at..]);
}
