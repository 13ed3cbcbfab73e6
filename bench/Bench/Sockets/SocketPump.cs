using System.Net;
using System.Net.Security;
using System.Net.Sockets;

namespace WebEtcd.Bench.Sockets;

/// <summary>
/// A TCP connection with batched writes. All bytes that are added to <see cref="Output"/> under <see cref="Gate"/> are sent with the next <see cref="Flush"/>,
/// one send at a time. A loop receives bytes, and passes them to <see cref="Consume"/>.
/// </summary>
internal abstract class SocketPump : IDisposable
{
    private const int ReceiveBufferSize = 256 * 1024;
    private const int MaxReceivedAtOnce = 1024 * 1024;
    private readonly Socket _socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private OutputBuffer _sending = new();
    private byte[] _input = new byte[ReceiveBufferSize];
    private int _consumed;
    private SslStream? _tlsStream;
    private bool _isSending;

    /// <summary>Guards the output and all state of the deriving class.</summary>
    public object Gate { get; } = new();

    /// <summary>Bytes for the next flush. Hold <see cref="Gate"/> to use it.</summary>
    protected OutputBuffer Output { get; private set; } = new();

    /// <param name="server">The server; a <see cref="TlsEndPoint"/> for TLS.</param>
    /// <param name="protocol">The protocol that is negotiated over TLS.</param>
    protected async Task OpenAsync(DnsEndPoint server, SslApplicationProtocol protocol)
    {
        await _socket.ConnectAsync(server);
        if (server is TlsEndPoint tls)
        {
            _tlsStream = await tls.EncryptAsync(_socket, protocol);
        }
        _ = Task.Run(ReceiveAsync);
    }

    public void Dispose()
    {
        _tlsStream?.Dispose();
        _socket.Dispose();
    }

    /// <summary>Sends the waiting bytes, after the current send if there is one. The caller must hold <see cref="Gate"/>.</summary>
    public void Flush()
    {
        if (!_isSending && Output.Length > 0)
        {
            _isSending = true;
            _ = SendAsync();
        }
    }

    /// <summary>
    /// Reads complete frames or responses from the front of <paramref name="input"/>, and returns the number of bytes used. Called while <see cref="Gate"/> is
    /// held.
    /// </summary>
    protected abstract int Consume(ReadOnlySpan<byte> input);

    /// <summary>Called once when the connection has ended, while <see cref="Gate"/> is held.</summary>
    protected abstract void OnLost(string error);

    private ValueTask<int> ReadAsync(Memory<byte> buffer) => _tlsStream is null ? _socket.ReceiveAsync(buffer, SocketFlags.None) : _tlsStream.ReadAsync(buffer);

    private ValueTask<int> WriteAsync(ReadOnlyMemory<byte> bytes) => _tlsStream is null ? _socket.SendAsync(bytes, SocketFlags.None) : EncryptAsync(_tlsStream, bytes);

    private static async ValueTask<int> EncryptAsync(SslStream tlsStream, ReadOnlyMemory<byte> bytes)
    {
        await tlsStream.WriteAsync(bytes);
        return bytes.Length;
    }

    private async Task SendAsync()
    {
        try
        {
            while (true)
            {
                ReadOnlyMemory<byte> unsent;
                lock (Gate)
                {
                    _sending.Clear();
                    if (Output.Length == 0)
                    {
                        _isSending = false;
                        return;
                    }
                    (Output, _sending) = (_sending, Output);
                    unsent = _sending.Written;
                }
                while (!unsent.IsEmpty)
                {
                    unsent = unsent[await WriteAsync(unsent)..];
                }
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException or IOException)
        {
            _socket.Dispose(); // the receive loop reports the error
        }
    }

    private async Task ReceiveAsync()
    {
        string error;
        try
        {
            int length = 0;
            int receivedAtOnce = 0;
            while (true)
            {
                ValueTask<int> reading = ReadAsync(_input.AsMemory(length));
                receivedAtOnce = reading.IsCompleted ? receivedAtOnce : 0;
                int received = await reading;
                receivedAtOnce += received;
                if (receivedAtOnce > MaxReceivedAtOnce)
                {
                    // This thread waits for all sockets. A long response must not delay those on other connections.
                    receivedAtOnce = 0;
                    await Task.Yield();
                }

                if (received == 0)
                {
                    error = "the server closed the connection";
                    break;
                }
                length += received;
                length = ConsumeAll(length);
            }
        }
        catch (Exception e) // after any exception, the clients of this connection must end and the report must contain the reason
        {
            error = e is ObjectDisposedException ? "the connection was closed" : $"{e.GetType().Name}: {e.Message}";
            _socket.Dispose();
        }
        lock (Gate)
        {
            OnLost(error);
        }
    }

    private int ConsumeAll(int length)
    {
        lock (Gate)
        {
            _consumed += Consume(_input.AsSpan(_consumed, length - _consumed));
            Flush();
        }
        // TLS delivers one record at a time, and most records end inside a frame. Moving that part each time would copy all bytes again.
        if (_consumed == length || length > _input.Length / 2)
        {
            _input.AsSpan(_consumed, length - _consumed).CopyTo(_input);
            length -= _consumed;
            _consumed = 0;
        }
        if (length == _input.Length)
        {
            Array.Resize(ref _input, _input.Length * 2);
        }
        return length;
    }
}

/// <summary>Bytes that are waiting to be sent. Not synchronized.</summary>
internal sealed class OutputBuffer
{
    private byte[] _bytes = new byte[64 * 1024];

    public int Length { get; private set; }

    public ReadOnlyMemory<byte> Written => _bytes.AsMemory(0, Length);

    public void Clear() => Length = 0;

    /// <summary>Reserves <paramref name="size"/> bytes, all of which the caller must write.</summary>
    public Span<byte> Take(int size)
    {
        if (_bytes.Length - Length < size)
        {
            Array.Resize(ref _bytes, Math.Max(_bytes.Length * 2, Length + size));
        }
        Span<byte> buffer = _bytes.AsSpan(Length, size);
        Length += size;
        return buffer;
    }
}
