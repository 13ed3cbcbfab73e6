using System.Buffers.Text;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using WebEtcd.SystemTests.Documents;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.FlagEffects;

/// <summary>The flags that decide who reaches a node, and as whom.</summary>
public sealed class AccessFlagTests : FlagTest
{
    private const string Range = """{"key":"YQ=="}""";
    private const string Negotiate = "/hubs/cluster/negotiate?negotiateVersion=1";

    [Fact]
    public async Task Root_gets_its_password_with_the_given_cost_and_a_signed_token()
    {
        string key = WriteFile("token.key", new string('k', 32));
        ClusterMember node = await StartNodeAsync(
            $"--root-password-file={WriteRootPassword()}", "--bcrypt-cost=5", $"--auth-token=jwt,sign-method=HS256,priv-key={key},ttl=10h");

        string token = await Eventually.GetAsync("a login", async () =>
            await node.PostAsync("/v3/auth/authenticate", """{"name":"root","password":"secret"}""") is { IsOk: true } login
                ? (string?)login.ReadJson()["token"]
                : null);

        Assert.Equal(HttpStatusCode.Unauthorized, (await node.GetAsync("/api/v1/keys")).Status);
        Assert.Equal(HttpStatusCode.OK, (await node.GetAsync("/api/v1/keys", $"Authorization: Bearer {token}")).Status);
        JsonNode[] parts = [.. token.Split('.').SkipLast(1).Select(part => JsonNode.Parse(Base64Url.DecodeFromChars(part))!)];
        Assert.Equal("HS256", (string?)parts[0]["alg"]);
        Assert.Equal(10, Math.Round((DateTimeOffset.FromUnixTimeSeconds((long)parts[1]["exp"]!) - DateTimeOffset.UtcNow).TotalHours));

        // The last checkpoint has the table of users. A hash begins with its algorithm and its cost.
        await node.TerminateAsync();
        string tables = Directory.GetFiles(node.DataDirectory, "tables-*", SearchOption.AllDirectories).Max()!;
        AssertHas("$2a$05$", await File.ReadAllTextAsync(tables, Encoding.Latin1));
    }

    [Fact]
    public async Task Only_pages_of_a_listed_origin_may_call_the_APIs_and_the_hub()
    {
        const string Listed = "http://app.test";
        ClusterMember node = await StartNodeAsync($"--cors={Listed}");
        async Task<HttpAnswer[]> CallEachAsync(string origin) =>
        [
            await node.GetAsync("/api/v1/keys", $"Origin: {origin}"),
            await node.PostAsync("/v3/kv/range", Range, $"Origin: {origin}"),
            await node.PostAsync(Negotiate, body: null, $"Origin: {origin}"),
        ];

        Assert.All(await CallEachAsync(Listed), answer => Assert.Equal((HttpStatusCode.OK, Listed), (answer.Status, answer.AllowedOrigin)));
        Assert.All(await CallEachAsync("http://other.test"), answer => Assert.Equal(HttpStatusCode.Forbidden, answer.Status));
    }

    [Fact]
    public async Task Only_listed_hosts_are_served()
    {
        ClusterMember node = await StartNodeAsync("--host-whitelist=listed.test,127.0.0.1");
        async Task<HttpAnswer[]> CallEachAsync(params string[] headers) =>
        [
            await node.GetAsync("/api/v1/keys", headers),
            await node.PostAsync("/v3/kv/range", Range, headers),
            await node.PostAsync(Negotiate, body: null, headers),
            await node.GetAsync("/ui", headers),
        ];

        // Without a list, a browser could not use the first name, and a program could use the second.
        Assert.All(await CallEachAsync("Host: listed.test", "User-Agent: Mozilla/5.0"), answer => Assert.Equal(HttpStatusCode.OK, answer.Status));
        Assert.All(await CallEachAsync("Host: other.test"), answer => Assert.Equal(HttpStatusCode.MisdirectedRequest, answer.Status));
    }

