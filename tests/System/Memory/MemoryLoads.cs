using System.Net.Sockets;
using System.Text;
using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Memory;

/// <summary>Clients that make the memory of a member grow. Those that stall stay connected until this object is disposed.</summary>
internal sealed class MemoryLoads(ClusterMember member) : IDisposable
{
    public const int LargeBytes = 1_000_000;

    private const byte DataFrame = 0;
    private const byte HeadersFrame = 1;
    private const byte EndStream = 1;
    private const byte EndHeaders = 4;
    private const int StreamsPerConnection = 50;

    private readonly List<IDisposable> _connections = [];

    public WriteLedger Ledger { get; } = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public static ByteString KeyOf(string text) => ByteString.CopyFromUtf8(text);

    public static WatchRequest WatchOf(long startRevision) =>
        new() { CreateRequest = new WatchCreateRequest { Key = KeyOf("k"), RangeEnd = KeyOf("l"), StartRevision = startRevision } };

    /// <summary>The header block of a gRPC call.</summary>
    public static byte[] HeaderOf(string scheme, string method) =>
    [
        .. Field(":method", "POST"), .. Field(":scheme", scheme), .. Field(":path", $"/etcdserverpb.{method}"),
        .. Field(":authority", "localhost"), .. Field("content-type", "application/grpc"),
    ];

    /// <summary>Puts values of the keys k0 to k31. Returns the revisions of those that were acknowledged.</summary>
    public Task<List<long>> OverwriteAsync(int clients, int valueBytes, int count) => WriteAsync(clients, valueBytes, count, async (client, number, value) =>
        await client.PutAsync(new PutRequest { Key = KeyOf($"k{number % 32}"), Value = value }, Eventually.Deadline));

    /// <summary>Puts new keys, and enters them in the <see cref="Ledger"/>. Returns the revisions of those that were acknowledged.</summary>
    public Task<List<long>> PutAsync(int clients, int valueBytes, int count) =>
        WriteAsync(clients, valueBytes, count, (client, _, value) => Ledger.PutAsync(client, value));

    /// <summary>Sends large puts all at once, on one connection.</summary>
    public Task PutAtOnceAsync(EtcdClient client, int count)
    {
        ByteString value = UnsafeByteOperations.UnsafeWrap(new byte[LargeBytes]);
        return Task.WhenAll(Enumerable.Range(0, count).Select(_ => Ledger.PutAsync(client, value)));
    }

    /// <summary>Reads large values and sorted lists at once, and puts small values meanwhile, all on one connection.</summary>
    public async Task ReadAndWriteAsync(EtcdClient client, int reads)
    {
        async Task ReadAsync(int number)
        {
            RangeRequest range = RangeOf(number % 8 == 0 ? 2 : 0);
            range.Limit = 3;
            Answer<RangeResponse> answer = await client.RangeAsync(range, Eventually.Deadline);
            Assert.False(WriteLedger.IsResetForLoad(answer.Text), $"the client read all that it got, and its call was reset: {answer.Text}");
            if (answer.IsOk)
            {
                string[] expected = range.RangeEnd.IsEmpty ? ["k0"] : ["k19", "k18", "k17"];
                Assert.Equal(expected, answer.Value.Kvs.Select(pair => pair.Key.ToStringUtf8()));
                Assert.All(answer.Value.Kvs, pair => Assert.Equal(LargeBytes, pair.Value.Length));
            }
        }

        Task reading = Parallel.ForAsync(0, reads, new ParallelOptions { MaxDegreeOfParallelism = 24 }, async (number, _) => await ReadAsync(number));
        for (int puts = 0; puts < 500 && !reading.IsCompleted; puts++)
        {
            await Ledger.PutAsync(client, KeyOf("small"));
        }

        await reading;
    }

    /// <summary>Puts large values through the REST API and the JSON gateway, all at once.</summary>
    public async Task PutOverHttpAsync(int count)
    {
        byte[] value = new byte[LargeBytes];
        string encoded = Convert.ToBase64String(value);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri(member.Ports.ClientUrl) };
        async Task SendAsync(int number)
        {
            string key = Ledger.NewKey();
            using HttpRequestMessage request = number % 2 == 0
                ? new(HttpMethod.Put, $"/api/v1/keys/{key}") { Content = new ByteArrayContent(value) }
                : new(HttpMethod.Post, "/v3/kv/put") { Content = new StringContent($"{{\"key\":\"{KeyOf(key).ToBase64()}\",\"value\":\"{encoded}\"}}") };
            try
            {
                using HttpResponseMessage response = await http.SendAsync(request, Cancellation);
                int status = (int)response.StatusCode;
                Assert.Contains(status, (int[])[200, 201, 204, 429, 503, 504]);
                Ledger.Enter(key, status < 300 ? Outcome.Ok : status == 429 ? Outcome.Refused : Outcome.Indeterminate, $"status {status}");
            }
            catch (HttpRequestException error)
            {
                // A connection that does not fit into the memory is closed after a few seconds.
                Ledger.Enter(key, Outcome.Indeterminate, error.Message);
            }
        }

