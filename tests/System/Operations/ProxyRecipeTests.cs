using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Browser.Nodes;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Operations;

/// <summary>Runs the proxy recipes of the manual in front of a node.</summary>
public sealed class ProxyRecipeTests : ClusterTest
{
    /// <summary>These limits of an open stream are 60 s by default. So a recipe that lacks one of them fails here within seconds.</summary>
    private const string ShortDefaults =
        "client_body_timeout 3s; send_timeout 3s; grpc_read_timeout 3s; grpc_send_timeout 3s; proxy_read_timeout 3s; proxy_send_timeout 3s;";

    /// <summary>Names that a proxy would change if it cleaned or decoded paths, and their spelling in a path.</summary>
    private static readonly (string Key, string Path)[] s_keys =
    [
        ("/config/app", "/config/app"), ("a//b", "a//b"), ("a/../b", "a%2F..%2Fb"), ("50%2F ?#ä", "50%252F%20%3F%23%C3%A4"),
    ];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Behind_nginx_keys_keep_their_names_and_idle_watches_stay_open()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "the recipes are for WebEtcd");
        ClusterMember member = (await StartAsync(new ClusterOptions { Size = 1, Flags = ["--ui-base-path=/ops"] })).Members[0];
        string incomplete = ProxyRecipe.Change(ProxyRecipe.Nginx, "client_body_timeout 1h;", "");
        await using ReverseProxy proxy = await ReverseProxy.StartNginxAsync(
            new Uri(member.Ports.ClientUrl), ShortDefaults, ProxyRecipe.Nginx, ProxyRecipe.NginxBelow("/ops"), ProxyRecipe.StrippingNginx, incomplete);
        Uri[] roots = [proxy.Root, new(proxy.Addresses[1], "ops/"), new(proxy.Addresses[2], "etcd/")];
        foreach (Uri root in roots)
        {
            await CheckKeysAsync(member, proxy, root);
        }

        // A watch behind an incomplete recipe begins last. When nginx has cut it, every default limit has passed for the others.
        await CheckWatchesAsync(member, proxy, roots, HttpVersion.Version11, async () =>
        {
            using var client = new EtcdClient(proxy.Addresses[3].ToString(), Trusting(proxy));
            using EtcdStream watch = await WatchAsync(client);
            await Assert.ThrowsAnyAsync<IOException>(() => watch.ReceiveAsync(WatchResponse.Parser).WaitAsync(Eventually.Deadline, Cancellation));
        });
    }

    [Fact]
    public async Task Behind_Caddy_keys_keep_their_names_and_watches_get_events()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "the recipes are for WebEtcd");
        ClusterMember member = (await StartAsync(new ClusterOptions { Size = 1 })).Members[0];
        await using ReverseProxy proxy = await ReverseProxy.StartCaddyAsync(new Uri(member.Ports.ClientUrl));

        await CheckKeysAsync(member, proxy, proxy.Root);

        // Over HTTP/1.1, Caddy 2.6 sometimes cuts a response that begins while it still forwards the request.
        await CheckWatchesAsync(member, proxy, [proxy.Root], HttpVersion.Version20, static () => Task.CompletedTask);
    }

    [Fact]
    public async Task Behind_Traefik_keys_keep_their_names_and_watches_get_events()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "the recipes are for WebEtcd");
        ClusterMember member = (await StartAsync(new ClusterOptions { Size = 1 })).Members[0];
        await using ReverseProxy proxy = await ReverseProxy.StartTraefikAsync(new Uri(member.Ports.ClientUrl));

        await CheckKeysAsync(member, proxy, proxy.Root);
        await CheckWatchesAsync(member, proxy, [proxy.Root], HttpVersion.Version20, static () => Task.CompletedTask);
    }

    private static async Task CheckKeysAsync(ClusterMember member, ReverseProxy proxy, Uri root)
    {
        using HttpClient http = CreateClient(proxy);
        foreach ((string key, string path) in s_keys)
        {
            using var value = new StringContent(root.ToString());
            using HttpResponseMessage response = await http.PutAsync(new Uri($"{root}api/v1/keys/{path}"), value, Cancellation);
            Assert.True(response.IsSuccessStatusCode, $"{root}, {key}: {await response.Content.ReadAsStringAsync(Cancellation)}");
            Answer<RangeResponse> stored = await member.Client.RangeAsync(new RangeRequest { Key = ByteString.CopyFromUtf8(key) }, Eventually.Deadline);
            Assert.Equal((key, root.ToString()), (key, stored.Value.Kvs.SingleOrDefault()?.Value.ToStringUtf8()));
        }

        Assert.Contains($"<base href=\"{root.AbsolutePath}\"", await http.GetStringAsync(new Uri(root, "ui"), Cancellation), StringComparison.Ordinal);
    }

    /// <summary>Watches over gRPC at the proxy's root, and over HTTP at each of the roots.</summary>
    private static async Task CheckWatchesAsync(ClusterMember member, ReverseProxy proxy, Uri[] roots, Version version, Func<Task> stayIdle)
    {
        using HttpClient http = CreateClient(proxy);
        using var client = new EtcdClient(proxy.Root.ToString(), Trusting(proxy));
        using EtcdStream watch = await WatchAsync(client);
        List<StreamReader> readers = [];
        foreach (Uri root in roots)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(root, "v3/watch")) { Version = version };
            request.Content = new StringContent("""{"create_request":{"key":"dw=="}}""");
            HttpResponseMessage response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Cancellation);
            readers.Add(new StreamReader(await response.Content.ReadAsStreamAsync(Cancellation)));
            Assert.Contains("created", await ReadLineAsync(readers[^1]), StringComparison.Ordinal);
        }

        await stayIdle();
        Assert.True((await member.Client.PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8("w") }, Eventually.Deadline)).IsOk);

        Assert.Single((await watch.ReceiveAsync(WatchResponse.Parser).WaitAsync(Eventually.Deadline, Cancellation))!.Events);
        foreach (StreamReader reader in readers)
        {
            Assert.Contains("events", await ReadLineAsync(reader), StringComparison.Ordinal);
            reader.Dispose();
        }
    }

    private static Task<string?> ReadLineAsync(StreamReader reader) => reader.ReadLineAsync(Cancellation).AsTask().WaitAsync(Eventually.Deadline, Cancellation);

    private static async Task<EtcdStream> WatchAsync(EtcdClient client)
    {
        EtcdStream watch = client.Open("etcdserverpb.Watch/Watch", Cancellation);
        await watch.SendAsync(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = ByteString.CopyFromUtf8("w") } });
        Assert.True((await watch.ReceiveAsync(WatchResponse.Parser).WaitAsync(Eventually.Deadline, Cancellation))!.Created);
        return watch;
    }

    private static HttpClient CreateClient(ReverseProxy proxy) => new(new SocketsHttpHandler { UseProxy = false, SslOptions = Trusting(proxy) });

    private static SslClientAuthenticationOptions Trusting(ReverseProxy proxy)
    {
        X509ChainPolicy trust = new() { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        trust.CustomTrustStore.ImportFromPemFile(proxy.AuthorityFile);
        return new SslClientAuthenticationOptions { CertificateChainPolicy = trust };
    }
}
