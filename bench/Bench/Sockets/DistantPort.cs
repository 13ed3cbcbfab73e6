using System.Net;
using System.Net.Sockets;
using WebEtcd.Shared.Connections;

namespace WebEtcd.Bench.Sockets;

/// <summary>
/// A port on loopback that passes its connections on to another one, and delays each direction by half a round trip.
/// Each direction has a thread, because a sleeping thread wakes more punctually than a timer.
/// </summary>
internal sealed class DistantPort : IDisposable
{
    private readonly TcpListener _listener;
    private readonly int _targetPort;
    private readonly LinkSpeed _speed;

    public DistantPort(int port, int targetPort, TimeSpan roundTrip)
    {
        _targetPort = targetPort;
        _speed = new LinkSpeed(roundTrip / 2);
        _listener = new TcpListener(IPAddress.Loopback, port);
        _listener.Start();
        _ = AcceptAsync();
    }

    /// <summary>Open connections last until one of their ends closes them.</summary>
    public void Dispose() => _listener.Dispose();

    private static void StartThread(Action work) => new Thread(() => work()) { IsBackground = true, Name = "distant-port" }.Start();

    private static bool IsEnd(Exception error) => error is IOException or SocketException or ObjectDisposedException or InvalidOperationException;

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
            {
                Socket accepted = await _listener.AcceptSocketAsync();
                StartThread(() => Relay(accepted));
            }
        }
        catch (Exception error) when (IsEnd(error))
        {
            // The port was disposed.
        }
    }

    private void Relay(Socket socket)
    {
        using Socket accepted = socket;
        using var dialled = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            accepted.NoDelay = true;
            dialled.Connect(IPAddress.Loopback, _targetPort);
        }
        catch (SocketException)
        {
            // The member does not listen yet. The other one dials again.
            return;
        }

        StartThread(() => Carry(dialled, accepted));
        Carry(accepted, dialled);
    }

    /// <summary>Closes the receiving side at the end, which also ends the other direction.</summary>
    private void Carry(Socket from, Socket to)
    {
        try
        {
            using var source = new NetworkStream(from);
            using var target = new NetworkStream(to);
            using var arriving = new DelayedStream(source, () => _speed, TimeProvider.System);
            arriving.CopyTo(target);
        }
        catch (Exception error) when (IsEnd(error))
        {
            // One side has closed the connection.
        }

        to.Dispose();
    }
}
