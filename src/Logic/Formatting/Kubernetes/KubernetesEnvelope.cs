using Google.Protobuf;

namespace WebEtcd.Logic.Formatting.Kubernetes;

/// <summary>
/// The envelope in which Kubernetes stores objects as protobuf: a prefix of four bytes, then a message with API version and kind (field 1), the object (2), its encoding (3)
/// and its media type (4).
/// </summary>
/// <param name="Raw">The encoded object.</param>
internal sealed record KubernetesEnvelope(string ApiVersion, string Kind, string ContentEncoding, string ContentType, ReadOnlyMemory<byte> Raw)
{
    /// <summary>The media type of an object that is JSON and not protobuf.</summary>
    public const string Json = "application/json";

    private static ReadOnlySpan<byte> Magic => "k8s\0"u8;

    public static bool IsEnvelope(ReadOnlySpan<byte> value) => value.StartsWith(Magic);

    /// <summary>Reads the envelope of a value; null if the value has none, or if it is damaged.</summary>
    public static KubernetesEnvelope? Open(ReadOnlyMemory<byte> value)
    {
        if (!IsEnvelope(value.Span))
        {
            return null;
        }

        KubernetesEnvelope envelope = new("", "", "", "", default);
        try
        {
            using CodedInputStream input = UnsafeByteOperations.UnsafeWrap(value[Magic.Length..]).CreateCodedInput();
            while (input.ReadTag() is not 0 and var tag)
            {
                switch (WireFormat.GetTagWireType(tag) == WireFormat.WireType.LengthDelimited ? WireFormat.GetTagFieldNumber(tag) : 0)
                {
                    case 1: envelope = envelope.WithType(input.ReadBytes()); break;
                    case 2: envelope = envelope with { Raw = input.ReadBytes().Memory }; break;
                    case 3: envelope = envelope with { ContentEncoding = input.ReadString() }; break;
                    case 4: envelope = envelope with { ContentType = input.ReadString() }; break;
                    default: input.SkipLastField(); break;
                }
            }

            return envelope;
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    /// <summary>Reads API version and kind from the first bytes of a value; null if it has no envelope.</summary>
    public static (string ApiVersion, string Kind)? TypeOf(ReadOnlySpan<byte> start)
    {
        if (!IsEnvelope(start))
        {
            return null;
        }

        try
        {
            using CodedInputStream input = new(start[Magic.Length..].ToArray());
            KubernetesEnvelope? envelope = WireFormat.GetTagFieldNumber(input.ReadTag()) == 1 ? new KubernetesEnvelope("", "", "", "", default).WithType(input.ReadBytes()) : null;
            return envelope is null ? null : (envelope.ApiVersion, envelope.Kind);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    public byte[] ToBytes()
    {
        byte[] type = Message(ByteString.CopyFromUtf8(ApiVersion), ByteString.CopyFromUtf8(Kind));
        ByteString raw = UnsafeByteOperations.UnsafeWrap(Raw);
        byte[] fields = Message(ByteString.CopyFrom(type), raw, ByteString.CopyFromUtf8(ContentEncoding), ByteString.CopyFromUtf8(ContentType));
        return [.. Magic, .. fields];
    }

    /// <summary>Encodes fields with the numbers from 1 on.</summary>
    private static byte[] Message(params ReadOnlySpan<ByteString> fields)
    {
        using MemoryStream message = new();
        using (CodedOutputStream output = new(message, leaveOpen: true))
        {
            for (int i = 0; i < fields.Length; i++)
            {
                output.WriteTag(i + 1, WireFormat.WireType.LengthDelimited);
                output.WriteBytes(fields[i]);
            }
        }

        return message.ToArray();
    }

    private KubernetesEnvelope WithType(ByteString type)
    {
        (string version, string kind) = ("", "");
        using CodedInputStream input = new(type.ToByteArray());
        while (input.ReadTag() is not 0 and var tag)
        {
            switch (WireFormat.GetTagWireType(tag) == WireFormat.WireType.LengthDelimited ? WireFormat.GetTagFieldNumber(tag) : 0)
            {
                case 1: version = input.ReadString(); break;
                case 2: kind = input.ReadString(); break;
                default: input.SkipLastField(); break;
            }
        }

        return this with { ApiVersion = version, Kind = kind };
    }
}
