using System.IO.Pipelines;
using System.Net.Security;
using System.Net.Sockets;

namespace WebEtcd.Http2;

/// <summary>Encrypts the frames of a connection into full TLS records, and sends several records with one system call.</summary>
internal sealed class TlsFrameSender : IFrameSender
{
    /// <summary>Two full records, the most that <see cref="SslStream"/> encrypts in one step.</summary>
    private const int StepBytes = 32 * 1024;

    /// <summary>Records are sent when they have this many bytes, so that a client that does not read holds little memory.</summary>
    private const int SendBytes = 3 * StepBytes;

    /// <summary>Room for the headers and authentication tags of the records of one send.</summary>
    private const int OverheadBytes = 1024;

    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(1);

    private readonly SslStream _tls;
    private readonly RecordWriter _records;
    private readonly IConnectionMemory? _memory;

    public TlsFrameSender(SslStream tls, RecordWriter records, IConnectionMemory? memory = null)
    {
        _memory = memory;
        _tls = tls;
        _records = records;
        records.BeginCollecting();
    }

    public async ValueTask SendAsync(FrameBatch frames)
    {
        _records.ExpectedBytes = Math.Min(frames.Length, SendBytes) + OverheadBytes;

        // The TLS library keeps a buffer of its largest step for as long as the connection lives.
        int stepBytes = Math.Min(frames.Length, _memory is { IsCrowded: true } ? StepBytes / 2 : StepBytes);
        if (frames.Parts is { } parts)
        {
            await EncryptJoinedAsync(parts, stepBytes);
        }
        else
        {
            for (int start = 0; start < frames.Length; start += stepBytes)
            {
                await EncryptAsync(frames.SingleBuffer.AsMemory(start, Math.Min(stepBytes, frames.Length - start)));
            }
        }

        await _records.SendCollectedAsync(CancellationToken.None);
    }

    /// <summary>Sends the closing message of TLS. The owner of the TLS stream then waits until the client has closed its side.</summary>
    public async Task CloseAsync(PipeReader input)
    {
        using var timeout = new CancellationTokenSource(CloseTimeout);
        try
        {
            await _tls.ShutdownAsync();
            await _records.SendCollectedAsync(timeout.Token);
        }
        catch (Exception error) when (
            error is IOException or OperationCanceledException or InvalidOperationException or System.ComponentModel.Win32Exception)
        {
            // The client has disconnected, or does not read.
        }
    }

    /// <summary>Joins the parts first. Otherwise the nine bytes before each large payload would become a record of their own.</summary>
    private async ValueTask EncryptJoinedAsync(List<ArraySegment<byte>> parts, int stepBytes)
    {
        byte[] joined = Http2Buffers.Pool.Rent(stepBytes);
        int length = 0;
        foreach (ArraySegment<byte> part in parts)
        {
            for (ReadOnlyMemory<byte> rest = part; !rest.IsEmpty;)
            {
                int size = Math.Min(rest.Length, stepBytes - length);
                rest[..size].CopyTo(joined.AsMemory(length));
                rest = rest[size..];
                length += size;
                if (length == stepBytes)
                {
                    await EncryptAsync(joined.AsMemory(0, length));
                    length = 0;
                }
            }
        }

        if (length > 0)
        {
            await EncryptAsync(joined.AsMemory(0, length));
        }

        Http2Buffers.Pool.Return(joined);
    }

    private async ValueTask EncryptAsync(ReadOnlyMemory<byte> bytes)
    {
        await _tls.WriteAsync(bytes);
        if (_records.CollectedBytes >= SendBytes)
        {
            await _records.SendCollectedAsync(CancellationToken.None);
        }
    }
}

/// <summary>
/// The output below TLS. It writes the handshake straight to the socket, so that no record waits in the transport's pipe when the
/// protocol is known. Afterwards it collects records for <see cref="TlsFrameSender"/>, or passes them to that pipe.
/// </summary>
internal sealed class RecordWriter(PipeWriter pipe, Socket socket) : PipeWriter
{
    /// <summary>About twice what <see cref="TlsFrameSender"/> collects for one send. Only answers of TLS itself can exceed it.</summary>
    public const int MaxCollectedBytes = 256 * 1024;

    // TLS may answer a message of the client on the thread that reads.
    private readonly Lock _gate = new();
    private Target _target = Target.Socket;
    private byte[] _collected = [];

    private enum Target
    {
        Socket,
        Pipe,
        Buffer,
    }

    public int CollectedBytes { get; private set; }

    /// <summary>Size of the next buffer. No buffer is held between two sends.</summary>
    public int ExpectedBytes { get; set; }

    /// <summary>Leaves all further records to the transport. Call after the handshake.</summary>
    public void UsePipe() => _target = Target.Pipe;

    /// <summary>Keeps all further records until <see cref="SendCollectedAsync"/>. Call after the handshake.</summary>
    public void BeginCollecting() => _target = Target.Buffer;

    /// <summary>Only one call may run at a time. Throws when the connection is broken.</summary>
    public async ValueTask SendCollectedAsync(CancellationToken cancellation)
    {
        byte[] records;
        int length;
        lock (_gate)
        {
            (records, length) = (_collected, CollectedBytes);
            (_collected, CollectedBytes) = ([], 0);
        }

        if (length > 0)
        {
            await socket.SendAllAsync(records.AsMemory(0, length), cancellation);
            Http2Buffers.Pool.Return(records);
        }
    }

    public override ValueTask<FlushResult> WriteAsync(ReadOnlyMemory<byte> source, CancellationToken cancellationToken = default)
    {
        switch (_target)
        {
            case Target.Buffer:
                Collect(source.Span);
                return default;
            case Target.Pipe:
                return pipe.WriteAsync(source, cancellationToken);
            default:
                return SendNowAsync(source, cancellationToken);
        }
    }

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default) =>
        _target == Target.Pipe ? pipe.FlushAsync(cancellationToken) : default;

    public override void CancelPendingFlush() => pipe.CancelPendingFlush();

    public override void Complete(Exception? exception = null) => pipe.Complete(exception);

    // The stream below TLS writes only with WriteAsync.
    public override Memory<byte> GetMemory(int sizeHint = 0) => throw new NotSupportedException();

    public override Span<byte> GetSpan(int sizeHint = 0) => throw new NotSupportedException();

    public override void Advance(int bytes) => throw new NotSupportedException();

    private void Collect(ReadOnlySpan<byte> records)
    {
        lock (_gate)
        {
            if (CollectedBytes + records.Length > MaxCollectedBytes)
            {
                throw new IOException("too many answers to TLS messages of the client wait to be sent");
            }

            if (_collected.Length - CollectedBytes < records.Length)
            {
                byte[] larger = Http2Buffers.Pool.Rent(Math.Max(ExpectedBytes, CollectedBytes + records.Length));
                _collected.AsSpan(0, CollectedBytes).CopyTo(larger);
                _collected = larger;
            }

            records.CopyTo(_collected.AsSpan(CollectedBytes));
            CollectedBytes += records.Length;
        }
    }

    private async ValueTask<FlushResult> SendNowAsync(ReadOnlyMemory<byte> records, CancellationToken cancellation)
    {
        try
        {
            await socket.SendAllAsync(records, cancellation);
            return default;
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            // As with the transport's pipe, the next read reports the broken connection.
            return new FlushResult(isCanceled: false, isCompleted: true);
        }
    }
}
