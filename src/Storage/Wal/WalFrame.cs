using System.Buffers.Binary;
using System.Runtime.InteropServices;
using WebEtcd.Raft;
using WebEtcd.Shared.Values;

namespace WebEtcd.Storage.Wal;

/// <summary>
/// The frame of a record, little-endian:
/// <code>
/// 0 u32 length   of the whole frame, a multiple of 4; the prefix before the frame repeats it
/// 4 u32 crc32c   over [0, 4) and [8, length)
/// 8 u32 prevCrc  crc32c of the previous record, to detect records that do not follow it
/// 12 u8 record type, u8 flags, u8 entry type, u8 version
/// 16 u64 lsn      number of the record, one higher than the number of the previous record
/// 24 u64 durable  highest lsn that was durable when this record was written
/// 32 u64 term   40 u64 index   48 u32 payload length
/// 52 payload, of which every 8 bytes are XORed with a mask computed from the lsn; filler; u32 trailer
/// </code>
/// In a completely written record, no sector is all zeros: the first sector contains two copies of the length, the last sector contains the trailer, and the
/// mask prevents runs of zeros in between. Segments are filled with zeros before they are written. A bad checksum therefore means one of two things: with an
/// all-zero sector, the write was interrupted; without one, the record is damaged.
/// </summary>
internal static class WalFrame
{
    internal const int HeaderBytes = 52;
    internal const int OverheadBytes = HeaderBytes + sizeof(uint);
    internal const int PrefixBytes = sizeof(int);
    private const byte FormatVersion = 1;
    private const byte Filler = 0xA5;
    private const uint Trailer = 0x96C3A55A;

    internal readonly ref struct Fields
    {
        internal required WalRecordType Type { get; init; }

        internal required WalRecordFlags Flags { get; init; }

        internal required byte EntryType { get; init; }

        internal required uint PreviousCrc { get; init; }

        internal required ulong Lsn { get; init; }

        internal required ulong DurableLsn { get; init; }

        internal required ulong Term { get; init; }

        internal required ulong Index { get; init; }

        /// <summary>The payload. Still masked after decoding.</summary>
        internal required ReadOnlySpan<byte> Payload { get; init; }
    }

    /// <summary>
    /// Length of the frame for a payload at an address. The next record never starts in the last four bytes of a sector, because both copies of its length must
    /// be in one sector.
    /// </summary>
    internal static int LengthFor(int payloadBytes, long address)
    {
        int length = (HeaderBytes + payloadBytes + sizeof(uint) + 3) & ~3;
        long next = address + PrefixBytes + length;
        return next % WalGeometry.SectorBytes == WalGeometry.SectorBytes - sizeof(uint) ? length + sizeof(uint) : length;
    }

    /// <summary>Writes a frame and returns its checksum.</summary>
    internal static uint Encode(Span<byte> frame, in Fields fields)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(frame, (uint)frame.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(frame[8..], fields.PreviousCrc);
        frame[12] = (byte)fields.Type;
        frame[13] = (byte)fields.Flags;
        frame[14] = fields.EntryType;
        frame[15] = FormatVersion;
        BinaryPrimitives.WriteUInt64LittleEndian(frame[16..], fields.Lsn);
        BinaryPrimitives.WriteUInt64LittleEndian(frame[24..], fields.DurableLsn);
        BinaryPrimitives.WriteUInt64LittleEndian(frame[32..], fields.Term);
        BinaryPrimitives.WriteUInt64LittleEndian(frame[40..], fields.Index);
        BinaryPrimitives.WriteUInt32LittleEndian(frame[48..], (uint)fields.Payload.Length);
        Mask(fields.Payload, frame.Slice(HeaderBytes, fields.Payload.Length), fields.Lsn);
        frame[(HeaderBytes + fields.Payload.Length)..^sizeof(uint)].Fill(Filler);
        BinaryPrimitives.WriteUInt32LittleEndian(frame[^sizeof(uint)..], Trailer);
        uint crc = Checksum(frame);
        BinaryPrimitives.WriteUInt32LittleEndian(frame[4..], crc);
        return crc;
    }

    /// <summary>True if length, checksum, version and payload length of a frame are valid.</summary>
    internal static bool IsValid(ReadOnlySpan<byte> frame) =>
        BinaryPrimitives.ReadUInt32LittleEndian(frame) == frame.Length
        && BinaryPrimitives.ReadUInt32LittleEndian(frame[4..]) == Checksum(frame)
        && frame[15] == FormatVersion
        && BinaryPrimitives.ReadUInt32LittleEndian(frame[48..]) <= frame.Length - OverheadBytes;

