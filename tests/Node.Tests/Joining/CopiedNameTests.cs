using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Options;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Testing;
using WebEtcd.Testing.Network;

namespace WebEtcd.Node.Tests.Joining;

/// <summary>
/// Assembled nodes with the name n2. Only a wildcard address lets the flags derive a peer URL, so these tests mark a loopback URL as derived.
/// </summary>
public sealed class CopiedNameTests : IAsyncDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("webetcd-copied-name-");
    private readonly string _urlOfN1 = FreeUrl();
    private readonly string _urlOfN2 = FreeUrl();
    private readonly List<ServiceProvider> _processes = [];
    private readonly CapturedLogs _logs = new();

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_machine_with_a_copied_name_waits_and_is_refused_once_the_real_member_runs()
    {
        string clientUrl = FreeUrl();
        Task<NodeRuntime> copy = OpenAsync(Create(listenUrl: FreeUrl(), clientUrl, isDerived: true));
        await Patience.UntilAsync(() => copy.IsCompleted || _logs.Lines.Any(line => line.Text.Contains("has reached this process")));
        Assert.False(copy.IsCompleted);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await Patience.UntilAsync(() => IsListening(clientUrl));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await http.GetAsync(clientUrl + "/readyz", TestContext.Current.CancellationToken)).StatusCode);

        ServiceProvider real = Create(_urlOfN2, FreeUrl(), isDerived: true);
        using NodeRuntime member = await OpenAsync(real);
        member.Start(TestParts.NoHooks with { PeerCalls = real.GetServices<PeerCall>() });

        BadOptionsException refusal = await Assert.ThrowsAsync<BadOptionsException>(() => copy);
        Assert.Contains("another process already runs there as that member", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_given_peer_url_is_not_checked()
    {
        using NodeRuntime member = await OpenAsync(Create(listenUrl: FreeUrl(), FreeUrl(), isDerived: false));

        Assert.DoesNotContain(_logs.Lines, line => line.Text.Contains("This process waits"));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (ServiceProvider process in _processes)
        {
            await process.DisposeAsync();
        }

        _folder.Delete(recursive: true);
    }

    private static string FreeUrl() => $"http://127.0.0.1:{LoopbackPorts.Free()}";

    private static bool IsListening(string url)
    {
        using var client = new TcpClient();
        try
        {
            client.Connect(IPAddress.Loopback, new Uri(url).Port);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private static Task<NodeRuntime> OpenAsync(ServiceProvider process) =>
        Task.Factory.StartNew(process.GetRequiredService<NodeRuntime>, TaskCreationOptions.LongRunning).Soon();

    private ServiceProvider Create(string listenUrl, string clientUrl, bool isDerived)
    {
        string[] flags =
        [
            "--name=n2",
            $"--data-dir={Path.Combine(_folder.FullName, $"{_processes.Count}")}",
            $"--initial-cluster=n1={_urlOfN1},n2={_urlOfN2}",
            $"--initial-advertise-peer-urls={_urlOfN2}",
            $"--listen-peer-urls={listenUrl}",
            $"--listen-client-urls={clientUrl}",
            $"--advertise-client-urls={clientUrl}",
        ];
        NodeOptionsResult parsed = NodeOptionsParser.Parse(flags, new Dictionary<string, string?>());
        Assert.Empty(parsed.Errors);
        parsed.Options!.Member.ArePeerUrlsDerived = isDerived;
        var services = new ServiceCollection();
        services.AddLogging(logging => logging.AddProvider(_logs)).AddSingleton<IHostApplicationLifetime, ApplicationLifetime>();
        _processes.Add(services.AddNode(parsed.Options).BuildServiceProvider());
        return _processes[^1];
    }
}
