using System.Buffers.Binary;
using System.Net.Security;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;
using WebEtcd.Testing.Network;

namespace WebEtcd.SystemTests.FlagEffects;

/// <summary>
/// The flags of HTTP/2 connections, with and without TLS. No test measures a time. A node with a short value acts twice while a node with a
/// long value does not act, which two nodes with the default value cannot do.
/// </summary>
public sealed class Http2FlagTests : FlagTest
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_connection_gets_the_limit_of_streams(bool isEncrypted)
    {
        Func<Task<Connection>> connect = await ListenAsync(isEncrypted, "--max-concurrent-streams=7");

        await using Connection connection = await connect();

        Assert.Equal(7, connection.MaxStreams);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_silent_client_is_pinged_after_the_interval(bool isEncrypted)
    {
        Func<Task<Connection>> connectToLong = await ListenAsync(isEncrypted, "--grpc-keepalive-interval=1h");
        Func<Task<Connection>> connectToShort = await ListenAsync(isEncrypted, "--grpc-keepalive-interval=1s");
        await using Connection atLong = await connectToLong();

        for (int i = 0; i < 2; i++)
        {
            await using Connection atShort = await connectToShort();
            Assert.Equal(Signal.Ping, await atShort.ReadSignalAsync());
        }

        Assert.Equal(Signal.Pong, await atLong.PingAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_client_that_answers_no_ping_is_closed_after_the_timeout(bool isEncrypted)
    {
        const string Interval = "--grpc-keepalive-interval=1s";
        Func<Task<Connection>> connectToLong = await ListenAsync(isEncrypted, Interval, "--grpc-keepalive-timeout=1h");
        Func<Task<Connection>> connectToShort = await ListenAsync(isEncrypted, Interval, "--grpc-keepalive-timeout=1s");
        await using Connection atLong = await connectToLong();
        Assert.Equal(Signal.Ping, await atLong.ReadSignalAsync());

        for (int i = 0; i < 2; i++)
        {
            // On a busy machine, the connection can end before the test has read its settings.
            await Assert.ThrowsAnyAsync<IOException>(async () =>
            {
                await using Connection atShort = await connectToShort();
                Assert.Equal(Signal.Ping, await atShort.ReadSignalAsync());
                await atShort.ReadSignalAsync();
            });
        }

        Assert.Equal(Signal.Pong, await atLong.PingAsync());
    }

    private async Task<Func<Task<Connection>>> ListenAsync(bool isEncrypted, params string[] flags)
    {
        ServerCluster cluster = Prepare(size: 1, flags);
        ClusterMember node = cluster.Members[0];
        int port = isEncrypted ? LoopbackPorts.Free() : node.Ports.Client;
        node.OwnFlags = isEncrypted ? ["--auto-tls", $"--listen-client-urls={node.Ports.ClientUrl},https://127.0.0.1:{port}"] : [];
        await cluster.StartAsync();
        return () => Connection.OpenAsync(port, isEncrypted);
    }

    private enum Signal
    {
        Ping,
        Pong,
    }

    /// <summary>An HTTP/2 connection that makes no request and answers no ping.</summary>
    private sealed class Connection(Stream stream) : IAsyncDisposable
    {
        private const byte Settings = 4;
        private const byte Ping = 6;
        private const byte Ack = 1;
        private const int HeaderBytes = 9;
        private const int SettingBytes = 6;
        private const int MaxStreamsSetting = 3;

        public int MaxStreams { get; private set; }

        public static async Task<Connection> OpenAsync(int port, bool isEncrypted)
        {
            Stream stream = await Probes.ConnectAsync(port);
            if (isEncrypted)
            {
                var encrypted = new SslStream(stream);
                SslClientAuthenticationOptions options = new TlsOffer().ForClient();
                options.ApplicationProtocols = [SslApplicationProtocol.Http2];
                await encrypted.AuthenticateAsClientAsync(options).WaitAsync(Deadline);
                stream = encrypted;
            }

            var connection = new Connection(stream);
            await connection.ExchangeSettingsAsync();
            return connection;
        }

        /// <summary>Returns the first signal that is unread, or else the answer.</summary>
        public async Task<Signal> PingAsync()
        {
            await stream.WriteAsync(RawHttp2Client.Frame(Ping, 0, 0, new byte[8]));
            return await ReadSignalAsync();
        }

        /// <exception cref="IOException">The node has closed the connection.</exception>
        public async Task<Signal> ReadSignalAsync()
        {
            while (true)
            {
                if (await ReadFrameAsync() is (Ping, byte flags, _))
                {
                    return flags == Ack ? Signal.Pong : Signal.Ping;
                }
            }
        }

        public ValueTask DisposeAsync() => stream.DisposeAsync();

        private async Task ExchangeSettingsAsync()
        {
            await stream.WriteAsync(RawHttp2Client.Preface);
            (byte type, _, byte[] settings) = await ReadFrameAsync();
            Assert.Equal(Settings, type);
            byte[] setting = settings.Chunk(SettingBytes).Single(one => BinaryPrimitives.ReadUInt16BigEndian(one) == MaxStreamsSetting);
            MaxStreams = BinaryPrimitives.ReadInt32BigEndian(setting.AsSpan(2));
        }

        private async Task<(byte Type, byte Flags, byte[] Payload)> ReadFrameAsync()
        {
            using var deadline = new CancellationTokenSource(Deadline);
            byte[] header = new byte[HeaderBytes];
            await stream.ReadExactlyAsync(header, deadline.Token);
            byte[] payload = new byte[BinaryPrimitives.ReadUInt32BigEndian(header) >> 8];
            await stream.ReadExactlyAsync(payload, deadline.Token);
            return (header[3], header[4], payload);
        }
    }
}