        await Task.WhenAll(Enumerable.Range(0, count).Select(SendAsync));
    }

    /// <summary>Opens watches whose client reads nothing.</summary>
    public Task StallWatchesAsync(int count, Func<int, long> startRevision) =>
        StallCallsAsync("Watch/Watch", count, number => GrpcFrame.Of(WatchOf(startRevision(number))), flags: 0);

    /// <summary>Asks for single values, lists and sorted lists, and reads no response.</summary>
    public Task StallReadsAsync(int count) => StallCallsAsync("KV/Range", count, number => GrpcFrame.Of(RangeOf(number)), EndStream);

    /// <summary>Begins large puts and never completes them.</summary>
    public Task StallPutsAsync(int count)
    {
        byte[] start = GrpcFrame.Of(new PutRequest { Value = ByteString.CopyFrom(new byte[LargeBytes]) })[..1000];
        return StallCallsAsync("KV/Put", count, _ => start, flags: 0);
    }

    /// <summary>Opens watches of the JSON gateway and of the REST API whose clients read nothing.</summary>
    public async Task StallHttpWatchesAsync(int count)
    {
        const string Body = """{"create_request":{"key":"aw==","range_end":"bA=="}}""";
        string host = $"Host: 127.0.0.1:{member.Ports.Client}";
        for (int number = 0; number < count; number++)
        {
            string request = number % 2 == 0
                ? $"GET /api/v1/watch/k?prefix=true HTTP/1.1\r\n{host}\r\n\r\n"
                : $"POST /v3/watch HTTP/1.1\r\n{host}\r\nContent-Length: {Body.Length}\r\n\r\n{Body}";
            await (await ConnectAsync()).WriteAsync(Encoding.ASCII.GetBytes(request), Cancellation);
        }
    }

    public void Dispose()
    {
        lock (_connections)
        {
            _connections.ForEach(connection => connection.Dispose());
            _connections.Clear();
        }
    }

    private static RangeRequest RangeOf(int number) => (number % 3) switch
    {
        0 => new RangeRequest { Key = KeyOf($"k{number % 32}") },
        1 => new RangeRequest { Key = KeyOf("k"), RangeEnd = KeyOf("l") },
        _ => new RangeRequest { Key = KeyOf("k1"), RangeEnd = KeyOf("k2"), SortOrder = RangeRequest.Types.SortOrder.Descend },
    };

    private static byte[] Field(string name, string value) =>
        [0, (byte)name.Length, .. Encoding.ASCII.GetBytes(name), (byte)value.Length, .. Encoding.ASCII.GetBytes(value)];

    private async Task<List<long>> WriteAsync(int clients, int valueBytes, int count, Func<EtcdClient, int, ByteString, Task<Answer<PutResponse>>> put)
    {
        ByteString value = UnsafeByteOperations.UnsafeWrap(new byte[valueBytes]);
        List<long> revisions = [];
        int next = 0;
        async Task RunClientAsync()
        {
            using var client = new EtcdClient(member.Ports.ClientUrl);
            for (int number = Interlocked.Increment(ref next); number <= count; number = Interlocked.Increment(ref next))
            {
                if (await put(client, number, value) is { IsOk: true } answer)
                {
                    lock (revisions)
                    {
                        revisions.Add(answer.Value.Header.Revision);
                    }
                }
            }
        }

        await Task.WhenAll(Enumerable.Range(0, clients).Select(_ => RunClientAsync()));
        return revisions;
    }

    private async Task StallCallsAsync(string method, int count, Func<int, byte[]> body, byte flags)
    {
        byte[] header = HeaderOf("http", method);
        foreach (int[] numbers in Enumerable.Range(0, count).Chunk(StreamsPerConnection))
        {
            NetworkStream connection = await ConnectAsync();
            await connection.WriteAsync(RawHttp2Client.Preface, Cancellation);
            foreach (int number in numbers)
            {
                int stream = (2 * (number - numbers[0])) + 1;
                await connection.WriteAsync(RawHttp2Client.Frame(HeadersFrame, EndHeaders, stream, header), Cancellation);
                await connection.WriteAsync(RawHttp2Client.Frame(DataFrame, flags, stream, body(number)), Cancellation);
            }
        }
    }

    private async Task<NetworkStream> ConnectAsync()
    {
        var client = new TcpClient { ReceiveBufferSize = 4096 };
        lock (_connections)
        {
            _connections.Add(client);
        }

        await client.ConnectAsync("127.0.0.1", member.Ports.Client, Cancellation);
        return client.GetStream();
    }
}
