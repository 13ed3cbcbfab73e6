using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using WebEtcd.SystemTests.Commands;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Tls;

/// <summary>A server whose client port uses TLS.</summary>
internal sealed class TlsNode(ServerNode process, string authorityFile) : IAsyncDisposable
{
    public ServerNode Process { get; } = process;

    public string Url => $"https://127.0.0.1:{Process.Ports.Client}";

    public static TlsNode Launch(string dataDirectory, ServerPorts ports, string authorityFile, string name, string initialCluster, string peerScheme, params string[] moreFlags) =>
        Launch(ServerProgram.Target(), dataDirectory, ports, authorityFile, name, initialCluster, peerScheme, moreFlags);

    /// <summary>Starts a single node of a program.</summary>
    public static TlsNode LaunchSingle(ServerProgram program, TestDirectory directory, string authorityFile, params string[] moreFlags)
    {
        var ports = ServerPorts.Free();
        return Launch(program, directory["n1"], ports, authorityFile, "n1", $"n1=http://127.0.0.1:{ports.Peer}", "http", moreFlags);
    }

    private static TlsNode Launch(
        ServerProgram program, string dataDirectory, ServerPorts ports, string authorityFile, string name, string initialCluster, string peerScheme, string[] moreFlags)
    {
        string client = $"https://127.0.0.1:{ports.Client}", peer = $"{peerScheme}://127.0.0.1:{ports.Peer}";
        string[] flags =
        [
            $"--name={name}", $"--data-dir={dataDirectory}", $"--listen-client-urls={client}", $"--advertise-client-urls={client}",
            $"--listen-peer-urls={peer}", $"--initial-advertise-peer-urls={peer}", $"--initial-cluster={initialCluster}", .. moreFlags,
        ];
        return new TlsNode(ServerNode.LaunchWith(program, ports, flags), authorityFile);
    }

    /// <summary>Starts a single node.</summary>
    public static TlsNode LaunchSingle(TestDirectory directory, string authorityFile, params string[] moreFlags) =>
        LaunchSingle(ServerProgram.Target(), directory, authorityFile, moreFlags);

    /// <summary>Runs <c>webetcd tls</c>, which must succeed.</summary>
    public static async Task RunTlsAsync(params string[] arguments)
    {
        var program = ServerProgram.Target();
        CommandRun run = await CommandRun.OfAsync(program.File, [.. program.FirstArguments, "tls", .. arguments]);
        Assert.True(run.ExitCode == 0, run.Errors);
    }

    /// <summary>Runs etcdctl against the node, with a client certificate if one is given.</summary>
    public Task<CommandRun> EtcdctlAsync(TestCertificate? certificate, params string[] arguments) =>
        RunEtcdctlAsync(certificate, [.. CommandStep.TimeLimits, .. arguments]);

    /// <summary>The same with short time limits, for a call that may get no connection or no leader: etcdctl then waits until its limit.</summary>
    public Task<CommandRun> ProbeAsync(TestCertificate? certificate, params string[] arguments) =>
        RunEtcdctlAsync(certificate, ["--dial-timeout=1s", "--command-timeout=2s", .. arguments]);

    /// <summary>Waits until the node serves linearizable reads.</summary>
    public Task WaitHealthyAsync(TestCertificate? certificate) => Eventually.TrueAsync($"{Url} is healthy", async () =>
    {
        Assert.True(Process.IsRunning, Process.Output);
        return (await ProbeAsync(certificate, "get", "health?")).ExitCode == 0;
    });

    /// <summary>The certificate that the server sends in a handshake.</summary>
    public async Task<X509Certificate2> ShownAsync()
    {
        using var socket = new TcpClient();
        using var patience = new CancellationTokenSource(Patience.Long);
        await socket.ConnectAsync("127.0.0.1", Process.Ports.Client, patience.Token);
        await using var stream = new SslStream(socket.GetStream());
        await stream.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions { TargetHost = "localhost", RemoteCertificateValidationCallback = (_, shown, _, _) => shown is not null }, patience.Token);
        return X509CertificateLoader.LoadCertificate(stream.RemoteCertificate!.GetRawCertData());
    }

    public ValueTask DisposeAsync() => Process.DisposeAsync();

    private Task<CommandRun> RunEtcdctlAsync(TestCertificate? certificate, string[] arguments)
    {
        string[] identity = certificate is null ? [] : ["--cert", certificate.CertFile, "--key", certificate.KeyFile];
        return CommandRun.OfAsync(ServerProgram.EtcdTool("etcdctl"), ["--endpoints", Url, "--cacert", authorityFile, .. identity, .. arguments]);
    }
}
