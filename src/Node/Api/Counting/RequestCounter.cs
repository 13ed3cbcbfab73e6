using System.Buffers;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Node.Api.Counting;

/// <summary>
/// Counts an encoded request before it is decoded, and reserves the memory of its objects. The methods return null for a request that
/// needs no reservation, and leave errors of the encoding to the decoder.
/// </summary>
internal readonly struct RequestCounter(RequestObjects objects, int maxTxnOps)
{
    /// <summary>A request with no more items than this can exceed no limit, so it is not read twice.</summary>
    private int FreeItems => Math.Min(maxTxnOps, RequestObjects.FreeBytes / ObjectCount.BytesPerObject);

    /// <exception cref="EtcdException">A transaction has too many operations, or the objects do not fit.</exception>
    public HeldBytes? AdmitProtobuf<T>(MessageParser<T> parser, in ReadOnlySequence<byte> message)
        where T : class, IMessage<T>
    {
        // The shortest item is a tag and a length.
        if (message.Length <= 2 * FreeItems)
        {
            return null;
        }

        MessageShape type = TypeOf<T>.Shape ??= MessageShape.Of(parser.ParseFrom(ReadOnlySpan<byte>.Empty).Descriptor);
        return objects.Reserve(ProtobufCount.BytesOf(message, type, maxTxnOps));
    }

    /// <param name="rootNames">The names of the type's first fields, if the text has other names for them than the gateway.</param>
    /// <exception cref="EtcdException">A transaction has too many operations, or the objects do not fit.</exception>
    public HeldBytes? AdmitJson(ReadOnlySpan<byte> text, MessageDescriptor type, string[]? rootNames = null)
    {
        // Each item begins a list or an object, or follows a comma.
        bool isSmall = text.Length <= JsonCount.FreeTokenBytes && text.Count((byte)',') + text.Count((byte)'[') + text.Count((byte)'{') <= FreeItems;
        return isSmall ? null : objects.Reserve(JsonCount.BytesOf(text, type, rootNames, maxTxnOps));
    }

    private static class TypeOf<T>
    {
        public static MessageShape? Shape { get; set; }
    }
}
