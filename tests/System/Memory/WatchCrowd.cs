using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net.Security;
using System.Net.Sockets;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Memory;

/// <summary>Many connections with the largest HTTP/2 windows, whose streams watch one key and read all that they get.</summary>
/// <param name="tls">Null for plain connections.</param>
/// <param name="eventBytes">The size of the value that the test will put.</param>
internal sealed class WatchCrowd(int port, SslClientAuthenticationOptions? tls, string key, int eventBytes) : IDisposable
{
    /// <summary>The memory is full then, and further connections would only wait for each other.</summary>
    private const int MaxRefusedConnections = 32;

    private const byte Data = 0;
    private const byte Headers = 1;
    private const byte Reset = 3;
    private const byte Settings = 4;
    private const byte Ping = 6;
    private const byte WindowUpdate = 8;
    private const byte EndStreamOrAck = 1;
    private const byte EndHeaders = 4;

    private readonly ConcurrentBag<TcpClient> _clients = [];
    private readonly ConcurrentBag<Watch> _admitted = [];
    private int _refusedConnections;

    /// <summary>Streams whose watch was created.</summary>
    public int Admitted => _admitted.Count;

    public string Key => key;

    public int EventBytes => eventBytes;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>Opens connections until there are enough, or the member keeps refusing them.</summary>
    public Task ConnectAsync(int connections, int streamsPerConnection) => Parallel.ForEachAsync(
        Enumerable.Range(0, connections).TakeWhile(_ => Volatile.Read(ref _refusedConnections) < MaxRefusedConnections),
        new ParallelOptions { MaxDegreeOfParallelism = 16 },
        async (_, _) => await OpenAsync(streamsPerConnection));

    /// <summary>Waits until each admitted stream has the event or has ended. Returns how many have it.</summary>
    public async Task<int> CountReceiversAsync() =>
        (await Task.WhenAll(_admitted.Select(watch => watch.HasEvent.Task)).WaitAsync(Eventually.Deadline, Cancellation)).Count(hasEvent => hasEvent);

    public void Dispose()
    {
        while (_clients.TryTake(out TcpClient? client))
        {
            client.Dispose();
        }
    }

    private byte[] RequestOf(int streams)
    {
        byte[] header = MemoryLoads.HeaderOf(tls is null ? "http" : "https", "Watch/Watch");
        byte[] create = GrpcFrame.Of(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = MemoryLoads.KeyOf(key) } });
        IEnumerable<byte> CallOf(int number) =>
            [.. RawHttp2Client.Frame(Headers, EndHeaders, (2 * number) + 1, header), .. RawHttp2Client.Frame(Data, 0, (2 * number) + 1, create)];
        return
        [
            .. RawHttp2Client.Preface,

            // Windows of 1 GiB, for each stream and for the connection.
            .. RawHttp2Client.Frame(Settings, 0, 0, [0, 4, 0x40, 0, 0, 0]),
            .. RawHttp2Client.Frame(WindowUpdate, 0, 0, [0x40, 0, 0, 0]),
            .. Enumerable.Range(0, streams).SelectMany(CallOf),
        ];
    }

    private async Task OpenAsync(int streams)
    {
        var client = new TcpClient { NoDelay = true };
        _clients.Add(client);
        Watch[] watches = [.. Enumerable.Range(0, streams).Select(_ => new Watch())];
        _ = RunAsync(client, watches);
        await Task.WhenAll(watches.Select(watch => watch.IsCreated.Task)).WaitAsync(Eventually.Deadline, Cancellation);
        Watch[] admitted = Array.FindAll(watches, watch => watch.Bytes > 0);
        Array.ForEach(admitted, _admitted.Add);
        if (admitted.Length == 0)
        {
            Interlocked.Increment(ref _refusedConnections);
            client.Dispose();
        }
    }

    private async Task RunAsync(TcpClient client, Watch[] watches)
    {
        try
        {
            await client.ConnectAsync("127.0.0.1", port, Cancellation);
            await using Stream stream = tls is null ? client.GetStream() : new SslStream(client.GetStream());
            if (stream is SslStream encrypted)
            {
                await encrypted.AuthenticateAsClientAsync(tls!, Cancellation);
            }

            await stream.WriteAsync(RequestOf(watches.Length), Cancellation);
            await ReadFramesAsync(stream, watches);
        }
        catch (Exception error) when (error is IOException or SocketException or ObjectDisposedException or OperationCanceledException)
        {
            // The member or the test has closed the connection.
        }
        finally
        {
            Array.ForEach(watches, watch => watch.End());
        }
    }

    private async Task ReadFramesAsync(Stream stream, Watch[] watches)
    {
        byte[] header = new byte[9];
        byte[] payload = new byte[16 << 10];
        while (true)
        {
            await stream.ReadExactlyAsync(header, Cancellation);
            int length = BinaryPrimitives.ReadInt32BigEndian(header) >>> 8;
            await stream.ReadExactlyAsync(payload.AsMemory(0, length), Cancellation);
            byte type = header[3];
            bool isEndOrAck = (header[4] & EndStreamOrAck) != 0;
            Watch watch = watches[BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(5)) / 2];
            if (type is Settings or Ping && !isEndOrAck)
            {
                await stream.WriteAsync(RawHttp2Client.Frame(type, EndStreamOrAck, 0, type == Ping ? payload[..length] : []), Cancellation);
            }
            else if (type == Data && length > 0)
            {
                watch.Receive(length, eventBytes);
            }
            else if (type == Reset || (type == Headers && isEndOrAck))
            {
                watch.End();
            }
        }
    }

    private sealed class Watch
    {
        public TaskCompletionSource IsCreated { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource<bool> HasEvent { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public long Bytes { get; private set; }

        public void Receive(int bytes, int eventBytes)
        {
            Bytes += bytes;
            IsCreated.TrySetResult();
            if (Bytes >= eventBytes)
            {
                HasEvent.TrySetResult(true);
            }
        }

        public void End()
        {
            IsCreated.TrySetResult();
            HasEvent.TrySetResult(false);
        }
    }
}
