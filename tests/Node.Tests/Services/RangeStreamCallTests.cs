using Google.Protobuf;
using WebEtcd.Http2;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Tests.Http2;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Services;

/// <summary>A <c>RangeStream</c> is a request, as a <c>Range</c> is.</summary>
[Trait(Gate.Trait, Gate.Only)]
public sealed class RangeStreamCallTests
{
    private const string RangeStream = "/etcdserverpb.KV/RangeStream";

    private static readonly RangeRequest AllKeys = new() { Key = AuthNode.Bytes("k"), RangeEnd = AuthNode.Bytes("l") };

    [Fact]
    public async Task A_stopping_member_lets_a_stream_finish()
    {
        const int Keys = 40;
        await using ListeningNode node = await StartAsync(Keys, valueBytes: 200_000);
        using var grpc = new GrpcTestClient(node.Plain);
        using GrpcTestStream list = await grpc.OpenAsync(RangeStream);
        await list.SendAsync(AllKeys);
        list.HalfClose();
        Assert.Single((await list.ReceiveAsync(RangeStreamResponse.Parser))!.RangeResponse.Kvs);

        // The watch is younger than the list. So when it has ended, the stop has ended all long calls.
        using var other = new GrpcTestClient(node.Plain);
        using GrpcTestStream watch = await other.OpenAsync("/etcdserverpb.Watch/Watch");
        await watch.SendAsync(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = AllKeys.Key } });
        await watch.ReceiveAsync(WatchResponse.Parser);
        Task stop = node.StopAsync();
        Assert.Equal(EtcdErrors.Stopped.Message, (await watch.EndAsync()).Message);

        GrpcReply rest = await list.EndAsync();
        Assert.Equal((StatusCode.Ok, Keys - 1), (rest.Code, rest.Messages.Count));
        await stop.Soon();
    }

    [Theory]
    [InlineData(32_000, false)]
    [InlineData(33_000, true)]
    public async Task Only_a_large_stream_waits_for_the_memory_of_responses(int valueBytes, bool waits)
    {
        await using ListeningNode node = await StartAsync(keys: 1, valueBytes);
        MemoryShare share = node.Get<ClientMemory>().Responses.Share;
        using var grpc = new GrpcTestClient(node.Plain);
        share.Take(share.LimitBytes);

        GrpcReply reply = await grpc.CallAsync(RangeStream, GrpcTestClient.Frame(AllKeys), ("grpc-timeout", waits ? "500m" : "30S"));

        share.Release(share.LimitBytes);
        Assert.Equal(waits ? StatusCode.DeadlineExceeded : StatusCode.Ok, reply.Code);
        RangeResponse expected = await node.Get<IKeyValueService>().RangeAsync(AllKeys, CallContext.None);
        Assert.Equal(waits ? [] : [expected], reply.Messages.Select(chunk => RangeStreamResponse.Parser.ParseFrom(chunk).RangeResponse));
    }

    [Fact]
    public async Task Small_streams_are_counted_once_many_wait_on_their_connection()
    {
        const ushort InitialWindowSize = 4;
        await using ListeningNode node = await StartAsync(keys: 1, valueBytes: 32_000);
        MemoryShare share = node.Get<ClientMemory>().Responses.Share;
        await using FrameClient client = await FrameClient.ConnectAsync(node.Plain, (InitialWindowSize, 0));

        for (int stream = 1; stream < 600 && share.UsedBytes == 0; stream += 2)
        {
            await client.CallAsync(stream, RangeStream);
            await client.SendAsync(Http2FrameType.Data, Http2Flags.EndStream, stream, GrpcTestClient.Frame(AllKeys));
            await client.ReceiveAsync(Http2FrameType.Headers);
        }

        Assert.NotEqual(0, share.UsedBytes);
    }

    private static async Task<ListeningNode> StartAsync(int keys, int valueBytes)
    {
        ListeningNode node = await ListeningNode.StartAsync();
        for (int i = 0; i < keys; i++)
        {
            var put = new PutRequest { Key = AuthNode.Bytes($"k{i}"), Value = ByteString.CopyFrom(new byte[valueBytes]) };
            await node.Get<IKeyValueService>().PutAsync(put, CallContext.None).AsTask().Soon();
        }

        return node;
    }
}
