using System.Net;
using WebEtcd.Bench.Http2;
using WebEtcd.Bench.Measuring;
using WebEtcd.Bench.Operations;

namespace WebEtcd.Bench.Loads;

/// <summary>Clients that share one HTTP/2 connection and send unary requests.</summary>
internal sealed class GrpcLane : ILane, IStreamSink
{
    private readonly OperationMix _operations;
    private readonly Random _random;
    private readonly byte[] _request;
    private readonly int[] _answerBytes;
    private readonly int[] _minimumBytes;
    private readonly PutStamps? _stamps;
    private readonly int _firstClient;
    private Http2Connection? _connection;
    private ClosedLoop? _loop;

    private GrpcLane(OperationMix operations, int clients, int seed, PutStamps? stamps, int firstClient)
    {
        _operations = operations;
        _random = new Random(seed);
        _request = new byte[operations.MaximumSize];
        _answerBytes = new int[clients];
        _minimumBytes = new int[clients];
        _stamps = stamps;
        _firstClient = firstClient;
    }

    public Tally Tally => Loop.Tally;

    public Task Finished => Loop.Finished;

    private ClosedLoop Loop => _loop ?? throw new InvalidOperationException("the lane has not begun");

    private Http2Connection Connection => _connection ?? throw new InvalidOperationException("the lane is not connected");

    /// <param name="stamps">Marks the value of each put; null if the load has no watchers.</param>
    /// <param name="firstClient">The number of the first client of this connection among all clients.</param>
    public static async Task<GrpcLane> ConnectAsync(DnsEndPoint server, OperationMix operations, int clients, int seed, PutStamps? stamps = null, int firstClient = 0)
    {
        var lane = new GrpcLane(operations, clients, seed, stamps, firstClient);
        lane._connection = await Http2Connection.ConnectAsync(server, lane);
        return lane;
    }

    public void Begin(LoadSchedule schedule, long requests)
    {
        lock (Connection.Gate)
        {
            _loop = new ClosedLoop(schedule, _answerBytes.Length, requests);
            for (int client = 0; client < _answerBytes.Length; client++)
            {
                SendNext(client);
            }
            Connection.Flush();
        }
    }

    public void SendDueRequests()
    {
        lock (Connection.Gate)
        {
            foreach (int client in Loop.TakeWaitingClients())
            {
                SendNext(client);
            }
            Connection.Flush();
        }
    }

    /// <summary>Ends a load with a fixed rate earlier than its schedule says.</summary>
    public void DropRequestsDueAfter(long timestamp)
    {
        lock (Connection.Gate)
        {
            Loop.LastDue = timestamp;
        }
    }

    public void Abandon(string error)
    {
        lock (Connection.Gate)
        {
            Loop.Abandon(error);
        }
    }

    public void OnMessage(int tag, ReadOnlySpan<byte> message) => _answerBytes[tag] += message.Length;

    public void OnStreamEnd(int tag, string? error)
    {
        if (error is null && _answerBytes[tag] < _minimumBytes[tag])
        {
            error = "the answer is shorter than the stored data";
        }
        if (error is null)
        {
            _stamps?.CountSuccess(_firstClient + tag);
        }
        Loop.End(tag, error, _answerBytes[tag]);
        SendNext(tag);
    }

    public void OnConnectionLost(string error) => _loop?.Abandon(error);

    public void Dispose() => _connection?.Dispose();

    private void SendNext(int client)
    {
        if (!Loop.TryBegin(client))
        {
            return;
        }
        UnaryOperation operation = _operations.ChooseNext(_random);
        int length = operation.Encode(_request, _random);
        _stamps?.Write(_request.AsSpan(0, length), _firstClient + client, Loop.StartOf(client));
        _answerBytes[client] = 0;
        _minimumBytes[client] = operation.MinimumAnswerBytes;
        Connection.Send(operation.GrpcPath, _request.AsSpan(0, length), true, client);
    }
}
