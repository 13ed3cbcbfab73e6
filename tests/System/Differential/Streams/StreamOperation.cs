using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Differential.Operations;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Differential.Streams;

/// <summary>Runs a script on one stream. Its result has every message that the script has received.</summary>
/// <param name="allowed">The only difference that this stream may show; null for none.</param>
internal sealed class StreamOperation<T>(string name, string method, MessageParser<T> parser, StreamDifference? allowed, Func<StreamScript<T>, Task> script)
    : IOperation
    where T : class, IMessage<T>
{
    public string Name => name;

    public async Task<string> RunAsync(Server server)
    {
        using var patience = new CancellationTokenSource(Patience.Long);
        using EtcdStream stream = server.Grpc.Open(method, patience.Token);
        var run = new StreamScript<T>(server.Grpc, stream, parser);
        await script(run);
        return Transcript.Of(server, run.Received, allowed);
    }
}

/// <summary>The steps that a script can take. Each must succeed.</summary>
internal sealed class StreamScript<T>(EtcdClient client, EtcdStream stream, MessageParser<T> parser)
    where T : class, IMessage<T>
{
    public EtcdClient Client => client;

    public EtcdStream Stream => stream;

    public List<IMessage> Received { get; } = [];

    /// <summary>Receives messages up to the first that meets the condition; without a condition, one message.</summary>
    public async Task ReceiveAsync(Func<T, bool>? until = null)
    {
        T message;
        do
        {
            message = await stream.ReceiveAsync(parser) ?? throw new IOException($"the stream has ended with {await stream.StatusAsync()}");
            Received.Add(message);
        }
        while (until?.Invoke(message) == false);
    }

    /// <summary>Ends the requests, and receives all messages.</summary>
    public async Task ReceiveAllAsync()
    {
        stream.EndSending();
        while (await stream.ReceiveAsync(parser) is { } message)
        {
            Received.Add(message);
        }

        Assert.Equal("(Ok, )", await stream.StatusAsync());
    }

    /// <summary>Sends a request, and receives one message.</summary>
    public async Task AskAsync(IMessage request)
    {
        await stream.SendAsync(request);
        await ReceiveAsync();
    }

    /// <summary>Writes the keys in one transaction, and returns its revision.</summary>
    public async Task<long> PutAsync(int valueBytes, params IEnumerable<string> keys)
    {
        var value = ByteString.CopyFrom(new byte[valueBytes]);
        var txn = new TxnRequest();
        txn.Success.AddRange(keys.Select(key => new RequestOp { RequestPut = new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = value } }));
        return (await client.TxnAsync(txn, Patience.Long)).Value.Header.Revision;
    }

    /// <summary>Deletes the keys with this prefix, and returns the revision.</summary>
    public async Task<long> DeleteAsync(string prefix)
    {
        var request = new DeleteRangeRequest { Key = ByteString.CopyFromUtf8(prefix), RangeEnd = ByteString.CopyFromUtf8(prefix + "~") };
        return (await client.DeleteAsync(request, Patience.Long)).Value.Header.Revision;
    }
}
