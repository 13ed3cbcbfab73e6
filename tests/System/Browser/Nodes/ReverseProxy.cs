using System.ComponentModel;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Tls;

namespace WebEtcd.SystemTests.Browser.Nodes;

/// <summary>
/// A real nginx, Caddy or Traefik that ends TLS in front of a node. It runs recipes of the manual, each on its own port. Only their
/// addresses and certificates are replaced.
/// </summary>
internal sealed class ReverseProxy : IAsyncDisposable
{
    private const string NodeOfRecipes = "127.0.0.1:2379";

    private readonly TestDirectory _directory = new();
    private readonly TestCertificate _certificate;
    private readonly string _basePath;
    private Process? _process;

    private ReverseProxy(int ports, string basePath = "")
    {
        using TestAuthority authority = new(_directory.Root);
        _certificate = authority.Issue("proxy");
        _basePath = basePath;
        AuthorityFile = authority.File;
        Addresses = [.. Enumerable.Range(0, ports).Select(_ => new Uri($"https://127.0.0.1:{ServerPorts.Free().Client}/"))];
    }

    /// <summary>The address of each recipe.</summary>
    public IReadOnlyList<Uri> Addresses { get; }

    public Uri Root => Addresses[0];

    public Uri BelowPath => new(Addresses[1], _basePath + "/");

    /// <summary>The file with the authority of its certificates.</summary>
    public string AuthorityFile { get; }

    /// <summary>Starts nginx with the node at <see cref="Root"/>, also for gRPC, and at <see cref="BelowPath"/>.</summary>
    public static Task<ReverseProxy> StartAsync(Uri node, string basePath) =>
        new ReverseProxy(2, basePath).RunNginxAsync(node, "", [ProxyRecipe.Nginx, ProxyRecipe.NginxBelow(basePath)]);

    /// <param name="defaults">Directives that replace defaults of nginx. A recipe's own directives take precedence.</param>
    public static Task<ReverseProxy> StartNginxAsync(Uri node, string defaults, params string[] recipes) =>
        new ReverseProxy(recipes.Length).RunNginxAsync(node, defaults, recipes);

    public static Task<ReverseProxy> StartCaddyAsync(Uri node) => new ReverseProxy(1).RunCaddyAsync(node);

    /// <param name="headers">Options of Traefik's <c>headers</c> middleware; null for none.</param>
    public static Task<ReverseProxy> StartTraefikAsync(Uri node, string? headers = null) => new ReverseProxy(1).RunTraefikAsync(node, headers);

    public async ValueTask DisposeAsync()
    {
        if (_process is { HasExited: false })
        {
            _process.Kill();
            await _process.WaitForExitAsync();
        }

        _process?.Dispose();
        _directory.Dispose();
    }

    private Task<ReverseProxy> RunNginxAsync(Uri node, string defaults, string[] recipes)
    {
        string Place(string recipe, Uri address)
        {
            recipe = ProxyRecipe.Change(recipe, NodeOfRecipes, node.Authority);
            recipe = ProxyRecipe.Change(recipe, "listen 443 ", $"listen {address.Authority} ");
            recipe = ProxyRecipe.Change(recipe, "etcd.pem", _certificate.CertFile);
            return ProxyRecipe.Change(recipe, "etcd.key", _certificate.KeyFile);
        }

        string configuration = $$"""
            daemon off;
            master_process off;
            pid nginx.pid;
            events {}
            http {
              access_log off;
              client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
              {{defaults}}
              {{string.Concat(recipes.Zip(Addresses, Place))}}
            }
            """;
        return RunAsync("nginx", ["-p", _directory.Root + "/", "-c", "proxy.conf", "-e", "stderr"], configuration);
    }

