using System.Net.Sockets;

namespace WebEtcd.Peers.Tests.Fakes;

/// <summary>Unencrypted connections. After <see cref="Restrict"/>, raft messages are read only as far as the test allows.</summary>
internal sealed class RationedStreams : IPeerStreamFactory
{
    private const int HandshakeBytes = 1024;

    private long _allowed = long.MaxValue;

    public void Restrict() => Interlocked.Exchange(ref _allowed, 0);

    public void Allow(long bytes) => Interlocked.Add(ref _allowed, bytes);

    public Stream OpenClient(Socket socket, Uri url) => new NetworkStream(socket, ownsSocket: true);

    public Stream OpenServer(Socket socket) => new RationedStream(socket, this);

    /// <summary>Only handshakes and raft messages are read synchronously.</summary>
    private sealed class RationedStream(Socket socket, RationedStreams owner) : NetworkStream(socket, ownsSocket: true)
    {
        private int _freeBytes = HandshakeBytes;

        public override int Read(byte[] buffer, int offset, int count)
        {
            if (_freeBytes > 0)
            {
                int free = base.Read(buffer, offset, Math.Min(count, _freeBytes));
                _freeBytes -= free;
                return free;
            }

            while (Interlocked.Read(ref owner._allowed) <= 0 && !Socket.SafeHandle.IsClosed)
            {
                Thread.Sleep(1);
            }

            int read = base.Read(buffer, offset, (int)Math.Clamp(Interlocked.Read(ref owner._allowed), 1, count));
            owner.Allow(-read);
            return read;
        }
    }
}
