using System.IO.Compression;
using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing.Network;

namespace WebEtcd.SystemTests.Consoles;

/// <summary><c>webetcd console</c> on the real etcd and on its files.</summary>
public sealed class ConsoleTests : IDisposable
{
    private const string Password = "pass:word-7";

    private static readonly string[] Paths =
    [
        "/", "/ui", "/ui/keys", "/ui/value?key=/k", "/_blazor/negotiate", "/_framework/blazor.web.js", "/ui?secret=wrong", "/ui/login",
    ];

    private static readonly string[] ClosedPaths =
    [
        "/api/v1/keys/k", "/v3/kv/range", "/hubs/cluster", "/metrics", "/health", "/swagger/index.html", "/ui/backup", "/ui/logs.txt",
        "/ui/metrics.csv", "/ui/cluster", "/ui/RAFT/", "/ui/users", "/ui/settings", "/ui/follow", "/ui/help",
        "/ui/copy", "/ui/restore",
    ];

    private readonly TestDirectory _directory = new();

    private string Temp => _directory["temp"];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task A_backup_with_users_an_alarm_and_a_short_lease_is_shown_unchanged_and_only_with_the_secret()
    {
        string packed = await SaveBackupAsync();
        int unusedPort = LoopbackPorts.Free();
        Dictionary<string, string> variablesOfHost = new()
        {
            ["ETCD_DATA_DIR"] = _directory["real"],
            ["ETCD_CONFIG_FILE"] = _directory["missing.yaml"],
            ["ETCD_LISTEN_PEER_URLS"] = $"http://127.0.0.1:{unusedPort}",
            ["WebEtcd__audit-log"] = _directory["real"],
            ["Kestrel__Endpoints__Other__Url"] = $"http://127.0.0.1:{unusedPort}",
        };
        using var console = ConsoleProcess.Launch(Temp, [packed], variablesOfHost);
        await console.OpenAsync();

        // The lease has two seconds. A second console starts meanwhile, on the data directory, and must leave the first one's copy alone.
        var leaseTime = Task.Delay(TimeSpan.FromSeconds(4), Cancellation);
        using var second = ConsoleProcess.Launch(Temp, [_directory["etcd"]]);
        await AssertClosedAsync(console);
        await second.OpenAsync();
        Assert.Contains("none in this file", await second.ReadAsync("/ui"), StringComparison.Ordinal);
        await leaseTime;
        Assert.Equal("held", await console.ReadAsync("/ui/value?key=/leased"));
        Assert.Equal("old", await console.ReadAsync("/ui/value?key=/k&rev=2"));
        Assert.Contains("as of the backup", await console.ReadAsync("/ui/keys"), StringComparison.Ordinal);
        string overview = await console.ReadAsync("/ui");
        Assert.All(["was on", "NOSPACE", "correct", packed], text => Assert.Contains(text, overview, StringComparison.Ordinal));
        Assert.False(Path.Exists(_directory["real"]));
        using var probe = new TcpClient();
        await Assert.ThrowsAsync<SocketException>(async () => await probe.ConnectAsync(IPAddress.Loopback, unusedPort, Cancellation));
        Assert.All(Directory.GetDirectories(Temp), copy => Assert.True(OperatingSystem.IsWindows() || (int)File.GetUnixFileMode(copy) == 0b111_000_000));

        Assert.Equal(0, (await console.StopAsync("HUP")).ExitCode);
        await second.StopAsync("KILL");
        Assert.Single(Directory.GetDirectories(Temp));
        await File.WriteAllBytesAsync(packed, (await File.ReadAllBytesAsync(packed, Cancellation))[..^100], Cancellation);
        using var damaged = ConsoleProcess.Launch(Temp, [packed]);
        CommandRun failure = await damaged.WaitForEndAsync();
        Assert.Equal((1, ""), (failure.ExitCode, failure.Output));
        Assert.Contains("which a killed console has left", failure.Errors, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(Temp));
    }

