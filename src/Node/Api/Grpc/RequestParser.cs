using System.Buffers;
using Google.Protobuf;
using WebEtcd.Node.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Txn;

namespace WebEtcd.Node.Api.Grpc;

/// <summary>Decodes requests, also those that etcd accepts and the protobuf library's defaults reject.</summary>
internal static class RequestParser
{
    /// <summary>Each level takes an operation and a transaction. The deepest one has an operation and its request.</summary>
    private const int MaxTxnRecursion = (2 * RequestValidator.MaxDepth) + 2;

    /// <summary>The same in all three requests that have a password.</summary>
    private const int PasswordField = AuthenticateRequest.PasswordFieldNumber;

    /// <exception cref="EtcdException">The message is invalid.</exception>
    public static T Parse<T>(MessageParser<T> parser, ReadOnlySequence<byte> payload)
        where T : class, IMessage<T>
    {
        try
        {
            return typeof(T) == typeof(TxnRequest) ? NestedMessages.Parse(parser, payload, MaxTxnRecursion) : ParseFlat(parser, payload);
        }
        catch (InvalidProtocolBufferException e) when (typeof(T) == typeof(TxnRequest) && NestedMessages.IsTooDeep(e))
        {
            throw new EtcdException(EtcdErrors.TooManyOps);
        }
        catch (InvalidProtocolBufferException e)
        {
            string reason = e.Message.Contains("ended unexpectedly", StringComparison.Ordinal) ? "unexpected EOF" : e.Message;
            throw new EtcdException(GrpcProtocolErrors.Malformed(reason));
        }
    }

    private static T ParseFlat<T>(MessageParser<T> parser, ReadOnlySequence<byte> payload)
        where T : class, IMessage<T>
    {
        try
        {
            return parser.ParseFrom(payload);
        }
        catch (InvalidProtocolBufferException) when (typeof(T).IsAssignableTo(typeof(IPasswordRequest)))
        {
            (T request, IReadOnlyList<ByteString> passwords) = RawFields.Parse(parser, payload.ToArray(), PasswordField);
            ((IPasswordRequest)request).Password = passwords is [.., var last] ? PasswordText.Decode(last.Span) : "";
            return request;
        }
    }
}
