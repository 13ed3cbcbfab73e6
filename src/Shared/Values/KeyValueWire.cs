using System.Numerics;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Shared.Values;

/// <summary>Encodes <c>mvccpb.KeyValue</c> from spans. The size can be computed without the value.</summary>
public static class KeyValueWire
{
    private const byte KeyTag = (1 << 3) | 2;
    private const byte CreateTag = 2 << 3;
    private const byte ModTag = 3 << 3;
    private const byte VersionTag = 4 << 3;
    private const byte ValueTag = (5 << 3) | 2;
    private const byte LeaseTag = 6 << 3;

    /// <summary>Length of an encoded number.</summary>
    public static int VarintBytes(ulong value) => ((63 - BitOperations.LeadingZeroCount(value | 1)) / 7) + 1;

    /// <summary>Length of a number field with a one-byte tag; 0 for the default value.</summary>
    public static int NumberBytes(long value) => value == 0 ? 0 : 1 + VarintBytes((ulong)value);

    /// <summary>Length of a bytes or message field with a one-byte tag.</summary>
    public static int LengthBytes(long length) => 1 + VarintBytes((ulong)length) + (int)length;

    /// <summary>Length of the fields create_revision, version and lease together; at most 33.</summary>
    public static int CountsBytes(long createRevision, long version, long lease) => NumberBytes(createRevision) + NumberBytes(version) + NumberBytes(lease);

    /// <summary>Length of the whole message.</summary>
    public static int MessageBytes(int keyLength, int valueLength, long modRevision, int countsBytes) =>
        OptionalBytes(keyLength) + OptionalBytes(valueLength) + NumberBytes(modRevision) + countsBytes;

    /// <summary>Length of the whole message.</summary>
    public static int MessageBytes(in KeyValueView keyValue) =>
        MessageBytes(keyValue.Key.Length, keyValue.Value.Length, keyValue.ModRevision, CountsBytes(keyValue.CreateRevision, keyValue.Version, keyValue.Lease));

    /// <summary>Writes the message and returns its length.</summary>
    public static int Write(Span<byte> target, in KeyValueView keyValue)
    {
        int position = WriteBeforeValue(target, keyValue, keyValue.Value.Length);
        keyValue.Value.CopyTo(target[position..]);
        return WriteAfterValue(target, position + keyValue.Value.Length, keyValue);
    }

    /// <summary>Writes the message up to the first byte of its value, and returns that length.</summary>
    public static int WriteBeforeValue(Span<byte> target, in KeyValueView keyValue, int valueLength)
    {
        int position = WriteNumber(target, 0, KeyTag, keyValue.Key.Length);
        keyValue.Key.CopyTo(target[position..]);
        position = WriteNumber(target, position + keyValue.Key.Length, CreateTag, keyValue.CreateRevision);
        position = WriteNumber(target, position, ModTag, keyValue.ModRevision);
        position = WriteNumber(target, position, VersionTag, keyValue.Version);
        return WriteNumber(target, position, ValueTag, valueLength);
    }

    /// <summary>Writes the rest of the message after its value. Returns the position after it.</summary>
    public static int WriteAfterValue(Span<byte> target, int position, in KeyValueView keyValue) => WriteNumber(target, position, LeaseTag, keyValue.Lease);

    /// <summary>Writes a number field unless it has the default value. Returns the position after it.</summary>
    public static int WriteNumber(Span<byte> target, int position, byte tag, long value)
    {
        if (value == 0)
        {
            return position;
        }

        target[position] = tag;
        return WriteVarint(target, position + 1, (ulong)value);
    }

    /// <summary>Writes a number and returns the position after it.</summary>
    public static int WriteVarint(Span<byte> target, int position, ulong value)
    {
        while (value >= 0x80)
        {
            target[position++] = (byte)(value | 0x80);
            value >>= 7;
        }

        target[position++] = (byte)value;
        return position;
    }

    private static int OptionalBytes(int length) => length == 0 ? 0 : LengthBytes(length);
}

/// <summary>A key with its value, without a copy. Valid only during the call that receives it.</summary>
public readonly ref struct KeyValueView
{
    public ReadOnlySpan<byte> Key { get; init; }

    public long CreateRevision { get; init; }

    public long ModRevision { get; init; }

    public long Version { get; init; }

    public ReadOnlySpan<byte> Value { get; init; }

    public long Lease { get; init; }

    /// <summary>True for the record of a deletion, which has only a key and a revision. All other records have a version.</summary>
    public bool IsDeletion => Version == 0;

    public static KeyValueView Of(KeyValue keyValue) => new()
    {
        Key = keyValue.Key.Span,
        CreateRevision = keyValue.CreateRevision,
        ModRevision = keyValue.ModRevision,
        Version = keyValue.Version,
        Value = keyValue.Value.Span,
        Lease = keyValue.Lease,
    };
}

/// <summary>Receives keys one by one, without allocating an object for each key.</summary>
public interface IKeyValueVisitor
{
    /// <summary>Called for each key. The store waits during the call, so copy the needed data, return quickly and take no locks.</summary>
    void Visit(in KeyValueView keyValue);
}
