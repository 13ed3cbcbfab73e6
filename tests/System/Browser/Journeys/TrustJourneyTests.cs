using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Playwright;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Browser.Journeys.Access;
using WebEtcd.SystemTests.Documents;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Tls;
using WebEtcd.Testing;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>A browser that verifies certificates, after the step of docs/security.md. All host names lead to loopback.</summary>
[Collection(BrowserCollection.Name)]
public sealed class TrustJourneyTests(ChromiumFixture chromium) : IAsyncDisposable
{
    private readonly TestDirectory _directory = new();
    private readonly ServerPorts[] _ports = [ServerPorts.Free(), ServerPorts.Free(), ServerPorts.Free()];
    private readonly List<TlsNode> _started = [];

    private string Secrets => _directory["secrets"];

    [Fact]
    public async Task The_dashboard_opens_through_a_renewal_a_death_and_a_restart_until_its_authority_is_replaced()
    {
        await using Window window = await TrustAndOpenAsync();
        window.Expect([.. Complaints.NodeGone, "net::ERR_CERT_AUTHORITY_INVALID"]);
        IPage page = window.Page;
        await File.WriteAllTextAsync($"{Secrets}/root.password", ClusterUsers.Password);
        TlsNode[] nodes = [Launch(0), Launch(1), Launch(2)];
        foreach (TlsNode node in nodes)
        {
            await AwaitAsync(node, "/readyz");
        }

        using X509Certificate2 first = await nodes[0].ShownAsync();
        await Eventually.TrueAsync("the certificate is renewed", async () =>
        {
            await Task.Delay(TimeSpan.FromSeconds(1));
            using X509Certificate2 shown = await nodes[0].ShownAsync();
            return shown.SerialNumber != first.SerialNumber;
        });
        await page.GotoAsync("/ui/cluster");
        await ClusterUsers.SignInAsync(page);
        await Expect(page.Locator(".secret")).ToContainTextAsync("All members have the same secret file");
        await Expect(page.Locator(".secret__clients")).ToContainTextAsync("No connection with such a certificate is reported");

        await nodes[0].Process.KillAsync();
        await page.ReachAsync("another member", address => address.Host is "n2" or "n3");
        nodes[0] = Launch(0);
        await AwaitAsync(nodes[0], "/readyz");
        await page.Context.ClearCookiesAsync();
        await page.GotoAsync("/ui/cluster");
        await ClusterUsers.SignInAsync(page);

        // The browser lacks the next generation, so it refuses a member that runs.
        await TlsNode.RunTlsAsync("rotate", "trust", Secrets);
        await TlsNode.RunTlsAsync("rotate", "switch", Secrets);
        foreach (TlsNode node in Enumerable.Reverse(nodes))
        {
            await node.Process.KillAsync();
        }

        await AwaitAsync(Launch(0), "/livez");
        await Expect(page.Locator("#connection-text")).ToContainTextAsync("This browser has not reached n1 or another member");
        await Expect(page.Locator("#connection-text")).ToContainTextAsync("the browser may refuse a certificate");
    }

    [Fact]
    public async Task The_key_of_the_secret_file_is_useless_for_other_sites()
    {
        await using Window window = await TrustAndOpenAsync();
        window.Expect("net::ERR_");

        Assert.Null(await VisitAsync(window, "n2"));
        foreach (string host in new[] { "bank.test", "www.n1", "127.0.0.9" })
        {
            Assert.Contains("net::ERR_CERT_", await VisitAsync(window, host), StringComparison.Ordinal);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (TlsNode node in _started)
        {
            await node.DisposeAsync();
        }

        _directory.Dispose();
    }

    private async Task<Window> TrustAndOpenAsync()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has no secret file");
        Assert.SkipUnless(OperatingSystem.IsLinux() && SecurityPageTests.IsInstalled("certutil"), "needs certutil of the package libnss3-tools");
        await TlsNode.RunTlsAsync("init", Secrets);
        DocumentCommands step = DocumentCommands.AllOf(SolutionFolder.Path, "docs/security.md")
            .Single(block => block.Text.StartsWith("webetcd tls browser", StringComparison.Ordinal));
        var program = ServerProgram.Target();
        string script = $$"""cd "$1"; export HOME=$1; program=("${@:2}"); webetcd() { "${program[@]}" "$@"; }; {{step.Text}}""";
        CommandRun run = await CommandRun.OfAsync("bash", ["-ec", script, "-", _directory.Root, program.File, .. program.FirstArguments]);
        Assert.True(run.ExitCode == 0, run.Errors);

        // Chromium 146 and later would change to that store, and no longer see the certificates that the user has.
        Assert.False(Directory.Exists(_directory[".pki"]));
        return await chromium.OpenWithHomeAsync(new Uri($"https://n1:{_ports[0].Client}"), _directory.Root);
    }

