using System.Net;
using Google.Protobuf;
using WebEtcd.Bench.Http2;

namespace WebEtcd.Bench.Scenarios;

/// <summary>Makes gRPC calls on its own connection, one after the other.</summary>
internal sealed class GrpcCaller : IStreamSink, IDisposable
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(30);

    private Http2Connection? _connection;
    private TaskCompletionSource? _call;
    private MessageHandler? _onMessage;
    private string? _lost;

    private GrpcCaller()
    {
    }

    /// <summary>Receives a message of a response, whose bytes are valid only during the call.</summary>
    public delegate void MessageHandler(ReadOnlySpan<byte> message);

    public static async Task<GrpcCaller> ConnectAsync(DnsEndPoint server)
    {
        var caller = new GrpcCaller();
        caller._connection = await Http2Connection.ConnectAsync(server, caller);
        return caller;
    }

    /// <summary>Whether a call has failed because the server does not have its method.</summary>
    public static bool IsUnimplemented(IOException error) => error.Message.Contains("gRPC status 12:", StringComparison.Ordinal);

    /// <summary>Makes one call on a new connection.</summary>
    public static async Task<T> CallOnceAsync<T>(DnsEndPoint server, string path, IMessage request, MessageParser<T> parser)
        where T : IMessage<T>
    {
        using GrpcCaller caller = await ConnectAsync(server);
        return await caller.CallAsync(path, request, parser);
    }

    /// <exception cref="IOException">The call failed.</exception>
    public async Task<T> CallAsync<T>(string path, IMessage request, MessageParser<T> parser)
        where T : IMessage<T>
    {
        T? response = default;
        await CallAsync(path, request.ToByteArray(), message => response = parser.ParseFrom(message));
        return response ?? throw new IOException($"{path}: an answer without a message");
    }

    /// <summary>Returns when the last message of the response was received.</summary>
    public async Task CallAsync(string path, byte[] request, MessageHandler onMessage)
    {
        var call = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Http2Connection connection = _connection!;
        lock (connection.Gate)
        {
            if (_lost is not null)
            {
                throw new IOException($"{path}: {_lost}");
            }
            (_call, _onMessage) = (call, onMessage);
            connection.Send(path, request, true, 0);
            connection.Flush();
        }
        try
        {
            await call.Task.WaitAsync(Deadline);
        }
        catch (IOException e)
        {
            throw new IOException($"{path}: {e.Message}", e);
        }
    }

    public void OnMessage(int tag, ReadOnlySpan<byte> message) => _onMessage?.Invoke(message);

    public void OnStreamEnd(int tag, string? error)
    {
        if (error is null)
        {
            _call?.TrySetResult();
        }
        else
        {
            _call?.TrySetException(new IOException(error));
        }
    }

    public void OnConnectionLost(string error)
    {
        _lost = error;
        _call?.TrySetException(new IOException(error));
    }

    public void Dispose() => _connection?.Dispose();
}