    [Fact]
    public async Task Etcd_3_4_with_authentication_needs_root_and_then_no_sign_in()
    {
        string program = Path.Combine(Environment.GetEnvironmentVariable("WEBETCD_ETCD34_BIN") ?? "", "etcd");
        Assert.SkipUnless(Path.IsPathRooted(program) && File.Exists(program), "etcd 3.4 is missing: set WEBETCD_ETCD34_BIN to its folder");

        // These values give etcd the cluster ID of its defaults. It listens on another port, and has no peer to call.
        const string DefaultPeer = "http://localhost:2380";
        await using ServerNode etcd = await ServerNode.StartAsync(
            new ServerProgram("etcd", program, []),
            _directory["etcd"],
            "--bcrypt-cost=4",
            $"--initial-advertise-peer-urls={DefaultPeer}",
            $"--initial-cluster=n1={DefaultPeer}",
            "--initial-cluster-token=etcd-cluster");
        await EnableAuthenticationAsync(etcd);
        string endpoint = $"127.0.0.1:{etcd.Ports.Client}";
        using var anonymous = ConsoleProcess.Launch(_directory["anonymous"], [endpoint]);
        using var console = ConsoleProcess.Launch(Temp, [endpoint, "--user", "root"], input: Password + "\n");

        CommandRun refusal = await anonymous.WaitForEndAsync();
        Assert.Equal(1, refusal.ExitCode);
        Assert.Contains("pass a user with the root role in --user", refusal.Errors, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(_directory["anonymous"]));
        await console.OpenAsync();
        await EtcdctlAsync(etcd, "put", "/later", "1", $"--user=root:{Password}");
        await console.WaitForTextAsync("/ui", "/later");
        await console.WaitForTextAsync("/ui", "n1 is leader");
        await console.WaitForTextAsync("/ui", "cdf818194e3a8c32");
        CommandRun end = await console.StopAsync("TERM");
        Assert.Equal(0, end.ExitCode);
        Assert.Matches(@"is etcd 3\.4\.\d+ with 1 member and \d+ KiB", end.Errors);
        Assert.DoesNotContain(Password, end.Errors, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(Temp));
    }

    [Fact]
    public async Task A_login_that_is_refused_later_is_not_called_a_stopped_member()
    {
        await using ServerNode etcd = await ServerNode.StartAsync(ServerProgram.Etcd(), _directory["etcd"], "--bcrypt-cost=4");
        await EnableAuthenticationAsync(etcd);
        using var console = ConsoleProcess.Launch(Temp, [$"127.0.0.1:{etcd.Ports.Client}", "--user", "root"], input: Password + "\n");
        await console.OpenAsync();
        await console.WaitForTextAsync("/ui", "n1 is leader");

        using HttpClient http = new() { BaseAddress = new Uri(etcd.Ports.ClientUrl) };
        using HttpResponseMessage login = await http.PostAsJsonAsync("/v3/auth/authenticate", new { name = "root", password = Password }, Cancellation);
        JsonNode answer = JsonNode.Parse(await login.Content.ReadAsStringAsync(Cancellation))!;
        http.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", (string?)answer["token"]);
        using HttpResponseMessage change = await http.PostAsJsonAsync("/v3/auth/user/changepw", new { name = "root", password = "other" }, Cancellation);
        change.EnsureSuccessStatusCode();

        await console.WaitForTextAsync("/ui", "Login refused");
    }

