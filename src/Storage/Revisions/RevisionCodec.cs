using System.Buffers.Binary;
using System.Runtime.InteropServices;
using FASTER.core;
using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Storage.Revisions;

/// <summary>
/// The encoding of a revision record, little-endian:
/// <code>
/// 0 u32 crc32c   over the revision (main, sub) and [4, end)
/// 4 u8 type (1 put, 2 tombstone), u8 version, u16 parts
/// 8 u32 key length   12 u32 value length
/// 16 u64 raft index   24 i64 create revision   32 i64 mod revision   40 i64 version   48 i64 lease
/// 56 key, value
/// </code>
/// </summary>
internal static class RevisionCodec
{
    internal const int HeaderBytes = 56;
    private const byte Put = 1;
    private const byte Tombstone = 2;
    private const byte FormatVersion = 1;

    internal static int EncodedLength(in RevisionRecord record) => HeaderBytes + record.KeyValue.Key.Length + record.KeyValue.Value.Length;

    internal static void Encode(in RevisionRecord record, int parts, Span<byte> to)
    {
        KeyValue keyValue = record.KeyValue;
        to[4] = record.IsTombstone ? Tombstone : Put;
        to[5] = FormatVersion;
        BinaryPrimitives.WriteUInt16LittleEndian(to[6..], (ushort)parts);
        BinaryPrimitives.WriteUInt32LittleEndian(to[8..], (uint)keyValue.Key.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(to[12..], (uint)keyValue.Value.Length);
        BinaryPrimitives.WriteUInt64LittleEndian(to[16..], record.RaftIndex);
        BinaryPrimitives.WriteInt64LittleEndian(to[24..], keyValue.CreateRevision);
        BinaryPrimitives.WriteInt64LittleEndian(to[32..], keyValue.ModRevision);
        BinaryPrimitives.WriteInt64LittleEndian(to[40..], keyValue.Version);
        BinaryPrimitives.WriteInt64LittleEndian(to[48..], keyValue.Lease);
        keyValue.Key.Span.CopyTo(to[HeaderBytes..]);
        keyValue.Value.Span.CopyTo(to[(HeaderBytes + keyValue.Key.Length)..]);
        BinaryPrimitives.WriteUInt32LittleEndian(to, Checksum(record.Revision, to));
    }

    /// <summary>Number of parts of a record, from the bytes of its first part.</summary>
    internal static int PartCount(ReadOnlySpan<byte> firstPart) => firstPart.Length < HeaderBytes ? 1 : BinaryPrimitives.ReadUInt16LittleEndian(firstPart[6..]);

    /// <summary>Whether a record, of which the first part is given, is a deletion.</summary>
    internal static bool IsDeletion(ReadOnlySpan<byte> firstPart) => firstPart.Length >= HeaderBytes && firstPart[4] == Tombstone;

    /// <summary>Whether the bytes begin with the header of a record of this revision.</summary>
    internal static bool LooksLikeFirstPart(Revision revision, ReadOnlySpan<byte> bytes) =>
        bytes.Length >= HeaderBytes && bytes[4] is Put or Tombstone && bytes[5] == FormatVersion && BinaryPrimitives.ReadInt64LittleEndian(bytes[32..]) == revision.Main;

    internal static uint StoredChecksum(ReadOnlySpan<byte> firstPart) => BinaryPrimitives.ReadUInt32LittleEndian(firstPart);

    /// <summary>Whether the checksum of a complete record matches.</summary>
    internal static bool HasValidChecksum(Revision revision, ReadOnlySpan<byte> bytes) =>
        bytes.Length >= HeaderBytes && BinaryPrimitives.ReadUInt32LittleEndian(bytes) == Checksum(revision, bytes);

    /// <summary>A view of a verified record, without a copy.</summary>
    internal static KeyValueView View(ReadOnlySpan<byte> bytes) => View(bytes, ValueBytes(bytes));

    /// <summary>Passes a record that is known to be undamaged. The value need not be there: its checksum follows from that of the record.</summary>
    internal static void VisitChecksum(Revision revision, ReadOnlySpan<byte> bytes, IChecksumVisitor visitor)
    {
        uint beforeValue = Checksum(revision, bytes[..(int)KeyEnd(bytes)]);
        uint ofValue = Crc32C.RemovePrefix(BinaryPrimitives.ReadUInt32LittleEndian(bytes), beforeValue, ValueBytes(bytes));
        visitor.Visit(revision, View(bytes, valueBytes: 0), ValueBytes(bytes), ofValue);
    }

    /// <summary>Length of the key of a record that is known to be undamaged.</summary>
    internal static int KeyBytes(ReadOnlySpan<byte> firstPart) => BinaryPrimitives.ReadInt32LittleEndian(firstPart[8..]);

    /// <summary>Whether the first part of a record has the whole key.</summary>
    internal static bool HasKey(ReadOnlySpan<byte> firstPart) => firstPart.Length >= HeaderBytes && KeyEnd(firstPart) <= firstPart.Length;

    /// <summary>Length of the first part of a record without its value.</summary>
    internal static int LengthWithoutValue(ReadOnlySpan<byte> firstPart) => HasKey(firstPart) ? (int)KeyEnd(firstPart) : Math.Min(firstPart.Length, HeaderBytes);

    /// <summary>A view of a record that is known to be undamaged. The value need not be there.</summary>
    internal static RevisionRecordView ViewWithoutValue(Revision revision, ReadOnlySpan<byte> bytes) => new()
    {
        Revision = revision,
        RaftIndex = BinaryPrimitives.ReadUInt64LittleEndian(bytes[16..]),
        IsTombstone = bytes[4] == Tombstone,
        Key = bytes[HeaderBytes..(int)KeyEnd(bytes)],
        ValueBytes = ValueBytes(bytes),
        CreateRevision = BinaryPrimitives.ReadInt64LittleEndian(bytes[24..]),
        Version = BinaryPrimitives.ReadInt64LittleEndian(bytes[40..]),
        Lease = BinaryPrimitives.ReadInt64LittleEndian(bytes[48..]),
    };

    internal static StorageException WrongChecksum(Revision revision) =>
        StorageException.Damage($"the record of revision {revision} is damaged: its checksum does not match");

    internal static void ThrowIfDamaged(Revision revision, ReadOnlySpan<byte> bytes)
    {
        if (!HasValidChecksum(revision, bytes))
        {
            throw WrongChecksum(revision);
        }

        ThrowIfUnknownFormat(revision, bytes);
    }

    internal static void ThrowIfUnknownFormat(Revision revision, ReadOnlySpan<byte> bytes)
    {
        if (bytes[5] != FormatVersion || bytes[4] is not (Put or Tombstone) || KeyEnd(bytes) + BinaryPrimitives.ReadUInt32LittleEndian(bytes[12..]) != bytes.Length)
        {
            throw new StorageException($"the record of revision {revision} has an unknown format: a newer version may have written it");
        }
    }

    /// <summary>Decodes a record. Key and value reference the array. Throws if the record is damaged.</summary>
    internal static RevisionRecord Decode(Revision revision, byte[] from)
    {
        ThrowIfDamaged(revision, from);
        KeyValueView view = View(from);
        var keyValue = new KeyValue
        {
            Key = UnsafeByteOperations.UnsafeWrap(from.AsMemory(HeaderBytes, view.Key.Length)),
            Value = UnsafeByteOperations.UnsafeWrap(from.AsMemory(HeaderBytes + view.Key.Length)),
            CreateRevision = view.CreateRevision,
            ModRevision = view.ModRevision,
            Version = view.Version,
            Lease = view.Lease,
        };
        return new RevisionRecord(revision, BinaryPrimitives.ReadUInt64LittleEndian(from.AsSpan(16)), from[4] == Tombstone, keyValue);
    }

    private static KeyValueView View(ReadOnlySpan<byte> bytes, int valueBytes)
    {
        int keyLength = KeyBytes(bytes);
        return new KeyValueView
        {
            Key = bytes.Slice(HeaderBytes, keyLength),
            CreateRevision = BinaryPrimitives.ReadInt64LittleEndian(bytes[24..]),
            ModRevision = BinaryPrimitives.ReadInt64LittleEndian(bytes[32..]),
            Version = BinaryPrimitives.ReadInt64LittleEndian(bytes[40..]),
            Value = bytes.Slice(HeaderBytes + keyLength, valueBytes),
            Lease = BinaryPrimitives.ReadInt64LittleEndian(bytes[48..]),
        };
    }

    private static int ValueBytes(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadInt32LittleEndian(bytes[12..]);

    private static long KeyEnd(ReadOnlySpan<byte> bytes) => HeaderBytes + (long)BinaryPrimitives.ReadUInt32LittleEndian(bytes[8..]);

    internal static uint Checksum(Revision revision, ReadOnlySpan<byte> bytes)
    {
        Span<byte> key = stackalloc byte[16];
        BinaryPrimitives.WriteInt64LittleEndian(key, revision.Main);
        BinaryPrimitives.WriteInt64LittleEndian(key[8..], revision.Sub);
        return Crc32C.Compute(bytes[4..], Crc32C.Compute(key));
    }
}

/// <summary>
/// The key of a record in FasterKV. It has 16 bytes, because a revision can have any number of changes, and a change that does not fit into a page has
/// several parts.
/// </summary>
[StructLayout(LayoutKind.Sequential)]
internal readonly struct RevisionKey(long main, long subAndPart)
{
    private const int PartBits = 16;
    internal const int MaxParts = 1 << PartBits;

    internal readonly long Main = main;
    internal readonly long SubAndPart = subAndPart;

    internal Revision Revision => new(Main, SubAndPart >> PartBits);

    internal int Part => (int)(SubAndPart & (MaxParts - 1));

    internal static RevisionKey Of(Revision revision, int part) => new(revision.Main, (revision.Sub << PartBits) | (uint)part);

    internal sealed class Comparer : IFasterEqualityComparer<RevisionKey>
    {
        public long GetHashCode64(ref RevisionKey k) => Utility.GetHashCode(k.Main) ^ Utility.GetHashCode(unchecked(k.SubAndPart * (long)0x9E3779B97F4A7C15));

        public bool Equals(ref RevisionKey k1, ref RevisionKey k2) => k1.Main == k2.Main && k1.SubAndPart == k2.SubAndPart;
    }
}
