using System.Net;
using WebEtcd.Bench.Http2;
using WebEtcd.Bench.Operations;

namespace WebEtcd.Bench.Scenarios;

/// <summary>Renews many leases in turn on one stream, without waiting for each response, as etcd's Go client does.</summary>
internal sealed class RenewalStream : IStreamSink, IDisposable
{
    private const string KeepAlivePath = "/etcdserverpb.Lease/LeaseKeepAlive";

    /// <summary>These requests fit into half of the smallest HTTP/2 window, which this client does not track.</summary>
    private const int MaxUnanswered = 2000;

    private readonly long[] _leases;
    private Http2Connection? _connection;
    private long _sent;
    private long _answered;
    private volatile string? _error;

    private RenewalStream(long[] leases) => _leases = leases;

    /// <exception cref="IOException">The stream has ended, a lease is gone, or a response is out of order.</exception>
    public long Answered => _error is { } error ? throw new IOException(error) : Volatile.Read(ref _answered);

    public static async Task<RenewalStream> StartAsync(DnsEndPoint server, long[] leases)
    {
        var stream = new RenewalStream(leases);
        Http2Connection connection = stream._connection = await Http2Connection.ConnectAsync(server, stream);
        lock (connection.Gate)
        {
            for (int i = 0; i < MaxUnanswered; i++)
            {
                stream.SendNext();
            }
            connection.Flush();
        }
        return stream;
    }

    public void OnMessage(int tag, ReadOnlySpan<byte> message)
    {
        if (ProtoScan.Varint(message, 2) != _leases[_answered % _leases.Length] || ProtoScan.Varint(message, 3) <= 0)
        {
            _error ??= "a lease is gone, or a response is out of order";
        }
        Volatile.Write(ref _answered, _answered + 1);
        SendNext();
    }

    public void OnStreamEnd(int tag, string? error) => _error ??= error ?? "the server ended the keep-alive stream";

    public void OnConnectionLost(string error) => _error ??= error;

    public void Dispose() => _connection?.Dispose();

    private void SendNext()
    {
        Span<byte> request = stackalloc byte[16];
        var writer = new ProtoWriter(request);
        writer.Varint(1, _leases[_sent % _leases.Length]);
        if (_sent++ == 0)
        {
            _connection!.Send(KeepAlivePath, request[..writer.Length], false, 0);
        }
        else
        {
            _connection!.SendMore(0, request[..writer.Length]);
        }
    }
}