    internal static bool HasOtherVersion(ReadOnlySpan<byte> frame) => frame[15] != FormatVersion && CrcOf(frame) == Checksum(frame);

    internal static uint CrcOf(ReadOnlySpan<byte> frame) => BinaryPrimitives.ReadUInt32LittleEndian(frame[4..]);

    /// <summary>Reads the fields of a valid frame.</summary>
    internal static Fields Decode(ReadOnlySpan<byte> frame) => new()
    {
        Type = (WalRecordType)frame[12],
        Flags = (WalRecordFlags)frame[13],
        EntryType = frame[14],
        PreviousCrc = BinaryPrimitives.ReadUInt32LittleEndian(frame[8..]),
        Lsn = BinaryPrimitives.ReadUInt64LittleEndian(frame[16..]),
        DurableLsn = BinaryPrimitives.ReadUInt64LittleEndian(frame[24..]),
        Term = BinaryPrimitives.ReadUInt64LittleEndian(frame[32..]),
        Index = BinaryPrimitives.ReadUInt64LittleEndian(frame[40..]),
        Payload = frame.Slice(HeaderBytes, (int)BinaryPrimitives.ReadUInt32LittleEndian(frame[48..])),
    };

    internal static void Mask(ReadOnlySpan<byte> from, Span<byte> to, ulong lsn)
    {
        ulong mask = MaskOf(lsn);
        ReadOnlySpan<ulong> source = MemoryMarshal.Cast<byte, ulong>(from);
        Span<ulong> target = MemoryMarshal.Cast<byte, ulong>(to);
        for (int i = 0; i < source.Length; i++)
        {
            target[i] = source[i] ^ mask;
        }

        for (int i = source.Length * sizeof(ulong); i < from.Length; i++)
        {
            to[i] = (byte)(from[i] ^ (byte)(mask >> (8 * (i % sizeof(ulong)))));
        }
    }

    private static uint Checksum(ReadOnlySpan<byte> frame) => Crc32C.Compute(frame[8..], Crc32C.Compute(frame[..4]));

    /// <summary>Hashes the lsn with SplitMix64. Each byte of the mask has its lowest bit set, so no byte is zero.</summary>
    private static ulong MaskOf(ulong lsn)
    {
        ulong z = lsn + 0x9E3779B97F4A7C15;
        z = (z ^ (z >> 30)) * 0xBF58476D1CE4E5B9;
        z = (z ^ (z >> 27)) * 0x94D049BB133111EB;
        return (z ^ (z >> 31)) | 0x0101010101010101;
    }
}

/// <summary>Type of a record in the log.</summary>
internal enum WalRecordType : byte
{
    /// <summary>
    /// An entry of the replicated log. If the log already has an entry with this index, the record replaces that entry and all later entries.
    /// </summary>
    Entry = 1,

    /// <summary>Term, vote and commit index. Only the newest record of this type counts.</summary>
    HardState = 2,
}

/// <summary>Marks the parts of a payload that is split into several records.</summary>
[Flags]
internal enum WalRecordFlags : byte
{
    None = 0,

    /// <summary>The payload continues in the next record.</summary>
    HasMore = 1,

    /// <summary>The payload continues the payload of the previous record.</summary>
    Continuation = 2,
}

/// <summary>A complete record, joined from its parts.</summary>
internal readonly record struct WalRecord(WalRecordType Type, byte EntryType, ulong Term, ulong Index, byte[] Payload, WalPosition Position);

/// <summary>Encodes a hard state as 24 bytes: term, vote, commit, little-endian.</summary>
internal static class HardStateCodec
{
    internal const int Bytes = 24;

    internal static void Write(Span<byte> to, HardState hardState)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(to, hardState.Term);
        BinaryPrimitives.WriteUInt64LittleEndian(to[8..], hardState.Vote);
        BinaryPrimitives.WriteUInt64LittleEndian(to[16..], hardState.Commit);
    }

    internal static HardState Read(ReadOnlySpan<byte> from) => new(
        BinaryPrimitives.ReadUInt64LittleEndian(from),
        BinaryPrimitives.ReadUInt64LittleEndian(from[8..]),
        BinaryPrimitives.ReadUInt64LittleEndian(from[16..]));
}
