using System.ComponentModel;
using System.Diagnostics;
using System.Net.Sockets;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Tls;
using WebEtcd.Testing;

namespace WebEtcd.SystemTests.Browser.Nodes;

/// <summary>
/// A real nginx that ends TLS in front of a node, with the configuration in docs/operations.md. One port has the node at its root, also for gRPC, the other
/// one has it below a path.
/// </summary>
internal sealed class ReverseProxy : IAsyncDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    private readonly TestDirectory _directory;
    private readonly Process _process;

    private ReverseProxy(TestDirectory directory, Process process, ServerPorts ports, string authority, string basePath)
    {
        (_directory, _process, AuthorityFile) = (directory, process, authority);
        Root = new Uri($"https://127.0.0.1:{ports.Client}/");
        BelowPath = new Uri($"https://127.0.0.1:{ports.Peer}{basePath}/");
    }

    public Uri Root { get; }

    public Uri BelowPath { get; }

    /// <summary>The file with the authority of its certificates.</summary>
    public string AuthorityFile { get; }

    /// <summary>Starts nginx; skips the test if it is not installed.</summary>
    public static async Task<ReverseProxy> StartAsync(Uri node, string basePath)
    {
        TestDirectory directory = new();
        var ports = ServerPorts.Free();
        using TestAuthority authority = new(directory.Root);
        TestCertificate certificate = authority.Issue("proxy");
        await File.WriteAllTextAsync(directory["nginx.conf"], Configuration(node, ports, certificate, basePath));
        ProcessStartInfo start = new("nginx", ["-p", directory.Root + "/", "-c", "nginx.conf", "-e", "stderr"]) { RedirectStandardError = true };
        start.Environment["PATH"] += ":/usr/sbin";
        try
        {
            ReverseProxy proxy = new(directory, Process.Start(start)!, ports, authority.File, basePath);
            await proxy.WaitAsync();
            return proxy;
        }
        catch (Win32Exception)
        {
            directory.Dispose();
            Assert.Skip("nginx is missing: install the package nginx-light");
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
        {
            _process.Kill();
            await _process.WaitForExitAsync();
        }

        _process.Dispose();
        _directory.Dispose();
    }

    private async Task WaitAsync()
    {
        while (true)
        {
            Assert.False(_process.HasExited, _process.HasExited ? await _process.StandardError.ReadToEndAsync() : "");
            using TcpClient client = new();
            try
            {
                await client.ConnectAsync(BelowPath.Host, BelowPath.Port);
                return;
            }
            catch (SocketException)
            {
                await Task.Delay(PollInterval);
            }
        }
    }

    private static string Configuration(Uri node, ServerPorts ports, TestCertificate certificate, string basePath) =>
        $$"""
        daemon off;
        master_process off;
        pid nginx.pid;
        events {}
        http {
          access_log off;
          client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
          ssl_certificate {{certificate.CertFile}};
          ssl_certificate_key {{certificate.KeyFile}};
          map $http_upgrade $connection_upgrade { default upgrade; '' ''; }
          proxy_http_version 1.1;
          proxy_set_header Host $http_host;
          proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
          proxy_set_header X-Forwarded-Proto $scheme;
          proxy_set_header Upgrade $http_upgrade;
          proxy_set_header Connection $connection_upgrade;
          proxy_buffering off;
          proxy_read_timeout 1h;
          grpc_read_timeout 1h;
          client_max_body_size 0;
          server {
            listen 127.0.0.1:{{ports.Client}} ssl http2;
            location / { proxy_pass http://{{node.Authority}}; }
            {{ReadGrpcLocation()}} grpc_pass grpc://{{node.Authority}}; }
          }
          server {
            listen 127.0.0.1:{{ports.Peer}} ssl;
            location {{basePath}}/ { proxy_pass http://{{node.Authority}}; }
          }
        }
        """;

    /// <summary>The line of the manual that says which paths are gRPC.</summary>
    private static string ReadGrpcLocation() => File.ReadLines(Path.Combine(SolutionFolder.Path, "docs", "operations.md"))
        .Single(line => line.Contains("location ~", StringComparison.Ordinal));
}
