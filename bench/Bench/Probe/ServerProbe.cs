using System.Globalization;
using System.Net.Sockets;
using WebEtcd.Bench.Compare;

namespace WebEtcd.Bench.Probe;

/// <summary>Queries the probe in a server that was started with <see cref="AddTo"/>.</summary>
internal sealed class ServerProbe(string path)
{
    /// <summary>Adds the probe to the command that starts a server.</summary>
    public ServerCommand AddTo(ServerCommand command) => command with
    {
        Variables = new Dictionary<string, string> { ["DOTNET_STARTUP_HOOKS"] = typeof(ServerProbe).Assembly.Location, [ProbeListener.PathVariable] = path },
    };

    /// <summary>Collects garbage in the server, and reads its measurements.</summary>
    /// <exception cref="IOException">The server does not answer.</exception>
    public async Task<ProbeReading> ReadAsync()
    {
        if (!File.Exists(path))
        {
            throw new IOException("the server has not loaded the probe: --webetcd must be a plain build, since the native file has no startup hooks");
        }

        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(path));
        await using var stream = new NetworkStream(socket);
        using var reader = new StreamReader(stream);
        long[] numbers = [.. (await reader.ReadToEndAsync()).Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(text => long.Parse(text, CultureInfo.InvariantCulture))];
        return numbers.Length == 3 ? new ProbeReading(numbers[0], numbers[1], numbers[2] / (1024.0 * 1024)) : throw new IOException("the probe in the server gave no answer");
    }
}

/// <summary>The measurements that the probe returns.</summary>
/// <param name="Active">Circuits on the server, with and without a connection.</param>
/// <param name="Connected">Circuits with a connection.</param>
/// <param name="HeapMiB">Size of the managed heap after a full collection.</param>
internal sealed record ProbeReading(long Active, long Connected, double HeapMiB);
