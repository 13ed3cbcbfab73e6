using System.Net;
using System.Text.Json;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using WebEtcd.Node.Api.Gateway;
using WebEtcd.Node.Api.Rest;
using WebEtcd.Node.Api.Rest.Keys;
using WebEtcd.Node.Tests.Rest;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Protos;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Memory;

/// <summary>Large responses over HTTP.</summary>
public sealed class LargeJsonTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Lists_and_transactions_over_REST_are_sent_in_segments()
    {
        const int Keys = 3;
        await using AuthNode node = await SmallNode.StartAsync();
        await SmallNode.FillAsync(node, Keys);
        WebApplicationBuilder builder = CreateBuilder();
        builder.Services.AddRestApiOf(node);
        await using WebApplication app = builder.Build();
        List<int> largestWrites = [];
        app.Use(async (http, next) =>
        {
            Stream connection = http.Response.Body;
            using RecordedBody body = new(0);
            http.Response.Body = body;
            await next(http);
            largestWrites.Add(body.LargestWrite);
            await connection.WriteAsync(body.ToArray(), http.RequestAborted);
        });
        app.UseUndecodedPaths();
        app.UseRestApi();
        await app.StartAsync(Cancellation);
        using HttpClient client = new() { BaseAddress = new Uri(app.Urls.First()), Timeout = Patience.Long };

        using var list = JsonDocument.Parse(await client.GetByteArrayAsync("/api/v1/keys/k?prefix", Cancellation));
        using StringContent request = new("""{"then":[{"op":"get","key":"k","prefix":true}]}""");
        using HttpResponseMessage response = await client.PostAsync("/api/v1/txn", request, Cancellation);
        using var txn = JsonDocument.Parse(await response.Content.ReadAsByteArrayAsync(Cancellation));

        string[] values = [.. Enumerable.Repeat(new string('\0', SmallNode.ValueBytes), Keys)];
        Assert.Equal(values, ValuesOf(list.RootElement));
        Assert.Equal(values, ValuesOf(txn.RootElement.GetProperty("results")[0]));
        Assert.Equal("utf-8", response.Content.Headers.ContentType?.CharSet);

        // A zero byte takes six characters, but no value is encoded whole.
        Assert.Equal([true, true], largestWrites.Select(bytes => bytes <= 64 * 1024));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(12, 1_000_000)]
    [InlineData(50_000, 100)]
    public async Task The_gateway_needs_one_copy_of_a_whole_response(int keys, int valueBytes)
    {
        KeyValue kv = new()
        {
            Key = ByteString.CopyFromUtf8("k"),
            Value = ByteString.CopyFrom(new byte[valueBytes]),
            CreateRevision = 1_000_000,
            ModRevision = 2_000_000,
            Version = 1,
            Lease = long.MaxValue,
        };
        RangeResponse range = new() { Kvs = { Enumerable.Repeat(kv, keys) } };
        TxnResponse txn = new() { Responses = { new ResponseOp { ResponseRange = range } } };
        using RecordedBody body = new(20 << 20);
        DefaultHttpContext http = new() { Response = { Body = body } };

        long allocatedBefore = GC.GetAllocatedBytesForCurrentThread();
        Task sending = GatewayResponse.WriteAsync(http, txn, Cancellation).AsTask();
        long allocatedBytes = GC.GetAllocatedBytesForCurrentThread() - allocatedBefore;
        await sending;

        Assert.InRange(allocatedBytes, 0, body.Length * 3 / 2);
        Assert.InRange(body.LargestWrite, 1, 1 << 20);
        Assert.Equal(body.Length, http.Response.ContentLength);
        using var json = JsonDocument.Parse(body.ToArray());
        Assert.Equal(keys, json.RootElement.GetProperty("responses")[0].GetProperty("response_range").GetProperty("kvs").GetArrayLength());
    }

    [Fact]
    public async Task An_event_for_a_client_that_has_disconnected_is_dropped_without_an_error()
    {
        await using WebApplication app = CreateBuilder().Build();
        TaskCompletionSource<Exception?> failure = new(TaskCreationOptions.RunContinuationsAsynchronously);
        app.Run(async http =>
        {
            await http.Response.BodyWriter.FlushAsync(Cancellation);
            http.Abort();
            EventWriter events = new(http.Response.BodyWriter, default, EventWriter.WithValue);
            Event put = new() { Kv = new KeyValue { ModRevision = 1, Value = ByteString.CopyFrom(new byte[10_000]) } };
            failure.SetResult(Record.Exception(() => events.WriteEvents([put])));
        });
        await app.StartAsync(Cancellation);
        using HttpClient client = new() { Timeout = Patience.Long };

        await Assert.ThrowsAsync<HttpRequestException>(() => client.GetAsync(app.Urls.First(), Cancellation));
        Assert.Null(await failure.Task.Soon());
    }

    private static WebApplicationBuilder CreateBuilder()
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        return builder;
    }

    private static IEnumerable<string?> ValuesOf(JsonElement list) =>
        list.GetProperty("keys").EnumerateArray().Select(key => key.GetProperty("value").GetString());

    private sealed class RecordedBody(int capacity) : MemoryStream(capacity)
    {
        public int LargestWrite { get; private set; }

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            LargestWrite = Math.Max(LargestWrite, buffer.Length);
            return base.WriteAsync(buffer, cancellationToken);
        }
    }
}
