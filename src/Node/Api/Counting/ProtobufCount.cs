using System.Buffers;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Node.Api.Counting;

/// <summary>Counts the objects that the protobuf library would build of a message. It allocates nothing, and skips keys and values.</summary>
internal ref struct ProtobufCount
{
    private const int MaxVarintBits = 70;

    private readonly int _maxTxnOps;
    private SequenceReader<byte> _reader;

    private ProtobufCount(in ReadOnlySequence<byte> message, int maxTxnOps)
    {
        _reader = new SequenceReader<byte>(message);
        _maxTxnOps = maxTxnOps;
    }

    /// <exception cref="EtcdException">A transaction has too many operations.</exception>
    public static long BytesOf(in ReadOnlySequence<byte> message, MessageShape type, int maxTxnOps) =>
        new ProtobufCount(message, maxTxnOps).Count(type, message.Length, depth: 0).Bytes;

    private ObjectCount Count(MessageShape type, long end, int depth)
    {
        ObjectCount.RequireDepth(depth);
        ObjectCount count = default;
        long singleBytes = 0;
        int openGroups = 0;
        while (_reader.Consumed < end)
        {
            uint tag = ReadVarint();
            WireFormat.WireType wireType = WireFormat.GetTagWireType(tag);
            FieldShape? field = openGroups == 0 ? type.Find(WireFormat.GetTagFieldNumber(tag)) : null;
            bool hasLength = wireType == WireFormat.WireType.LengthDelimited;
            long length = Math.Min(ReadLength(wireType), _reader.Remaining);
            if (hasLength && field is { Message: { } message })
            {
                ObjectCount nested = Count(message, _reader.Consumed + length, depth + 1);
                count.Add(field.TxnList, nested, _maxTxnOps);
                if (!field.IsRepeated)
                {
                    // The library merges a field that comes again into a copy of the earlier ones, which takes quadratic time.
                    count.Bytes = Math.Min(count.Bytes + singleBytes, uint.MaxValue * (long)ObjectCount.BytesPerObject);
                    singleBytes = Math.Min(singleBytes + nested.Bytes, count.Bytes);
                }

                continue;
            }

            _reader.Advance(length);
            openGroups += wireType switch { WireFormat.WireType.StartGroup => 1, WireFormat.WireType.EndGroup => -1, _ => 0 };
            count.Bytes += BytesOf(field, wireType, length);
        }

        return count;
    }

    /// <summary>The library keeps an unknown field as an object, and so a known one with another wire type.</summary>
    private static long BytesOf(FieldShape? field, WireFormat.WireType wireType, long length) => (field, wireType) switch
    {
        ({ IsRepeated: false, Type: FieldType.Bytes or FieldType.String }, WireFormat.WireType.LengthDelimited) => 0,
        ({ Type: FieldType.Bytes or FieldType.String or FieldType.Message }, _) => ObjectCount.BytesPerObject,
        ({ IsRepeated: false }, WireFormat.WireType.Varint) => 0,
        ({ IsRepeated: true }, WireFormat.WireType.LengthDelimited) => length * ObjectCount.BytesPerNumber,
        _ => ObjectCount.BytesPerObject,
    };

    /// <summary>Reads the varint after a tag, if there is one. Returns the number of the field's remaining bytes.</summary>
    private long ReadLength(WireFormat.WireType wireType)
    {
        switch (wireType)
        {
            case WireFormat.WireType.Varint:
                ReadVarint();
                return 0;
            case WireFormat.WireType.LengthDelimited:
                return ReadVarint();
            case WireFormat.WireType.Fixed64:
                return sizeof(long);
            case WireFormat.WireType.Fixed32:
                return sizeof(int);
            default:
                return 0;
        }
    }

    /// <summary>Returns the lowest 32 bits, as the library does for tags and lengths.</summary>
    private uint ReadVarint()
    {
        uint value = 0;
        for (int shift = 0; shift < MaxVarintBits && _reader.TryRead(out byte next); shift += 7)
        {
            value |= shift < 32 ? (uint)(next & 0x7F) << shift : 0;
            if (next < 0x80)
            {
                break;
            }
        }

        return value;
    }
}