    private TlsNode Launch(int index)
    {
        string cluster = string.Join(',', _ports.Select((ports, i) => $"n{i + 1}=https://127.0.0.1:{ports.Peer}"));
        string name = $"n{index + 1}";
        string[] flags =
        [
            $"--tls-secret-file={Secrets}/secret.pem", $"--root-password-file={Secrets}/root.password", "--bcrypt-cost=4",
            $"--advertise-client-urls=https://{name}:{_ports[index].Client}", "--tls-certificate-lifetime=20s",
        ];
        _started.Add(TlsNode.Launch(_directory[name], _ports[index], $"{Secrets}/ca.pem", name, cluster, "https", flags));
        return _started[^1];
    }

    private Task AwaitAsync(TlsNode node, string path) => Eventually.TrueAsync($"{node.Url}{path} answers", async () =>
    {
        Assert.True(node.Process.IsRunning, node.Process.Output);
        return (await CommandRun.OfAsync("curl", ["-sf", "--noproxy", "*", "--cacert", $"{Secrets}/ca.pem", node.Url + path])).ExitCode == 0;
    });

    /// <summary>Serves a page with a certificate that the cluster's key has signed. Returns the browser's error; null if it shows the page.</summary>
    private async Task<string?> VisitAsync(Window window, string host)
    {
        using X509Certificate2 certificate = await IssueAsync(host);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        _ = ServeAsync(listener, certificate);
        IPage page = (await window.OpenTabAsync()).Page;
        return (await Record.ExceptionAsync(() => page.GotoAsync($"https://{host}:{((IPEndPoint)listener.LocalEndpoint).Port}/")))?.Message;
    }

    private async Task<X509Certificate2> IssueAsync(string host)
    {
        string secret = await File.ReadAllTextAsync($"{Secrets}/secret.pem");
        string lastKey = secret[secret.LastIndexOf("-----BEGIN", StringComparison.Ordinal)..];
        using var authority = X509Certificate2.CreateFromPem(await File.ReadAllTextAsync($"{Secrets}/ca.pem"), lastKey);
        var names = new SubjectAlternativeNameBuilder();
        if (IPAddress.TryParse(host, out IPAddress? address))
        {
            names.AddIpAddress(address);
        }
        else
        {
            names.AddDnsName(host);
        }

        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={host}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(names.Build());
        DateTimeOffset now = DateTimeOffset.UtcNow;
        using X509Certificate2 issued = request.Create(authority, now.AddHours(-1), now.AddDays(1), RandomNumberGenerator.GetBytes(16));
        return issued.CopyWithPrivateKey(key);
    }

    /// <summary>Ends with an error when the listener is disposed.</summary>
    private static async Task ServeAsync(TcpListener listener, X509Certificate2 certificate)
    {
        while (true)
        {
            _ = AnswerAsync(await listener.AcceptSocketAsync(), certificate);
        }
    }

    private static async Task AnswerAsync(Socket socket, X509Certificate2 certificate)
    {
        await using var stream = new SslStream(new NetworkStream(socket, ownsSocket: true));
        try
        {
            await stream.AuthenticateAsServerAsync(certificate);
            _ = await stream.ReadAsync(new byte[8192]);
            await stream.WriteAsync("HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nContent-Length: 2\r\n\r\nok"u8.ToArray());
        }
        catch (Exception error) when (error is IOException or AuthenticationException)
        {
            // The browser has refused the certificate.
        }
    }
}