    /// <summary>With a certificate of the test and without its own listeners, Caddy contacts no authority and opens no other port.</summary>
    private Task<ReverseProxy> RunCaddyAsync(Uri node)
    {
        string site = $"https://{Root.Authority} {{\n bind 127.0.0.1\n tls {_certificate.CertFile} {_certificate.KeyFile}";
        string recipe = ProxyRecipe.Change(ProxyRecipe.Change(ProxyRecipe.Caddy, NodeOfRecipes, node.Authority), "etcd.example.org {", site);

        // HTTP/3 would need the UDP port, with which the test has claimed the port's number.
        const string Options = "{\n admin off\n auto_https off\n servers {\n  protocols h1 h2\n }\n}\n";
        return RunAsync("caddy", ["run", "--config", "proxy.conf", "--adapter", "caddyfile"], Options + recipe);
    }

    private async Task<ReverseProxy> RunTraefikAsync(Uri node, string? headers)
    {
        string routes = ProxyRecipe.Change(ProxyRecipe.TraefikRoutes, NodeOfRecipes, node.Authority);
        routes = ProxyRecipe.Change(routes, "etcd.example.org", Root.Host);
        routes = ProxyRecipe.Change(ProxyRecipe.Change(routes, "etcd.pem", _certificate.CertFile), "etcd.key", _certificate.KeyFile);
        if (headers is not null)
        {
            routes = ProxyRecipe.Change(routes, "service: webetcd\n", "service: webetcd\n      middlewares: [hardening]\n");
            routes = ProxyRecipe.Change(routes, "  services:\n", $"  middlewares:\n    hardening:\n      headers: {{{headers}}}\n  services:\n");
        }

        await File.WriteAllTextAsync(_directory["routes.yaml"], routes);

        // With these options, Traefik contacts no other host.
        const string Offline = "global: {checkNewVersion: false, sendAnonymousUsage: false}\n";
        string configuration = Offline + ProxyRecipe.Change(ProxyRecipe.TraefikStatic, "\":443\"", Root.Authority);
        return await RunAsync("traefik", ["--configFile=proxy.yaml"], configuration, "proxy.yaml", HasRoutesAsync);
    }

    /// <summary>Traefik opens its port first, and closes connections or answers 404 until it has loaded the routes. The node need not run yet.</summary>
    private async Task<bool> HasRoutesAsync()
    {
        using var handler = new SocketsHttpHandler { UseProxy = false };
        handler.SslOptions.RemoteCertificateValidationCallback = static (_, certificate, _, _) => certificate is not null;
        using var http = new HttpClient(handler);
        try
        {
            using HttpResponseMessage answer = await http.GetAsync(new Uri(Root, "livez"));
            return answer.StatusCode != HttpStatusCode.NotFound;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    /// <summary>Skips the test if the program is not installed.</summary>
    private async Task<ReverseProxy> RunAsync(
        string program, string[] arguments, string configuration, string file = "proxy.conf", Func<Task<bool>>? isReady = null)
    {
        ProcessStartInfo start = new(program, arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = _directory.Root,
        };
        start.Environment["PATH"] += ":/usr/sbin";
        start.Environment["XDG_DATA_HOME"] = _directory.Root;
        start.Environment["XDG_CONFIG_HOME"] = _directory.Root;
        try
        {
            await File.WriteAllTextAsync(_directory[file], configuration);
            _process = Process.Start(start)!;
            Task<(string, string)> output = _process.ReadAllTextAsync();
            await Eventually.TrueAsync($"the port of {program}", async () =>
            {
                Assert.False(_process.HasExited, _process.HasExited ? $"{await output}" : "");
                return await IsOpenAsync(Addresses[^1]) && (isReady is null || await isReady());
            });
            return this;
        }
        catch (Exception error)
        {
            await DisposeAsync();
            Assert.SkipWhen(error is Win32Exception, $"{program} is missing: install the package {(program == "nginx" ? "nginx-light" : program)}");
            throw;
        }
    }

    private static async Task<bool> IsOpenAsync(Uri address)
    {
        using TcpClient client = new();
        try
        {
            await client.ConnectAsync(address.Host, address.Port);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
