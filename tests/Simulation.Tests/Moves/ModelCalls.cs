using WebEtcd.Peers;
using WebEtcd.Raft;
using WebEtcd.Shared.Errors;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Moves;

/// <summary>The connection for calls from one process to another host. It follows <c>CallConnection</c>, but opens at once.</summary>
internal sealed class ModelCalls(MoveWorld world, MemberLife life, SimulatedMember peer)
{
    /// <summary>They complete synchronously, so that callers continue on the simulated threads of their member.</summary>
    private readonly List<TaskCompletionSource<ReadOnlyMemory<byte>>> _pending = [];
    private Connection? _connection;
    private long? _silentSinceMs;

    private long NowMs => life.Runtime.Clock.NowMs;

    public static Task<ReadOnlyMemory<byte>> FailAsync() => Task.FromException<ReadOnlyMemory<byte>>(ConnectionLost());

    public Task<ReadOnlyMemory<byte>> CallAsync(PeerMethod method, ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        if (Open() is not { } connection)
        {
            return FailAsync();
        }

        var call = new TaskCompletionSource<ReadOnlyMemory<byte>>();
        _pending.Add(call);
        cancellation.Register(() => End(call, () => call.SetCanceled(cancellation)));
        connection.Requests.Write(
            ModelStream.FrameBytes + request.Length, () => connection.Server.Threads.Run(() => ServeAsync(connection, method, request, call)));
        return call.Task;
    }

    public void SendCopy(Message message)
    {
        if (Open() is { } connection)
        {
            connection.Requests.Write(ModelStream.FrameBytes, () => ModelStream.Deliver(message, connection.Server));
        }
    }

    public void Sweep()
    {
        if (NowMs - _silentSinceMs > ModelPort.Options.SilenceLimit.TotalMilliseconds)
        {
            Close();
        }
        else if (_silentSinceMs is not null && _connection is { } connection)
        {
            connection.Requests.Write(ModelStream.FrameBytes, () => connection.Responses.Write(ModelStream.FrameBytes, static () => { }));
        }
    }

    public void Close()
    {
        _connection?.Requests.Close();
        _connection?.Responses.Close();
        _connection = null;
        _silentSinceMs = null;
        foreach (TaskCompletionSource<ReadOnlyMemory<byte>> call in _pending.ToArray())
        {
            End(call, () => call.SetException(ConnectionLost()));
        }
    }

    private static EtcdException ConnectionLost() => new(EtcdErrors.TimeoutDueToConnectionLost);

    private Connection? Open()
    {
        if (_connection is null && peer.Life is { } server && world.CanPass(life.Member, peer))
        {
            _connection = new Connection(
                server,
                new Pipe(world, life, server) { Progressed = () => ModelLink.Heard(server, life.Member) },
                new Pipe(world, server, life) { Progressed = OnResponseBytes });
        }

        _silentSinceMs ??= _connection is null ? null : NowMs;
        return _connection;
    }

    private void OnResponseBytes()
    {
        ModelLink.Heard(life, peer);
        _silentSinceMs = _pending.Count > 0 ? NowMs : null;
    }

    private async void ServeAsync(
        Connection connection, PeerMethod method, ReadOnlyMemory<byte> request, TaskCompletionSource<ReadOnlyMemory<byte>> call)
    {
        try
        {
            ReadOnlyMemory<byte> response = await connection.Server.Port.Handler.ServeAsync(life.MemberId, method, request, CancellationToken.None);
            connection.Responses.Write(ModelStream.FrameBytes + response.Length, () => End(call, () => call.SetResult(response)));
        }
        catch (EtcdException error)
        {
            connection.Responses.Write(ModelStream.FrameBytes, () => End(call, () => call.SetException(new EtcdException(error.Error))));
        }
    }

    private void End(TaskCompletionSource<ReadOnlyMemory<byte>> call, Action complete)
    {
        if (_pending.Remove(call))
        {
            complete();
        }
    }

    private sealed record Connection(MemberLife Server, Pipe Requests, Pipe Responses);
}
