using Google.Protobuf;

namespace WebEtcd.Shared.Values;

/// <summary>Reads a text field as bytes. etcd accepts any bytes there, but the protobuf library rejects a message whose text is not UTF-8.</summary>
public static class RawFields
{
    /// <summary>Parses a message without one of its fields, and returns the values of that field.</summary>
    /// <exception cref="InvalidProtocolBufferException">The rest of the message is invalid.</exception>
    public static (T Message, IReadOnlyList<ByteString> Values) Parse<T>(MessageParser<T> parser, byte[] message, int fieldNumber)
        where T : IMessage<T>
    {
        ArgumentNullException.ThrowIfNull(parser);
        uint wanted = WireFormat.MakeTag(fieldNumber, WireFormat.WireType.LengthDelimited);
        List<ByteString> values = [];
        using var rest = new MemoryStream();
        using var input = new CodedInputStream(message);
        for (int start = 0; input.ReadTag() is not 0 and uint tag; start = (int)input.Position)
        {
            if (tag == wanted)
            {
                values.Add(input.ReadBytes());
            }
            else
            {
                input.SkipLastField();
                rest.Write(message, start, (int)input.Position - start);
            }
        }

        return (parser.ParseFrom(rest.ToArray()), values);
    }
}
