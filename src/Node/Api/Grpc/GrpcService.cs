using Google.Protobuf;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Api.Grpc;

/// <summary>The methods of one service.</summary>
internal sealed class GrpcService(string name)
{
    private readonly List<GrpcMethod> _methods = [];

    /// <summary>Full name, for example <c>etcdserverpb.KV</c>.</summary>
    public string Name { get; } = name;

    public IReadOnlyList<GrpcMethod> Methods => _methods;

    public GrpcService Unary<TRequest, TResponse>(string method, MessageParser<TRequest> parser, Func<TRequest, CallContext, ValueTask<TResponse>> handler)
        where TRequest : class, IMessage<TRequest>
        where TResponse : class, IMessage<TResponse>
        => Add(new UnaryMethod<TRequest, TResponse>(Name, method, parser, handler));

    public GrpcService ServerStream<TRequest, TResponse>(string method, MessageParser<TRequest> parser, Func<TRequest, CallContext, IAsyncEnumerable<TResponse>> handler)
        where TRequest : class, IMessage<TRequest>
        where TResponse : class, IMessage<TResponse>
        => Add(new ServerStreamMethod<TRequest, TResponse>(Name, method, parser, handler));

    public GrpcService Duplex<TRequest, TResponse>(string method, MessageParser<TRequest> parser, Func<DuplexStream<TRequest, TResponse>, CallContext, Task> handler)
        where TRequest : class, IMessage<TRequest>
        where TResponse : class, IMessage<TResponse>
        => Add(new DuplexMethod<TRequest, TResponse>(Name, method, parser, handler));

    /// <summary>Marks the last added method as <see cref="GrpcMethod.IsLasting"/>.</summary>
    public GrpcService Lasting()
    {
        _methods[^1].IsLasting = true;
        return this;
    }

    /// <summary>Adds a method that implements <see cref="GrpcMethod"/> itself.</summary>
    public GrpcService Add(GrpcMethod method)
    {
        _methods.Add(method);
        return this;
    }
}

/// <summary>A method with messages in both directions until one side ends the call.</summary>
internal sealed class DuplexMethod<TRequest, TResponse>(
    string service, string name, MessageParser<TRequest> parser, Func<DuplexStream<TRequest, TResponse>, CallContext, Task> handler)
    : GrpcMethod(service, name, GrpcMethodKind.DuplexStream)
    where TRequest : class, IMessage<TRequest>
    where TResponse : class, IMessage<TResponse>
{
    public override Type RequestType => typeof(TRequest);

    public override ValueTask HandleAsync(GrpcCall call) =>
        new(handler(new DuplexStream<TRequest, TResponse>(call, parser), call.Context));
}

/// <summary>A method with one request and one response.</summary>
internal sealed class UnaryMethod<TRequest, TResponse>(
    string service, string name, MessageParser<TRequest> parser, Func<TRequest, CallContext, ValueTask<TResponse>> handler)
    : GrpcMethod(service, name, GrpcMethodKind.Unary)
    where TRequest : class, IMessage<TRequest>
    where TResponse : class, IMessage<TResponse>
{
    public override Type RequestType => typeof(TRequest);

    public override async ValueTask HandleAsync(GrpcCall call)
    {
        TRequest request = await call.ReadSingleAsync(parser);
        TResponse response = await handler(request, call.Context);
        ValueTask send = call.RespondAsync(handler, request, response);
#pragma warning disable IDE0059 // The variable may live on during the wait for memory.
        response = null!;
#pragma warning restore IDE0059
        await send;
    }
}

/// <summary>A method with one request and any number of responses, each of which is sent at once.</summary>
internal sealed class ServerStreamMethod<TRequest, TResponse>(
    string service, string name, MessageParser<TRequest> parser, Func<TRequest, CallContext, IAsyncEnumerable<TResponse>> handler)
    : GrpcMethod(service, name, GrpcMethodKind.ServerStream)
    where TRequest : class, IMessage<TRequest>
    where TResponse : class, IMessage<TResponse>
{
    public override Type RequestType => typeof(TRequest);

    public override async ValueTask HandleAsync(GrpcCall call)
    {
        TRequest request = await call.ReadSingleAsync(parser);
        await foreach (TResponse response in handler(request, call.Context).WithCancellation(call.Context.Cancellation))
        {
            call.Write(response);
            await call.FlushAsync(call.Context.Cancellation);
        }
    }
}

/// <summary>A stream with messages in both directions. One thread may read while another writes.</summary>
internal sealed class DuplexStream<TRequest, TResponse>(GrpcCall call, MessageParser<TRequest> parser)
    where TRequest : class, IMessage<TRequest>
    where TResponse : class, IMessage<TResponse>
{
    public GrpcCall Call => call;

    /// <summary>Reads the client's next message; returns null when the client has ended its side of the stream, or has cancelled it.</summary>
    public ValueTask<TRequest?> ReadAsync(CancellationToken cancellation) => call.ReadAsync(parser, cancellation);

    /// <summary>Appends a message without sending it yet.</summary>
    /// <returns>The number of appended bytes.</returns>
    public int Write(TResponse message) => call.Write(message);

    /// <summary>Sends the appended messages; waits while the client does not read.</summary>
    public ValueTask FlushAsync(CancellationToken cancellation) => call.FlushAsync(cancellation);
}
