using System.Net;
using System.Net.Sockets;

namespace WebEtcd.Testing.Network;

/// <summary>
/// Ports of 127.0.0.1 for servers that a test starts. They lie below the range that the system uses for outgoing connections: a port from that range could be
/// taken by any connection before the server starts.
/// </summary>
public static class LoopbackPorts
{
    private const int First = 10_000;
    private const int End = 32_000;
    private const int MaxClaims = 128;
    private static readonly HashSet<int> Given = [];
    private static readonly Queue<Socket> Claims = [];

    /// <summary>The ports above 1023 to which browsers refuse to connect, as Firefox lists them.</summary>
    private static readonly int[] BlockedByBrowsers =
        [1719, 1720, 1723, 2049, 3659, 4045, 4190, 5060, 5061, 6000, 6566, 6665, 6666, 6667, 6668, 6669, 6679, 6697, 10080];

    /// <summary>Returns ports that are free and that this process has not got before.</summary>
    public static int[] Free(int count) => [.. Enumerable.Range(0, count).Select(_ => Free())];

    /// <summary>Returns a port that is free and that this process has not got before.</summary>
    public static int Free()
    {
        lock (Given)
        {
            for (int tries = 0; tries < 1_000; tries++)
            {
                int port = Random.Shared.Next(First, End);
                if (TryTake(port))
                {
                    return port;
                }
            }
        }

        throw new InvalidOperationException($"no free port found between {First} and {End}");
    }

    /// <summary>Takes a certain port, if it is free, browsers connect to it, and this process has not got it before.</summary>
    public static bool TryTake(int port)
    {
        lock (Given)
        {
            return !BlockedByBrowsers.Contains(port) && Given.Add(port) && TryClaim(port) && IsFree(port);
        }
    }

    /// <summary>
    /// Keeps other test processes from choosing the port while its server has not started yet, or is restarted. The claim is the UDP port
    /// with the same number. Only the newest claims are kept, because each takes an open file.
    /// </summary>
    private static bool TryClaim(int port)
    {
        Socket claim = new(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        try
        {
            claim.Bind(new IPEndPoint(IPAddress.Loopback, port));
        }
        catch (SocketException)
        {
            claim.Dispose();
            return false;
        }

        Claims.Enqueue(claim);
        if (Claims.Count > MaxClaims)
        {
            Claims.Dequeue().Dispose();
        }

        return true;
    }

    private static bool IsFree(int port)
    {
        using TcpListener listener = new(IPAddress.Loopback, port);
        try
        {
            listener.Start();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
