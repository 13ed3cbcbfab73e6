using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.ExceptionServices;
using Google.Protobuf;
using WebEtcd.Http2;
using WebEtcd.Node.Api.Grpc;
using WebEtcd.Node.Tests.Http2;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Grpc;

/// <summary>Cancelling is the usual end of a stream, and each exception costs more than its renewal. Runs alone, to see only its own exceptions.</summary>
[Collection(nameof(CancelledStreamTests))]
[CollectionDefinition(nameof(CancelledStreamTests), DisableParallelization = true)]
public sealed class CancelledStreamTests
{
    private const string Watch = "/etcdserverpb.Watch/Watch";
    private const string KeepAlive = "/etcdserverpb.Lease/LeaseKeepAlive";
    private const string Put = "/etcdserverpb.KV/Put";
    private const int Streams = 100;

    private static readonly ByteString Key = ByteString.CopyFromUtf8("k");

    private readonly ConcurrentQueue<string> _thrown = new();

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(KeepAlive, false)]
    [InlineData(Watch, false)]
    [InlineData(Watch, true)]
    public async Task A_cancelled_stream_counts_as_canceled_and_ends_without_exceptions(string path, bool endsInput)
    {
        await using ListeningNode node = await ListeningNode.StartAsync();
        GrpcMethodStatistics statistics = StatisticsOf(node, path);
        await using FrameClient client = await FrameClient.ConnectAsync(node.Plain);
        IMessage request = path == Watch ? new WatchRequest { CreateRequest = new() { Key = Key } } : new LeaseKeepAliveRequest { ID = 7 };
        AppDomain.CurrentDomain.FirstChanceException += Record;
        try
        {
            for (int id = 1; id < 2 * Streams; id += 2)
            {
                await client.CallAsync(id, path);
                await client.SendAsync(Http2FrameType.Data, endsInput ? Http2Flags.EndStream : Http2Flags.None, id, GrpcTestClient.Frame(request));
                Assert.NotNull(await client.ReceiveAsync(Http2FrameType.Data));
                await CancelAsync(client, id);
            }

            await Patience.UntilAsync(() => FinishedOf(statistics) == Streams);
        }
        finally
        {
            AppDomain.CurrentDomain.FirstChanceException -= Record;
        }

        Assert.Equal(Streams, statistics.Handled(StatusCode.Canceled));

        // A cancellation that meets a flush or a read in progress still throws, which is rare. A missing shortcut throws in every stream.
        Assert.True(_thrown.Count < Streams / 2, $"{_thrown.Count} exceptions; the first: {_thrown.FirstOrDefault()}");
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(Put, 0)]
    [InlineData(Put, 1)]
    [InlineData(KeepAlive, 1)]
    public async Task An_upload_that_is_cancelled_before_its_end_has_no_effect(string path, int missingBytes)
    {
        await using ListeningNode node = await ListeningNode.StartAsync();
        GrpcMethodStatistics statistics = StatisticsOf(node, path);
        await using FrameClient client = await FrameClient.ConnectAsync(node.Plain);
        byte[] message = GrpcTestClient.Frame(path == Put ? new PutRequest { Key = Key } : new LeaseKeepAliveRequest { ID = 7 });
        await client.CallAsync(1, path);
        await client.SendAsync(Http2FrameType.Data, Http2Flags.None, 1, message[..^missingBytes]);
        await Patience.UntilAsync(() => statistics.Started == 1);

        await CancelAsync(client, 1);

        await Patience.UntilAsync(() => FinishedOf(statistics) == 1);
        Assert.Equal((1, 0), (statistics.Handled(StatusCode.Canceled), statistics.MessagesReceived));
        Assert.Empty((await node.Get<IKeyValueService>().RangeAsync(new RangeRequest { Key = Key }, CallContext.None)).Kvs);
    }

    private static Task CancelAsync(FrameClient client, int id) =>
        client.SendAsync(Http2FrameType.ResetStream, Http2Flags.None, id, 0, 0, 0, (byte)Http2Error.Cancel);

    private static GrpcMethodStatistics StatisticsOf(ListeningNode node, string path) =>
        node.Get<GrpcMethodTable>().TryFind(path, out GrpcMethod? method) ? method.Statistics : throw new ArgumentException(path);

    private static long FinishedOf(GrpcMethodStatistics statistics) => Enum.GetValues<StatusCode>().Sum(statistics.Handled);

    private void Record(object? sender, FirstChanceExceptionEventArgs thrown)
    {
        string stack = new StackTrace().ToString();
        if (stack.Contains("WebEtcd.Node.Api.", StringComparison.Ordinal))
        {
            _thrown.Enqueue($"{thrown.Exception.Message}\n{stack}");
        }
    }
}