    private static async Task AssertClosedAsync(ConsoleProcess console)
    {
        using var stranger = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        foreach (string path in Paths.Concat(ClosedPaths))
        {
            using HttpResponseMessage get = await stranger.GetAsync(console.AddressOf(path), Cancellation);
            using HttpResponseMessage post = await stranger.PostAsync(console.AddressOf(path), null, Cancellation);
            Assert.Equal((path, HttpStatusCode.Unauthorized, HttpStatusCode.Unauthorized), (path, get.StatusCode, post.StatusCode));
        }

        foreach (string path in ClosedPaths)
        {
            using HttpResponseMessage response = await console.Http.GetAsync(console.AddressOf(path), Cancellation);
            Assert.Equal((path, HttpStatusCode.NotFound), (path, response.StatusCode));
        }

        using HttpResponseMessage outside = await console.Http.GetAsync(new Uri(console.Address, "/ui"), Cancellation);
        Assert.Equal(HttpStatusCode.Unauthorized, outside.StatusCode);
        Assert.DoesNotContain(console.Address.Segments[1].TrimEnd('/'), await outside.Content.ReadAsStringAsync(Cancellation), StringComparison.Ordinal);
        using var rebound = new HttpRequestMessage(HttpMethod.Get, console.Address) { Headers = { Host = "site.example" } };
        using HttpResponseMessage refusal = await stranger.SendAsync(rebound, Cancellation);
        Assert.Equal(HttpStatusCode.MisdirectedRequest, refusal.StatusCode);
        using var grpc = new HttpRequestMessage(HttpMethod.Post, new Uri(console.Address, "/etcdserverpb.KV/Range"))
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        await Assert.ThrowsAsync<HttpRequestException>(() => console.Http.SendAsync(grpc, Cancellation));
    }

    private static async Task<string> EtcdctlAsync(ServerNode etcd, params string[] arguments)
    {
        CommandRun run = await CommandRun.OfAsync(
            ServerProgram.EtcdTool("etcdctl"), [$"--endpoints={etcd.Ports.ClientUrl}", "--dial-timeout=20s", "--command-timeout=20s", .. arguments]);
        Assert.True(run.ExitCode == 0, run.Errors);
        return run.Output;
    }

    private static async Task EnableAuthenticationAsync(ServerNode etcd)
    {
        await EtcdctlAsync(etcd, "user", "add", "root", $"--new-user-password={Password}");
        await EtcdctlAsync(etcd, "auth", "enable");
    }

    /// <summary>Returns the path of the compressed backup. The data directory stays.</summary>
    private async Task<string> SaveBackupAsync()
    {
        string backup = _directory["backup.db"];
        await using (ServerNode etcd = await ServerNode.StartAsync(ServerProgram.Etcd(), _directory["etcd"], "--bcrypt-cost=4"))
        {
            await EtcdctlAsync(etcd, "put", "/k", "old");
            await EtcdctlAsync(etcd, "put", "/k", "new");
            using StringContent grant = new("""{"ID":1,"TTL":2}""");
            using StringContent put = new("""{"key":"L2xlYXNlZA==","value":"aGVsZA==","lease":1}""");
            using StringContent alarm = new("""{"action":"ACTIVATE","memberID":1,"alarm":"NOSPACE"}""");
            using StringContent fence = new("""{"action":"ACTIVATE","memberID":1,"alarm":"CORRUPT"}""");

            // The alarm CORRUPT keeps etcd from revoking the lease before the backup.
            (string, StringContent)[] calls = [("lease/grant", grant), ("kv/put", put), ("maintenance/alarm", alarm), ("maintenance/alarm", fence)];
            foreach ((string path, StringContent request) in calls)
            {
                using HttpResponseMessage response = await etcd.Http.PostAsync(new Uri($"/v3/{path}", UriKind.Relative), request, Cancellation);
                response.EnsureSuccessStatusCode();
            }

            await EnableAuthenticationAsync(etcd);
            await EtcdctlAsync(etcd, "snapshot", "save", backup, $"--user=root:{Password}");
        }

        await using var packer = new GZipStream(File.Create(backup + ".gz"), CompressionLevel.Fastest);
        await packer.WriteAsync(await File.ReadAllBytesAsync(backup, Cancellation), Cancellation);
        return backup + ".gz";
    }
}