    [Fact]
    public async Task Only_a_trusted_proxy_names_the_client_and_the_dashboard_has_its_base_path()
    {
        const string Forwarded = "X-Forwarded-For: 192.0.2.7";
        ClusterMember node = await StartNodeAsync("--trusted-proxies=127.0.0.2", "--ui-base-path=/etcd");
        using HttpClient proxy = CreateClientAt("127.0.0.2", node);

        await node.Process.Http.CallAsync(HttpMethod.Put, "/api/v1/keys/a", "direct", Forwarded);
        await proxy.CallAsync(HttpMethod.Put, "/api/v1/keys/a", "forwarded", Forwarded);

        JsonArray changes = (await node.GetAsync("/api/v1/changes")).ReadJson()["changes"]!.AsArray();
        Assert.Equal(["192.0.2.7", "127.0.0.1"], changes.Select(change => (string?)change!["address"]));
        AssertHas("""<base href="/etcd/" />""", (await node.GetAsync("/etcd/ui")).Text);
    }

    /// <summary>Such a member has a web server of its own.</summary>
    [Fact]
    public async Task A_member_that_waits_to_join_has_the_same_rules()
    {
        const string Findings = "/api/v1/findings";
        const string Prefix = "X-Forwarded-Prefix: /proxy";
        ClusterMember node = Prepare(size: 1).Members[0];
        node.Launch(
        [
            $"--join={node.AdvertisedPeerUrl}", "--cluster-size=3", "--cors=http://app.test", "--host-whitelist=127.0.0.1",
            "--trusted-proxies=127.0.0.2", "--ui-base-path=/etcd",
        ]);
        AssertHas("waits to join", (await node.AwaitAnswerAsync(Findings)).Text);
        using HttpClient proxy = CreateClientAt("127.0.0.2", node);

        Assert.Equal("http://app.test", (await node.GetAsync(Findings, "Origin: http://app.test")).AllowedOrigin);
        Assert.Equal(HttpStatusCode.MisdirectedRequest, (await node.GetAsync(Findings, "Host: other.test")).Status);
        Assert.True((await node.GetAsync("/etcd/livez")).IsOk);
        Assert.True((await proxy.CallAsync(HttpMethod.Get, "/proxy/livez", body: null, Prefix)).IsOk);
        Assert.False((await node.GetAsync("/proxy/livez", Prefix)).IsOk);
    }

    /// <summary>The script has a network of its own, so no other machine reaches these ports.</summary>
    [Fact]
    public Task Open_ports_are_refused_unless_they_are_allowed() => IsolatedShell.RunAsync(
        """
        fail() { echo "FAILED: $1"; cat node.log; exit 1; }
        is_healthy() { curl --silent --fail --insecure --noproxy '*' --output /dev/null "$1://127.0.0.1:2379/health"; }
        serves() { # scheme, flags
          rm -rf default.webetcd
          webetcd "${@:2}" >node.log 2>&1 &
          until is_healthy "$1"; do kill -0 $! 2>/dev/null || return 1; sleep 0.1; done
          kill $! && wait $!
          return 0
        }
        check() { # scheme, flags
          serves "$@" && fail "served with $*"
          grep --quiet -e '--allow-insecure-listen' node.log || fail "another refusal of $*"
          serves "$@" --allow-insecure-listen || fail "not served with $*"
        }
        webetcd tls init secrets || exit 1

        check http --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://127.0.0.1:2379
        check http --listen-peer-urls http://0.0.0.0:2380
        check http --listen-peer-urls https://0.0.0.0:2380 --initial-advertise-peer-urls https://127.0.0.1:2380 --peer-auto-tls
        check https --listen-client-urls https://0.0.0.0:2379 --advertise-client-urls https://127.0.0.1:2379 --tls-secret-file secrets/secret.pem
        check https --listen-client-urls https://0.0.0.0:2379 --advertise-client-urls https://127.0.0.1:2379 --auto-tls
        """,
        2 * Deadline);

    /// <summary>A client whose connections come from another loopback address.</summary>
    private static HttpClient CreateClientAt(string address, ClusterMember node)
    {
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            ConnectCallback = async (_, cancellation) =>
            {
                var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
                socket.Bind(new IPEndPoint(IPAddress.Parse(address), 0));
                await socket.ConnectAsync(IPAddress.Loopback, node.Ports.Client, cancellation);
                return new NetworkStream(socket, ownsSocket: true);
            },
        };
        return new HttpClient(handler) { BaseAddress = new Uri(node.Ports.ClientUrl), Timeout = Deadline };
    }
}
