using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text;
using WebEtcd.Shared.Connections;

namespace WebEtcd.SystemTests.Network;

/// <summary>
/// A connection through the proxy, with a link for each direction. Bytes that arrive while their link is cut are lost. Since TCP never loses bytes, such a connection
/// drops all further bytes too, and is closed when the faults end.
/// </summary>
internal sealed class ProxiedConnection(Socket accepted, int targetPort, Link forth, Link back) : IDisposable
{
    private const int ChunkSize = 64 * 1024;
    private readonly Socket _dialled = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private readonly CancellationTokenSource _end = new();
    private readonly Direction _forth = new(forth);
    private readonly Direction _back = new(back);
    private int _isDisposed;

    /// <summary>Whether bytes were lost in any direction.</summary>
    public bool HasLostBytes => _forth.HasLostBytes || _back.HasLostBytes;

    /// <summary>Forwards bytes until one side closes.</summary>
    public async Task RunAsync()
    {
        try
        {
            if (forth.IsCut)
            {
                await SwallowAsync();
                return;
            }
            await _dialled.ConnectAsync("127.0.0.1", targetPort, _end.Token);
            accepted.NoDelay = true;
            await Task.WhenAny(CarryAsync(accepted, _dialled, _forth), CarryAsync(_dialled, accepted, _back));
        }
        catch (Exception e) when (IsEnd(e))
        {
            // One side has closed the connection.
        }
        finally
        {
            Dispose();
        }
    }

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) == 0)
        {
            _end.Cancel();
            accepted.Dispose();
            _dialled.Dispose();
            _end.Dispose();
        }
    }

    private async Task CarryAsync(Socket from, Socket to, Direction direction)
    {
        await using var source = new NetworkStream(from);
        await using var arriving = new DelayedStream(source, () => direction.Link.Speed, TimeProvider.System);
        byte[] buffer = new byte[ChunkSize];
        while (await arriving.ReadAsync(buffer, _end.Token) is var count && count > 0)
        {
            if (direction.Link.IsCut)
            {
                direction.HasLostBytes = true;
            }
            else if (direction.HasLostBytes)
            {
                return; // healed in between: no byte may follow the gap
            }
            else
            {
                await SendAllAsync(to, buffer.AsMemory(0, count));
            }
        }
    }

    private async Task SendAllAsync(Socket to, ReadOnlyMemory<byte> bytes)
    {
        for (int sent = 0; sent < bytes.Length;)
        {
            sent += await to.SendAsync(bytes[sent..], SocketFlags.None, _end.Token);
        }
    }

    private async Task SwallowAsync()
    {
        _forth.HasLostBytes = true;
        byte[] buffer = new byte[ChunkSize];
        while (forth.IsCut && await accepted.ReceiveAsync(buffer, SocketFlags.None, _end.Token) > 0)
        {
        }
    }

    private static bool IsEnd(Exception e) => e is SocketException or OperationCanceledException or ObjectDisposedException;

    private sealed class Direction(Link link)
    {
        private volatile bool _hasLostBytes;

        public Link Link { get; } = link;

        public bool HasLostBytes
        {
            get => _hasLostBytes;
            set => _hasLostBytes = value;
        }
    }
}

/// <summary>
/// Finds the process at the other end of a loopback connection. All members reach a member at the same address, so the port does not tell which of them has
/// connected, but the socket tables of the kernel do. It is called for every connection, and the tables are long on a busy machine, so it must be fast.
/// </summary>
internal static class SocketOwner
{
    /// <summary>The tables, and 127.0.0.1 in their format.</summary>
    private static readonly (string File, string Loopback)[] Tables =
        [("/proc/net/tcp", "0100007F"), ("/proc/net/tcp6", "0000000000000000FFFF00000100007F")];

    /// <summary>The process that has the connection from a local port to another one; null if none has it any more.</summary>
    public static int? Of(IPEndPoint from, IPEndPoint to, IEnumerable<int> candidates)
        => Inode(from.Port, to.Port) is { } inode ? candidates.Cast<int?>().FirstOrDefault(process => Holds(process!.Value, $"socket:[{inode}]")) : null;

    private static string? Inode(int fromPort, int toPort)
    {
        foreach ((string? file, string? loopback) in Tables)
        {
            ReadOnlySpan<char> table = File.Exists(file) ? File.ReadAllText(file).AsSpan() : [];
            int place = table.IndexOf($" {loopback}:{fromPort:X4} {loopback}:{toPort:X4} ");
            if (place >= 0)
            {
                // The fields after the two addresses: state, queues, timer, retransmissions, user, timeout, inode.
                ReadOnlySpan<char> rest = table[(place + 1)..];
                string[] fields = rest[..rest.IndexOf('\n')].ToString().Split(' ', StringSplitOptions.RemoveEmptyEntries);
                return fields[8] == "0" ? null : fields[8];
            }
        }
        return null;
    }

    private static bool Holds(int process, string socket)
    {
        try
        {
            byte[] wanted = Encoding.ASCII.GetBytes(socket);
            byte[] link = new byte[64];
            return Directory.EnumerateFiles($"/proc/{process}/fd").Any(file => ReadLink(file, link, link.Length) is var length && length == wanted.Length && link.AsSpan(0, (int)length).SequenceEqual(wanted));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false; // the process has ended
        }
    }

    [DllImport("libc", EntryPoint = "readlink", CharSet = CharSet.Ansi, BestFitMapping = false, ThrowOnUnmappableChar = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern nint ReadLink(string path, byte[] buffer, nint size);
}
