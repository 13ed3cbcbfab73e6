using System.Net;
using System.Net.Sockets;

namespace WebEtcd.SystemTests.Folders;

/// <summary>Passes connections on to a port on loopback, and closes them when a test says so.</summary>
internal sealed class CuttingProxy : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private volatile TaskCompletionSource _cut = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public CuttingProxy(int targetPort)
    {
        _listener.Start();
        _ = AcceptAsync(targetPort);
    }

    public string Url => $"http://{_listener.LocalEndpoint}";

    /// <summary>Closes the open connections. New ones pass.</summary>
    public void Cut() => Interlocked.Exchange(ref _cut, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();

    public void Dispose()
    {
        _listener.Dispose();
        Cut();
    }

    private async Task AcceptAsync(int targetPort)
    {
        try
        {
            while (true)
            {
                _ = PassAsync(await _listener.AcceptTcpClientAsync(), targetPort, _cut.Task);
            }
        }
        catch (Exception error) when (error is SocketException or InvalidOperationException)
        {
            // The proxy is disposed.
        }
    }

    private static async Task PassAsync(TcpClient accepted, int targetPort, Task cut)
    {
        using TcpClient client = accepted;
        using TcpClient member = new();
        await member.ConnectAsync(IPAddress.Loopback, targetPort);
        await Task.WhenAny(cut, client.GetStream().CopyToAsync(member.GetStream()), member.GetStream().CopyToAsync(client.GetStream()));
    }
}
